import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { Timer, TimerTask } from "../../ports/index.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { correctedBatch } from "../../storage/damage/bit-correction.ts";
import { lostFilling } from "../../storage/damage/lost-filling.ts";
import {
  type FetchPurpose,
  type Filling,
  type HoleSource,
  SegmentRepair,
} from "../../storage/damage/segment-repair.ts";
import { mayBeCompacted } from "../../storage/damage/unlisted-gaps.ts";
import { replayRepaired } from "../../storage/loading/log-replay.ts";
import type { Log } from "../../storage/log.ts";
import type { Segment } from "../../storage/segment.ts";
import { hasRoomToRepair } from "../full-disks.ts";
import type { Partition } from "../partition.ts";
import type { DamagedReplicas } from "./damaged-replicas.ts";
import { type PeerAnswer, PeerBatches, type PeerBatchesOwner } from "./peer-batches.ts";

/** Delay before holes that could not be filled are tried again, in ms. It doubles each time. */
const RETRY_MS = 50;
const MAX_RETRY_MS = 1000;
/** Delay between attempts while every replica lacks the records, in ms. */
const IRREPARABLE_RETRY_MS = 10000;

export interface HoleRepairsOwner extends PeerBatchesOwner {
  readonly damaged: DamagedReplicas;
}

interface PendingRepair {
  dueMs: number;
  failures: number;
  /** Callbacks of an operator who has given up the records that no replica can supply. */
  accepting: ((error: number) => void)[];
}

/**
 * Fills the holes of this broker's logs with batches from the other replicas, one segment at a
 * time. A replica keeps its role meanwhile.
 */
export class HoleRepairs implements TimerTask {
  private readonly manager: HoleRepairsOwner;
  private readonly peers: PeerBatches;
  private readonly pending = new Map<Partition, PendingRepair>();
  private timer: Timer | null = null;
  private isBusy = false;
  private isStopped = false;

  constructor(manager: HoleRepairsOwner) {
    this.manager = manager;
    this.peers = new PeerBatches(manager);
  }

  /** Starts repairing the partition's log. */
  add(partition: Partition): PendingRepair {
    const repair = this.pending.get(partition) ?? { dueMs: 0, failures: 0, accepting: [] };
    repair.dueMs = 0;
    this.pending.set(partition, repair);
    this.schedule();
    return repair;
  }

  /**
   * Gives up the records in the partition's holes that no running replica can supply. Their offsets
   * stay empty, as after a compaction, and the damaged files are set aside. A batch with only one
   * flipped bit is corrected instead. Calls `done` with an
   * ErrorCode in a later turn.
   */
  acceptLoss(partition: Partition, done: (error: number) => void): void {
    this.add(partition).accepting.push(done);
  }

