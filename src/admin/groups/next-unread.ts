import { nameOf } from "../../core/base/topic-partition.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { fetchPartition, recordsIn } from "../records/fetch-records.ts";
import type { Isolation } from "../records/isolation.ts";
import type { PartitionReading } from "../reports.ts";
import type { PartitionLag } from "./group-lags.ts";
import { fetchGroupProgress } from "./group-reading.ts";

/** Maximum number of partitions that get a fetch of their own. */
const MAX_SINGLE_FETCHES = 12;
/** Sizes of a partition's own fetches, in bytes. A size of 1 returns one batch, and the second skips aborted ones. */
const SINGLE_FETCH_BYTES = [1, 1024 * 1024, 1];

export interface NextUnread {
  /** First unread record of each lagging partition that was not aborted, by partition name. */
  readonly records: ReadonlyMap<string, PartitionReading["next"]>;
  /** Names of the partitions whose lag includes no record. */
  readonly exhausted: ReadonlySet<string>;
  /** Names of the partitions whose lag begins with too many aborted records to tell whether others follow. */
  readonly undecided: ReadonlySet<string>;
  /** Reason why some records could not be read; null if there was no error. */
  readonly problem: string | null;
}

/** Finds the records that a group reads next. `turn` is passed to `fetchGroupProgress`. */
export async function fetchNextUnread(
  admin: Admin,
  partitions: readonly PartitionLag[],
  ports: RecordPorts,
  turn: number,
): Promise<NextUnread> {
  const lagging = partitions
    .filter(({ unread }) => unread > 0)
    .sort((a, b) => b.unread - a.unread)
    .map((each) => ({ ...each, committed: Math.max(each.committed, each.start) }));
  const records = new Map<string, PartitionReading["next"]>();
  const [exhausted, undecided] = [new Set<string>(), new Set<string>()];
  try {
    for (const each of await fetchGroupProgress(admin, lagging, [], ports, turn)) {
      records.set(nameOf(each), each.next);
      if (each.hasNothingToRead) exhausted.add(nameOf(each));
    }
    const unknown = lagging.filter((each) => !records.get(nameOf(each)) && !exhausted.has(nameOf(each)));
    // Only the first batch in a response is exempt from the size limit, so a large batch needs its own fetch.
    for (const each of unknown.slice(0, MAX_SINGLE_FETCHES)) {
      const next = await readOn(admin, each, ports);
      if (next === "exhausted") exhausted.add(nameOf(each));
      else if (next === "undecided") undecided.add(nameOf(each));
      else records.set(nameOf(each), next);
    }
    return { records, exhausted, undecided, problem: null };
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return { records, exhausted, undecided, problem: error.message };
  }
}

/** Reads one partition from the committed offset until it finds a record that was not aborted. */
async function readOn(
  admin: Admin,
  { topic, partition, committed, leader }: PartitionLag,
  ports: RecordPorts,
): Promise<PartitionReading["next"] | "exhausted" | "undecided"> {
  let offset = committed;
  const read = async (bytes: number, isolation: Isolation) => {
    const fetched = await fetchPartition(
      admin,
      leader ?? -1,
      { topic, partition, offset },
      { bytes, waitMs: 0, isolation },
    );
    return { ...recordsIn(fetched.records, offset, 1, ports, fetched.aborted), end: fetched.highWatermark };
  };
  for (const bytes of SINGLE_FETCH_BYTES) {
    let found = await read(bytes, "read_committed");
    // A fetch with read_committed ends before an open transaction.
    if (found.next === offset) found = await read(1, "read_uncommitted");
    const [record] = found.records;
    if (record !== undefined) return { offset: record.offset, timestamp: record.timestamp };
    if (found.batchError !== null || found.next === offset) return null;
    if (found.next >= found.end) return "exhausted";
    offset = found.next;
  }
  return "undecided";
}

/** Returns the age of the oldest record that a group reads next, in ms; 0 if none is waiting, and null if it is unknown. */
export function timeBehind(
  partitions: readonly PartitionLag[],
  next: NextUnread | undefined,
  nowMs: number,
): number | null {
  const waiting = partitions.filter((each) => each.unread !== 0 && !next?.exhausted.has(nameOf(each)));
  const times = waiting.map((each) => next?.records.get(nameOf(each))?.timestamp ?? -1).filter((ms) => ms >= 0);
  if (times.length > 0) return Math.max(1, nowMs - times.reduce((a, b) => Math.min(a, b)));
  return waiting.length === 0 && partitions.length > 0 ? 0 : null;
}
