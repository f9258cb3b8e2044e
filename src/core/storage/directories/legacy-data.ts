// Data of older releases of Apache Kafka that Holdfast cannot serve. A start refuses it before it changes anything.
import { readInt32 } from "../../base/bytes.ts";
import type { Disk } from "../../ports/index.ts";
import { LOG_SUFFIX, parsePartitionDirectoryName } from "../files/file-names.ts";

const SIZE_AT = 8;
const CRC_AT = 12;
const MAGIC_AT = 16;
/** Position of the key's length in message formats 0 and 1. */
const KEY_AT: readonly (number | undefined)[] = [18, 26];

export function zooKeeperProblem(directory: string): string {
  return `The data directory ${directory} is from Apache Kafka in ZooKeeper mode, so the list of its topics is in ZooKeeper. Keep the directory. Migrate it to KRaft with Apache Kafka 3.9, or copy its topics with MirrorMaker 2.`;
}

export function legacyRecordsProblem(segments: readonly string[]): string {
  const others = segments.length > 1 ? `, as do ${segments.length - 1} other partitions` : "";
  return `${segments[0]} has records in a format from before Apache Kafka 0.11${others}. Holdfast reads only format 2. With Apache Kafka, copy these topics to new ones or delete their old records.`;
}

/** Returns, for each partition that has one, a segment that begins with a message in format 0 or 1. Throws DiskError. */
export function findLegacySegments(disk: Disk, directory: string): string[] {
  return disk.list(directory).flatMap(({ name, isDirectory }) => {
    if (!isDirectory || parsePartitionDirectoryName(name) === null) return [];
    const paths = disk.list(`${directory}/${name}`).map((file) => `${directory}/${name}/${file.name}`);
    return paths.find((path) => path.endsWith(LOG_SUFFIX) && beginsWithLegacyMessage(disk, path)) ?? [];
  });
}

/** The lengths of key and value must add up to the size, so that damage is not taken for such a message. */
function beginsWithLegacyMessage(disk: Disk, path: string): boolean {
  const file = disk.open(path, false);
  const bytes = new Uint8Array(4);
  const intAt = (position: number): number => (file.readSync(bytes, 0, 4, position) === 4 ? readInt32(bytes, 0) : -1);
  const endOfField = (position: number): number => position + 4 + Math.max(0, intAt(position));
  try {
    const keyAt = KEY_AT[intAt(MAGIC_AT) >>> 24];
    return keyAt !== undefined && endOfField(endOfField(keyAt)) === CRC_AT + intAt(SIZE_AT);
  } finally {
    file.close();
  }
}
