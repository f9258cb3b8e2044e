import { randomUUID } from "node:crypto";
import { counted } from "../../core/base/text.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { GROUP_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import { abbreviate } from "../../core/server/health/findings.ts";
import { encodePortableMetadata } from "../../core/tiers/saved/portable-metadata.ts";
import { Failure } from "../../runtime/failure.ts";
import { describeUsers } from "../access/users.ts";
import type { Admin } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import { EARLIEST, LATEST, listOffsetsByLeader, type PartitionWithLeader } from "../records/partition-offsets.ts";
import { type Cut, type CutLog, type CutSource, offlineFlaw } from "./cut.ts";
import { AclReader, type AclReading } from "./kafka-acls.ts";
import { carriedConfigs, usableValue } from "./kafka-configs.ts";
import { GroupReader, type GroupReading } from "./kafka-groups.ts";
import { type ForeignTopic, foreignImage } from "./kafka-metadata.ts";
import { POSITION_PARTITIONS, positionLogs } from "./kafka-positions.ts";
import { type LedTopic, TopicReader, type TopicReading } from "./kafka-topics.ts";
import { derivedUuid, type LogName } from "./manifest.ts";

/** A backup that had to log in knows that much of another Kafka's access. */
const ONLY_LOGINS_KNOWN = { authorizer: null, superUsers: [], hasLogins: true, certificateListeners: [] };
const RETRY_PAUSE_MS = 200;
/** Apache Kafka's default of `delete.retention.ms`, for a cluster that does not report it. */
const ASSUMED_DELETE_RETENTION_MS = 86_400_000;
const POSITIONS: ForeignTopic = {
  name: GROUP_COORDINATOR.topic,
  topicId: derivedUuid(GROUP_COORDINATOR.topic),
  epochs: Array.from({ length: POSITION_PARTITIONS }, () => 0),
  configs: [
    { name: "cleanup.policy", value: "compact", configSource: 1 },
    { name: "segment.bytes", value: "104857600", configSource: 1 },
  ],
};

export interface KafkaSourceOptions {
  /** How long to wait for the groups' coordinators, unless they were missing in the previous cut too. */
  readonly patienceMs?: number | undefined;
  /** Called with a sentence about groups that have vanished, or about something new that does not carry over. */
  onNote?(text: string): void;
}

/**
 * Takes cuts of any Kafka through its public APIs. These cannot delay commits, so a cut is complete only if two looks
 * find the same topics, ends and positions, no transaction is open between them, and every request has an answer.
 */
export class KafkaSource implements CutSource {
  readonly isForeign = true;
  private readonly admin: Admin;
  private readonly brokers: readonly number[];
  private readonly options: KafkaSourceOptions;
  private readonly topics: TopicReader;
  private readonly groups: GroupReader;
  private readonly acls: AclReader;
  /** The things that have been reported as not carrying over. */
  private readonly reported = new Set<string>();
  /** The wall clock minus the monotonic one at the start, in ms. It shows how far the former has been set forward since. */
  private readonly epochMs: number;
  private readonly connectionIds = new WeakMap<BrokerLink, string>();
  private lackedGroups = false;

  /** `brokers` are the ids of the new cluster's brokers. */
  constructor(admin: Admin, brokers: readonly number[], options: KafkaSourceOptions = {}) {
    this.admin = admin;
    this.brokers = brokers.toSorted((a, b) => a - b);
    this.options = options;
    this.epochMs = admin.runtime.wallMs() - admin.runtime.monotonicNs() / 1e6;
    this.topics = new TopicReader(admin);
    this.groups = new GroupReader(admin, (groups) =>
      options.onNote?.(
        `These groups have lost their positions, which earlier restore points have: ${abbreviate(groups)}.`,
      ),
    );
    this.acls = new AclReader(admin);
  }

  async take(): Promise<Cut> {
    const { runtime, retryLimitMs } = this.admin;
    const deadlineNs = runtime.monotonicNs() + (this.options.patienceMs ?? retryLimitMs) * 1e6;
    for (; ; await runtime.pause(RETRY_PAUSE_MS)) {
      const { cut, lacksGroups } = await this.attempt();
      if (lacksGroups && !this.lackedGroups && runtime.monotonicNs() < deadlineNs) continue;
      this.lackedGroups = lacksGroups;
      return cut;
    }
  }

