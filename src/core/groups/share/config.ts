import { SHARE_VERSION } from "../../metadata/feature-levels.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { GroupConfigs } from "../group-configs.ts";

/** The effective configs of a share group. Times are in ms. */
export interface ShareGroupConfig {
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly assignmentIntervalMs: number;
  readonly maxSize: number;
  readonly lockDurationMs: number;
  readonly deliveryLimit: number;
  /** Number of records in flight per partition, from which on no new records are delivered. */
  readonly maxRecordLocks: number;
  readonly isReadCommitted: boolean;
  readonly allowsRenewal: boolean;
  /** Where the group starts in a partition: at one end, or with the records of the last so many ms. */
  readonly offsetReset: "earliest" | "latest" | number;
  /** Topic for the records that are rejected or delivered too often; null if there is none. */
  readonly deadLetterTopic: string | null;
  /** Whether a dead letter has the key and value of its record. */
  readonly copiesDeadLetters: boolean;
}

export function shareGroupConfig(configs: GroupConfigs, groupId: string, image: MetadataImage): ShareGroupConfig {
  const { values, limited } = configs.of(groupId, image);
  const hasDeadLetters = (image.features.finalized.get(SHARE_VERSION) ?? 0) >= 2;
  return {
    sessionTimeoutMs: limited(
      "share.session.timeout.ms",
      "group.share.min.session.timeout.ms",
      "group.share.max.session.timeout.ms",
    ),
    heartbeatIntervalMs: limited(
      "share.heartbeat.interval.ms",
      "group.share.min.heartbeat.interval.ms",
      "group.share.max.heartbeat.interval.ms",
    ),
    assignmentIntervalMs: limited(
      "share.assignment.interval.ms",
      "group.share.min.assignment.interval.ms",
      "group.share.max.assignment.interval.ms",
    ),
    maxSize: configs.node.number("group.share.max.size"),
    lockDurationMs: limited(
      "share.record.lock.duration.ms",
      "group.share.min.record.lock.duration.ms",
      "group.share.max.record.lock.duration.ms",
    ),
    deliveryLimit: limited(
      "share.delivery.count.limit",
      "group.share.min.delivery.count.limit",
      "group.share.max.delivery.count.limit",
    ),
    maxRecordLocks: limited(
      "share.partition.max.record.locks",
      "group.share.min.partition.max.record.locks",
      "group.share.max.partition.max.record.locks",
    ),
    isReadCommitted: values.text("share.isolation.level") === "read_committed",
    allowsRenewal: values.boolean("share.renew.acknowledge.enable"),
    offsetReset: parseOffsetReset(values.text("share.auto.offset.reset")),
    deadLetterTopic: (hasDeadLetters && values.text("errors.deadletterqueue.topic.name")) || null,
    copiesDeadLetters: values.boolean("errors.deadletterqueue.copy.record.enable"),
  };
}

const UNIT_MS: Readonly<Record<string, number>> = { D: 86_400_000, H: 3_600_000, M: 60_000, S: 1000 };

/** Parses a value that the config's pattern has accepted. */
function parseOffsetReset(text: string): ShareGroupConfig["offsetReset"] {
  if (text === "earliest" || text === "latest") return text;
  let ms = 0;
  for (const [, count, unit] of text.toUpperCase().matchAll(/([\d.]+)([DHMS])/g)) ms += Number(count) * UNIT_MS[unit];
  return Math.floor(ms);
}
