// The bounded window of a group's past that `judgeGroup` reads. All times are monotonic, in ms.

import { nameOf } from "../../base/topic-partition.ts";
import { evictionsSince, evictionWindowMs } from "./member-changes.ts";

/** Largest lag that may consist of transaction markers. */
export const MARKER_LAG = 2;
/** A shorter wait says nothing about a group's rhythm, or about retention. */
export const LATE_MS = 10_000;
/** A group that has run for this long is a service, and not a batch job. */
const SERVICE_MS = 6 * 3_600_000;
/** Time without members after which a group's run has ended. */
const RUN_GAP_MS = 60_000;
/** Time for which a pause is remembered, so that a daily one is known on the next day. */
const MEMORY_MS = 26 * 3_600_000;
/** Time after which a further loss begins a new count. */
const LOSS_GAP_MS = 3_600_000;
const MAX_PAUSES_OF_KIND = 4;
const MAX_CHANGES = 24;
/** The longer a group is behind, the further apart are its samples. */
const MAX_SAMPLES = 10;
const MIN_SAMPLE_GAP_MS = 30_000;
const MAX_SAMPLE_GAP_MS = 480_000;

export interface LogBounds {
  readonly start: number;
  /** High watermark; −1 if the bounds are unknown. */
  readonly end: number;
  /** The records below this offset have used up most of their retention. It may be 0 while no record is late. */
  readonly expiring: number;
}

export interface PartitionLook extends LogBounds {
  readonly topic: string;
  readonly partition: number;
  readonly committed: number;
}

/** A group and its partitions at one moment. */
export interface Look {
  readonly kind: "look";
  readonly atMs: number;
  /** Time of the group's last request. */
  readonly activeMs: number;
  readonly members: number;
  readonly isRebalancing: boolean;
  /** Whether the clients are known to pause for long, between commits or for a restart. */
  readonly isLeisurely: boolean;
  readonly partitions: readonly PartitionLook[];
}

/** The arrival of a new member. Members that only take part in a rebalance do not count. */
export interface Join {
  readonly kind: "join";
  readonly atMs: number;
  /** A process that was evicted returns on its connection, and one that has restarted on a new one. */
  readonly connection: number;
  /** The member's rebalance timeout, which is its `max.poll.interval.ms`. */
  readonly pollIntervalMs: number;
}

export interface Leave {
  readonly kind: "leave";
  readonly atMs: number;
  /** −1 if the coordinator has removed the member, whose reason is then "timeout". */
  readonly connection: number;
  /** Only Java's classic consumer states a reason. */
  readonly reason: "closed" | "poll-timeout" | "unstated" | "timeout";
}

/** An operator has set the group's offsets. */
export interface Reset {
  readonly kind: "reset";
  readonly atMs: number;
}

export type GroupEvent = Look | Join | Leave | Reset;

/**
 * `members` is the group's size at the look before the change. `stalledMs` is the longest time for which a partition
 * had then not moved although records were waiting.
 */
export type MemberChange = (Join | Leave) & { readonly members: number; readonly stalledMs: number };

/**
 * A wait that has ended well. In a "stall" the same members did not commit, in a "restart" members came or went, and in
 * a "backlog" they committed, but did not keep up.
 */
export interface Pause {
  readonly kind: "stall" | "restart" | "backlog";
  readonly endedMs: number;
  readonly lengthMs: number;
}

/** Events of one kind that belong together. Unlike `changes`, a series does not forget its first ones. */
interface Series {
  readonly count: number;
  readonly firstMs: number;
  readonly lastMs: number;
}

/** Offsets that were deleted before the group had committed them. */
export interface Loss {
  readonly from: number;
  readonly to: number;
  readonly count: number;
  readonly firstMs: number;
  readonly lastMs: number;
  /** Longest time for which one of them had waited; infinite if they were gone before the history began. */
  readonly waitedMs: number;
}

export interface PartitionHistory {
  readonly topic: string;
  readonly partition: number;
  committed: number;
  start: number;
  end: number;
  expiring: number;
  /** Time of the last look that found no record waiting. */
  emptyMs: number;
  /** Time of the last look that found a new commit; −∞ if there was none. */
  movedMs: number;
  /** Time for which the oldest record of that commit had waited. */
  servedMs: number;
  /** Time of the last look that found more records. */
  grownMs: number;
  /** False if the group may always commit one offset less than the end, as many do after a transaction. */
  hasReachedEnd: boolean;
  /** The committed offset and the end at each of `sampleTimes`, in turn. */
  samples: number[];
  loss: Loss | null;
}

