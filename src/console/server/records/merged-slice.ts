import { DamagedBatchFailure } from "../../../admin/records/damaged-batch.ts";
import { fetchFrom, recordsIn } from "../../../admin/records/fetch-records.ts";
import {
  LATEST,
  listOffsetsByLeader,
  logOffsets,
  type PartitionWithLeader,
} from "../../../admin/records/partition-offsets.ts";
import type { RecordSource } from "../../../admin/records/record-source.ts";
import { markTransactions } from "../../../admin/records/transaction-states.ts";
import { openTransactionNote } from "../../../admin/search/search-records.ts";
import { describeTopics } from "../../../admin/topics/topics.ts";
import { nameOf } from "../../../core/base/topic-partition.ts";
import { ErrorCode, errorMessage, errorName } from "../../../core/protocol/errors.ts";
import { Failure } from "../../../runtime/failure.ts";
import {
  MAX_MERGED_PARTITIONS,
  type MergedRequest,
  type MergedSlice,
  type Message,
  type SearchRange,
  type Shown,
} from "../../shapes.ts";
import {
  mergeBackward,
  mergeForward,
  type PartitionRead,
  type PartitionRequest,
  type Range,
  type ReadRound,
} from "../feed/merge.ts";
import { FieldFailure } from "../routes/request-fields.ts";
import { type DisplayOptions, toMessages } from "./records.ts";

/**
 * Special timestamp in ListOffsets requests that selects the record with the highest timestamp
 * (KIP-734).
 */
const MAX_TIMESTAMP = -3;
/** Maximum bytes that one broker returns per round. */
const ROUND_BYTES = 16 * 1024 * 1024;
/** Minimum bytes per partition in a fetch. */
const MIN_PARTITION_BYTES = 64 * 1024;
/** Maximum bytes per partition in a fetch. */
const MAX_PARTITION_BYTES = 1024 * 1024;
/** Maximum size of a response in characters, counting only the part of each field that is shown. */
const SLICE_BYTES = 8 * 1024 * 1024;
const FETCH_TIMEOUT_MS = 10_000;
/** Maximum number of partitions named in a message. */
const MAX_NAMED = 8;

/**
 * A readable partition. `start` and `end` are the bounds of its log; `from` and `to` are the bounds
 * of the requested range.
 */
interface ReadablePartition extends Range {
  readonly leader: number;
  readonly start: number;
  readonly end: number;
}

interface MergePlan {
  readonly topicId: string;
  readonly partitions: readonly PartitionWithLeader[];
  readonly all: readonly ReadablePartition[];
  readonly held: number;
  readonly gone: number;
  readonly unread: UnreadPartitions;
}

/**
 * Returns the merged records of all partitions of a topic, or of the partitions in `positions`.
 * Throws a `Failure` if the topic does not exist or has no records at or after the requested time.
 */
export async function fetchMergedSlice(
  admin: RecordSource,
  request: MergedRequest,
  displayOptions: DisplayOptions,
): Promise<MergedSlice> {
  const { topic, from, limit, follow = false } = request;
  const plan = await planMerge(admin, request);
  const isBackward = from === "newest" || from === "before";
  const nonEmpty = plan.all.filter((each) => each.from < each.to);
  // If there are few partitions, merge them all, even the empty ones, because the result needs an
  // offset for each partition.
  const merged =
    plan.all.length <= MAX_MERGED_PARTITIONS ? plan.all : await choosePartitions(admin, topic, nonEmpty, request);
  const reader = new RoundReader(admin, topic, merged, displayOptions, plan.unread);
  const limits = { records: limit, bytes: SLICE_BYTES, bytesOf: shownSize };
  const { records, windows, unread } = await (isBackward ? mergeBackward : mergeForward)(merged, limits, reader.read);
  plan.unread.add(
    "the leader returns no records",
    unread.filter((each) => !plan.unread.has(each)),
  );
  const candidates = new Map(plan.all.map((each) => [each.partition, each]));
  const endOf = (partition: number): number => candidates.get(partition)?.end ?? 0;
  const high = new Map(windows.map(({ partition, to }) => [partition, to]));
  if (follow) {
    for (const { partition, from: first, to } of plan.all)
      if (!high.has(partition)) high.set(partition, isBackward ? to : first);
  }
  const isFollowing = follow && from === "after";
  const requested = new Map(request.positions ?? []);
  let ahead = 0;
  for (const [partition, offset] of high) ahead += Math.max(0, endOf(partition) - offset);
  return {
    topicId: plan.topicId,
    records,
    partitions: plan.partitions.length,
    holding: nonEmpty.length,
    merged: Math.min(merged.length, nonEmpty.length),
    low: windows.map(({ partition, from: first }) => [partition, first]),
    high: isFollowing ? [...high].filter(([partition, offset]) => requested.get(partition) !== offset) : [...high],
    hasOlder: windows.some(({ partition, from: first }) => first > (candidates.get(partition)?.start ?? first)),
    hasNewer: windows.some(({ partition, to }) => to < endOf(partition)),
    held: plan.held,
    ahead,
    gone: plan.gone,
    unread: plan.unread.partitions(),
    problems: [...plan.unread.sentences(), ...reader.batchErrors],
  };
}

