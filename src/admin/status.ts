import { counted } from "../core/base/text.js";
import { nameOf } from "../core/base/topic-partition.js";
import { Apis } from "../core/protocol/apis.js";
import { onCluster, rightText } from "./access/rights.js";
import { type Admin, findController, type QuorumView } from "./admin.js";
import { type DamageSummary, fetchHealth, hidesTopics, summarizeDamage, summarizeDisks } from "./broker-health.js";
import { unfencedBrokers } from "./client/metadata-views.js";
import { withFormerNames } from "./former-names.js";
import type { ClusterStatus, Loss, TopicReport } from "./reports.js";
import { topicConfigs } from "./topics/topic-configs.js";
import { describeTopics } from "./topics/topics.js";

/** First version of DescribeCluster that includes fenced brokers. */
const FIRST_VERSION_WITH_FENCED = 2;
/** This timeout is short, so that a paused broker does not delay the status for long. */
const HEALTH_TIMEOUT_MS = 1_000;

/**
 * Returns the state of a cluster. `down` contains the brokers that the caller knows to be down,
 * each with the reason why its process exited ("" if unknown). `losses` lists the data lost to disk
 * wipes, as reported by the supervisor. Each loss is reported until its topic is deleted.
 */
export async function clusterStatus(
  admin: Admin,
  down: ReadonlyMap<number, string> = new Map(),
  losses: readonly Loss[] = [],
): Promise<ClusterStatus> {
  const metadata = await admin.metadata([]);
  const topics = await describeTopics(admin, null);
  // Without a controller, the metadata still contains brokers that are down.
  const present = unfencedBrokers(metadata).filter(({ nodeId }) => !down.has(nodeId));
  const known = new Set(present.map(({ nodeId }) => nodeId));
  const [controller, reports] = await Promise.all([
    findController(admin),
    fetchHealth(admin, [...known], [], HEALTH_TIMEOUT_MS),
  ]);
  const damage = summarizeDamage(reports);
  const disks = summarizeDisks(reports);
  const underReplicated: string[] = [];
  const offline: string[] = [];
  const missing = new Set([...down.keys(), ...(await fencedBrokers(admin))]);
  const damaged = new Set(damage.damaged.map((each) => `${each.broker} ${nameOf(each)}`));
  const behind = new Set<number>();
  let partitions = 0;
  for (const topic of topics) {
    for (const each of topic.partitions) {
      partitions++;
      for (const id of each.replicas) {
        if (!known.has(id)) missing.add(id);
        else if (!each.isr.includes(id) && !damaged.has(`${id} ${topic.name}-${each.partition}`)) behind.add(id);
      }
      if (each.leader === null) offline.push(`${topic.name}-${each.partition}`);
      else if (each.isr.length < each.replicas.length) underReplicated.push(`${topic.name}-${each.partition}`);
    }
  }
  const underMinIsr = await partitionsUnderMinIsr(admin, topics);
  const brokers = present
    .map(({ nodeId, host, port }) => ({ id: nodeId, host, port, ...countReplicas(topics, nodeId) }))
    .sort((a, b) => a.id - b.id);
  const missingBrokers = sortedIds(missing).map((id) => ({
    id,
    end: down.get(id) ?? "",
    ...countReplicas(topics, id),
  }));
  const topicIds = new Set(topics.map(({ topicId }) => topicId));
  const lost = [...new Set(losses.filter(({ topicId }) => topicIds.has(topicId)).map(nameOf))].sort();
  const health = healthLine({
    brokers: brokers.length,
    partitions,
    underReplicated,
    underMinIsr,
    offline,
    hasController: controller.exists,
    usesZooKeeper: !controller.hasQuorum,
    isRestricted: controller.isDenied || hidesTopics(reports),
    missing: new Map(missingBrokers.map(({ id, end }) => [id, end])),
    behind: sortedIds(behind).filter((id) => !missing.has(id)),
    lost,
    damaged: damage.damaged,
    full: sortedIds(new Set(disks.fullDisks.map(({ broker }) => broker))),
  });
  const problems = offline.length + underReplicated.length + lost.length + damage.damaged.length + missing.size;
  const status: ClusterStatus = {
    clusterId: metadata.clusterId ?? "",
    controller: controller.id,
    hasController: controller.exists,
    missingRights: controller.isDenied ? [rightText(onCluster("describe"))] : [],
    brokers,
    quorum: controller.quorum && quorumReport(controller.quorum),
    topics: topics.length,
    partitions,
    underReplicated,
    underMinIsr,
    offline,
    missingBrokers: missingBrokers.map(({ id, end, replicas }) => ({ id, end, replicas })),
    lost,
    ...damage,
    ...disks,
    health,
    healthy: problems === 0 && disks.fullDisks.length === 0 && controller.exists,
  };
  return withFormerNames(status, { absent: "missingBrokers" });
}