/** Keeps what matters of a group's events. It records what has happened, and `judgeGroup` says what that means. */
export class GroupHistory {
  readonly groupId: string;
  readonly beganMs: number;
  /** Whether the group had members before the history began, as after a failover of its coordinator. */
  isInherited = false;
  /** Whether the group has run for longer than a batch job would. */
  isService = false;
  /** The last look; null before the first. */
  latest: Omit<Look, "partitions"> | null = null;
  partitions: readonly PartitionHistory[] = [];
  /** Times at which the group has committed since it last kept up, the oldest first. */
  sampleTimes: number[] = [];
  /** Time at which the group last kept up. */
  keptUpMs: number;
  /** The joins and leaves up to the last look. */
  changes: readonly MemberChange[] = [];
  /** The last series of joins without a commit, and of evictions; null if there has been none. */
  restarts: Series | null = null;
  evictions: Series | null = null;
  /** Time of the last look that found no uncommitted record about to expire. */
  unexpiredMs: number;
  pauses: readonly Pause[] = [];
  /** The first commit of a new group, and the time since its members joined; null if it has not been seen. */
  firstCommit: { readonly atMs: number; readonly afterMs: number } | null = null;
  private newChanges: MemberChange[] | null = null;
  private runBeganMs: number;
  private sampleGapMs = MIN_SAMPLE_GAP_MS;

  constructor(groupId: string, beganMs: number) {
    this.groupId = groupId;
    this.beganMs = beganMs;
    this.keptUpMs = beganMs;
    this.unexpiredMs = beganMs;
    this.runBeganMs = beganMs;
  }

  add(event: GroupEvent): void {
    if (event.kind === "look") this.addLook(event);
    else if (event.kind === "reset") this.partitions = this.partitions.map((each) => newPartition(each, event.atMs));
    else this.addChange(event);
  }

  /** Returns a function that finds partitions. It is fastest in the order of the last look. */
  finder(): (topic: string, partition: number) => PartitionHistory | undefined {
    const { partitions } = this;
    let next = 0;
    let byName: Map<string, PartitionHistory> | undefined;
    return (topic, partition) => {
      if (partitions[next]?.topic === topic && partitions[next].partition === partition) return partitions[next++];
      byName ??= new Map(partitions.map((each) => [nameOf(each), each]));
      return byName.get(nameOf({ topic, partition }));
    };
  }

  /** Returns for how long the record at `offset` has been in the log. If it precedes the samples, that is a lower bound. */
  ageOf({ samples, end, emptyMs }: PartitionHistory, offset: number, nowMs: number): number {
    let [laterMs, laterEnd] = [nowMs, end];
    if (offset >= end) return 0;
    for (let at = this.sampleTimes.length - 1; at >= 0; at--) {
      const [atMs, sampledEnd] = [this.sampleTimes[at], samples[2 * at + 1]];
      if (sampledEnd <= offset) {
        laterMs = atMs + ((laterMs - atMs) * (offset + 1 - sampledEnd)) / (laterEnd - sampledEnd);
        break;
      }
      [laterMs, laterEnd] = [atMs, sampledEnd];
    }
    return nowMs - Math.max(laterMs, emptyMs);
  }

  /** Returns for how long the oldest record that the group has not committed has waited. */
  waitedMsOf(each: PartitionHistory, nowMs: number): number {
    return Math.max(stalledMsOf(each, nowMs), this.ageOf(each, each.committed, nowMs));
  }

  private addChange(event: Join | Leave): void {
    const { latest } = this;
    const { atMs } = event;
    if (event.kind === "join" && latest?.members === 0 && atMs - latest.activeMs > RUN_GAP_MS) this.runBeganMs = atMs;
    const stalledMs = this.partitions.reduce((most, each) => Math.max(most, stalledMsOf(each, atMs)), 0);
    if (event.kind === "join" && stalledMs > 0) this.restarts = extend(this.restarts, atMs, stalledMs);
    this.newChanges ??= [];
    if (this.newChanges.push({ ...event, members: latest?.members ?? 0, stalledMs }) > MAX_CHANGES)
      this.newChanges.shift();
  }

