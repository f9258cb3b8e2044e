import { nameOf } from "../core/base/topic-partition.ts";
import { Apis } from "../core/protocol/apis.ts";
import type { MetadataResponse } from "../core/protocol/messages/03-metadata.ts";
import { assessCluster, laggingVoters, type PartitionFacts } from "../core/server/health/cluster-findings.ts";
import { abbreviate, type Finding, finding, unstartableNodes } from "../core/server/health/findings.ts";
import { controllerWait } from "../core/server/health/waits.ts";
import { NoResponseFailure } from "../runtime/failure.ts";
import { onCluster, rightText } from "./access/rights.ts";
import { type Admin, type ControllerView, findController, type QuorumView } from "./admin.ts";
import { hidesTopics, mixedDurabilityFindings, summarizeDamage, summarizeDisks } from "./broker-health.ts";
import type { BrokerLink } from "./client/broker-link.ts";
import { unfencedBrokers } from "./client/metadata-views.ts";
import { fetchAvailability } from "./health/availability.ts";
import { type BrokerAddress, fetchReports } from "./health/broker-reports.ts";
import { surveyPartitions } from "./health/partition-facts.ts";
import { partitionMove, progressOf } from "./health/planned-work.ts";
import { ordered, SUSPICIONS, summarize } from "./health/summary.ts";
import type { ClusterStatus, Loss, TopicReport } from "./reports.ts";

/** First version of DescribeCluster that includes fenced brokers. */
const FIRST_VERSION_WITH_FENCED = 2;
/** Time within which every running voter fetches from a new leader, in ms. */
const VOTER_FETCH_MS = 600;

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
  try {
    return await describeCluster(admin, metadata, down, losses);
  } catch (error) {
    // One broker may have failed in the meantime, while the others still respond.
    if (!(error instanceof NoResponseFailure)) throw error;
    return describeCluster(admin, await admin.metadata([]), down, losses);
  }
}

async function describeCluster(
  admin: Admin,
  metadata: MetadataResponse,
  down: ReadonlyMap<number, string>,
  losses: readonly Loss[],
): Promise<ClusterStatus> {
  // Without a controller, the metadata still contains brokers that are down.
  const present = unfencedBrokers(metadata)
    .map(({ nodeId: id, host, port }) => ({ id, host, port }))
    .filter(({ id }) => !down.has(id))
    .sort((a, b) => a.id - b.id);
  const known = new Set(present.map(({ id }) => id));
  const fenced = (await fencedBrokers(admin)).filter(({ id }) => !down.has(id) && !known.has(id));
  const absent = new Map([...down, ...fenced.filter(({ isCertain }) => isCertain).map(({ id }) => [id, ""] as const)]);
  const [claimed, reports] = await Promise.all([findController(admin), fetchReports(admin, present, fenced)]);
  const responding = new Set(reports.health.keys());
  const silent = [...present, ...fenced].map(({ id }) => id).filter((id) => !responding.has(id));
  const controller = await confirmMajority(admin, claimed, down, silent);
  const survey = await surveyPartitions(admin, controller.exists && !controller.isDenied);
  const { topics, partitions } = survey;
  const lagging = await confirmLaggingVoters(admin, controller, absent);
  const unstartable = unstartableNodes(reports.findings);
  const assessed = assessCluster({
    ...survey,
    isFrozen: !controller.exists,
    present: known,
    absent,
    unstartable,
    laggingVoters: lagging,
  });
  const topicIds = new Set(topics.map(({ topicId }) => topicId));
  const lost = [...new Set(losses.filter(({ topicId }) => topicIds.has(topicId)).map(nameOf))].sort();
  const findings = ordered([
    ...(lost.length > 0 ? [lossFinding(lost)] : []),
    ...(controller.exists ? [] : [noControllerFinding(controller, unstartable)]),
    ...assessed.findings,
    ...mixedDurabilityFindings(reports.health),
    // Without a controller, every node is cut off from it, and none of them is at fault.
    ...reports.findings
      .filter(({ cause }) => controller.exists || cause !== "cut-off")
      // The other brokers suspect the disk or the network of a broker whose process is known to have stopped.
      .filter(({ cause, node }) => !SUSPICIONS.includes(cause) || !down.has(node ?? -1)),
  ]);
  const moves = survey.moves.map(partitionMove);
  return {
    clusterId: metadata.clusterId ?? "",
    controller: controller.id,
    hasController: controller.exists,
    missingRights: controller.isDenied ? [rightText(onCluster("describe"))] : [],
    brokers: present.map((broker) => ({ ...broker, ...countReplicas(topics, broker.id) })),
    quorum: controller.quorum && quorumReport(controller.quorum),
    topics: topics.length,
    partitions: partitions.length,
    underReplicated: assessed.underReplicated,
    underMinIsr: assessed.underMinIsr,
    offline: assessed.offline,
    readable: countReadable(partitions, responding),
    availability: await fetchAvailability(admin, {
      partitions,
      underMinIsr: assessed.underMinIsr,
      hasController: controller.exists,
      responding,
    }),
    missingBrokers: assessed.missing.map((id) => ({
      id,
      end: down.get(id) ?? "",
      replicas: countReplicas(topics, id).replicas,
    })),
    lost,
    ...summarizeDamage(reports.health),
    ...summarizeDisks(reports.health),
    warnings: findings.filter(({ cause }) => cause === "not-durable").map(({ message }) => message),
    findings,
    cordoned: reports.cordoned,
    moves,
    progress: progressOf(moves, reports.cordoned, reports.directoryMoves),
    health: summarize(findings, {
      brokers: present.length,
      partitions: partitions.length,
      isRestricted: controller.isDenied || hidesTopics(reports.health),
      isMoving: moves.length > 0,
    }),
    healthy: findings.every(({ level }) => level !== "problem"),
  };
}

