import { isIP } from "node:net";
import { Command } from "commander";
import { onCluster } from "../../admin/access/rights.ts";
import type { Admin } from "../../admin/admin.ts";
import type { QuotaChange, QuotaClient } from "../../admin/reports.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { ForceOptions } from "../missed-target.ts";
import { assignment, each, nonEmpty, nonEmptyName } from "../options.ts";
import { addCommonOptions, type CommonOptions, withAdmin } from "../with-admin.ts";

interface QuotaOptions extends CommonOptions, ForceOptions {
  readonly user?: string;
  readonly clientId?: string;
  readonly ip?: string;
}

/** Client name that stands for the default quota, which applies to clients without their own. */
const DEFAULT_CLIENT = "*";
const NAMES = `
Quotas for users and client ids: producer_byte_rate, consumer_byte_rate, request_percentage, controller_mutation_rate.
For IP addresses: connection_creation_rate.
The name '*' sets the default, which applies to each client without a quota of its own.`;

export function define(): Command {
  const quota = new Command("quota").description("limit how much clients may use");
  addCommonOptions(quota.command("list").alias("describe").description("list all quotas")).action(list);
  addClientOptions(quota.command("set").alias("create").alias("alter").description("set a client's quotas"))
    .argument("<name=value...>", "the quotas", each(assignment("")))
    .addHelpText(
      "after",
      `${NAMES}\n
Examples:
  holdfast quota set --client-id billing producer_byte_rate=1048576
  holdfast quota set --user '*' request_percentage=50`,
    )
    .action(set);
  addClientOptions(quota.command("delete").description("delete a client's quotas"))
    .argument("<name...>", "the quotas to delete", each(nonEmptyName("quota")))
    .option("--force", "succeed although the client has no such quota")
    .addHelpText("after", `${NAMES}\n\nExample:\n  holdfast quota delete --client-id billing producer_byte_rate`)
    .action(remove);
  return quota;
}

function addClientOptions(command: Command): Command {
  return addCommonOptions(command)
    .option("--user <name>", "quotas of this user", nonEmpty("--user"))
    .option("--client-id <id>", "quotas of this client id, or with --user only of this user's", nonEmpty("--client-id"))
    .option("--ip <address>", "quotas of this IP address", parseAddress);
}

function parseAddress(value: string): string {
  if (value === DEFAULT_CLIENT || isIP(value) !== 0) return value;
  throw new Failure(
    `--ip "${value}": not an IP address.`,
    `Use an address such as 10.0.0.7, or '${DEFAULT_CLIENT}'.`,
    ExitCode.usage,
  );
}

async function list(options: CommonOptions): Promise<void> {
  await withAdmin(options, async (admin) => {
    const [{ describeQuotas, quotaClientsText }, output] = await Promise.all([
      import("../../admin/access/quotas.ts"),
      import("../output/output.ts"),
    ]);
    const { quotas } = await describeQuotas(admin);
    if (options.json) return output.printJson(quotas);
    const rows = quotas.flatMap(({ clients, limits }) =>
      limits.map(({ name, value }) => [quotaClientsText(clients), name, String(value)]),
    );
    if (rows.length > 0) output.print(output.table(["client", "quota", "value"], rows));
  });
}

async function set(words: readonly string[], options: QuotaOptions): Promise<void> {
  const changes = words.map((word): QuotaChange => {
    const at = word.indexOf("=");
    const value = Number(word.slice(at + 1));
    if (value > 0) return { name: word.slice(0, at), value };
    throw new Failure(`${word}: the value must be a number above 0.`, "", ExitCode.usage);
  });
  await applyQuotaChanges(changes, options);
}

async function remove(names: readonly string[], options: QuotaOptions): Promise<void> {
  await applyQuotaChanges(
    names.map((name) => ({ name, value: null })),
    options,
  );
}

async function applyQuotaChanges(limits: readonly QuotaChange[], options: QuotaOptions): Promise<void> {
  const clients = selectedClients(options);
  await withAdmin(
    options,
    async (admin) => {
      const { alterQuotas } = await import("../../admin/access/quotas.ts");
      const deleted = limits.filter(({ value }) => value === null);
      if (deleted.length > 0 && !options.force) await requireQuotas(admin, clients, deleted);
      await alterQuotas(admin, clients, limits);
      if (options.json) (await import("../output/output.ts")).printJson({ clients, limits });
    },
    [onCluster("alter-configs")],
  );
}

/** Throws a `Failure` unless the client has these quotas itself. Otherwise, another entry may go on limiting it. */
async function requireQuotas(
  admin: Admin,
  clients: readonly QuotaClient[],
  wanted: readonly QuotaChange[],
): Promise<void> {
  const { describeQuotas, quotaClientsText: textOf } = await import("../../admin/access/quotas.ts");
  const { refuseUnlessForced } = await import("../missed-target.ts");
  const own = (await describeQuotas(admin)).quotas.find((each) => textOf(each.clients) === textOf(clients));
  const missing = wanted.filter(({ name }) => !own?.limits.some((each) => each.name === name));
  const problems = missing.map(
    ({ name }) => `There is no quota ${name} for ${textOf(clients)}. \`holdfast quota list\` shows all.`,
  );
  refuseUnlessForced(problems, {}, "accept that");
}

function selectedClients({ user, clientId, ip }: QuotaOptions): QuotaClient[] {
  const named = [
    { type: "user", name: user },
    { type: "client-id", name: clientId },
    { type: "ip", name: ip },
  ] as const;
  const clients = named.flatMap(({ type, name }): QuotaClient[] =>
    name === undefined ? [] : [{ type, name: name === DEFAULT_CLIENT ? null : name }],
  );
  if (clients.length > 0) return clients;
  throw new Failure("No client was specified.", "Use --user, --client-id or --ip.", ExitCode.usage);
}
