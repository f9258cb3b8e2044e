import { isSameBatch, type ShadowBatch, ShadowLog } from "./shadow-log.ts";
import { Violation } from "./violation.ts";

/**
 * The contents of a batch and the position of its predecessor. Both must be the same on all
 * replicas.
 */
interface SeenBatch {
  readonly batch: ShadowBatch;
  readonly previousBase: number;
  readonly previousEpoch: number;
}

/** Start of the names of the topics that an undo fills. Their first batch can have any offset, and no coordinator writes their markers. */
export const RESTORED_PREFIX = "restored-";

/**
 * The true state of a partition or the metadata log: the committed batches and a copy of each
 * replica's log. Replicas report each action through a method of this class, which throws a
 * Violation if the action breaks an invariant.
 */
export class PartitionChecker {
  readonly name: string;
  readonly isCompacted: boolean;
  readonly shadows = new Map<number, ShadowLog>();
  /** Committed batches, without gaps. */
  truth = new ShadowLog(0);
  /** Offset after the last record that a legitimate leader committed. */
  trueHighWatermark = 0;
  /** Highest end that any replica has had, including records that were truncated later. */
  highestEnd = 0;
  /**
   * Whether the partition may lose records, because there were more faults than its replication can
   * tolerate.
   */
  tainted = false;
  /** Whether the committed metadata no longer has the topic. */
  isDeleted = false;
  /** Offset below which a client has requested a deletion, or a deletion has been checked. */
  deletableBelow = 0;
  /** The true high watermark when a replica last compacted its log. */
  compactedBelow = 0;
  /** Whether an operator has given up damaged records, so that other batches replace them. */
  hasGivenUpRecords = false;
  private readonly seenBatches = new Map<string, SeenBatch>();
  private readonly leaderByEpoch = new Map<number, number>();
  /** The true high watermark before the leader of each epoch first advanced it. */
  private readonly committedBefore = new Map<number, number>();
  truncations = 0;
  /** Virtual time at which a deposed leader last acted as leader, in µs; −1 if none ever did. */
  deposedAtUs = -1;
  /** Virtual time at which the true high watermark last advanced, in µs. */
  committedAtUs = 0;
  private checkedTruncationCount = -1;

  constructor(name: string, isCompacted = false) {
    this.isCompacted = isCompacted;
    this.name = name;
  }

  /** Returns a copy of this checker, for use when the cluster is restored to the current state. */
  copy(): PartitionChecker {
    const copy = new PartitionChecker(this.name, this.isCompacted);
    copy.truth = this.truth.copy();
    copy.trueHighWatermark = this.trueHighWatermark;
    copy.compactedBelow = this.compactedBelow;
    copy.tainted = this.tainted;
    copy.deletableBelow = this.deletableBelow;
    for (const [node, shadow] of this.shadows) copy.shadows.set(node, shadow.copy());
    for (const [place, seen] of this.seenBatches) copy.seenBatches.set(place, seen);
    for (const [epoch, node] of this.leaderByEpoch) copy.leaderByEpoch.set(epoch, node);
    return copy;
  }

  shadow(node: number): ShadowLog {
    let shadow = this.shadows.get(node);
    if (shadow === undefined) {
      shadow = new ShadowLog(node);
      this.shadows.set(node, shadow);
    }
    return shadow;
  }

  /**
   * Called when a replica appends a batch. `asLeader` is true if the replica is the leader and
   * assigned the offsets itself.
   */
  onAppend(node: number, stored: ShadowBatch, asLeader: boolean): void {
    const shadow = this.shadow(node);
    const batch = asLeader ? stored : (this.originalOf(stored) ?? stored);
    if (!asLeader) this.fillGap(shadow, batch.base);
    const isFirstRestored = this.name.startsWith(RESTORED_PREFIX) && shadow.batches.length === 0;
    if (batch.base !== shadow.end && !(isFirstRestored && batch.base > shadow.end)) {
      this.fail(12, `node ${node} appended offset ${batch.base} where its log ended at ${shadow.end}`, batch.base);
    }
    const previous = shadow.batches.length === 0 ? null : shadow.batches[shadow.batches.length - 1];
    if (previous !== null && batch.epoch < previous.epoch) {
      this.fail(
        7,
        `node ${node} appended offset ${batch.base} of epoch ${batch.epoch} after epoch ${previous.epoch}`,
        batch.base,
      );
    }
    if (asLeader) this.checkSingleLeader(node, batch);
    if (!this.hasGivenUpRecords) this.checkAgainstSeenBatch(node, batch, previous);
    shadow.append(batch);
    this.highestEnd = Math.max(this.highestEnd, shadow.end);
  }