/**
 * Returns the partitions that have a leader but reject acks=all, because too few replicas are in
 * sync.
 */
async function partitionsUnderMinIsr(admin: Admin, topics: readonly TopicReport[]): Promise<string[]> {
  const isShort = ({ leader, isr, replicas }: TopicReport["partitions"][number]): boolean =>
    leader !== null && isr.length < replicas.length;
  const affected = topics.filter(({ partitions }) => partitions.some(isShort));
  const minimums = await topicConfigs(
    admin,
    affected.map(({ name }) => name),
    "min.insync.replicas",
  );
  return affected.flatMap(({ name, partitions }) =>
    partitions
      .filter((each) => isShort(each) && each.isr.length < Math.min(Number(minimums.get(name)), each.replicas.length))
      .map(({ partition }) => nameOf({ topic: name, partition })),
  );
}

function countReplicas(topics: readonly TopicReport[], id: number): { leaders: number; replicas: number } {
  let leaders = 0;
  let replicas = 0;
  for (const topic of topics) {
    for (const each of topic.partitions) {
      if (each.leader === id) leaders++;
      if (each.replicas.includes(id)) replicas++;
    }
  }
  return { leaders, replicas };
}

/**
 * Returns registered brokers that are fenced, including those without replicas. Empty if the
 * brokers do not support the request.
 */
async function fencedBrokers(admin: Admin): Promise<number[]> {
  if (((await admin.any()).versionOf(Apis.DescribeCluster) ?? 0) < FIRST_VERSION_WITH_FENCED) return [];
  const responses = await admin.queryBrokers(Apis.DescribeCluster, { includeFencedBrokers: true }, 5_000);
  const fenced = responses.map(({ response }) =>
    response.brokers.filter((each) => each.isFenced).map((each) => each.brokerId),
  );
  // An isolated broker may return outdated metadata, so a broker only counts as fenced if all
  // responses agree.
  return (fenced[0] ?? []).filter((id) => fenced.every((ids) => ids.includes(id)));
}

function quorumReport(partition: QuorumView["partition"]): ClusterStatus["quorum"] {
  const end = Math.max(...partition.currentVoters.map((voter) => voter.logEndOffset));
  return {
    leader: partition.leaderId,
    epoch: partition.leaderEpoch,
    highWatermark: partition.highWatermark,
    voters: partition.currentVoters.map(({ replicaId, logEndOffset }) => ({
      id: replicaId,
      logEndOffset,
      lag: logEndOffset < 0 ? end : end - logEndOffset,
    })),
  };
}