  private addLook({ partitions: looks, ...look }: Look): void {
    const { atMs } = look;
    if (this.latest === null) this.isInherited = look.members > 0;
    if (this.newChanges !== null) {
      this.changes = this.changes.concat(this.newChanges).slice(-MAX_CHANGES);
      for (const each of evictionsSince(this, (this.evictions?.lastMs ?? Number.NEGATIVE_INFINITY) + 1))
        this.evictions = extend(
          this.evictions,
          each.atMs,
          Math.max(each.stalledMs, evictionWindowMs(each.pollIntervalMs)),
        );
    }
    this.newChanges = null;
    if (this.partitions.length === 0 && looks.length > 0 && this.changes.length > 0)
      this.firstCommit = { atMs, afterMs: atMs - this.changes[this.changes.length - 1].atMs };
    this.latest = look;
    this.isService ||= look.activeMs - this.runBeganMs >= SERVICE_MS;
    const find = this.finder();
    this.partitions = looks.map((each) => {
      const known = find(each.topic, each.partition);
      // After a rewind, a restore or a new topic of the same name, the earlier offsets mean nothing.
      const partition = known !== undefined && each.committed >= known.committed ? known : newPartition(each, atMs);
      if (each.end >= 0) this.advance(partition, each, atMs);
      else this.loseSight(partition, each, atMs);
      return partition;
    });
    if (this.partitions.every((each) => expiringOffsetsOf(each) <= MARKER_LAG)) this.unexpiredMs = atMs;
    this.sample(atMs);
  }

  /** No record counts as waiting in a partition whose leader is missing or silent. */
  private loseSight(each: PartitionHistory, { committed }: PartitionLook, atMs: number): void {
    if (!this.isFirstSight(each, atMs)) each.committed = committed;
    each.end = -1;
    each.emptyMs = atMs;
  }

  /** Returns whether `each` still has the offset with which the group has returned. A leader takes a while to respond. */
  private isFirstSight(each: PartitionHistory, atMs: number): boolean {
    return each.end < 0 && !this.isInherited && atMs - this.beganMs <= LATE_MS;
  }

  private advance(each: PartitionHistory, { committed, start, end, expiring }: PartitionLook, atMs: number): void {
    if (this.isFirstSight(each, atMs)) addLoss(each, each.committed, start, Number.POSITIVE_INFINITY, atMs);
    if (each.end < 0 || end < each.end) {
      each.emptyMs = atMs;
      each.samples = Array.from({ length: 2 * this.sampleTimes.length }, (_, at) => (at % 2 === 0 ? committed : end));
    }
    const waitedMs = this.waitedMsOf(each, atMs);
    if (committed > each.committed) {
      if (each.committed >= each.start) this.addPauses(atMs - stalledMsOf(each, atMs), atMs);
      each.movedMs = atMs;
      each.servedMs = waitedMs;
    }
    if (end > each.end) each.grownMs = atMs;
    // The end may be a few seconds older than the commit, so both must have come to rest.
    each.hasReachedEnd ||= committed === end && committed === each.committed && end === each.end;
    each.committed = committed;
    each.start = start;
    each.end = end;
    each.expiring = expiring;
    if (!hasWaitingRecords(each)) each.emptyMs = atMs;
    if (committed < start) addLoss(each, committed, start, this.waitedMsOf(each, atMs), atMs);
  }

  /** Notes that a partition has moved again, whose records had waited since `sinceMs`. */
  private addPauses(sinceMs: number, atMs: number): void {
    const changedMs = this.changes.at(-1)?.atMs ?? sinceMs;
    this.addPause("stall", Math.max(sinceMs, changedMs), atMs);
    if (changedMs > sinceMs) this.addPause("restart", sinceMs, atMs);
  }