  /** Adds the committed batches below `to` that compaction has removed. Invariant 63 checks that it was right to. */
  fillGap(shadow: ShadowLog, to: number): void {
    if (!this.isCompacted) return;
    if (this.tainted) shadow.end = Math.max(shadow.end, to);
    for (let next = this.truth.find(shadow.end); next !== null && next.last < to; next = this.truth.find(shadow.end))
      shadow.append(next);
  }

  /** Returns the batch as it was first appended, before any compaction; null if it never was. */
  originalOf(batch: ShadowBatch): ShadowBatch | null {
    const original = this.seenBatches.get(`${batch.base}/${batch.epoch}`)?.batch;
    if (original?.last !== batch.last) return null;
    if (original.crc === batch.crc) return original;
    const mayBeCompacted = this.isCompacted && (this.tainted || this.truth.find(batch.base)?.epoch === batch.epoch);
    return mayBeCompacted && original.producer === batch.producer ? original : null;
  }

  wasAppended(batch: ShadowBatch): boolean {
    return this.originalOf(batch) !== null;
  }

  private checkSingleLeader(node: number, batch: ShadowBatch): void {
    const appender = this.leaderByEpoch.get(batch.epoch);
    if (appender === undefined) this.leaderByEpoch.set(batch.epoch, node);
    else if (appender !== node) {
      this.fail(6, `nodes ${appender} and ${node} both appended as leaders of epoch ${batch.epoch}`);
    }
  }

  private checkAgainstSeenBatch(node: number, batch: ShadowBatch, previous: ShadowBatch | null): void {
    const key = `${batch.base}/${batch.epoch}`;
    const seen = this.seenBatches.get(key);
    if (seen === undefined) {
      this.seenBatches.set(key, {
        batch,
        previousBase: previous === null ? -1 : previous.base,
        previousEpoch: previous === null ? -1 : previous.epoch,
      });
      return;
    }
    if (!isSameBatch(seen.batch, batch)) {
      this.fail(5, `node ${node} differs from another replica at offset ${batch.base} of epoch ${batch.epoch}`);
    }
    // The gaps of a tainted log are not filled.
    if (previous !== null && seen.previousBase >= 0 && !(this.isCompacted && this.tainted)) {
      const differs = seen.previousBase !== previous.base || seen.previousEpoch !== previous.epoch;
      if (differs && !this.isDeletedSomewhere(previous)) {
        this.fail(
          5,
          `the batch before offset ${batch.base} (epoch ${batch.epoch}) has epoch ${previous.epoch} and base offset ${previous.base} on ` +
            `node ${node}, but had epoch ${seen.previousEpoch} and base offset ${seen.previousBase} on another replica`,
        );
      }
    }
  }

  /**
   * Returns whether a replica has deleted the offsets of this batch. A follower may still have
   * different records at these offsets, until it learns the leader's log start offset.
   */
  private isDeletedSomewhere(batch: ShadowBatch): boolean {
    for (const { start } of this.shadows.values()) if (start > batch.last) return true;
    return false;
  }

  /** `leaderEpoch` is the epoch in which the replica believes itself to be. */
  onTruncate(
    node: number,
    offset: number,
    why: "truncate" | "refetch" | "restart",
    leaderEpoch: number = Number.POSITIVE_INFINITY,
  ): void {
    const shadow = this.shadow(node);
    if (offset >= shadow.end) return;
    this.truncations++;
    if (why === "truncate" && !this.tainted) this.checkTruncation(shadow, offset, leaderEpoch);
    shadow.truncate(offset);
  }

