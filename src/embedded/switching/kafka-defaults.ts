import type { Overrides } from "../../core/config/settings.ts";

/** The first metadata.version of Apache Kafka 4.0. */
const KAFKA_4 = 22;
const OF_ALL = { "default.replication.factor": "1", "min.insync.replicas": "1" };
const OF_KAFKA_3 = { "log.message.timestamp.after.max.ms": "9223372036854775807" };
/** Apache Kafka 4.1 changed these records. */
const OLD_OFFSETS = { "holdfast.offsets.record.version": "3" };
export const OLD_LOGINS: Readonly<Record<string, string>> = { "holdfast.scram.legacy.nonce.enable": "true" };
/** The configs with which clients meet the behaviour of Apache Kafka 3, as far as Holdfast has it. */
export const AS_KAFKA_3: Readonly<Record<string, string>> = { ...OF_KAFKA_3, ...OLD_OFFSETS, ...OLD_LOGINS };

/** Returns Apache Kafka's defaults that differ from Holdfast's. Files show their release only by its metadata.version. */
export function kafkaDefaults(metadataVersion: number): Overrides {
  return new Map(Object.entries(metadataVersion < KAFKA_4 ? { ...OF_ALL, ...OF_KAFKA_3 } : OF_ALL));
}

/** Returns the defaults of the release that an image contains. An image without a version counts as a current one. */
export function imageDefaults(image: string, hasZooKeeper: boolean): Overrides {
  const tagged = image.split("@")[0];
  const [, name = "", major, minor] =
    /(kafka)-(\d+)\.(\d+)[^/]*$/.exec(tagged) ?? /([^/:]+):v?(\d+)(?:\.(\d+))?[^/]*$/.exec(tagged) ?? [];
  const firstWithKafka4 = /^(cp-|confluent)/.test(name) ? 8 : name.includes("kafka") ? 4 : 0;
  // No release since 4.0 runs with ZooKeeper, but its variables may be left over.
  const isOlder = major === undefined || firstWithKafka4 === 0 ? hasZooKeeper : Number(major) < firstWithKafka4;
  if (isOlder || image.includes("redpanda")) return new Map(Object.entries({ ...OF_ALL, ...AS_KAFKA_3 }));
  const isKafka40 = Number(major) === firstWithKafka4 && firstWithKafka4 > 0 && minor === "0";
  return new Map(Object.entries({ ...OF_ALL, ...(isKafka40 && OLD_OFFSETS) }));
}
