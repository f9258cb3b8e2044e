import { lastMove, measureRates, RATE_WINDOW_MS, type Sample } from "./lag-rates.ts";
import { type GroupTrends, HISTORY_MS, type Point, type Rates, type Reading } from "./shapes.ts";
import { partitionName } from "./why-lag.ts";

/** Maximum number of partitions with a history, counted once per group. Each has at most 70 samples. */
const MAX_PARTITIONS = 5_000;
/** Minimum time between two samples, in ms. */
const MIN_GAP_MS = 1_500;
/** Minimum time between two samples that are too old for measuring rates, in ms. */
const OLD_GAP_MS = 30_000;

/** Time after which any commit is overdue, in ms. */
const MAX_COMMIT_PAUSE_MS = 300_000;

type Offsets = Pick<Reading, "topic" | "partition" | "committed" | "start" | "end" | "unread" | "unfinished">;

interface PartitionHistory {
  readonly samples: readonly Sample[];
  /** The last committed offset; −1 if there is none. */
  readonly committed: number;
  /** Time for which records waited for the last commit, in ms. */
  readonly pauseMs: number;
}

interface GroupHistory {
  readonly at: number;
  readonly partitions: ReadonlyMap<string, PartitionHistory>;
  readonly totals: readonly Point[];
}

/** Keeps the offsets of groups over time, in a bounded amount of memory. */
export class LagHistory {
  /** Histories by group. The group that a page has shown last comes last. */
  private readonly groups = new Map<string, GroupHistory>();
  private readonly maxPartitions: number;
  private readonly shared: LagHistory | null;
  private size = 0;

  /** `shared` is used instead for each group of which it has exactly the partitions that the caller sees. */
  constructor(maxPartitions = MAX_PARTITIONS, shared: LagHistory | null = null) {
    this.shared = shared;
    this.maxPartitions = maxPartitions;
  }

  /** Adds the offsets that were read at time `at`, in ms, unless there is no room for a new group. */
  add(group: string, at: number, partitions: readonly Offsets[]): void {
    if (this.shared?.hasExactly(group, partitions)) {
      this.remove(group);
      this.shared.add(group, at, partitions);
      return;
    }
    const before = this.groups.get(group);
    if (before !== undefined && at >= before.at && at - before.at < MIN_GAP_MS) return;
    if (this.size - sizeOf(before) + partitions.length + 1 > this.maxPartitions && before === undefined) return;
    this.store(group, extend(before, at, partitions));
    this.evictExcept(group);
  }

  /** Like `add`, for a group that a page shows. Drops other groups if that is needed to make room. */
  observe(group: string, at: number, partitions: readonly Offsets[]): GroupTrends {
    if (this.shared?.hasExactly(group, partitions)) return this.shared.observe(group, at, partitions);
    const before = this.groups.get(group);
    const history = extend(before, at, partitions);
    const isTooSoon = before !== undefined && at >= before.at && at - before.at < MIN_GAP_MS;
    this.remove(group);
    this.store(group, isTooSoon ? before : history);
    this.evictExcept(group);
    const trends = Array.from(history.partitions, ([name, { samples }]) => {
      const trail = thin(samples, at + RATE_WINDOW_MS, Math.min(OLD_GAP_MS, (at - (samples[0]?.at ?? at)) / 20));
      return [name, { rates: measureRates(samples), trail: trail.map((each): Point => [each.at, each.unread]) }];
    });
    return { totals: history.totals, partitions: Object.fromEntries(trends) };
  }

  /**
   * Returns a group's rates in a partition if its commit is overdue, and otherwise null. Kafka Streams and Connect
   * commit only every 30 or 60 s, so the pause must be clearly longer than the one before.
   */
  ratesIfOverdue(group: string, partition: Offsets): Rates | null {
    if (this.shared !== null && !this.groups.has(group) && partition.end >= 0)
      return this.shared.ratesIfOverdue(group, partition);
    const { samples = [], pauseMs = 0 } = this.groups.get(group)?.partitions.get(partitionName(partition)) ?? {};
    const rates = measureRates(samples);
    return rates !== null && rates.stuckMs > overdueMs(pauseMs) ? rates : null;
  }

  /**
   * Returns whether records that were seen to arrive in a partition have waited for `minMs`, and clearly longer than for
   * the group's last commits. Without a commit, older records prove nothing, because the consumer may have begun at the end.
   */
  hasOverdueArrivals(group: string, partition: Offsets, minMs: number): boolean {
    if (this.shared !== null && !this.groups.has(group) && partition.end >= 0)
      return this.shared.hasOverdueArrivals(group, partition, minMs);
    const history = this.groups.get(group);
    const samples = history?.partitions.get(partitionName(partition))?.samples ?? [];
    const arrival = samples.find(({ end }) => end > samples[0].end);
    if (history === undefined || arrival === undefined) return false;
    const pauseMs = [...history.partitions.values()].reduce((most, each) => Math.max(most, each.pauseMs), 0);
    return history.at - arrival.at >= Math.max(minMs, overdueMs(pauseMs));
  }

