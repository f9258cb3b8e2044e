// Describes a running cluster as a seed file.

import { type Acl, formatAcl } from "../../admin/access/acls.ts";
import type { UserReport } from "../../admin/access/users.ts";
import type { Admin } from "../../admin/admin.ts";
import { type ClusterState, readState } from "../../admin/apply/cluster-state.ts";
import { lastingConfigs, Ownership } from "../../admin/apply/ownership.ts";
import type { ActualConfigs } from "../../admin/configs.ts";
import type { QuotaReport } from "../../admin/reports.ts";
import { sizeOf } from "../../admin/topics/topic-differences.ts";
import { PROTECTED } from "../../core/metadata/protection.ts";
import { isSeedableUser, RESOURCE_TYPES } from "../secure-options.ts";
import { DEFAULT_MECHANISM, QUOTA_CLIENTS } from "./seed-access.ts";

export type ExportedSection = "topics" | "groups" | "users" | "acls" | "quotas";

export interface Export {
  readonly file: object;
  /** What the file cannot express, one phrase for each. */
  readonly omitted: readonly string[];
}

/** Returns the file that describes these sections of a cluster. With `prefixes`, it has only their names, and owns them. */
export async function exportCluster(
  admin: Admin,
  sections: readonly ExportedSection[],
  prefixes: readonly string[],
): Promise<Export> {
  const owned = new Ownership(prefixes.length === 0 ? null : prefixes);
  const state = await readState(
    admin,
    { owns: prefixes, ...Object.fromEntries(sections.map((name) => [name, []])) },
    owned,
  );
  const users = Object.groupBy(
    state.users.filter(({ user }) => owned.hasName(user)),
    ({ user }) => (isSeedableUser(user) ? "kept" : "omitted"),
  );
  const acls = Object.groupBy(
    state.acls.filter((acl) => owned.hasAcl(acl)),
    (acl) => (fieldOf(acl) === undefined ? "omitted" : "kept"),
  );
  const contents = {
    topics: [...state.topics.keys()].filter((name) => owned.hasTopic(name)).map((name) => topicEntry(state, name)),
    groups: [...state.groupConfigs.keys()]
      .sort()
      .map((name) => ({ name, ...configsField(state.groupConfigs.get(name)) }))
      .filter((each) => "configs" in each),
    users: Object.fromEntries((users.kept ?? []).map(userEntry)),
    acls: aclEntries(acls.kept ?? [], new Set(users.kept?.map(({ user }) => user))),
    quotas: state.quotas.filter((quota) => owned.hasQuota(quota)).map(quotaEntry),
  };
  // An empty list would make `apply --prune` ask for rights that the file may not need.
  const filled = Object.entries(contents).filter(([, entries]) => Object.keys(entries).length > 0);
  return {
    file: { ...(prefixes.length > 0 && { owns: prefixes }), ...Object.fromEntries(filled) },
    omitted: [
      ...(users.omitted ?? []).map(({ user }) => `user ${user}`),
      ...(acls.omitted ?? []).map((acl) => `the ACL "${formatAcl(acl)}"`),
    ],
  };
}

function topicEntry({ topics, topicConfigs }: ClusterState, name: string): object {
  const configs = topicConfigs.get(name);
  return {
    name,
    ...sizeOf(topics.get(name)?.partitions.map(({ replicas }) => replicas) ?? []),
    ...(configs?.get(PROTECTED)?.value === "true" && { protected: true }),
    ...configsField(configs),
  };
}

function configsField(configs: ActualConfigs | undefined): object {
  const entries = lastingConfigs(configs).sort(([a], [b]) => (a < b ? -1 : 1));
  return entries.length === 0 ? {} : { configs: Object.fromEntries(entries) };
}

function userEntry({ user, mechanisms }: UserReport): [string, object] {
  const env = `${user.replace(/\W/g, "_").replace(/^\d/, "_$&").toUpperCase()}_PASSWORD`;
  const hasDefault = mechanisms.some(({ mechanism }) => mechanism === DEFAULT_MECHANISM);
  return [user, { env, ...(!hasDefault && { mechanism: mechanisms[0].mechanism }) }];
}

function fieldOf({ resourceType }: Acl): string | undefined {
  return Object.entries(RESOURCE_TYPES).find(([, type]) => type === resourceType)?.[0];
}

/** Joins the entries that differ only in their operations. */
function aclEntries(acls: readonly Acl[], users: ReadonlySet<string>): object[] {
  const groups = Map.groupBy(acls, (acl) => formatAcl({ ...acl, operation: "" }));
  return [...groups.keys()].sort().map((key) => {
    const group = groups.get(key) as Acl[];
    const [acl] = group;
    const user = /^User:(.+)/.exec(acl.principal ?? "")?.[1] ?? "";
    const operations = group.map(({ operation }) => operation).sort();
    return {
      ...(user === "*" || users.has(user) ? { user } : { principal: acl.principal }),
      operation: operations.length === 1 ? operations[0] : operations,
      [fieldOf(acl) as string]: acl.resourceType === "cluster" || acl.resourceName,
      ...(acl.patternType === "prefixed" && { prefixed: true }),
      ...(acl.permission === "deny" && { deny: true }),
      ...(acl.host !== "*" && { host: acl.host }),
    };
  });
}

function quotaEntry({ clients, limits }: QuotaReport): object {
  const names = Object.entries(QUOTA_CLIENTS).flatMap(([field, type]) =>
    clients.filter((each) => each.type === type).map(({ name }) => [field, name ?? "*"]),
  );
  return { ...Object.fromEntries(names), limits: Object.fromEntries(limits.map(({ name, value }) => [name, value])) };
}
