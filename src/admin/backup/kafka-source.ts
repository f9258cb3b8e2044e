import { counted } from "../../core/base/text.js";
import { nameOf } from "../../core/base/topic-partition.js";
import { ZERO_UUID } from "../../core/base/uuid.js";
import { REMOTE_METADATA_TOPIC } from "../../core/config/tiered-storage.js";
import { GROUP_COORDINATOR, isInternalTopic } from "../../core/metadata/coordinator-types.js";
import { Apis } from "../../core/protocol/apis.js";
import { ErrorCode } from "../../core/protocol/errors.js";
import { abbreviate } from "../../core/server/health/findings.js";
import { encodePortableMetadata } from "../../core/tiers/saved/portable-metadata.js";
import { Failure } from "../../runtime/failure.js";
import { onTopic } from "../access/rights.js";
import { describeUsers } from "../access/users.js";
import { type Admin, throwIfError } from "../admin.js";
import { RESOURCE_TYPES } from "../configs.js";
import { listGroups } from "../groups/groups.js";
import { EARLIEST, LATEST, listOffsetsByLeader } from "../records/partition-offsets.js";
import { type Cut, type CutLog, type CutSource, offlineFlaw } from "./cut.js";
import { carriedConfigs, type ForeignAcl, type ForeignTopic, foreignImage } from "./kafka-metadata.js";
import { fetchPositions, POSITION_PARTITIONS, positionLogs } from "./kafka-positions.js";
import { derivedUuid, type LogName } from "./manifest.js";

const ANY = 1;
const POSITIONS: ForeignTopic = {
  name: GROUP_COORDINATOR.topic,
  topicId: derivedUuid(GROUP_COORDINATOR.topic),
  epochs: Array.from({ length: POSITION_PARTITIONS }, () => 0),
  configs: [
    { name: "cleanup.policy", value: "compact", configSource: 1 },
    { name: "segment.bytes", value: "104857600", configSource: 1 },
  ],
};

type LedTopic = ForeignTopic & { readonly leaders: readonly number[] };

/**
 * Takes cuts of any Kafka through its public APIs. These cannot delay commits, so a cut is complete only if two looks
 * find the same ends and positions, and no transaction is open between them.
 */
export class KafkaSource implements CutSource {
  readonly isForeign = true;
  private readonly admin: Admin;
  private readonly brokers: readonly number[];

  /** `brokers` are the ids of the new cluster's brokers. */
  constructor(admin: Admin, brokers: readonly number[]) {
    this.admin = admin;
    this.brokers = brokers.toSorted((a, b) => a - b);
  }

  async take(): Promise<Cut> {
    const { admin } = this;
    const takenAt = Math.round(admin.runtime.wallMs());
    const { clusterId, topics } = await this.topics();
    const partitions = topics.flatMap((each) =>
      each.leaders.map((leader, partition) => ({
        of: each,
        topic: each.name,
        partition,
        leader: leader < 0 ? null : leader,
      })),
    );
    const positions = await fetchPositions(admin, false);
    const starts = await listOffsetsByLeader(admin, partitions, EARLIEST);
    const ends = await listOffsetsByLeader(admin, partitions, LATEST);
    const stableEnds = await listOffsetsByLeader(admin, partitions, LATEST, { isolation: "read_committed" });
    const laterPositions = await fetchPositions(admin, true);
    const laterEnds = await listOffsetsByLeader(admin, partitions, LATEST);
    let isQuiet = JSON.stringify(positions) === JSON.stringify(laterPositions);
    const logs: CutLog[] = [];
    const offline: LogName[] = [];
    for (const { of, topic, partition } of partitions) {
      const [start, end, ...others] = [starts, ends, stableEnds, laterEnds].map(
        (each) => each.get(nameOf({ topic, partition }))?.offset ?? -1,
      );
      if (start < 0 || end < 0) offline.push({ topic, topicId: of.topicId, partition });
      else
        logs.push({
          ...logOf(of, partition, takenAt),
          leader: of.leaders[partition],
          logStartOffset: start,
          highWatermark: end,
        });
      isQuiet &&= others.every((offset) => offset === end);
    }
    const ports = await admin.runtime.recordPorts();
    for (const [partition, { end, batches }] of positionLogs(positions, ports).entries())
      logs.push({ ...logOf(POSITIONS, partition, 0), leader: -1, logStartOffset: 0, highWatermark: end, batches });
    const image = foreignImage(this.brokers, [...topics, POSITIONS], (await this.acls()) ?? []);
    const flaw = offlineFlaw(offline) ?? (isQuiet ? null : "clients were writing, or a transaction was open");
    const metadata = encodePortableMetadata(image, ports, false);
    return { clusterId, metadata, lacksUsers: false, takenAt, earliestMs: takenAt, image, logs, offline, flaw };
  }