  /** Returns sentences about what the backup covers, and what does not carry over. */
  async describe(): Promise<string[]> {
    const listing = await this.topics.read();
    const groups = await this.groups.read(listing.groupPlaces, false);
    const acls = await this.acls.read();
    const users = await describeUsers(this.admin).catch((error: unknown) => {
      if (error instanceof Failure) return null;
      throw error;
    });
    return [
      `This user sees ${counted(listing.topics.length, "topic")}, ${counted(groups.groups.length, "group")} and ${counted(acls.acls.length + acls.unknown.length, "ACL")}. Anything that it may not describe is left out.`,
      "Passwords, quotas, transactional ids, and the configs of brokers and groups do not carry over.",
      acls.isUnsupported ? "This cluster has no request to list ACLs, so none carry over." : [],
      acls.flaw === null
        ? []
        : `The ACLs do not carry over, and the restore points are incomplete, because ${acls.flaw}.`,
      users === null ? "The SCRAM users cannot be listed." : [],
      users?.length
        ? `Create these SCRAM users again, with --add-scram: ${users.map(({ user }) => user).join(", ")}.`
        : [],
      this.newOmissions(listing, groups, acls),
    ].flat();
  }

  private async attempt(): Promise<{ cut: Cut; lacksGroups: boolean }> {
    const { admin } = this;
    const takenAt = Math.round(admin.runtime.wallMs());
    const earliestMs = Math.min(takenAt, Math.round(this.epochMs + admin.runtime.monotonicNs() / 1e6));
    const listing = await this.topics.read();
    const { clusterId, topics, groupPlaces, groupLeaders } = listing;
    const partitions = topics.flatMap((of) => partitionsOf(of).map((each) => ({ ...each, of })));
    const groupLogs = partitionsOf({ name: POSITIONS.name, leaders: groupLeaders });
    const groups = await this.groups.read(groupPlaces, false);
    const starts = await listOffsetsByLeader(admin, partitions, EARLIEST);
    const all = [...partitions, ...groupLogs];
    const ends = await listOffsetsByLeader(admin, all, LATEST);
    const stableEnds = await listOffsetsByLeader(admin, all, LATEST, { isolation: "read_committed" });
    const laterGroups = await this.groups.read(groupPlaces, true);
    const laterEnds = await listOffsetsByLeader(admin, partitions, LATEST);
    let isQuiet = JSON.stringify(groups.positions) === JSON.stringify(laterGroups.positions);
    // OffsetFetch does not show a group's first position for a partition while its transaction is open.
    isQuiet &&= groupLogs
      .map(nameOf)
      .every((log) => (stableEnds.get(log)?.offset ?? Infinity) >= (ends.get(log)?.offset ?? 0));
    isQuiet &&= !(await this.topics.hasChanged(listing));
    const runs = await this.runsOf(partitions.flatMap(({ leader }) => leader ?? []));
    const logs: CutLog[] = [];
    const offline: LogName[] = [];
    for (const { of, topic, partition, leader } of partitions) {
      const offsets = [starts, ends, stableEnds, laterEnds].map(
        (each) => each.get(nameOf({ topic, partition }))?.offset ?? -1,
      );
      const [start, end, ...others] = offsets;
      const leaderRun = runs.get(leader ?? -1);
      if (leader === null || leaderRun === undefined || Math.min(...offsets) < 0)
        offline.push({ topic, topicId: of.topicId, partition });
      else
        logs.push({ ...logOf(of, partition, takenAt), leader, leaderRun, logStartOffset: start, highWatermark: end });
      isQuiet &&= others.every((offset) => offset === end);
    }
    const ports = await admin.runtime.recordPorts();
    for (const [partition, { end, batches }] of positionLogs(groups.positions, ports).entries())
      logs.push({ ...logOf(POSITIONS, partition, 0), leader: -1, logStartOffset: 0, highWatermark: end, batches });
    const acls = await this.acls.read();
    for (const text of this.newOmissions(listing, groups, acls)) this.options.onNote?.(text);
    const image = foreignImage(this.brokers, [...topics, POSITIONS], acls.acls);
    const leaderless = this.leaderlessGroupLogs(groupLogs);
    const groupFlaw = offlineFlaw(leaderless) ?? groups.flaw ?? laterGroups.flaw;
    const busyFlaw = isQuiet ? null : "clients were writing, or a transaction was open";
    // The lasting flaws come last, so that they hide none of the others.
    const cause = offlineFlaw([...offline, ...leaderless]) ?? groupFlaw ?? busyFlaw ?? listing.flaw ?? acls.flaw;
    // Clients choose the names of groups, and the flaw is printed in many places.
    const flaw = cause?.replace(/\p{C}/gu, "?") ?? null;
    const rules = admin.runtime.hasCredentials ? ONLY_LOGINS_KNOWN : undefined;
    const metadata = encodePortableMetadata(image, ports, { showsUsers: false, rules });
    const cut = { clusterId, metadata, lacksUsers: false, takenAt, earliestMs, image, logs, offline, flaw };
    return { cut, lacksGroups: groupFlaw !== null };
  }