  /**
   * Checks that a truncation removes no committed record. Removing records that differ from the
   * committed ones is allowed. So is removing those that only a later leader has committed, because that leader
   * cannot have counted this replica.
   */
  private checkTruncation(shadow: ShadowLog, offset: number, leaderEpoch: number): void {
    if (offset >= this.trueHighWatermark) return;
    for (const [epoch, committed] of this.committedBefore) if (epoch > leaderEpoch && offset >= committed) return;
    const removed = shadow.find(Math.max(offset, this.truth.start));
    if (removed === null) return;
    const committed = this.truth.find(removed.base);
    if (committed !== null && isSameBatch(removed, committed)) {
      this.fail(
        9,
        `node ${shadow.node} truncated to ${offset} although its committed record at ${removed.base} (epoch ${removed.epoch}) was correct; ` +
          `the true high watermark is ${this.trueHighWatermark}`,
      );
    }
  }

  /**
   * Called when a leader moves its high watermark to `offset`. `counted` lists the replicas that
   * must have reached this offset: the maximal ISR and the leader. If `durable` is true, they must
   * also have fsynced the records.
   */
  onLeaderHighWatermark(
    node: number,
    offset: number,
    epoch: number,
    counted: Iterable<number>,
    durable: boolean,
  ): void {
    const leader = this.shadow(node);
    if (offset > leader.end) this.fail(8, `leader ${node} has high watermark ${offset} beyond its end ${leader.end}`);
    if (offset <= this.trueHighWatermark || this.tainted) return;
    for (const member of counted) {
      const shadow = this.shadow(member);
      if (shadow.end < offset) {
        this.fail(
          8,
          `leader ${node} of epoch ${epoch} moved its high watermark to ${offset}, but ISR member ${member} ends at ${shadow.end}`,
        );
      }
      if (shadow.written < offset) {
        this.fail(
          8,
          `high watermark ${offset} of leader ${node}: ISR member ${member} has written only ${shadow.written}`,
        );
      }
      if (durable && shadow.flushed < offset) {
        this.fail(
          13,
          `high watermark ${offset} of leader ${node}: member ${member} has fsynced only ${shadow.flushed}`,
        );
      }
      if (member !== node) this.checkAgreement(leader, shadow, offset);
    }
    if (!this.committedBefore.has(epoch)) this.committedBefore.set(epoch, this.trueHighWatermark);
    this.commit(leader, offset);
  }

  private checkAgreement(leader: ShadowLog, member: ShadowLog, to: number): void {
    let offset = Math.max(this.trueHighWatermark, leader.start, member.start);
    while (offset < to) {
      const leaderBatch = leader.find(offset);
      const memberBatch = member.find(offset);
      if (leaderBatch === null || memberBatch === null) break;
      if (!isSameBatch(leaderBatch, memberBatch)) {
        this.fail(
          3,
          `at offset ${leaderBatch.base}, below the high watermark ${to}, leader ${leader.node} has epoch ${leaderBatch.epoch} and ISR member ` +
            `${member.node} has epoch ${memberBatch.epoch}`,
        );
      }
      offset = leaderBatch.last + 1;
    }
  }

  /** Records the leader's batches up to `offset` as committed. */
  commit(leader: ShadowLog, offset: number): void {
    let at = this.trueHighWatermark;
    if (at < leader.start) {
      this.truth.restartAt(leader.start);
      at = leader.start;
    }
    let index = leader.indexOf(at);
    while (at < offset && index >= 0 && index < leader.batches.length) {
      const batch = leader.batches[index++];
      if (batch.base >= this.truth.end) this.truth.append(batch);
      at = batch.last + 1;
    }
    this.trueHighWatermark = offset;
  }