  /** Returns sentences about what the backup covers, and what does not carry over. */
  async describe(): Promise<string[]> {
    const { admin } = this;
    const { topics } = await this.topics();
    const groups = await listGroups(admin);
    const shares = groups.filter(({ protocolType }) => protocolType === "share").map(({ group }) => group);
    const acls = await this.acls();
    const users = await describeUsers(admin).catch((error: unknown) => {
      if (error instanceof Failure) return null;
      throw error;
    });
    const dropped = [...new Set(topics.flatMap(({ configs }) => carriedConfigs(configs).dropped))];
    return [
      `This user sees ${counted(topics.length, "topic")}, ${counted(groups.length, "group")} and ${counted(acls?.length ?? 0, "ACL")}. Anything that it may not describe is left out.`,
      "Passwords, quotas, transactional ids, and the configs of brokers and groups do not carry over.",
      acls === null ? "The ACLs cannot be listed, which needs Describe on the cluster, so they do not carry over." : [],
      users === null ? "The SCRAM users cannot be listed." : [],
      users?.length
        ? `Create these SCRAM users again, with --add-scram: ${users.map(({ user }) => user).join(", ")}.`
        : [],
      shares.length > 0 ? `These share groups do not carry over: ${abbreviate(shares)}.` : [],
      dropped.length > 0 ? `These topic configs do not carry over: ${dropped.join(", ")}.` : [],
    ].flat();
  }

  private async topics(): Promise<{ clusterId: string; topics: LedTopic[] }> {
    const metadata = await this.admin.metadata(null);
    const clusterId = metadata.clusterId ?? "unknown";
    const listed = metadata.topics
      .map((each) => ({ ...each, name: each.name ?? "" }))
      .filter(({ name, isInternal }) => !isInternal && !isInternalTopic(name) && name !== REMOTE_METADATA_TOPIC)
      .sort((a, b) => (a.name < b.name ? -1 : 1));
    const resources = listed.map(({ name }) => ({
      resourceType: RESOURCE_TYPES.topic,
      resourceName: name,
      configurationKeys: null,
    }));
    const { results } = await (await this.admin.any()).call(Apis.DescribeConfigs, { resources });
    const described = new Map(results.map((each) => [each.resourceName, each]));
    const topics = listed.map(({ name, topicId, errorCode: listingCode, partitions }) => {
      const { errorCode = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, configs = [] } = described.get(name) ?? {};
      throwIfError(listingCode || errorCode, null, `The topic ${name}`, onTopic("describe-configs", "*"));
      const sorted = partitions.toSorted((a, b) => a.partitionIndex - b.partitionIndex);
      return {
        name,
        topicId: topicId === ZERO_UUID ? derivedUuid(`${clusterId} ${name}`) : topicId,
        configs,
        epochs: sorted.map(({ leaderEpoch }) => leaderEpoch),
        leaders: sorted.map(({ leaderId }) => leaderId),
      };
    });
    return { clusterId, topics };
  }

  /** Returns null if the cluster does not show its ACLs to this user. */
  private async acls(): Promise<ForeignAcl[] | null> {
    const link = await this.admin.any();
    if (link.versionOf(Apis.DescribeAcls) === null) return null;
    const kinds = { resourceTypeFilter: ANY, patternTypeFilter: ANY, operation: ANY, permissionType: ANY };
    const names = { resourceNameFilter: null, principalFilter: null, hostFilter: null };
    const { errorCode, errorMessage, resources } = await link.call(Apis.DescribeAcls, { ...kinds, ...names });
    if (errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED) return null;
    if (errorCode !== ErrorCode.SECURITY_DISABLED) throwIfError(errorCode, errorMessage, "Cannot list the ACLs");
    return resources.flatMap(({ acls, ...resource }) => acls.map((acl) => ({ ...resource, ...acl })));
  }
}

function logOf(
  { name: topic, topicId, epochs, configs }: ForeignTopic,
  partition: number,
  takenAt: number,
): Omit<CutLog, "leader" | "logStartOffset" | "highWatermark"> {
  const text = (name: string): string | null => configs.find((each) => each.name === name)?.value ?? null;
  const number = (name: string, absent: number): number =>
    Math.min(Number(text(name) ?? absent), Number.MAX_SAFE_INTEGER);
  return {
    topic,
    topicId,
    partition,
    leaderEpoch: epochs[partition],
    isForeign: true,
    isTiered: text("remote.storage.enable") === "true",
    // A cleaning may have happened between any two cuts.
    cleanedOffset: text("cleanup.policy")?.includes("compact") ? takenAt : 0,
    cleanBelow: 0,
    forgottenBelow: 0,
    refills: 0,
    deleteRetentionMs: number("delete.retention.ms", 0),
    sizeBytes: Number.POSITIVE_INFINITY,
    retentionMs: number("retention.ms", -2),
    retentionBytes: number("retention.bytes", -2),
  };
}