  /** Returns an id of the connection to each broker that responds. No public API shows a restart, but it ends connections. */
  private async runsOf(brokers: readonly number[]): Promise<Map<number, string>> {
    const runs = new Map<number, string>();
    const add = async (broker: number): Promise<void> => {
      try {
        const link = await this.admin.broker(broker);
        const id = this.connectionIds.get(link) ?? randomUUID();
        this.connectionIds.set(link, id);
        runs.set(broker, id);
      } catch (error) {
        // Its partitions count as offline.
        if (!(error instanceof Failure)) throw error;
      }
    };
    await Promise.all([...new Set(brokers)].map(add));
    return runs;
  }

  /** No broker lists the groups of these partitions, and none reports an error. */
  private leaderlessGroupLogs(logs: readonly PartitionWithLeader[]): LogName[] {
    return logs.flatMap((log) => (log.leader === null ? { ...log, topicId: POSITIONS.topicId } : []));
  }

  /** Returns sentences about what does not carry over as it is, and has not been reported before. */
  private newOmissions(
    { topics, internal }: TopicReading,
    { shares }: GroupReading,
    { unknown }: AclReading,
  ): string[] {
    const configs = topics.map((topic) => carriedConfigs(topic.configs));
    const lacksHorizon = (topic: LedTopic): boolean =>
      mayBeCompacted(topic) && usableValue(topic.configs, "delete.retention.ms") === null;
    const sentence = (start: string, things: readonly string[], list = abbreviate): string[] => {
      const fresh = [...new Set(things)].filter((thing) => !this.reported.has(start + thing));
      for (const thing of fresh) this.reported.add(start + thing);
      return fresh.length === 0 ? [] : [`${start}: ${list(fresh)}.`];
    };
    return [
      sentence("These share groups do not carry over", shares),
      sentence("These internal topics do not carry over", internal),
      sentence(
        "These topic configs do not carry over",
        configs.flatMap(({ dropped }) => dropped),
        (all) => all.join(", "),
      ),
      sentence(
        "These topic configs get another value",
        configs.flatMap(({ changed }) => changed),
        (all) => all.join("; "),
      ),
      sentence(
        "These topics have no usable delete.retention.ms, and get the new cluster's default",
        topics.filter(lacksHorizon).map(({ name }) => name),
      ),
      sentence(
        "Holdfast lacks the kinds of these ACLs, so they do not carry over",
        unknown.map(({ principal, resourceName }) => `${principal} on ${resourceName}`),
      ),
    ].flat();
  }
}

function partitionsOf({ name: topic, leaders }: Pick<LedTopic, "name" | "leaders">): PartitionWithLeader[] {
  return leaders.map((leader, partition) => ({ topic, partition, leader }));
}

function mayBeCompacted({ configs }: ForeignTopic): boolean {
  return usableValue(configs, "cleanup.policy")?.includes("compact") ?? true;
}

function logOf(
  of: ForeignTopic,
  partition: number,
  takenAt: number,
): Omit<CutLog, "leader" | "logStartOffset" | "highWatermark"> {
  const { name: topic, topicId, epochs, configs } = of;
  const number = (name: string, unknown: number): number =>
    Math.min(Number(usableValue(configs, name) ?? unknown), Number.MAX_SAFE_INTEGER);
  return {
    topic,
    topicId,
    partition,
    leaderEpoch: epochs[partition],
    isForeign: true,
    isTiered: usableValue(configs, "remote.storage.enable") === "true",
    // A cleaning may have happened between any two cuts.
    cleanedOffset: mayBeCompacted(of) ? takenAt : 0,
    cleanBelow: 0,
    forgottenBelow: 0,
    refills: 0,
    deleteRetentionMs: number("delete.retention.ms", ASSUMED_DELETE_RETENTION_MS),
    sizeBytes: Number.POSITIVE_INFINITY,
    retentionMs: number("retention.ms", -2),
    retentionBytes: number("retention.bytes", -2),
  };
}
