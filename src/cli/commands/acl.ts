import { Command } from "commander";
import { OPERATIONS } from "../../admin/access/acl-operations.ts";
import { type Grant, presetGrants } from "../../admin/access/acl-presets.ts";
import type { Acl } from "../../admin/access/acls.ts";
import type { Admin } from "../../admin/admin.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { ForceOptions } from "../missed-target.ts";
import { nonEmpty } from "../options.ts";
import { addCommonOptions, type CommonOptions, withAdmin } from "../with-admin.ts";

interface AclOptions extends CommonOptions, ForceOptions {
  readonly topic?: string;
  readonly group?: string;
  readonly transactionalId?: string;
  readonly onCluster?: boolean;
  readonly prefixed?: boolean;
  readonly principal?: string;
  readonly host?: string;
  readonly operation?: string;
  readonly deny?: boolean;
  readonly producer?: boolean;
  readonly consumer?: boolean;
}

export function define(): Command {
  const acl = new Command("acl").description("manage access control lists (needs an authorizer in the cluster)");
  addResourceOptions(acl.command("list").alias("describe").description("list all entries, or those that match")).action(
    list,
  );
  addResourceOptions(acl.command("create").alias("alter").description("add an ACL"))
    .option("--producer", "add what a producer needs on --topic, and on any --transactional-id")
    .option("--consumer", "add what a consumer needs on --topic and --group")
    .option("--force", "add an entry although it seems to have no effect")
    .addHelpText("after", "\nExample:\n  holdfast acl create --topic orders --principal User:billing --operation read")
    .action(create);
  addResourceOptions(acl.command("delete").description("delete the entries that match"))
    .option("--force", "succeed although no entry matches, or the principal is a super user")
    .addHelpText("after", "\nExample:\n  holdfast acl delete --principal User:billing")
    .action(remove);
  return acl;
}

function addResourceOptions(command: Command): Command {
  return addCommonOptions(command)
    .option("--topic <name>", "entries for this topic", nonEmpty("--topic"))
    .option("--group <name>", "entries for this consumer group", nonEmpty("--group"))
    .option("--transactional-id <id>", "entries for this transactional id", nonEmpty("--transactional-id"))
    .option("--on-cluster", "entries for the cluster itself")
    .option("--prefixed", "the name is a prefix: match all names that start with it")
    .option("--principal <principal>", "the user or group, such as User:billing", parsePrincipal)
    .option("--host <address>", "the client address that the entry applies to", nonEmpty("--host"))
    .option("--operation <operation>", "all, read, write, create, delete, alter, describe, …", parseOperation)
    .option("--deny", "deny instead of allow");
}

function parsePrincipal(value: string): string {
  if (/^[^:]+:.+$/.test(value)) return value;
  throw new Failure(
    `--principal ${value}: the type is missing.`,
    "Use TYPE:NAME, such as User:billing.",
    ExitCode.usage,
  );
}

function parseOperation(value: string): string {
  if (Object.hasOwn(OPERATIONS, value.toLowerCase())) return value;
  throw new Failure(
    `Invalid --operation: ${value}. Use one of ${Object.keys(OPERATIONS).join(", ")}.`,
    "",
    ExitCode.usage,
  );
}

async function list(options: AclOptions): Promise<void> {
  const filter = toFilter(options);
  await withAdmin(options, async (admin) => {
    const { describeAcls } = await import("../../admin/access/acls.ts");
    await show(await describeAcls(admin, filter), options);
  });
}

async function create(options: AclOptions): Promise<void> {
  const acls = (options.producer || options.consumer ? grantsOfPresets(options) : [singleGrant(options)]).map(
    ({ resourceType, resourceName, operation }): Acl => ({
      resourceType,
      resourceName,
      patternType: options.prefixed ? "prefixed" : "literal",
      principal: options.principal ?? null,
      host: options.host ?? "*",
      operation,
      permission: options.deny ? "deny" : "allow",
    }),
  );
  await withAdmin(options, async (admin) => {
    const { createAcl } = await import("../../admin/access/acls.ts");
    const { aclMistakes } = await import("../../admin/access/mistakes.ts");
    const { refuseUnlessForced } = await import("../missed-target.ts");
    refuseUnlessForced(aclMistakes(acls), options, "create the entry as it is");
    await requireEffect(admin, options, options.deny ? "forbid" : "allow");
    for (const acl of acls) await createAcl(admin, acl);
    await show(acls, options);
    await noteIneffective(admin, [options.principal ?? null]);
  });
}

