// Parses the users, ACLs and quotas of a seed file.

import { isIP } from "node:net";
import type { Acl } from "../../admin/access/acls.ts";
import type { WantedUser } from "../../admin/apply/wanted.ts";
import type { QuotaClient, QuotaReport } from "../../admin/reports.ts";
import { SCRAM_MECHANISMS } from "../../core/protocol/sasl/scram-mechanisms.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { HoldfastError } from "../error.ts";
import { invalidValue, isPlainObject } from "../options.ts";
import { ACL_FIELDS, requireFields, resolveAcl, resolveUsers } from "../secure-options.ts";
import { at } from "./seed-places.ts";
import { optionalText } from "./seed-schemas.ts";

const CODE = "INVALID_OPTION";
export const DEFAULT_MECHANISM = "SCRAM-SHA-512";
export const SEED_ACL_FIELDS: readonly string[] = [...ACL_FIELDS, "principal", "host"];
/** The types of a quota's clients, by the fields that name them. */
export const QUOTA_CLIENTS = { user: "user", clientId: "client-id", ip: "ip" } as const;
/** How shells and templates refer to a variable. */
const PLACEHOLDER = /^(\$[A-Z_][A-Z\d_]*|\$\{.*\}|\$\(.*\)|\{\{.*\}\}|%\w+%)$/;

/** Returns whether the file spells out a password that looks like a variable, which anybody could guess. */
export function hasPlaceholder({ variable, password }: WantedUser): boolean {
  return variable === null && PLACEHOLDER.test(password ?? "");
}

export function placeholderFailure({ name }: WantedUser, prefix = ""): Failure {
  const text = `${prefix}the password of ${name} looks like a variable, but a file's text is never substituted.`;
  return new Failure(text, 'To take it from the environment, write { "env": "NAME" }.', ExitCode.usage);
}

export function parseUsers(given: unknown, environment: Readonly<NodeJS.ProcessEnv>): WantedUser[] {
  if (!isPlainObject(given)) at(["users"], () => resolveUsers(given, "users"));
  return Object.entries(given ?? {}).map(([name, value]) =>
    at(["users", name], () => parseUser(name, value, environment)),
  );
}

function parseUser(name: string, given: unknown, environment: Readonly<NodeJS.ProcessEnv>): WantedUser {
  const subject = `users.${name}`;
  resolveUsers({ [name]: isPlainObject(given) ? "any" : given }, "users");
  if (!isPlainObject(given)) return { name, mechanism: DEFAULT_MECHANISM, password: given as string, variable: null };
  const { env: variable, mechanism = DEFAULT_MECHANISM, ...rest } = given;
  // Anything else here may be a password, which no message may show.
  if (typeof variable !== "string" || !/^[A-Za-z_]\w*$/.test(variable) || Object.keys(rest).length > 0)
    throw new HoldfastError(
      CODE,
      `${subject} must be a password, or an object with the name of a variable as \`env\`, and optionally a \`mechanism\`.`,
    );
  const names = SCRAM_MECHANISMS.map((each) => each.name);
  const known = names.find((each) => each === mechanism);
  if (known === undefined) throw invalidValue(`${subject}.mechanism`, mechanism, names.join(" or "));
  return { name, mechanism: known, password: environment[variable] || null, variable };
}

/** Returns one ACL for each of the entry's operations. */
export function parseAcls(subject: string, given: unknown, users: ReadonlyMap<string, string>): Acl[] {
  if (!isPlainObject(given)) return [resolveAcl(subject, given, users, CODE)];
  requireFields(subject, given, SEED_ACL_FIELDS, CODE);
  const { principal: _principal, host: _host, ...spec } = given;
  const [principal, host = "*"] = ["principal", "host"].map((field) =>
    optionalText(`${subject}.${field}`, given[field]),
  );
  if (principal !== undefined && (spec.user !== undefined || !/^[^:]+:./.test(principal)))
    throw invalidValue(
      `${subject}.principal`,
      principal,
      'a type and a name such as "User:CN=billing", in an entry without `user`',
    );
  const operations = Array.isArray(spec.operation) && spec.operation.length > 0 ? spec.operation : [spec.operation];
  return operations.map((operation: unknown) => {
    const acl = resolveAcl(subject, { ...spec, operation, ...(principal && { user: "*" }) }, users, CODE, "users");
    return { ...acl, principal: principal ?? acl.principal, host };
  });
}

export function parseQuota(subject: string, given: unknown): QuotaReport {
  const allowed = "an object with `limits`, and with `user`, `clientId`, both of these, or `ip`";
  if (!isPlainObject(given)) throw invalidValue(subject, given, allowed);
  requireFields(subject, given, [...Object.keys(QUOTA_CLIENTS), "limits"], CODE);
  const clients = Object.entries(QUOTA_CLIENTS).flatMap(([field, type]): QuotaClient | [] => {
    const name = optionalText(`${subject}.${field}`, given[field]);
    return name === undefined ? [] : { type, name: name === "*" ? null : name };
  });
  const { ip, limits } = given;
  if (clients.length === 0 || (ip !== undefined && clients.length > 1) || !isPlainObject(limits))
    throw invalidValue(subject, given, allowed);
  if (ip !== undefined && ip !== "*" && isIP(ip as string) === 0)
    throw invalidValue(`${subject}.ip`, ip, 'an IP address, or "*"');
  return {
    clients,
    limits: Object.entries(limits).map(([name, value]) => {
      const number = typeof value === "bigint" ? Number(value) : value;
      if (typeof number === "number" && number > 0 && Number.isFinite(number)) return { name, value: number };
      throw invalidValue(`${subject}.limits.${name}`, value, "a number above 0");
    }),
  };
}