  /** Drops the groups that have had no sample since time `at`, in ms. */
  expire(at: number): void {
    for (const [group, history] of this.groups) if (history.at < at) this.remove(group);
  }

  private hasExactly(group: string, partitions: readonly Offsets[]): boolean {
    const known = this.groups.get(group)?.partitions;
    // A member's assignment also names the topics that the caller may not describe, but without their ends.
    return (
      known?.size === partitions.length && partitions.every((each) => each.end >= 0 && known.has(partitionName(each)))
    );
  }

  private store(group: string, history: GroupHistory): void {
    this.size += sizeOf(history) - sizeOf(this.groups.get(group));
    this.groups.set(group, history);
  }

  private remove(group: string): void {
    this.size -= sizeOf(this.groups.get(group));
    this.groups.delete(group);
  }

  private evictExcept(kept: string): void {
    for (const group of this.groups.keys()) {
      if (this.size <= this.maxPartitions) return;
      if (group !== kept) this.remove(group);
    }
  }
}

/** Returns the time after which a commit is overdue if records have waited `pauseMs` for the previous one. */
function overdueMs(pauseMs: number): number {
  return Math.min(1.5 * pauseMs, MAX_COMMIT_PAUSE_MS);
}

/** Returns a group's share of the limit. Its totals count as one partition. */
function sizeOf(history: GroupHistory | undefined): number {
  return history === undefined ? 0 : history.partitions.size + 1;
}

function extend(history: GroupHistory | undefined, at: number, partitions: readonly Offsets[]): GroupHistory {
  // Time goes back when a simulated run is rewound.
  const before = history !== undefined && at >= history.at ? history : undefined;
  const totals = (before?.totals ?? []).map(([time, unread]) => ({ at: time, unread }));
  // A sum that lacks some partitions would look like a drop in lag.
  if (partitions.every(({ unread }) => unread >= 0))
    totals.push({ at, unread: partitions.reduce((sum, { unread }) => sum + unread, 0) });
  const histories = partitions.map((each) => {
    const name = partitionName(each);
    return [name, addSample(before?.partitions.get(name), at, each)] as const;
  });
  return { at, partitions: new Map(histories), totals: thin(totals, at).map((each) => [each.at, each.unread]) };
}

/**
 * Adds a sample. If the committed or end offset has decreased, earlier samples are dropped, because
 * the offset was reset or the topic was recreated.
 */
function addSample(before: PartitionHistory | undefined, at: number, offsets: Offsets): PartitionHistory {
  const { committed, end, unread } = offsets;
  if (end < 0) return before ?? { samples: [], committed, pauseMs: 0 };
  const isContinuous =
    before !== undefined &&
    before.committed < 0 === committed < 0 &&
    committed >= before.committed &&
    end >= (before.samples.at(-1)?.end ?? 0);
  const kept = isContinuous ? before.samples : [];
  const sample = { at, committed: progressOf(offsets, kept.at(-1)), end, unread };
  const hasMoved = sample.committed !== kept.at(-1)?.committed;
  const pauseMs = hasMoved ? at - (lastMove(kept)?.at ?? at) : (before?.pauseMs ?? 0);
  return { samples: thin([...kept, sample], at), committed, pauseMs };
}

/** Returns how far the group has got, as an offset. */
function progressOf({ committed, start, end, unfinished }: Offsets, last: Sample | undefined): number {
  // Without a committed offset, assume that the group started at the first sample's log start offset.
  if (committed < 0) return last?.committed ?? start;
  // One unfinished record holds a share group's start offset back. Its lag is read earlier than `end`.
  return unfinished === undefined ? committed : Math.max(end - unfinished, last?.committed ?? 0);
}

/** Drops expired samples, and old samples that follow another within `gapMs`. Keeps the last one. */
function thin<T extends { readonly at: number }>(samples: readonly T[], now: number, gapMs = OLD_GAP_MS): T[] {
  const newest = samples.at(-1);
  let keptAt = Number.NEGATIVE_INFINITY;
  return samples.filter((each) => {
    if (newest === undefined || newest.at - each.at > HISTORY_MS) return false;
    if (each !== newest && now - each.at >= RATE_WINDOW_MS && each.at - keptAt < gapMs) return false;
    keptAt = each.at;
    return true;
  });
}
