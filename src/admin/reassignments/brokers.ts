import { counted } from "../../core/base/text.ts";
import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import { DeniedFailure, onCluster, onTopic } from "../access/rights.ts";
import { type Admin, findController, throwIfError } from "../admin.ts";
import { alterConfigs, configEntries } from "../configs.ts";
import type { PartitionReport } from "../reports.ts";
import { electLeaders } from "../topics/elections.ts";
import { fetchReassignments } from "../topics/reassignments.ts";
import { describeTopics } from "../topics/topics.ts";
import { addedBy, topicsOf } from "./execution.ts";
import { type Move, type PlanBroker, planBalance, planDrain } from "./plan.ts";
import { ClusterLogs } from "./progress.ts";

/** First version of DescribeCluster that includes fenced brokers. */
const FIRST_VERSION_WITH_FENCED = 2;
const DECISION_TIMEOUT_MS = 30_000;
const CORDON_CONFIG = "cordoned.log.dirs";

export interface BrokerReport extends PlanBroker {
  /** "cordoned" brokers run but get no new replicas. "no response" brokers are not fenced yet. */
  readonly state: "running" | "cordoned" | "no response" | "down";
  /** Whether the node also votes in the controllers' quorum. */
  readonly isVoter: boolean;
  readonly replicas: number;
  readonly leaders: number;
  /** Size of the broker's logs; null if it does not respond. */
  readonly bytes: number | null;
}

/** The brokers of a cluster and what they hold. */
export interface Survey {
  readonly brokers: readonly BrokerReport[];
  readonly partitions: readonly (PartitionReport & TopicPartition)[];
  readonly logs: ClusterLogs;
}

export interface SizedMove extends Move {
  /** Bytes that the move copies. */
  readonly bytes: number;
}

/** Surveys the cluster. Throws if this user cannot see all topics, because a broker could then seem empty. */
export async function surveyBrokers(admin: Admin): Promise<Survey> {
  const logs = await ClusterLogs.fetch(admin);
  const partitions = await allPartitions(admin);
  await requireAllTopics(admin, logs, new Set(topicsOf(partitions)));
  const registered = await registeredBrokers(admin);
  const voters = (await findController(admin)).quorum?.currentVoters.map(({ replicaId }) => replicaId) ?? [];
  const ids = new Set([...registered.keys(), ...partitions.flatMap(({ replicas }) => replicas)]);
  const brokers = [...ids]
    .sort((a, b) => a - b)
    .map((id): BrokerReport => {
      const directories = logs.directories.get(id);
      const { rack = null, isFenced = true } = registered.get(id) ?? {};
      const running = directories?.every(({ isCordoned }) => isCordoned) ? "cordoned" : "running";
      return {
        id,
        rack,
        state: directories !== undefined ? running : isFenced ? "down" : "no response",
        isVoter: voters.includes(id),
        replicas: partitions.filter(({ replicas }) => replicas.includes(id)).length,
        leaders: partitions.filter(({ leader }) => leader === id).length,
        bytes: directories?.flatMap((each) => each.logs).reduce((sum, { bytes }) => sum + bytes, 0) ?? null,
      };
    });
  return { brokers, partitions, logs };
}

async function allPartitions(admin: Admin): Promise<Survey["partitions"]> {
  return (await describeTopics(admin, null)).flatMap(({ name, partitions }) =>
    partitions.map((each) => ({ ...each, topic: name })),
  );
}

async function requireAllTopics(
  admin: Admin,
  { directories }: ClusterLogs,
  visible: ReadonlySet<string>,
): Promise<void> {
  const stored = topicsOf([...directories.values()].flat().flatMap(({ logs }) => logs));
  const { topics } = await admin.metadata(stored.filter((name) => !visible.has(name)));
  if (topics.some(({ errorCode }) => errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED))
    throw new DeniedFailure("Could not list the brokers' replicas", onTopic("describe", "*"));
}

export async function registeredBrokers(
  admin: Admin,
): Promise<Map<number, { rack: string | null; isFenced: boolean }>> {
  const link = await admin.any();
  if ((link.versionOf(Apis.DescribeCluster) ?? 0) < FIRST_VERSION_WITH_FENCED)
    return new Map((await admin.metadata([])).brokers.map(({ nodeId, rack }) => [nodeId, { rack, isFenced: false }]));
  const { errorCode, errorMessage, brokers } = await link.call(Apis.DescribeCluster, { includeFencedBrokers: true });
  throwIfError(errorCode, errorMessage, "Could not list the brokers", onCluster("describe"));
  return new Map(brokers.map((broker) => [broker.brokerId, broker]));
}

export function requireBroker({ brokers }: Survey, id: number): BrokerReport {
  const broker = brokers.find((each) => each.id === id);
  if (broker !== undefined) return broker;
  throw new Failure(`There is no broker ${id}; the cluster has ${brokers.map((each) => each.id).join(", ")}.`);
}

/**
 * Returns the moves that drain broker `leaving`, or that balance the cluster if that is null. Throws
 * a `Failure` if they could not finish.
 */
