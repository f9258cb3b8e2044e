// Finds out whether new and deleted ACLs would take rights from the client that applies them.

import { clientsText, EVERY_USER, findNewReader, type Readers } from "../../core/base/new-readers.ts";
import { type Acl, AclOperation, AclResource, aclsOn, CLUSTER_NAME, holdersOf } from "../../core/metadata/acls.ts";
import { OPERATIONS } from "../access/acl-operations.ts";
import { codedAcl, type Acl as NamedAcl } from "../access/acls.ts";
import { superUsers } from "../access/configured-access.ts";
import { DeniedFailure, onCluster, onTopic, type Right, rightText } from "../access/rights.ts";
import type { Admin } from "../admin.ts";
import { anyBroker, configEntries } from "../configs.ts";
import type { Plan } from "./plan.ts";

const OPEN_WITHOUT_ACL = "allow.everyone.if.no.acl.found";
/** The operations that the next run may need. */
const NEEDED = ["alter", "alter-configs", "create", "describe", "describe-configs"] as const;

/** Returns a sentence about a right on the cluster or on one of `topics` that this client would lose; null if none. */
export async function findLockOut(
  admin: Admin,
  { state, changes }: Plan,
  topics: readonly string[],
): Promise<string | null> {
  const entries = (action: string): NamedAcl[] =>
    changes.flatMap((each) => (each.type === "acl" && each.action === action ? each.entry : []));
  const deleted = new Set(entries("delete"));
  const coded = (acls: readonly NamedAcl[]): Acl[] =>
    acls
      .filter(({ resourceType, operation }) => /^(topic|cluster)$/.test(resourceType) && operation in OPERATIONS)
      .map(codedAcl);
  const before = coded(state.acls);
  const after = coded([...state.acls.filter((acl) => !deleted.has(acl)), ...entries("create")]);
  const [isOpen, exempt] = [await mayBeOpen(admin), await superUsers(admin)];
  const user = admin.runtime.sasl?.user;
  // Only a super user can change ACLs without being among these. A certificate or token does not reveal the principal.
  const { allowed } = holdersOf(AclOperation.alter, aclsOn(AclResource.cluster, CLUSTER_NAME, before), isOpen);
  const holders = allowed.map(({ principal }) => principal);
  const own =
    user === undefined
      ? holders
      : [`User:${user}`].filter((each) => holders.includes(each) || holders.includes(EVERY_USER));
  const principals = new Set(own).difference(new Set(exempt));
  if (principals.size === 0) return null;
  // Where resources are closed anyway, the entries of others cannot matter.
  const relevant = (acls: Acl[]): Acl[] =>
    isOpen ? acls : acls.filter(({ principal }) => principal === EVERY_USER || principals.has(principal));
  const lists = [relevant(before), relevant(after)];
  for (const topic of [null, ...topics]) {
    const [old, now] = lists.map((acls) =>
      aclsOn(topic === null ? AclResource.cluster : AclResource.topic, topic ?? CLUSTER_NAME, acls),
    );
    for (const operation of NEEDED) {
      for (const principal of principals) {
        const holding = (acls: Acl[]): Readers => only(principal, holdersOf(OPERATIONS[operation], acls, isOpen));
        const loser = findNewReader(holding(now), holding(old), []);
        const right: Right = topic === null ? onCluster(operation) : onTopic(operation, topic);
        if (loser !== null)
          return `The new ACLs would take ${rightText(right)} from ${clientsText(loser)}, ${user === undefined ? "which may be this command's login" : "as which this command logs in"}. Grant it in the file, or make that change with \`holdfast acl\`.`;
      }
    }
  }
  return null;
}

/** Returns the entries as they apply to one principal. */
function only(principal: string, { allowed, denied }: Readers): Readers {
  const own = (entries: Readers["allowed"]): Readers["allowed"] =>
    entries
      .filter((each) => each.principal === principal || each.principal === EVERY_USER)
      .map(({ host }) => ({ principal, host }));
  return { allowed: own(allowed), denied: own(denied) };
}

/** Returns whether resources without ACLs may be open to all. Apache Kafka lists that config, without its value, if it is set. */
async function mayBeOpen(admin: Admin): Promise<boolean> {
  try {
    const entries = await configEntries(admin, await anyBroker(admin), [OPEN_WITHOUT_ACL]);
    return entries.some(({ value }) => value?.toLowerCase() !== "false");
  } catch (error) {
    if (error instanceof DeniedFailure) return true;
    throw error;
  }
}
