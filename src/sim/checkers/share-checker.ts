import type { CheckedCluster } from "./cluster-checker.ts";
import { tableOf } from "./compacted-log.ts";
import { Violation } from "./violation.ts";

/** Counts the injected errors after which a share partition loads its state again, and so forgets its locks. */
export const LOCKS_DROPPED = "share partition dropped after an injected error";

/** A share session as its member sees it. */
export interface ObservedSession {
  readonly member: string;
  readonly broker: number;
  /** Virtual time at which the latest request that succeeded was sent, in µs. The session existed until then. */
  confirmedUs: number;
}

/** A record in a member's hands. */
export interface Delivery {
  readonly session: ObservedSession;
  readonly offset: number;
  /** Virtual time at which the fetch was sent, in µs. The lock began later. */
  readonly askedUs: number;
  /** Result of `tenureOf` for the whole fetch; null if it changed. */
  readonly tenure: string | null;
  /** Whether the member has sent an acknowledgement that gives up the record. */
  isGivenUp: boolean;
}

/**
 * Checks what the members of a share group receive from one partition (invariants 36 to 38). A leader
 * that restarts or is replaced forgets its locks, so locks are compared only within one tenure.
 */
export class SharePartitionChecker {
  readonly topic: string;
  readonly partition: number;
  private readonly world: CheckedCluster;
  private readonly lockUs: number;
  private readonly latest = new Map<number, Delivery>();
  /** Offsets that a member has tried to accept or reject. */
  private readonly settled = new Set<number>();
  /** Virtual time at which a leader first confirmed that a record is finished, in µs, by offset. */
  private readonly finishedUs = new Map<number, number>();
  /** Records that two members seem to hold. They do only if both sessions turn out to have existed then. */
  private readonly overlaps: { readonly atUs: number; readonly both: readonly [Delivery, Delivery] }[] = [];
  /** The offsets that compaction below `end` must keep. */
  private survivors = { end: 0, offsets: [] as number[] };

  constructor(world: CheckedCluster, topic: string, partition: number, lockMs: number) {
    this.world = world;
    this.topic = topic;
    this.partition = partition;
    this.lockUs = lockMs * 1000;
  }

  /**
   * Identifies a broker's time as the rightful leader, between skips of time and dropped share partitions. Returns null
   * if it is not that leader.
   */
  tenureOf(broker: number): string | null {
    const { checker, skipped, counters } = this.world;
    const { leader, leaderEpoch } = checker.leaderOf(this.topic, this.partition);
    const { node, partitions } = checker.states[broker - 1];
    const replica = partitions.find(({ topic, index }) => topic === this.topic && index === this.partition);
    if (leader !== broker || replica?.leaderEpoch !== leaderEpoch || this.truth?.tainted) return null;
    return `${broker}/${node.starts}/${leaderEpoch}/${skipped.totalMs}/${counters.get(LOCKS_DROPPED) ?? 0}`;
  }

  onDelivered(delivery: Delivery): void {
    const { offset, askedUs, tenure, session } = delivery;
    const { nowUs } = this.world.simulation;
    const other = this.latest.get(offset);
    this.latest.set(offset, delivery);
    if (tenure === null) return;
    if (askedUs > (this.finishedUs.get(offset) ?? Number.POSITIVE_INFINITY))
      this.fail(37, offset, `was acknowledged, but broker ${session.broker} delivers it again to ${session.member}`);
    if (other === undefined || other.isGivenUp || other.tenure !== tenure) return;
    // Timers have a resolution of a millisecond, and the machines' clocks drift.
    if (nowUs - Math.min(askedUs, other.askedUs) < 0.95 * this.lockUs)
      this.overlaps.push({ atUs: nowUs, both: [other, delivery] });
  }

  /** Called when a member sends an acceptance or a rejection. */
  onSettling(offset: number): void {
    this.settled.add(offset);
  }

  /** Called when a leader has confirmed an acceptance or a rejection. */
  onSettled(offset: number): void {
    // A leader ignores acknowledgements below its log start offset, but the next leader's may be lower.
    if (offset >= this.highestLogStart && !this.finishedUs.has(offset))
      this.finishedUs.set(offset, this.world.simulation.nowUs);
  }

  checkOverlaps(): void {
    for (const { atUs, both } of this.overlaps) {
      if (both.every(({ session }) => session.confirmedUs >= atUs))
        this.fail(
          36,
          both[0].offset,
          `was delivered to ${both[1].session.member} while ${both[0].session.member} held it`,
        );
    }
  }

  /** Checks that members have settled all records, except those that were deleted or compacted. */
  finish(): void {
    this.checkOverlaps();
    const { truth } = this;
    if (truth === null || truth.tainted) return;
    for (
      let offset = Math.max(truth.deletableBelow, this.highestLogStart);
      offset < truth.trueHighWatermark;
      offset++
    ) {
      if (this.settled.has(offset) || this.mayBeCompacted(offset)) continue;
      const what = this.latest.has(offset) ? "was not delivered again" : "was never delivered";
      this.fail(38, offset, `${what}, although no member has accepted or rejected it`);
    }
  }

  /** As in Apache Kafka, a member also acquires the offsets that compaction has removed from a batch. */
  mayBeCompacted(offset: number): boolean {
    const { truth } = this;
    if (truth === null || offset >= truth.compactedBelow) return false;
    if (this.survivors.end !== truth.compactedBelow) {
      const offsets = Array.from(tableOf(truth.truth.batches).values(), (record) => record.offset);
      this.survivors = { end: truth.compactedBelow, offsets };
    }
    return !this.survivors.offsets.includes(offset);
  }

  private get truth() {
    return this.world.checker.checkerNamed(this.topic, this.partition);
  }

  private get highestLogStart(): number {
    return Math.max(0, ...Array.from(this.truth?.shadows.values() ?? [], ({ start }) => start));
  }

  private fail(invariant: number, offset: number, what: string): never {
    const name = `${this.topic}-${this.partition}`;
    throw new Violation(invariant, `${name}: offset ${offset} ${what}`, name, offset);
  }
}