export async function planMoves(admin: Admin, survey: Survey, leaving: number | null): Promise<SizedMove[]> {
  const { brokers, partitions, logs } = survey;
  const running = await fetchReassignments(admin, null);
  if (running.length > 0)
    throw new Failure(
      `An earlier move of ${counted(running.length, "partition")} has not finished.`,
      "Wait for it with `holdfast broker moves --wait`, or end it with `holdfast broker moves --cancel`.",
    );
  const missing = brokers.find(({ bytes, replicas }) => bytes === null && replicas > 0);
  if (leaving === null && missing !== undefined)
    throw new Failure(
      `Broker ${missing.id} has ${counted(missing.replicas, "replica")} but does not respond.`,
      `Start it, or replace its replicas with \`holdfast broker drain ${missing.id}\`.`,
    );
  const targets = brokers.filter(({ state }) => state === "running").map(({ id }) => id);
  const moves =
    leaving === null ? planBalance(partitions, brokers, targets) : planDrain(partitions, brokers, targets, leaving);
  const leaderless = new Set(partitions.filter(({ leader }) => leader === null).map(nameOf));
  const stuck = moves.find((move) => leaderless.has(nameOf(move)));
  if (stuck !== undefined)
    throw new Failure(`${nameOf(stuck)} has no leader to copy from.`, "`holdfast recover` shows what it needs.");
  for (const id of targets) requireSpace(logs, id, moves);
  return moves.map((move) => ({ ...move, bytes: logs.bytesOf(move, move.before) * addedBy(move).length }));
}

/** Replicas that leave the broker do not count, because they may be deleted last. */
function requireSpace(logs: ClusterLogs, id: number, moves: readonly Move[]): void {
  const open = (logs.directories.get(id) ?? []).filter(
    ({ errorCode, isCordoned }) => errorCode === ErrorCode.NONE && !isCordoned,
  );
  if (open.some(({ usableBytes }) => usableBytes < 0)) return;
  const free = open.reduce((sum, { usableBytes }) => sum + usableBytes, 0);
  const needed = moves.reduce(
    (sum, move) => sum + (addedBy(move).includes(id) ? logs.bytesOf(move, move.before) : 0),
    0,
  );
  if (needed <= free) return;
  throw new Failure(
    `Broker ${id} would get ${Math.ceil(needed / 2 ** 20)} MB, but has only ${Math.floor(free / 2 ** 20)} MB free.`,
    "Free some space or add a broker, or move single topics with `holdfast topic reassign`.",
  );
}

/** Keeps new partitions off a running broker, or allows them again. Returns false if the cluster is too old for that. */
export async function setCordoned(admin: Admin, id: number, isCordoned: boolean): Promise<boolean> {
  const broker = { type: "broker", name: String(id) } as const;
  const [heartbeat, cordon] = await configEntries(admin, broker, ["broker.heartbeat.interval.ms", CORDON_CONFIG]);
  if (cordon === undefined) return false;
  try {
    await alterConfigs(admin, broker, [{ name: CORDON_CONFIG, value: isCordoned ? "*" : null }]);
    // The controller learns of the cordon from a heartbeat, and no request shows when it has.
    if (isCordoned) await admin.runtime.pause(2 * Number(heartbeat.value));
    return true;
  } catch (error) {
    // This is Apache Kafka's wording. Its code, INVALID_CONFIG, has other causes too.
    if (error instanceof Failure && error.message.includes("requires metadata.version")) return false;
    throw error;
  }
}

/** Hands the moved partitions to their preferred leaders, where these are in sync. */
export async function electPreferred(admin: Admin, moves: readonly TopicPartition[]): Promise<void> {
  const moved = new Set(moves.map(nameOf));
  const due = (await allPartitions(admin)).filter(
    (each) => moved.has(nameOf(each)) && each.leader !== each.replicas[0] && each.isr.includes(each.replicas[0]),
  );
  await electLeaders(admin, "preferred", due);
}

/** Removes a broker's registration. Throws a `Failure` unless the broker is empty and has stopped. */
export async function unregisterBroker(admin: Admin, id: number, isDryRun: boolean): Promise<{ isVoter: boolean }> {
  const survey = await surveyBrokers(admin);
  const link = await admin.anyWithController();
  // Older releases do not list a stopped broker without replicas.
  const isListed = (link.versionOf(Apis.DescribeCluster) ?? 0) >= FIRST_VERSION_WITH_FENCED;
  const broker = isListed ? requireBroker(survey, id) : survey.brokers.find((each) => each.id === id);
  if (broker !== undefined && broker.replicas > 0)
    throw new Failure(
      `Broker ${id} still has ${counted(broker.replicas, "replica")}.`,
      `Run \`holdfast broker drain ${id}\` first.`,
    );
  if (broker !== undefined && broker.state !== "down")
    throw new Failure(
      `Broker ${id} is still in the cluster.`,
      "Stop it, and wait until `holdfast broker list` shows it as down.",
    );
  if (!isDryRun) {
    const { errorCode, errorMessage } = await link.call(Apis.UnregisterBroker, { brokerId: id }, DECISION_TIMEOUT_MS);
    throwIfError(errorCode, errorMessage, `Could not unregister broker ${id}`, onCluster("alter"));
  }
  return { isVoter: broker?.isVoter ?? false };
}
