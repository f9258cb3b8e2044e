// Compares a file with a cluster's state. It sends no request.

import { type Acl, formatAcl } from "../access/acls.ts";
import { quotaClientsText } from "../access/quotas.ts";
import type { ActualConfigs } from "../configs.ts";
import type { WantedSchema } from "../registry/wanted-schemas.ts";
import type { QuotaReport } from "../reports.ts";
import {
  configChanges,
  PARTITIONS,
  REPLICATION_FACTOR,
  sizeChanges,
  type ValueChange,
} from "../topics/topic-differences.ts";
import type { NewTopic } from "../topics/topics.ts";
import type { ClusterState } from "./cluster-state.ts";
import { lastingConfigs, type Ownership } from "./ownership.ts";
import type { Wanted, WantedGroup, WantedUser } from "./wanted.ts";

interface ChangeOf<Type, Action, Entry> {
  readonly type: Type;
  readonly action: Action;
  readonly name: string;
  readonly values: readonly ValueChange[];
  /** The file's entry or, for a deletion, the cluster's. */
  readonly entry: Entry;
}

export type Change =
  | ChangeOf<"topic", "create" | "update", NewTopic>
  | ChangeOf<"topic", "delete", null>
  | ChangeOf<"group", "update", WantedGroup | null>
  | ChangeOf<"schema", "create" | "update", WantedSchema>
  | ChangeOf<"quota", "create" | "update" | "delete", QuotaReport>
  | ChangeOf<"user", "create" | "update", WantedUser>
  | ChangeOf<"user", "delete", null>
  | ChangeOf<"acl", "create" | "delete", Acl>;

export function topicChanges({ topics }: Wanted, state: ClusterState, pruned: Ownership): Change[] {
  if (topics === undefined) return [];
  const changes = topics.flatMap((entry): Change | [] => {
    const { name, partitions, replicationFactor, configs } = entry;
    const replicas = state.topics.get(name)?.partitions.map((each) => each.replicas);
    if (replicas === undefined) {
      const given = Object.entries({ [PARTITIONS]: partitions, [REPLICATION_FACTOR]: replicationFactor, ...configs });
      const values = given.flatMap(([name, to]) => (to === null ? [] : { name, from: null, to: String(to) }));
      return { type: "topic", action: "create", name, values, entry };
    }
    const actual = state.topicConfigs.get(name);
    const values = [...sizeChanges(replicas, entry), ...changedConfigs(actual, configs, pruned.hasTopic(name))];
    return values.length === 0 ? [] : { type: "topic", action: "update", name, values, entry };
  });
  const names = new Set(topics.map(({ name }) => name));
  const surplus = [...state.topics.keys()].filter((name) => pruned.hasTopic(name) && !names.has(name));
  return [
    ...changes,
    ...surplus.map((name): Change => ({ type: "topic", action: "delete", name, values: [], entry: null })),
  ];
}

export function groupChanges({ groups = [] }: Wanted, { groupConfigs }: ClusterState, pruned: Ownership): Change[] {
  const wanted = Map.groupBy(groups, ({ name }) => name);
  return [...groupConfigs].flatMap(([name, actual]): Change | [] => {
    const entries = wanted.get(name) ?? [];
    const [entry = null] = entries;
    const values = changedConfigs(
      actual,
      Object.assign({}, ...entries.map(({ configs }) => configs)),
      pruned.hasName(name),
    );
    return values.length === 0 ? [] : { type: "group", action: "update", name, values, entry };
  });
}

function changedConfigs(
  actual: ActualConfigs | undefined,
  wanted: WantedGroup["configs"],
  isPruned: boolean,
): ValueChange[] {
  const surplus = isPruned ? lastingConfigs(actual).filter(([name]) => !Object.hasOwn(wanted, name)) : [];
  return [...configChanges(actual, wanted), ...surplus.map(([name, from]) => ({ name, from, to: null }))];
}

export function quotaChanges(
  wanted: readonly QuotaReport[],
  existing: readonly QuotaReport[],
  pruned: Ownership,
): Change[] {
  const byClients = (quotas: readonly QuotaReport[]): Map<string, QuotaReport> =>
    new Map(quotas.map((each) => [quotaClientsText(each.clients), each]));
  const limitsOf = (quota: QuotaReport | undefined): Map<string, string> =>
    new Map(quota?.limits.map(({ name, value }) => [name, String(value)]));
  const [before, after] = [byClients(existing), byClients(wanted)];
  return [...new Map([...before, ...after])].flatMap(([name, entry]): Change | [] => {
    const [from, to] = [limitsOf(before.get(name)), limitsOf(after.get(name))];
    const values = [...new Set([...to.keys(), ...(pruned.hasQuota(entry) ? from.keys() : [])])]
      .map((limit) => ({ name: limit, from: from.get(limit) ?? null, to: to.get(limit) ?? null }))
      .filter((value) => value.from !== value.to);
    const action = !before.has(name) ? "create" : after.has(name) ? "update" : "delete";
    return values.length === 0 ? [] : { type: "quota", action, name, values, entry };
  });
}

/** Brokers do not reveal passwords, so an existing user changes only if it is in `renewed`. */
export function userChanges(
  { users = [] }: Wanted,
  state: ClusterState,
  pruned: Ownership,
  renewed: (name: string) => boolean,
): Change[] {
  const existing = new Set(state.users.map(({ user }) => user));
  const changes = users.flatMap((entry): Change | [] => {
    const { name } = entry;
    if (existing.has(name) && !renewed(name)) return [];
    const to = entry.variable === null ? "from the file" : `from $${entry.variable}`;
    const values = [{ name: "password", from: null, to }];
    return { type: "user", action: existing.has(name) ? "update" : "create", name, values, entry };
  });
  const surplus = [...existing.difference(new Set(users.map(({ name }) => name)))].filter((name) =>
    pruned.hasName(name),
  );
  return [
    ...changes,
    ...surplus.map((name): Change => ({ type: "user", action: "delete", name, values: [], entry: null })),
  ];
}

export function aclChanges({ acls = [] }: Wanted, state: ClusterState, pruned: Ownership): Change[] {
  const keyOf = (acl: Acl): string =>
    [acl.permission, acl.operation, acl.resourceType, acl.patternType, acl.host, acl.principal, acl.resourceName].join(
      "\0",
    );
  const byKey = (list: readonly Acl[]): Map<string, Acl> => new Map(list.map((acl) => [keyOf(acl), acl]));
  const [before, after] = [byKey(state.acls), byKey(acls)];
  const changeOf = (action: "create" | "delete", entry: Acl): Change => ({
    type: "acl",
    action,
    name: formatAcl(entry),
    values: [],
    entry,
  });
  return [
    ...[...after].flatMap(([key, acl]) => (before.has(key) ? [] : changeOf("create", acl))),
    ...[...before].flatMap(([key, acl]) => (after.has(key) || !pruned.hasAcl(acl) ? [] : changeOf("delete", acl))),
  ];
}
