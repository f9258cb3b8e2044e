import { OPERATIONS } from "../../admin/access/acl-operations.ts";
import { type Acl, createAcls, deleteAcls, describeAcls } from "../../admin/access/acls.ts";
import type { Admin } from "../../admin/admin.ts";
import { Failure } from "../../runtime/failure.ts";
import { note, print } from "../output/output.ts";
import { type Arguments, choose, type Tool, usage } from "./arguments.ts";
import { CONNECTION_OPTIONS, withCluster } from "./connection.ts";

/** Operations by resource type. */
type Operations = Readonly<Record<string, readonly string[]>>;

const VALID: Operations = {
  topic: ["read", "write", "create", "describe", "delete", "alter", "describe-configs", "alter-configs"],
  group: ["read", "describe", "delete", "describe-configs", "alter-configs"],
  cluster: ["create", "cluster-action", "describe-configs", "alter-configs", "idempotent-write", "alter", "describe"],
  "transactional-id": ["describe", "write", "two-phase-commit"],
  "delegation-token": ["describe"],
  user: ["create-tokens", "describe-tokens"],
};
const ROLES: Readonly<Record<string, Operations>> = {
  producer: { topic: ["write", "describe", "create"], "transactional-id": ["write", "describe"] },
  consumer: { topic: ["read", "describe"], group: ["read"] },
  idempotent: { cluster: ["idempotent-write"] },
};
const NAMED_RESOURCES = ["topic", "group", "transactional-id", "delegation-token", "user-principal"];
const ENTRY_OPTIONS = [
  "allow-principal=",
  "deny-principal=",
  "allow-host=",
  "deny-host=",
  "operation=",
  ...Object.keys(ROLES),
];
const ANY: Acl = {
  resourceType: "any",
  resourceName: null,
  patternType: "any",
  principal: null,
  host: null,
  operation: "any",
  permission: "any",
};

export const acls: Tool = {
  options: [
    ...CONNECTION_OPTIONS,
    ...["add", "remove", "list", "force", "principal=", "resource-pattern-type=", "cluster"],
    ...NAMED_RESOURCES.map((name) => `${name}=`),
    ...ENTRY_OPTIONS,
  ],
  help: ["--remove does not ask for confirmation, and so needs --force."],
  run,
};

function run(args: Arguments): Promise<void> {
  const action = args.oneOf(["add", "remove", "list"]);
  const resources = parseResources(args);
  args.forbid(action === "list" ? ENTRY_OPTIONS : ["principal"], `with --${action}`);
  if (action === "list")
    return withCluster(args, (admin) => list(admin, resources.length > 0 ? resources : [ANY], args.all("principal")));
  if (resources.length === 0) throw usage(`--${action} needs --${NAMED_RESOURCES.join(", --")} or --cluster.`);
  checkCombinations(args);
  const hasPrincipals = args.has("allow-principal") || args.has("deny-principal");
  // Without principals, --remove deletes every entry of the resources.
  if (!hasPrincipals) args.forbid(["add", ...ENTRY_OPTIONS], "without --allow-principal or --deny-principal");
  const changes = resources.map((resource) => (hasPrincipals ? entriesFor(resource, args) : [resource]));
  return withCluster(args, async (admin) => {
    if (action === "remove") for (const filter of changes.flat()) await deleteAcls(admin, filter);
    else await add(admin, changes);
  });
}

function checkCombinations(args: Arguments): void {
  if (!args.has("force")) args.forbid(["remove"], "without --force, because this image does not ask for confirmation");
  if (!args.has("topic")) args.forbid(["producer", "consumer"], "without --topic");
  if (!args.has("group")) args.forbid(["consumer"], "without --group");
  if (!args.has("producer")) args.forbid(["idempotent"], "without --producer");
  for (const role of ["producer", "consumer"])
    if (args.has(role)) args.forbid(["operation", "deny-principal"], `with --${role}`);
  for (const permission of ["allow", "deny"])
    if (!args.has(`${permission}-principal`)) args.forbid([`${permission}-host`], `without --${permission}-principal`);
}