function singleGrant(options: AclOptions): Grant {
  const { resourceType, resourceName } = toFilter(options);
  const { principal, operation } = options;
  if (resourceName === null || principal === undefined || operation === undefined) {
    throw new Failure(
      "An ACL needs a resource, a principal and an operation.",
      "Specify --principal, --operation and one resource: --topic, --group, --transactional-id or --on-cluster.",
      ExitCode.usage,
    );
  }
  return { resourceType, resourceName, operation };
}

function grantsOfPresets(options: AclOptions): Grant[] {
  const { producer, consumer, principal, topic, group, transactionalId } = options;
  const flag = consumer ? "--consumer" : "--producer";
  const reject = (problem: string): never => {
    throw new Failure(`${flag} ${problem}.`, "", ExitCode.usage);
  };
  if (!principal || !topic || (consumer && !group))
    reject(`needs --principal${consumer ? ", --group" : ""} and --topic`);
  if (options.operation || options.onCluster || options.deny)
    reject("cannot be combined with --operation, --on-cluster or --deny");
  if (group && !consumer) reject("takes --group only together with --consumer");
  if (transactionalId && !producer) reject("takes --transactional-id only together with --producer");
  const names = { topic, group, "transactional-id": transactionalId };
  const grants = (["producer", "consumer"] as const).flatMap((each) =>
    options[each] ? presetGrants(each, names) : [],
  );
  return [...new Map(grants.map((each) => [`${each.resourceType} ${each.operation}`, each])).values()];
}

async function remove(options: AclOptions): Promise<void> {
  const filter = toFilter(options);
  if (filter.resourceName === null && filter.principal === null)
    throw new Failure("This would delete every ACL.", "Specify a resource or a --principal.", ExitCode.usage);
  await withAdmin(options, async (admin) => {
    const { deleteAcls } = await import("../../admin/access/acls.ts");
    const { refuseUnlessForced } = await import("../missed-target.ts");
    // A group's entries can always go, because they grant nothing where they have no effect.
    if (!options.deny && !options.principal?.startsWith("Group:")) await requireEffect(admin, options, "forbid");
    const deleted = await deleteAcls(admin, filter);
    const problem = "No ACL matches. `holdfast acl list` shows all; those for a prefix need --prefixed.";
    refuseUnlessForced(deleted.length === 0 ? [problem] : [], options, "accept that");
    await show(deleted, options);
    await noteIneffective(
      admin,
      [filter, ...deleted].map(({ principal }) => principal),
    );
  });
}

async function requireEffect(admin: Admin, options: AclOptions, goal: "allow" | "forbid"): Promise<void> {
  // With --force, `noteIneffective` prints the reasons.
  if (options.force) return;
  const { ineffectiveAclNotes } = await import("../../admin/access/configured-access.ts");
  const { refuseUnlessForced } = await import("../missed-target.ts");
  refuseUnlessForced(
    await ineffectiveAclNotes(admin, [options.principal ?? null], goal),
    options,
    "change the ACLs anyway",
  );
}

async function noteIneffective(admin: Admin, principals: readonly (string | null)[]): Promise<void> {
  const [{ ineffectiveAclNotes }, { note }] = await Promise.all([
    import("../../admin/access/configured-access.ts"),
    import("../output/output.ts"),
  ]);
  for (const text of await ineffectiveAclNotes(admin, principals)) note(text);
}

async function show(acls: readonly Acl[], options: AclOptions): Promise<void> {
  const { print, printJson, table } = await import("../output/output.ts");
  if (options.json) return printJson(acls);
  if (acls.length === 0) return;
  const rows = acls.map((each) => [
    each.permission,
    String(each.principal),
    each.operation,
    each.resourceType,
    `${each.resourceName}${each.patternType === "prefixed" ? "*" : ""}`,
    String(each.host),
  ]);
  print(table(["permission", "principal", "operation", "on", "name", "from"], rows));
}

function toFilter(options: AclOptions): Acl {
  const named: [string, string][] = [];
  if (options.topic !== undefined) named.push(["topic", options.topic]);
  if (options.group !== undefined) named.push(["group", options.group]);
  if (options.transactionalId !== undefined) named.push(["transactional-id", options.transactionalId]);
  if (options.onCluster) named.push(["cluster", "kafka-cluster"]);
  if (named.length > 1)
    throw new Failure(
      `An ACL applies to one resource, not to ${named.map(([type]) => type).join(" and ")}.`,
      "",
      ExitCode.usage,
    );
  const [resourceType, resourceName] = named[0] ?? ["any", null];
  return {
    resourceType,
    resourceName,
    patternType: options.prefixed ? "prefixed" : resourceName === null ? "any" : "literal",
    principal: options.principal ?? null,
    host: options.host ?? null,
    operation: options.operation ?? "any",
    permission: options.deny ? "deny" : "any",
  };
}
