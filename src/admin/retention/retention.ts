import { majorityOf } from "../../core/base/majority.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { FORCE_CONFIGS } from "../../core/config/emergency/forced-configs.ts";
import { isInternalTopic } from "../../core/metadata/coordinator-types.ts";
import { RETENTION_HOLD } from "../../core/metadata/retention-hold.ts";
import { Apis } from "../../core/protocol/apis.ts";
import type { DescribeClusterResponse } from "../../core/protocol/messages/60-describe-cluster.ts";
import { electorateOf, judgesOf } from "../../core/server/broker/retention-judges.ts";
import { Failure, NoResponseFailure } from "../../runtime/failure.ts";
import { onCluster } from "../access/rights.ts";
import { type Admin, findController, throwIfError } from "../admin.ts";
import { unfencedBrokers } from "../client/metadata-views.ts";
import { alterConfigs } from "../configs.ts";
import { registeredBrokers } from "../reassignments/brokers.ts";
import type { TopicReport } from "../reports.ts";
import { describeTopics } from "../topics/topics.ts";
import { type Limit, Limits } from "./limits.ts";

type Preview = NonNullable<DescribeClusterResponse["retention"]>;
type Replica = Preview["replicas"][number];

const GROUP_LIMIT = "offsets.retention.minutes";
const TIERING = "remote.storage.enable";
const KEYS = {
  topic: ["cleanup.policy", "retention.ms", "retention.bytes"],
  broker: [GROUP_LIMIT, RETENTION_HOLD, FORCE_CONFIGS],
};
/** Time for which a cluster that has just started may need to load its logs and groups, in ms. */
const LOADING_MS = 10_000;
const RETRY_PAUSE_MS = 250;

/** The offsets `[from, to)` of a partition that retention would delete. */
export interface ExpiringRange {
  readonly partition: number;
  readonly from: number;
  readonly to: number;
  /** Number of these offsets that are only in remote storage. */
  readonly remote: number;
}

export interface TopicRetention {
  readonly topic: string;
  readonly limits: readonly Limit[];
  /** Number of offsets in the topic, and of those that would expire. Markers and compacted records count too. */
  readonly records: number;
  readonly expiringRecords: number;
  readonly expiring: readonly ExpiringRange[];
  /** The offsets that compaction has not processed yet. It keeps only the last record of each key. */
  readonly compacting: readonly Omit<ExpiringRange, "remote">[];
}

export interface RetentionReport {
  readonly isHeld: boolean;
  /** Ids of the brokers whose own configs hold retention, even after a release. */
  readonly heldByBrokers: readonly number[];
  /** Whether there is an active controller. Without one, nothing expires. */
  readonly hasController: boolean;
  /** The partitions in which nothing expires, because most of their replicas, or all other brokers, are down. */
  readonly withoutMajority: readonly string[];
  /** The partitions whose expired tombstones or markers stay until these brokers have compacted their replicas. */
  readonly waitingTombstones: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly brokers: readonly number[];
  }[];
  readonly topics: readonly TopicRetention[];
  readonly groupLimits: readonly Limit[];
  /** The groups that would lose committed offsets, with the number of these. */
  readonly groups: readonly { readonly group: string; readonly offsets: number }[];
  /** The parts of the cluster that the report lacks, as noun phrases. */
  readonly unknown: readonly string[];
  /** The topics that have remote records without being tiered, because a rebuilt quorum has lost that config. */
  readonly untiered: readonly string[];
}