  private addPause(kind: Pause["kind"], sinceMs: number, endedMs: number): void {
    let lengthMs = endedMs - sinceMs;
    if (lengthMs < LATE_MS / 2) return;
    const earlier = this.pauses.filter((each) => each.kind === kind && endedMs - each.endedMs < MEMORY_MS);
    // One pause often holds up several partitions.
    const isSame = (each: Pause): boolean => each.endedMs - sinceMs > lengthMs / 2;
    const others = earlier.filter((each) => !isSame(each));
    for (const each of earlier.filter(isSame)) lengthMs = Math.max(lengthMs, each.lengthMs);
    const longest = [{ kind, endedMs, lengthMs }, ...others].sort((a, b) => b.lengthMs - a.lengthMs);
    this.pauses = [...this.pauses.filter((each) => each.kind !== kind), ...longest.slice(0, MAX_PAUSES_OF_KIND)];
  }

  /** Samples are taken just after a commit, where the lag of a group that commits rarely is lowest. */
  private sample(atMs: number): void {
    const all = this.partitions;
    const last = this.sampleTimes.length - 1;
    const isIdle = all.every((each) => each.emptyMs === atMs);
    const sinceLastMs = last < 0 ? Number.POSITIVE_INFINITY : atMs - this.sampleTimes[last];
    if (sinceLastMs < MIN_SAMPLE_GAP_MS || !(last < 0 || isIdle || all.some((each) => each.movedMs === atMs))) return;
    const keepsUp = all.every(
      (each) => each.end - each.committed <= MARKER_LAG || this.waitedMsOf(each, atMs) < MIN_SAMPLE_GAP_MS,
    );
    if (keepsUp) {
      if (last > 1) this.addPause("backlog", this.keptUpMs, atMs);
      this.keptUpMs = atMs;
      this.sampleGapMs = MIN_SAMPLE_GAP_MS;
    } else if (sinceLastMs < this.sampleGapMs) return;
    const isFull = !keepsUp && last + 1 === MAX_SAMPLES;
    const isThinned = isFull && this.sampleGapMs < MAX_SAMPLE_GAP_MS;
    if (isThinned) this.sampleGapMs *= 2;
    const stays = (at: number): boolean => (keepsUp ? at === last : isThinned ? at % 2 === 0 : !isFull || at > 0);
    this.sampleTimes = this.sampleTimes.filter((_, at) => stays(at)).concat(atMs);
    for (const each of all)
      each.samples = each.samples.filter((_, at) => stays(at >> 1)).concat(each.committed, each.end);
  }
}

export function hasWaitingRecords({ committed, end, hasReachedEnd }: PartitionHistory): boolean {
  return end - committed > (hasReachedEnd ? 0 : 1);
}

/** Returns for how long the committed offset has not moved although records were waiting. */
export function stalledMsOf(each: PartitionHistory, nowMs: number): number {
  return hasWaitingRecords(each) ? nowMs - Math.max(each.emptyMs, each.movedMs) : 0;
}

/** Returns the number of uncommitted offsets that are about to expire. */
export function expiringOffsetsOf({ committed, start, expiring }: PartitionHistory): number {
  return expiring - Math.max(committed, start);
}

/** Adds an event to a series, or begins a new one if the last event was `gapMs` ago or longer. */
function extend(series: Series | null, atMs: number, gapMs: number): Series {
  if (series === null || atMs - series.lastMs >= gapMs) return { count: 1, firstMs: atMs, lastMs: atMs };
  return { count: series.count + 1, firstMs: series.firstMs, lastMs: atMs };
}

function newPartition({ topic, partition, committed }: PartitionLook, atMs: number): PartitionHistory {
  const never = Number.NEGATIVE_INFINITY;
  return {
    topic,
    partition,
    committed,
    start: 0,
    end: -1,
    expiring: 0,
    emptyMs: atMs,
    movedMs: never,
    servedMs: 0,
    grownMs: never,
    hasReachedEnd: false,
    samples: [],
    loss: null,
  };
}

/** Notes that the offsets from `committed` to `start` are gone. */
function addLoss(each: PartitionHistory, committed: number, start: number, waitedMs: number, atMs: number): void {
  if (start - committed <= MARKER_LAG) return;
  const isNew = each.loss === null || atMs - each.loss.lastMs > LOSS_GAP_MS;
  const before = (isNew ? null : each.loss) ?? { from: committed, to: committed, count: 0, firstMs: atMs, waitedMs };
  each.loss = {
    from: before.from,
    to: start,
    count: before.count + Math.max(0, start - Math.max(committed, before.to)),
    firstMs: before.firstMs,
    lastMs: atMs,
    waitedMs: Math.max(before.waitedMs, waitedMs),
  };
}