interface Health {
  readonly brokers: number;
  readonly partitions: number;
  readonly underReplicated: readonly string[];
  readonly underMinIsr: readonly string[];
  readonly offline: readonly string[];
  readonly hasController: boolean;
  readonly usesZooKeeper?: boolean;
  /** Whether this user lacks rights, and so may see only some of the topics. */
  readonly isRestricted?: boolean;
  /**
   * Registered brokers that are fenced or not running, each with the reason why its process exited
   * ("" if unknown).
   */
  readonly missing: ReadonlyMap<number, string>;
  /** Ids of running brokers that are missing from the ISR of some partitions. */
  readonly behind: readonly number[];
  /** Partitions that permanently lost acknowledged records. */
  readonly lost: readonly string[];
  readonly damaged: DamageSummary["damaged"];
  /** Ids of the brokers that have a nearly full disk. */
  readonly full?: readonly number[];
}

/** Returns a one-line summary of the cluster's health, including the cause of any problem. */
export function healthLine(found: Health): string {
  const { lost, damaged, full = [] } = found;
  const sentences: string[] = [];
  if (lost.length > 0)
    sentences.push(
      `Acknowledged records of ${abbreviate(lost)} are lost: the disk holding the only complete replica was wiped.`,
    );
  if (damaged.length > 0) {
    const replicas = abbreviate(damaged.map((each) => `${nameOf(each)} on broker ${each.broker}`));
    sentences.push(`${damaged.length === 1 ? "1 replica is" : `${damaged.length} replicas are`} damaged: ${replicas}.`);
  }
  if (full.length > 0) sentences.push(`${brokersHaveText(full)} a nearly full disk.`);
  return [...sentences, currentHealthLine(found)].join(" ");
}

/** Describes the running brokers, the leaders and the ISRs. */
function currentHealthLine(found: Health): string {
  const { brokers, partitions, underReplicated, underMinIsr, offline, missing, behind } = found;
  if (!found.hasController)
    return `No controller: ${found.usesZooKeeper ? "ZooKeeper" : "a majority of the voters"} is not reachable. Replicated records stay readable.`;
  const why = [
    ...[...missing].map(([id, end]) => `Broker ${id} is not in the cluster${end === "" ? "" : ` (${end})`}.`),
    ...(behind.length === 0 ? [] : [`${brokersHaveText(behind)} not caught up yet.`]),
  ].join(" ");
  const ofAllPartitions = (names: readonly string[], singular: string, plural: string): string =>
    `${names.length} of ${counted(partitions, "partition")} ${names.length === 1 ? singular : plural}`;
  if (offline.length > 0)
    return `${ofAllPartitions(offline, "has", "have")} no leader: ${abbreviate(offline)}. ${why}`.trim();
  if (underMinIsr.length > 0)
    return `${ofAllPartitions(underMinIsr, "rejects", "reject")} acks=all, because fewer replicas are in sync than min.insync.replicas: ${abbreviate(underMinIsr)}. ${why}`.trim();
  if (underReplicated.length > 0)
    return `${ofAllPartitions(underReplicated, "is", "are")} under-replicated: ${abbreviate(underReplicated)}. ${why}`.trim();
  const rest = inSyncText(partitions, found.isRestricted === true);
  if (missing.size > 0) return `${why} ${rest[0].toUpperCase()}${rest.slice(1)}.`;
  return `${brokers === 1 ? "The broker is" : `All ${brokers} brokers are`} up; ${rest}.`;
}

function inSyncText(partitions: number, isRestricted: boolean): string {
  if (partitions === 0) return isRestricted ? "no topic is visible to this user" : "there are no topics yet";
  const visible = isRestricted ? " visible to this user" : "";
  return partitions === 1
    ? `the only partition${visible} has its full ISR`
    : `all ${partitions} partitions${visible} have their full ISR`;
}

function abbreviate(names: readonly string[]): string {
  return names.length <= 3 ? names.join(", ") : `${names.slice(0, 3).join(", ")} and ${names.length - 3} more`;
}

function brokersHaveText(ids: readonly number[]): string {
  return ids.length === 1 ? `Broker ${ids[0]} has` : `Brokers ${ids.join(", ")} have`;
}

function sortedIds(ids: ReadonlySet<number>): number[] {
  return [...ids].sort((a, b) => a - b);
}
