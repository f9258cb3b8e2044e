// The part of kafka-configs for quotas and SCRAM passwords.

import { alterQuotas, describeQuotas } from "../../admin/access/quotas.ts";
import { deletePassword, describeUsers, ownMechanismLast, setPassword } from "../../admin/access/users.ts";
import type { Admin } from "../../admin/admin.ts";
import type { ConfigChange } from "../../admin/configs.ts";
import type { QuotaClient, QuotaReport } from "../../admin/reports.ts";
import { Failure } from "../../runtime/failure.ts";
import { wholeNumber } from "../options.ts";
import { print } from "../output/output.ts";
import { usage } from "./arguments.ts";
import { javaDouble } from "./java-double.ts";

/** Like `QuotaClient`, but an undefined name matches all clients. */
type ClientFilter = readonly { readonly type: string; readonly name: string | null | undefined }[];

export async function describeClients(admin: Admin, filter: ClientFilter): Promise<void> {
  for (const { clients, limits } of await matchingQuotas(admin, filter)) {
    const names = clients.toSorted((a, b) => (a.type > b.type ? -1 : 1)).map(clientText);
    const values = limits.map(({ name, value }) => `${name}=${javaDouble(value)}`);
    print(`Quota configs for ${names.join(", ")} are ${values.join(", ")}`);
  }
  const [{ type, name }] = filter;
  if (filter.length > 1 || type !== "user" || name === null) return;
  for (const { user, mechanisms } of await describeUsers(admin)) {
    const values = mechanisms.map(({ mechanism, iterations }) => `${mechanism}=iterations=${iterations}`);
    if (user === (name ?? user))
      print(`SCRAM credential configs for user-principal '${user}' are ${values.join(", ")}`);
  }
}

function clientText({ type, name }: QuotaClient): string {
  const kind = type === "user" ? "user-principal" : type;
  return name === null ? `the default ${kind}` : `${kind} '${name}'`;
}

async function matchingQuotas(admin: Admin, filter: ClientFilter): Promise<QuotaReport[]> {
  const matches = (client: QuotaClient): boolean =>
    filter.some(({ type, name }) => type === client.type && (name === undefined || name === client.name));
  const { quotas } = await describeQuotas(admin);
  return quotas.filter(({ clients }) => clients.length === filter.length && clients.every(matches));
}

export async function alterClient(admin: Admin, client: ClientFilter, changes: readonly ConfigChange[]): Promise<void> {
  const passwords = changes.filter(({ name }) => /^SCRAM-SHA-(256|512)$/.test(name)).map(parsePassword);
  if (passwords.length === 0) return alterLimits(admin, client, changes);
  const [{ type, name: user }] = client;
  if (client.length > 1 || type !== "user" || !user || passwords.length < changes.length)
    throw usage(`${passwords[0].mechanism} needs a single named user, and cannot be changed together with quotas.`);
  const link = await admin.anyWithController();
  for (const { mechanism, password, iterations } of ownMechanismLast(admin, passwords)) {
    if (password === null) await deletePassword(link, user, mechanism);
    else await setPassword(link, user, password, mechanism, iterations);
  }
}

async function alterLimits(admin: Admin, client: ClientFilter, changes: readonly ConfigChange[]): Promise<void> {
  for (const { name, value } of changes) {
    if (value === null) {
      const [quota] = await matchingQuotas(admin, client);
      if (!quota?.limits.some((each) => each.name === name)) throw new Failure(`${name} is not set for this entity.`);
    } else if (value === "" || !Number.isFinite(Number(value)))
      // The value may be a password.
      throw usage(`${name} must be a quota with a number, SCRAM-SHA-256 or SCRAM-SHA-512.`);
  }
  const limits = changes.map(({ name, value }) => ({ name, value: value === null ? null : Number(value) }));
  await alterQuotas(admin, client as readonly QuotaClient[], limits);
}

interface Password {
  readonly mechanism: string;
  /** New password; null to delete it. */
  readonly password: string | null;
  readonly iterations?: number;
}

function parsePassword({ name: mechanism, value }: ConfigChange): Password {
  if (value === null) return { mechanism, password: null };
  const [, count, password] = /^(?:iterations=(\d+),)?password=(.+)$/s.exec(value) ?? [];
  if (password === undefined)
    throw usage(`${mechanism} must have the form [iterations=NUMBER,password=TEXT] or [password=TEXT].`);
  if (count === undefined) return { mechanism, password };
  return { mechanism, password, iterations: wholeNumber("iterations", 4096, 16_384)(count) };
}
