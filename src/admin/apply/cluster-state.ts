// Reads the parts of a cluster that a file can describe, with a few requests however many there are.

import { ErrorCode } from "../../core/protocol/errors.ts";
import { type Acl, allAcls, describeAcls, EVERY_ACL } from "../access/acls.ts";
import { describeQuotas } from "../access/quotas.ts";
import { describeUsers, type UserReport } from "../access/users.ts";
import type { Admin } from "../admin.ts";
import { type ActualConfigs, actualConfigs, listConfigResources } from "../configs.ts";
import type { QuotaReport, TopicReport } from "../reports.ts";
import { describeTopics, reportTopics } from "../topics/topics.ts";
import type { Ownership } from "./ownership.ts";
import type { Wanted, WantedGroup } from "./wanted.ts";

export interface ClusterState {
  readonly topics: ReadonlyMap<string, TopicReport>;
  readonly topicConfigs: ReadonlyMap<string, ActualConfigs>;
  readonly groupConfigs: ReadonlyMap<string, ActualConfigs>;
  readonly users: readonly UserReport[];
  readonly acls: readonly Acl[];
  readonly quotas: readonly QuotaReport[];
}

/** Reads what `wanted` names, and of each of its lists also what is `owned`. That needs no other rights. */
export async function readState(admin: Admin, wanted: Wanted, owned: Ownership): Promise<ClusterState> {
  const isNeeded = (list: readonly unknown[] | undefined): boolean =>
    list !== undefined && (list.length > 0 || !owned.isEmpty);
  const { topics = [], groups = [], acls = [] } = wanted;
  const found = new Map(
    (isNeeded(wanted.topics) ? await readTopics(admin, topics, owned) : []).map((each) => [each.name, each]),
  );
  const existing = topics.filter(({ name }) => found.has(name));
  const ownedTopics = [...found.keys()].filter((name) => owned.hasTopic(name));
  const ownedGroups = wanted.groups === undefined || owned.isEmpty ? [] : await groupsWithConfigs(admin, owned);
  // Without an authorizer, wanted ACLs must cause an error.
  const readAcls = (): Promise<Acl[]> => (acls.length > 0 ? describeAcls(admin, EVERY_ACL) : allAcls(admin));
  return {
    topics: found,
    topicConfigs: await actualConfigs(admin, "topic", selectionOf(existing, ownedTopics)),
    groupConfigs: await actualConfigs(admin, "group", selectionOf(groups, ownedGroups)),
    users: isNeeded(wanted.users) ? await describeUsers(admin) : [],
    acls: isNeeded(wanted.acls) ? await readAcls() : [],
    quotas: isNeeded(wanted.quotas) ? (await describeQuotas(admin)).quotas : [],
  };
}

async function readTopics(admin: Admin, wanted: readonly { name: string }[], owned: Ownership): Promise<TopicReport[]> {
  const all = owned.isEmpty ? [] : (await describeTopics(admin, null)).filter(({ isInternal }) => !isInternal);
  const listed = new Set(all.map(({ name }) => name));
  // A listing omits the topics that this user may not describe, which must not count as missing.
  const { topics } = await admin.metadata(wanted.flatMap(({ name }) => (listed.has(name) ? [] : name)));
  return [
    ...all,
    ...reportTopics(topics.filter(({ errorCode }) => errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)),
  ];
}

async function groupsWithConfigs(admin: Admin, owned: Ownership): Promise<string[]> {
  return (await listConfigResources(admin)).flatMap(({ type, name }) =>
    type === "group" && owned.hasName(name) ? name : [],
  );
}

/** Selects the wanted configs, and all configs of the resources in `owned`. */
function selectionOf(wanted: readonly WantedGroup[], owned: readonly string[]): Map<string, string[] | null> {
  const selection = new Map<string, string[] | null>();
  for (const { name, configs } of wanted)
    for (const config of Object.keys(configs)) selection.getOrInsert(name, [])?.push(config);
  for (const name of owned) selection.set(name, null);
  return selection;
}
