import { nameOf } from "../../core/base/topic-partition.ts";
import { Failure } from "../../runtime/failure.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { describeTopics } from "../topics/topics.ts";
import type { Isolation } from "./isolation.ts";
import { EARLIEST, LATEST, offsetsAt } from "./partition-offsets.ts";
import { type ReadRecord, RecordReader } from "./record-reader.ts";
import type { RecordSource } from "./record-source.ts";

export interface NewestRecords {
  /** Records, oldest first: ordered by timestamp, and within a partition by offset. */
  readonly records: readonly ReadRecord[];
  /** Next offset to read, by partition. */
  readonly next: ReadonlyMap<number, number>;
}

/** A cursor that reads one partition backwards, from end to start. */
interface BackwardCursor {
  readonly partition: number;
  readonly start: number;
  /** Lowest offset read so far. */
  readFrom: number;
  /**
   * Number of offsets to read next. It grows with each read, because many offsets may have no
   * record: transaction markers, aborted records and compacted records.
   */
  window: number;
  /** Records that were read but not added to the result yet, newest last. */
  records: ReadRecord[];
}

/** Returns the newest records of a topic or of some of its partitions. */
export async function newestRecords(
  admin: RecordSource,
  topic: string,
  ports: RecordPorts,
  options: { readonly partitions: readonly number[] | null; readonly count: number; readonly isolation?: Isolation },
): Promise<NewestRecords> {
  const { partitions, count, isolation } = options;
  const [{ partitions: all }] = await describeTopics(admin, [topic]);
  const topicPartitions = all
    .filter((each) => partitions?.includes(each.partition) ?? true)
    .map(({ partition }) => ({ topic, partition }));
  if (topicPartitions.length === 0)
    throw new Failure(
      `Topic ${topic} has no partition ${partitions?.join(" or ")}; its last partition is ${all.length - 1}.`,
    );
  const [starts, ends] = await Promise.all([
    offsetsAt(admin, topicPartitions, EARLIEST),
    offsetsAt(admin, topicPartitions, LATEST, isolation),
  ]);
  const cursors = topicPartitions.map((topicPartition): BackwardCursor => {
    const name = nameOf(topicPartition);
    const { partition } = topicPartition;
    return {
      partition,
      start: starts.get(name) as number,
      readFrom: ends.get(name) as number,
      window: count,
      records: [],
    };
  });
  const next = new Map(cursors.map(({ partition, readFrom }) => [partition, readFrom]));
  const read = async (incomplete: readonly BackwardCursor[]): Promise<void> => {
    const from = new Map(
      incomplete.map(({ partition, start, readFrom, window }) => [partition, Math.max(start, readFrom - window)]),
    );
    const to = new Map(incomplete.map(({ partition, readFrom }) => [partition, readFrom]));
    const range = { partitions: [...from.keys()], fromBeginning: false, follow: false, from, to, isolation };
    const cursorsByPartition = new Map(incomplete.map((cursor) => [cursor.partition, cursor]));
    await new RecordReader(admin, topic, ports, range).read((record) => {
      const cursor = cursorsByPartition.get(record.partition);
      if (cursor === undefined || record.offset >= cursor.readFrom) return true;
      cursor.records.push(record);
      // Dropping the oldest records keeps memory proportional to `count`.
      if (cursor.records.length > 2 * count) cursor.records.splice(0, cursor.records.length - count);
      return true;
    });
    for (const cursor of incomplete) {
      cursor.readFrom = from.get(cursor.partition) as number;
      cursor.window *= 4;
    }
  };
  const newest: ReadRecord[] = [];
  while (newest.length < count) {
    // The newest remaining record is known only once every partition either has a record to compare
    // or has been read back to its start.
    const incomplete = cursors.filter(({ records, readFrom, start }) => records.length === 0 && readFrom > start);
    if (incomplete.length > 0) {
      await read(incomplete);
      continue;
    }
    const record = cursorWithNewestRecord(cursors)?.records.pop();
    if (record === undefined) break;
    newest.push(record);
  }
  return { records: newest.reverse(), next };
}

/**
 * Returns the cursor whose last record has the highest timestamp; null if no cursor has a record.
 */
function cursorWithNewestRecord(cursors: readonly BackwardCursor[]): BackwardCursor | null {
  let found: BackwardCursor | null = null;
  let timestamp = Number.NEGATIVE_INFINITY;
  for (const cursor of cursors) {
    const last = cursor.records.at(-1);
    if (last === undefined || last.timestamp <= timestamp) continue;
    found = cursor;
    timestamp = last.timestamp;
  }
  return found;
}