/** Returns the offsets that a search has to read in each partition. They end at the first open transaction. */
export async function fetchSearchRange(admin: RecordSource, request: MergedRequest): Promise<SearchRange> {
  const hasStart = request.from === "time" || request.from === "after";
  const { all, unread } = await planMerge(admin, request);
  const { topic } = request;
  const places = all.map(({ partition, leader }) => ({ topic, partition, leader }));
  const stable = await listOffsetsByLeader(admin, places, LATEST, { isolation: "read_committed" });
  const hidden: string[] = [];
  const ranges = all.map(({ partition, from, start, end }) => {
    const stableEnd = Math.min(end, stable.get(nameOf({ topic, partition }))?.offset ?? end);
    if (stableEnd < end && hidden.length < MAX_NAMED) hidden.push(openTransactionNote(topic, partition, stableEnd));
    return [partition, hasStart ? from : start, stableEnd] as const;
  });
  return { ranges: ranges.filter(([, first, end]) => first < end), problems: [...unread.sentences(), ...hidden] };
}

async function planMerge(admin: RecordSource, request: MergedRequest): Promise<MergePlan> {
  const { topic, from, time = 0, follow = false } = request;
  const [report] = await describeTopics(admin, [topic]);
  const partitions = report.partitions.map(({ partition, leader }) => ({ topic, partition, leader }));
  const positions = new Map(request.positions ?? []);
  const hasPositions = from === "before" || from === "after";
  const wanted = hasPositions && !follow ? partitions.filter((each) => positions.has(each.partition)) : partitions;
  const [offsets, times] = await Promise.all([
    logOffsets(admin, partitions),
    from === "time" ? listOffsetsByLeader(admin, partitions, time) : null,
  ]);
  const unread = new UnreadPartitions();
  let held = 0;
  for (const { start, end } of offsets.values()) held += end - start;
  let gone = 0;
  const all: ReadablePartition[] = [];
  for (const each of wanted) {
    const { partition, leader } = each;
    const known = offsets.get(nameOf(each));
    if (leader === null || known === undefined || known.start < 0) {
      unread.add(leader === null ? "no leader" : `its leader, broker ${leader}, is not responding`, [partition]);
      continue;
    }
    const { start, end } = known;
    const position = positions.get(partition) ?? start;
    if (hasPositions && position < start) gone += start - position;
    const clamped = Math.max(start, Math.min(end, position));
    let first = start;
    if (from === "after") first = clamped;
    if (times !== null) {
      const { offset = -1 } = times.get(nameOf(each)) ?? {};
      first = offset < 0 ? end : Math.max(start, offset);
    }
    all.push({ partition, leader, start, end, from: first, to: from === "before" ? clamped : end });
  }
  if (times !== null && unread.isEmpty && all.every((each) => each.from >= each.end))
    throw new FieldFailure("time", `No partition of ${topic} has records at or after this time.`);
  return { topicId: report.topicId, partitions, all, held, gone, unread };
}

/**
 * Chooses at most `MAX_MERGED_PARTITIONS` partitions. If the request contains offsets, prefers the
 * partitions with the most offsets left to read. Otherwise prefers those whose records come first
 * in the result.
 */
async function choosePartitions(
  admin: RecordSource,
  topic: string,
  holding: readonly ReadablePartition[],
  { from, time = 0 }: MergedRequest,
): Promise<ReadablePartition[]> {
  if (holding.length <= MAX_MERGED_PARTITIONS) return [...holding];
  if (from === "after" || from === "before")
    return [...holding].sort((a, b) => b.to - b.from - (a.to - a.from)).slice(0, MAX_MERGED_PARTITIONS);
  const isNewest = from === "newest";
  const places = holding.map(({ partition, leader }) => ({ topic, partition, leader }));
  const listed = await listOffsetsByLeader(admin, places, isNewest ? MAX_TIMESTAMP : from === "time" ? time : 0);
  const rank = ({ partition }: ReadablePartition): number => {
    const timestamp = listed.get(nameOf({ topic, partition }))?.timestamp ?? -1;
    return timestamp < 0 ? Number.MAX_SAFE_INTEGER : isNewest ? -timestamp : timestamp;
  };
  return [...holding].sort((a, b) => rank(a) - rank(b) || a.partition - b.partition).slice(0, MAX_MERGED_PARTITIONS);
}

/**
 * Reads records from several leaders in parallel, with one Fetch request per leader for all its
 * partitions.
 */