  /**
   * Called when a follower moves its high watermark. All its records below the high watermark must
   * be committed.
   */
  onFollowerHighWatermark(node: number, from: number, to: number): void {
    if (this.tainted) return;
    if (to > this.trueHighWatermark) {
      this.fail(8, `follower ${node} has high watermark ${to}, above the true one (${this.trueHighWatermark})`);
    }
    this.checkCommitted(this.shadow(node), from, to, 10, "follows with a high watermark over");
  }

  onAcknowledged(offset: number): void {
    if (this.tainted || offset < this.trueHighWatermark) return;
    this.fail(1, `offset ${offset} was acknowledged, but the true high watermark is ${this.trueHighWatermark}`);
  }

  onServed(node: number, offset: number): void {
    if (this.tainted || offset < this.trueHighWatermark) return;
    this.fail(10, `broker ${node} serves offset ${offset}, but the true high watermark is ${this.trueHighWatermark}`);
  }

  /** Called when a replica becomes leader. The new leader must have all committed records. */
  onLeader(node: number, epoch: number): void {
    if (this.tainted) return;
    const shadow = this.shadow(node);
    if (shadow.end < this.trueHighWatermark) {
      this.fail(
        1,
        `node ${node} leads epoch ${epoch} with end ${shadow.end}, below the true high watermark ${this.trueHighWatermark}`,
      );
    }
    this.checkCommitted(shadow, shadow.start, this.trueHighWatermark, 1, `leads epoch ${epoch} with`);
  }

  private checkCommitted(shadow: ShadowLog, from: number, to: number, invariant: number, how: string): void {
    const truth = this.truth;
    let offset = Math.max(from, shadow.start, truth.start);
    let shadowIndex = shadow.indexOf(offset);
    let truthIndex = truth.indexOf(offset);
    while (
      offset < to &&
      shadowIndex >= 0 &&
      truthIndex >= 0 &&
      shadowIndex < shadow.batches.length &&
      truthIndex < truth.batches.length
    ) {
      const a = shadow.batches[shadowIndex++];
      const b = truth.batches[truthIndex++];
      if (!isSameBatch(a, b)) {
        this.fail(
          invariant,
          `node ${shadow.node} ${how} a record that was not committed: offset ${a.base} of epoch ${a.epoch}, but the committed one is ${b.base} of epoch ${b.epoch}`,
        );
      }
      offset = a.last + 1;
    }
  }

  /** Checks that a running member of the ISR or ELR has all committed records. */
  onMember(node: number, invariant: 2 | 11 | 15, what: string): void {
    if (this.tainted) return;
    const shadow = this.shadow(node);
    if (shadow.end < this.trueHighWatermark) {
      this.fail(
        invariant,
        `node ${node} ${what} with end ${shadow.end}, below the true high watermark ${this.trueHighWatermark}`,
      );
    }
  }

  /**
   * Checks that each committed record above the lowest log start offset still exists on some
   * replica, running or not.
   */
  checkExistence(): void {
    if (this.tainted) return;
    let start = Number.POSITIVE_INFINITY;
    let truncationCount = 0;
    for (const shadow of this.shadows.values()) {
      start = Math.min(start, shadow.start);
      truncationCount += shadow.truncationCount;
    }
    // A committed record was in its leader's log, so only a truncation can remove it. Skip the
    // check if there was no truncation since the last check.
    if (truncationCount === this.checkedTruncationCount) return;
    this.checkedTruncationCount = truncationCount;
    for (let i = this.truth.batches.length - 1; i >= 0; i--) {
      const batch = this.truth.batches[i];
      if (batch.base < start) break;
      let found = false;
      for (const shadow of this.shadows.values()) {
        const copy = shadow.find(batch.base);
        if (batch.base < shadow.start || (copy !== null && isSameBatch(copy, batch))) {
          found = true;
          break;
        }
      }
      if (!found)
        this.fail(4, `the committed record at ${batch.base} of epoch ${batch.epoch} is on no broker`, batch.base);
    }
  }

  fail(invariant: number, message: string, offset: number | null = null): never {
    throw new Violation(invariant, `${this.name}: ${message}`, this.name, offset);
  }
}