/** Returns what would expire now without a hold. Where replicas disagree, it is the most that any would delete. */
export async function reportRetention(admin: Admin): Promise<RetentionReport> {
  const { runtime } = admin;
  for (const deadline = runtime.wallMs() + LOADING_MS; ; await runtime.pause(RETRY_PAUSE_MS)) {
    const ids = unfencedBrokers(await admin.metadata([])).map(({ nodeId }) => nodeId);
    const answers = await Promise.all(ids.sort((a, b) => a - b).map((id) => fetchPreview(admin, id)));
    const previews = new Map(ids.flatMap((id, at) => (answers[at] === null ? [] : [[id, answers[at]] as const])));
    const topics = await describeTopics(admin, null);
    const replicas = new Map<string, Replica[]>();
    for (const each of [...previews.values()].flatMap((preview) => preview.replicas))
      if (each.retainedOffset >= 0) replicas.set(nameOf(each), [...(replicas.get(nameOf(each)) ?? []), each]);
    const pending = [
      ...(ids.length === 0 ? ["all brokers"] : ids.filter((id) => !previews.has(id)).map((id) => `broker ${id}`)),
      ...[...previews].flatMap(([id, { isLoadingGroups }]) => (isLoadingGroups ? `the groups of broker ${id}` : [])),
      ...topics
        .flatMap(({ name: topic, partitions }) => partitions.map(({ partition }) => nameOf({ topic, partition })))
        .filter((name) => !replicas.get(name)?.some(({ isLeader }) => isLeader)),
    ];
    if (pending.length > 0 && runtime.wallMs() < deadline) continue;
    const limits = new Limits();
    const keys = { ...KEYS, topic: [...KEYS.topic, TIERING] };
    for (const [id, preview] of previews)
      await limits.fetch(await admin.broker(id), id, [...new Set(preview.replicas.map(({ topic }) => topic))], keys);
    const all = [...previews.values()];
    const offloaded = [...replicas.values()].flat().filter((each) => each.localLogStartOffset > each.logStartOffset);
    const ownHolds = [
      ...limits.of("", RETENTION_HOLD).filter(({ value, source }) => value === "true" && source !== "all brokers"),
      ...limits.of("", FORCE_CONFIGS).filter(({ value }) => value.includes("=")),
    ];
    const brokers = [...(await registeredBrokers(admin)).keys()].map((id) => ({ id, fenced: !previews.has(id) }));
    const hasMajority = (judges: readonly number[]): boolean => {
      const running = judges.filter((id) => previews.has(id)).length;
      return running >= majorityOf(electorateOf(judges.length, judges.length - running));
    };
    return {
      isHeld: all.some(({ isHeld }) => isHeld),
      heldByBrokers: [...new Set(ownHolds.flatMap(({ brokers }) => brokers))],
      hasController: (await findController(admin)).exists,
      withoutMajority: topics.flatMap(({ name: topic, partitions }) =>
        partitions
          .filter((each) => !hasMajority(each.replicas) || !hasMajority(judgesOf(each.replicas, brokers)))
          .map(({ partition }) => nameOf({ topic, partition })),
      ),
      waitingTombstones: [...replicas.values()]
        .flat()
        .flatMap(({ topic, partition, awaitedBrokers: brokers }) =>
          brokers.length === 0 ? [] : { topic, partition, brokers },
        ),
      topics: topics.map((topic) => topicRetention(topic, replicas, limits)),
      groupLimits: limits.of("", GROUP_LIMIT),
      groups: all
        .flatMap(({ groups }) => groups.map(({ groupId: group, offsets }) => ({ group, offsets })))
        .sort((a, b) => (a.group < b.group ? -1 : 1)),
      unknown: all.some(({ hidesTopics }) => hidesTopics)
        ? ["the topics on which this user lacks Describe", ...pending]
        : pending,
      untiered: [...new Set(offloaded.map(({ topic }) => topic))]
        .filter((topic) => limits.of(topic, TIERING).some(({ value }) => value === "false"))
        .sort(),
    };
  }
}

export async function setRetentionHold(admin: Admin, isHeld: boolean): Promise<void> {
  // A broker that does not know the config would accept it, and go on deleting.
  if (isHeld)
    await Promise.all(unfencedBrokers(await admin.metadata([])).map(({ nodeId }) => fetchPreview(admin, nodeId)));
  await alterConfigs(admin, { type: "broker", name: "" }, [{ name: RETENTION_HOLD, value: isHeld ? "true" : null }]);
}

/** Returns null if the broker does not respond. Throws a `Failure` if it lacks the feature. */
async function fetchPreview(admin: Admin, id: number): Promise<Preview | null> {
  try {
    const link = await admin.broker(id);
    if ((link.versionOf(Apis.DescribeCluster) ?? 0) >= 2) {
      const { errorCode, errorMessage, retention } = await link.call(Apis.DescribeCluster, { includeRetention: true });
      throwIfError(errorCode, errorMessage, "Retention cannot be shown", onCluster("describe"));
      if (retention !== null) return retention;
    }
  } catch (error) {
    if (error instanceof NoResponseFailure) return null;
    throw error;
  }
  throw new Failure(
    `Broker ${id} cannot show or hold its retention: it runs Apache Kafka or an earlier release of Holdfast.`,
    "`holdfast config describe topic/NAME --all` shows a topic's limits.",
  );
}

function topicRetention(
  { name: topic, partitions }: TopicReport,
  replicas: ReadonlyMap<string, readonly Replica[]>,
  limits: Limits,
): TopicRetention {
  let records = 0;
  const expiring = partitions.flatMap(({ partition }) => {
    const reports = replicas.get(nameOf({ topic, partition })) ?? [];
    const leader = reports.find(({ isLeader }) => isLeader);
    if (leader === undefined) return [];
    const { logStartOffset: from, localLogStartOffset, highWatermark } = leader;
    const to = Math.min(Math.max(...reports.map(({ retainedOffset }) => retainedOffset)), highWatermark);
    records += highWatermark - from;
    return to > from ? { partition, from, to, remote: Math.max(0, Math.min(to, localLogStartOffset) - from) } : [];
  });
  const expiringRecords = expiring.reduce((sum, { from, to }) => sum + to - from, 0);
  const compacting = partitions.flatMap(({ partition }) => {
    const reports = replicas.get(nameOf({ topic, partition })) ?? [];
    const leader = reports.find(({ isLeader }) => isLeader);
    const cleaned = reports.flatMap(({ cleanedOffset }) => (cleanedOffset < 0 ? [] : cleanedOffset));
    // The coordinators' topics are always compacted.
    if (leader === undefined || isInternalTopic(topic)) return [];
    const from = Math.max(leader.logStartOffset, Math.min(...cleaned));
    return from < leader.highWatermark ? { partition, from, to: leader.highWatermark } : [];
  });
  const topicLimits = KEYS.topic.flatMap((name) => limits.of(topic, name));
  return { topic, limits: topicLimits, records, expiringRecords, expiring, compacting };
}
