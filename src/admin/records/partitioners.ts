import { partitionForKey } from "../../core/base/partitioner.ts";

/** The default partitioners of common clients, by the name of their hash. Java's comes first, and wins ties. */
export const PARTITIONERS = {
  /** Java, kafkajs, franz-go, aiokafka and kafka-python. */
  murmur2: partitionForKey,
  /** librdkafka, and so kcat and Confluent's clients for Python, .NET and Go. */
  crc32: (key: Uint8Array, partitions: number): number => crc32(key) % partitions,
  /** sarama, and `Hash` of kafka-go. */
  fnv1a: (key: Uint8Array, partitions: number): number => Math.abs(fnv1a(key) % partitions),
} as const;

export type Partitioner = keyof typeof PARTITIONERS;
export const PARTITIONER_NAMES = Object.keys(PARTITIONERS) as readonly Partitioner[];

/** This code also runs in a browser, which lacks `node:zlib`. */
function crc32(bytes: Uint8Array): number {
  let crc = -1;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb8_8320 : 0);
  }
  return ~crc >>> 0;
}

/** Returns the hash as a signed number, as sarama uses it. */
function fnv1a(bytes: Uint8Array): number {
  return bytes.reduce((hash, byte) => Math.imul(hash ^ byte, 0x0100_0193), 0x811c_9dc5 | 0);
}