  isAcceptingLoss(partition: Partition): boolean {
    return (this.pending.get(partition)?.accepting.length ?? 0) > 0;
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
    this.peers.close();
    for (const partition of [...this.pending.keys()]) this.finish(partition, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }

  private schedule(): void {
    if (this.isBusy || this.isStopped) return;
    const { timers, clock } = this.manager.ports;
    let dueMs = Number.POSITIVE_INFINITY;
    for (const repair of this.pending.values()) dueMs = Math.min(dueMs, repair.dueMs);
    this.timer?.cancel();
    this.timer =
      this.pending.size === 0 ? null : timers.schedule(Math.max(0, Math.ceil(dueMs - clock.monotonicMs())), this);
  }

  onTimer(): void {
    this.timer = null;
    const now = this.manager.ports.clock.monotonicMs();
    const due = [...this.pending].find(([, { dueMs }]) => dueMs <= now);
    if (due === undefined) {
      this.schedule();
      return;
    }
    const [partition, repair] = due;
    const { log } = partition;
    this.isBusy = true;
    // Records that have expired need no repair, and a full disk has no room for them.
    log?.guard(() => log.removeOldSegments());
    this.repairSegments(partition, repair, [...(log?.holes.segments ?? [])]);
  }

  private repairSegments(partition: Partition, repair: PendingRepair, segments: Segment[]): void {
    if (this.isStopped) return;
    const { log } = partition;
    const segment = segments.shift();
    if (log === null || log.failure !== null || partition.isRemoved) {
      this.finish(partition, ErrorCode.KAFKA_STORAGE_ERROR);
    } else if (segment === undefined) {
      this.endRound(partition, repair, log);
    } else if (segment.isRemoved || log.holes.of(segment) === undefined) {
      this.repairSegments(partition, repair, segments);
    } else {
      const { truncations } = log;
      const suppliers = new Set<number>();
      const source: HoleSource = (from, to, done, purpose) =>
        this.ask(
          partition,
          log,
          {
            from,
            to,
            segment,
            truncations,
            suppliers,
            purpose,
            isAccepted: repair.accepting.length > 0,
            answers: [],
          },
          done,
        );
      new SegmentRepair(log, segment, source).start(() => this.repairSegments(partition, repair, segments));
    }
  }

  private endRound(partition: Partition, repair: PendingRepair, log: Log): void {
    if (log.holes.segments.length === 0 && log.holes.needsReplay) log.guard(() => replayRepaired(log));
    partition.onCleaningChanged();
    const left = log.holes.segments;
    if (left.length === 0) {
      this.finish(partition, log.failure === null ? ErrorCode.NONE : ErrorCode.KAFKA_STORAGE_ERROR);
      if (log.failure === null) this.manager.damaged.onRepaired(partition, log);
      return;
    }
    const isIrreparable = repair.accepting.length === 0 && left.every((each) => log.holes.of(each)?.isIrreparable);
    const delayMs = RETRY_MS * 2 ** Math.min(repair.failures++, 20);
    repair.dueMs =
      this.manager.ports.clock.monotonicMs() + Math.min(delayMs, isIrreparable ? IRREPARABLE_RETRY_MS : MAX_RETRY_MS);
    // Give the other partitions their turn first.
    this.pending.delete(partition);
    this.pending.set(partition, repair);
    this.isBusy = false;
    this.schedule();
  }

  private finish(partition: Partition, error: number): void {
    const accepting = this.pending.get(partition)?.accepting ?? [];
    this.pending.delete(partition);
    this.isBusy = false;
    if (this.pending.size === 0) this.peers.close();
    this.schedule();
    for (const done of accepting) done(error);
  }

  /** Asks the other replicas in turn, starting with earlier suppliers and the leader, until one has the batches. */
  private ask(partition: Partition, log: Log, search: Search, done: (filling: Filling | null) => void): void {
    const { nodeId, image, ports } = this.manager;
    const preferences = [
      (id: number) => search.suppliers.has(id),
      (id: number) => id === partition.leaderId,
      (id: number) => image.cluster.brokers.get(id)?.fenced === false,
      () => true,
    ];
    const rank = (id: number): number => preferences.findIndex((applies) => applies(id));
    const others = partition.image.replicas.filter(
      (id) => id !== nodeId && search.answers.every(([asked]) => asked !== id),
    );
    const [next] = others.sort((a, b) => rank(a) - rank(b));
    if (next === undefined || this.isStopped) {
      ports.timers.schedule(0, {
        onTimer: () => done(this.isStopped ? null : this.withoutBatches(partition, log, search)),
      });
      return;
    }
    this.peers.fetch(next, log, search.from, search.to, (answer) => {
      search.answers.push([next, answer]);
      if (answer.kind === "batches") {
        search.suppliers.add(next);
        done(hasRoomToRepair(log, answer.filling.batches.length) ? answer.filling : null);
      } else if (answer.kind === "unavailable" && search.suppliers.has(next)) done(null);
      else this.ask(partition, log, search, done);
    });
  }

  /** Decides what happens to a hole that no replica has filled. Returns null if it stays. */
  private withoutBatches(
    partition: Partition,
    log: Log,
    { from, to, segment, truncations, purpose, isAccepted, answers }: Search,
  ): Filling | null {
    const flaw = log.holes.of(segment);
    if (flaw === undefined || segment.isRemoved || log.failure !== null || to > log.appendEndOffset) return null;
    if (log.truncations !== truncations) return null;
    const isAnswered = answers.every(([, { kind }]) => kind !== "unavailable");
    if (purpose !== "hole") {
      const { brokers } = this.manager.image.cluster;
      const isOut = ([id, { kind }]: Search["answers"][number]): boolean =>
        kind !== "unavailable" || brokers.get(id)?.fenced !== false;
      // A leader must serve its records, so it does not wait for fenced brokers to confirm them.
      const isFinal =
        isAnswered || isAccepted || (purpose === "comparison" && partition.isLeader && answers.every(isOut));
      return isFinal ? { batches: EMPTY_BYTES, nextOffset: to, isMissing: true } : null;
    }
    const ofLeader = answers.find(([id]) => id === partition.leaderId)?.[1];
    const deleted = (isAnswered ? answers.map(([, answer]) => answer) : [ofLeader]).find(
      (each) => each?.kind === "deleted",
    );
    if (deleted?.kind === "deleted" && (from === log.logStartOffset || deleted === ofLeader)) {
      const nextOffset = Math.min(to, deleted.startOffset);
      log.advanceStart(nextOffset, "replica-start");
      return { batches: EMPTY_BYTES, nextOffset };
    }
    const hole = flaw.holes.find((each) => each.to === to && Math.max(each.from, log.localLogStartOffset) === from);
    // No other replica knows better, as when all of them return from Apache Kafka.
    if (hole !== undefined && mayBeCompacted(log, flaw, hole) && answers.every(([, { kind }]) => kind === "damaged"))
      return { batches: EMPTY_BYTES, nextOffset: to };
    if (isAccepted) {
      let filling: Filling | null = null;
      log.guard(() => {
        const batches = hole === undefined ? null : correctedBatch(log, segment, hole);
        filling = batches === null ? lostFilling(log, from, to) : { batches, nextOffset: to, isCorrected: true };
      });
      return filling;
    }
    if (hole !== undefined && !log.guard(() => (hole.isCorrectable ??= correctedBatch(log, segment, hole) !== null)))
      return null;
    // Records above the high watermark may never have left this replica, and then the others would
    // wait for them forever. So would a follower whose leader lacks them, or a log with wrong epochs.
    const isUncommitted =
      partition.isLeader && to > log.highWatermark && answers.some(([, { kind }]) => kind === "lacks");
    if (isUncommitted || ofLeader?.kind === "lacks" || answers.some(([, { kind }]) => kind === "other")) {
      // What was fetched for this hole so far is discarded, and in a compacted log nothing would show its absence.
      const start = flaw.holes.find((each) => each.from <= from && from < each.to)?.from ?? from;
      const offset = Math.min(from, Math.max(start, log.localLogStartOffset));
      if (log.damage === null || log.damage.reason === "holes" || offset < log.damage.offset) {
        const detail = flaw.holes[0]?.detail ?? segment.path;
        log.markDamaged({ offset, reason: "bad bytes", expectedEnd: log.durableOffset, detail });
      }
    } else if (isAnswered && !flaw.isIrreparable) {
      const message = 'No replica has an intact copy of some records. "holdfast recover" shows the choices.';
      this.manager.ports.logger.error(message, { topic: log.topic, partition: log.partition, from, to });
    }
    flaw.isIrreparable = isAnswered;
    return null;
  }
}

/** The search for the batches at `[from, to)` of a segment. */
interface Search {
  readonly from: number;
  readonly to: number;
  readonly segment: Segment;
  /** `Log.truncations` when the search began. After a truncation, the answers are about other records. */
  readonly truncations: number;
  /** The brokers that have supplied this repair. If one fails, it starts again, so as not to mix their compactions. */
  readonly suppliers: Set<number>;
  readonly purpose: FetchPurpose;
  readonly isAccepted: boolean;
  readonly answers: [brokerId: number, answer: PeerAnswer][];
}
