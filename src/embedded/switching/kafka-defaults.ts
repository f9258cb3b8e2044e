import type { Overrides } from "../../core/config/settings.js";

/** The first metadata.version of Apache Kafka 4.0. */
const KAFKA_4 = 22;
const OF_ALL = { "default.replication.factor": "1", "min.insync.replicas": "1" };
const OF_KAFKA_3 = { "log.message.timestamp.after.max.ms": "9223372036854775807" };

/** Returns Apache Kafka's defaults that differ from Holdfast's. Files show their release only by its metadata.version. */
export function kafkaDefaults(metadataVersion: number): Overrides {
  return new Map(Object.entries(metadataVersion < KAFKA_4 ? { ...OF_ALL, ...OF_KAFKA_3 } : OF_ALL));
}

/** Returns the defaults of the release that an image contains. An image without a version counts as a current one. */
export function imageDefaults(image: string, hasZooKeeper: boolean): Overrides {
  const tagged = image.split("@")[0];
  const [, name = "", major] = /(kafka)-(\d+)\.\d[^/]*$/.exec(tagged) ?? /([^/:]+):v?(\d+)[^/]*$/.exec(tagged) ?? [];
  const firstWithKafka4 = /^(cp-|confluent)/.test(name) ? 8 : name.includes("kafka") ? 4 : 0;
  const isOlder = major === undefined ? hasZooKeeper : Number(major) < firstWithKafka4;
  return kafkaDefaults(isOlder || image.includes("redpanda") ? KAFKA_4 - 1 : KAFKA_4);
}