/** Returns a filter for all entries of each resource. */
function parseResources(args: Arguments): Acl[] {
  const types = ["literal", "prefixed", ...(args.has("add") ? [] : ["any", "match"])];
  const patternType = choose("--resource-pattern-type", args.text("resource-pattern-type") ?? "literal", types);
  if (patternType !== "literal") args.forbid(["cluster"], `with --resource-pattern-type ${patternType}`);
  const found = NAMED_RESOURCES.flatMap((option) =>
    [...new Set(args.all(option))].map((name) => {
      return { ...ANY, resourceType: option.replace("-principal", ""), resourceName: name.trim(), patternType };
    }),
  );
  if (args.has("cluster") || args.has("idempotent"))
    found.push({ ...ANY, resourceType: "cluster", resourceName: "kafka-cluster", patternType: "literal" });
  return found;
}

function entriesFor(resource: Acl, args: Arguments): Acl[] {
  const operations = [...new Set(operationsOn(resource.resourceType, args))];
  if (operations.length === 0) note(`Ignoring --${resource.resourceType}, on which this role needs no right.`);
  const entries: Acl[] = [];
  for (const permission of ["allow", "deny"]) {
    const hosts = args.all(`${permission}-host`).map((each) => each.trim());
    for (const principal of args.all(`${permission}-principal`).map((each) => each.trim())) {
      if (!principal.includes(":")) throw usage(`--${permission}-principal ${principal}: must be like User:NAME.`);
      for (const host of hosts.length > 0 ? hosts : ["*"])
        entries.push(...operations.map((operation) => ({ ...resource, principal, host, operation, permission })));
    }
  }
  return entries;
}

function operationsOn(type: string, args: Arguments): string[] {
  const roles = Object.keys(ROLES).filter((role) => args.has(role));
  if (roles.length > 0) return roles.flatMap((role) => ROLES[role][type] ?? []);
  const given = args.all("operation").map((each) => choose("--operation", each, Object.keys(OPERATIONS)));
  const valid = [...VALID[type], "all"];
  const invalid = given.find((each) => !valid.includes(each));
  if (invalid !== undefined) throw new Failure(`A ${type} has no --operation ${invalid}, only ${valid.join(", ")}.`);
  return given.length > 0 ? given : ["all"];
}

async function add(admin: Admin, entriesByResource: readonly Acl[][]): Promise<void> {
  for (const entries of entriesByResource) {
    const missing: Acl[] = [];
    for (const acl of entries) {
      if ((await describeAcls(admin, acl)).length === 0) missing.push(acl);
      else print(`Acl (pattern=${resourceText(acl)}, entry=${entryText(acl)}) already exists.`);
    }
    if (missing.length === 0) continue;
    print(`Adding ACLs for resource \`${resourceText(missing[0])}\`: \n \t${missing.map(entryText).join("\n\t")}\n`);
    await createAcls(admin, missing);
  }
}

async function list(admin: Admin, filters: readonly Acl[], principals: readonly string[]): Promise<void> {
  for (const principal of principals.length > 0 ? principals : [null]) {
    const byResource = new Map<string, Set<string>>();
    for (const filter of filters)
      for (const acl of await describeAcls(admin, { ...filter, principal })) {
        const resource = resourceText(acl);
        byResource.set(resource, (byResource.get(resource) ?? new Set<string>()).add(entryText(acl)));
      }
    if (principal !== null) print(`ACLs for principal \`${principal}\``);
    for (const [resource, entries] of byResource)
      print(`Current ACLs for resource \`${resource}\`:\n\t${[...entries].join("\n\t")}\n`);
  }
}

function resourceText({ resourceType, resourceName, patternType }: Acl): string {
  return `ResourcePattern(resourceType=${upper(resourceType)}, name=${resourceName}, patternType=${upper(patternType)})`;
}

function entryText({ principal, host, operation, permission }: Acl): string {
  return `(principal=${principal}, host=${host}, operation=${upper(operation)}, permissionType=${upper(permission)})`;
}

function upper(name: string): string {
  return name.toUpperCase().replaceAll("-", "_");
}