function lossFinding(lost: readonly string[]): Finding {
  const why = "the disk holding the only complete replica was wiped";
  return finding("records-lost", null, `Acknowledged records of ${abbreviate(lost)} are lost: ${why}.`);
}

function noControllerFinding({ hasQuorum }: ControllerView, unstartable: readonly number[]): Finding {
  const what = hasQuorum ? "a majority of the voters" : "ZooKeeper";
  const message = `No controller: ${what} is not reachable.`;
  return finding("no-controller", null, hasQuorum ? `${message} ${controllerWait(unstartable)}` : message);
}

/**
 * Returns a view without a controller if most voters are gone. The last leader keeps its title for several seconds
 * then, but can commit nothing. A `silent` broker counts as gone only if it has stopped fetching from the leader too.
 */
async function confirmMajority(
  admin: Admin,
  controller: ControllerView,
  down: ReadonlyMap<number, string>,
  silent: readonly number[],
): Promise<ControllerView> {
  const none = { ...controller, exists: false, id: null, quorum: null, link: null };
  const lacksMajority = ({ quorum }: ControllerView, gone: readonly number[]): boolean => {
    const voters = quorum?.currentVoters.map(({ replicaId }) => replicaId) ?? [];
    return voters.length > 0 && voters.filter((id) => down.has(id) || gone.includes(id)).length * 2 >= voters.length;
  };
  if (lacksMajority(controller, [])) return none;
  if (!lacksMajority(controller, silent)) return controller;
  await admin.runtime.pause(VOTER_FETCH_MS);
  const later = await findController(admin);
  const voters = later.quorum?.currentVoters ?? [];
  const nowMs = voters.find(({ replicaId }) => replicaId === later.id)?.lastFetchTimestamp ?? -1;
  const idle = voters.filter((each) => nowMs - each.lastFetchTimestamp >= VOTER_FETCH_MS).map((each) => each.replicaId);
  const gone = silent.filter((id) => idle.includes(id));
  return lacksMajority(later, gone) ? none : later;
}

/** Looks twice, because every voter seems to lag right after an election or a jump of the leader's clock. */
async function confirmLaggingVoters(
  admin: Admin,
  controller: ControllerView,
  absent: ReadonlyMap<number, string>,
): Promise<number[]> {
  const laggingIn = ({ quorum }: ControllerView): number[] => {
    const voters = quorum?.currentVoters.map((each) => ({ ...each, id: each.replicaId })) ?? [];
    const nowMs = voters.find(({ id }) => id === quorum?.leaderId)?.lastCaughtUpTimestamp ?? -1;
    return laggingVoters(voters, nowMs).filter((id) => !absent.has(id));
  };
  const suspects = laggingIn(controller);
  if (suspects.length === 0) return [];
  await admin.runtime.pause(VOTER_FETCH_MS);
  return laggingIn(await findController(admin)).filter((id) => suspects.includes(id));
}

function countReadable(
  partitions: readonly PartitionFacts[],
  responding: ReadonlySet<number>,
): ClusterStatus["readable"] {
  const unled = partitions.filter(({ leader }) => leader === null || !responding.has(leader));
  const fromReplica = unled.filter(({ replicas }) => replicas.some((id) => responding.has(id))).length;
  return { fromLeader: partitions.length - unled.length, fromReplica };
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
 * Returns the brokers that any response lists as fenced, including those without replicas. Empty if
 * the brokers do not support the request.
 */
async function fencedBrokers(admin: Admin): Promise<(BrokerAddress & { isCertain: boolean })[]> {
  if ((await admin.any()).versionOf(Apis.DescribeCluster) === null) return [];
  // During a move from Apache Kafka 3, only some brokers list them.
  const listsFenced = (link: BrokerLink): boolean =>
    (link.versionOf(Apis.DescribeCluster) ?? 0) >= FIRST_VERSION_WITH_FENCED;
  const responses = await admin.queryBrokers(
    Apis.DescribeCluster,
    (link) => ({ includeFencedBrokers: listsFenced(link) }),
    5_000,
  );
  const fenced = responses
    .filter(({ link }) => listsFenced(link))
    .map(({ response }) =>
      response.brokers.filter((each) => each.isFenced).map(({ brokerId: id, host, port }) => ({ id, host, port })),
    );
  return [...new Map(fenced.flat().map((broker) => [broker.id, broker])).values()].map((broker) => ({
    ...broker,
    // An isolated broker may return outdated metadata, so half of the responses must agree.
    isCertain: fenced.filter((brokers) => brokers.some(({ id }) => id === broker.id)).length * 2 >= fenced.length,
  }));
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