class RoundReader {
  readonly batchErrors: string[] = [];
  private readonly admin: RecordSource;
  private readonly topic: string;
  private readonly leaders: ReadonlyMap<number, number>;
  private readonly displayOptions: DisplayOptions;
  private readonly unread: UnreadPartitions;

  constructor(
    admin: RecordSource,
    topic: string,
    merged: readonly ReadablePartition[],
    displayOptions: DisplayOptions,
    unread: UnreadPartitions,
  ) {
    this.admin = admin;
    this.topic = topic;
    this.leaders = new Map(merged.map(({ partition, leader }) => [partition, leader]));
    this.displayOptions = displayOptions;
    this.unread = unread;
  }

  readonly read: ReadRound<Message> = async (wanted) => {
    const byLeader = new Map<number, PartitionRequest[]>();
    for (const each of wanted) {
      const leader = this.leaders.get(each.partition) ?? -1;
      const known = byLeader.get(leader);
      if (known === undefined) byLeader.set(leader, [each]);
      else known.push(each);
    }
    const parts = new Map<number, PartitionRead<Message>>();
    await Promise.all([...byLeader].map(([leader, each]) => this.readFrom(leader, each, parts)));
    return parts;
  };

  private async readFrom(
    leader: number,
    wanted: readonly PartitionRequest[],
    parts: Map<number, PartitionRead<Message>>,
  ) {
    const share = Math.round(ROUND_BYTES / wanted.length);
    const partitionMaxBytes = Math.max(MIN_PARTITION_BYTES, Math.min(MAX_PARTITION_BYTES, share));
    const places = wanted.map(({ partition, offset }) => ({ partition, offset, bytes: partitionMaxBytes }));
    try {
      const link = await this.admin.broker(leader);
      // Do not wait for new records, because all requested records already exist.
      const limits = { bytes: ROUND_BYTES, waitMs: 0, timeoutMs: FETCH_TIMEOUT_MS };
      const requested = new Map(wanted.map((each) => [each.partition, each]));
      const { topic, displayOptions } = this;
      for (const fetched of await fetchFrom(link, topic, places, limits)) {
        const { partition, errorCode, records: bytes } = fetched;
        const each = requested.get(partition);
        if (each === undefined) continue;
        if (errorCode === ErrorCode.CORRUPT_MESSAGE) {
          const { message, advice } = new DamagedBatchFailure({ topic, partition }, each.offset);
          this.unread.add(`${message} ${advice}`, [partition]);
          continue;
        }
        if (errorCode !== ErrorCode.NONE) {
          this.unread.add(`${errorMessage(errorCode)} (${errorName(errorCode)})`, [partition]);
          continue;
        }
        const { records, next, batchError } = recordsIn(bytes, each.offset, each.records, displayOptions.ports);
        if (batchError !== null) this.reportBatchError(partition, batchError);
        const marked = await markTransactions(
          this.admin,
          { broker: leader, topic },
          fetched,
          records,
          displayOptions.ports,
        );
        parts.set(partition, { records: await toMessages(marked, { topic, partition }, displayOptions), next });
      }
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      const unanswered = wanted
        .map(({ partition }) => partition)
        .filter((each) => !parts.has(each) && !this.unread.has(each));
      this.unread.add(error.message, unanswered);
    }
  }

  private reportBatchError(partition: number, problem: string): void {
    const message = `A batch of partition ${partition} cannot be read: ${problem}`;
    if (this.batchErrors.length < MAX_NAMED && !this.batchErrors.includes(message)) this.batchErrors.push(message);
  }
}

/** Collects the partitions that could not be read, by reason. */
class UnreadPartitions {
  private readonly byReason = new Map<string, number[]>();

  get isEmpty(): boolean {
    return this.byReason.size === 0;
  }

  add(reason: string, partitions: readonly number[]): void {
    if (partitions.length === 0) return;
    this.byReason.set(reason, [...(this.byReason.get(reason) ?? []), ...partitions]);
  }

  has(partition: number): boolean {
    for (const each of this.byReason.values()) if (each.includes(partition)) return true;
    return false;
  }

  partitions(): number[] {
    return [...this.byReason.values()].flat();
  }

  sentences(): string[] {
    return [...this.byReason].map(([reason, partitions]) => {
      const more = partitions.length - MAX_NAMED;
      const named = `${partitions.slice(0, MAX_NAMED).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
      const sentence = /[.!]$/.test(reason) ? reason : `${reason}.`;
      const subject = partitions.length === 1 ? `Partition ${named} was` : `Partitions ${named} were`;
      return `${subject} not read: ${sentence}`;
    });
  }
}

function shownSize({ key, value }: Message): number {
  return fieldSize(key) + fieldSize(value);
}

function fieldSize(shown: Shown | null): number {
  return shown === null ? 0 : (shown.text ?? shown.hex ?? "").length + (shown.decoded?.json?.length ?? 0);
}
