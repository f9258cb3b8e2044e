import { assert } from "../../base/assert.ts";
import type { Clock } from "../../ports/index.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import {
  baseOffset,
  baseSequence,
  decrementSequence,
  isControl,
  isTransactional,
  lastOffset,
  lastOffsetDelta,
  lastSequence,
  maxTimestamp,
  producerEpoch,
  producerId,
} from "../../protocol/records/batch.ts";
import { ControlType, controlTypeAt, markerCoordinatorEpoch } from "../../protocol/records/control.ts";
import type { RecordCursor } from "../../protocol/records/cursor.ts";
import { type BatchGuard, VerificationGuard } from "./verification-guard.ts";

/** Number of batches that are remembered for each producer, to distinguish a retry from a gap. */
const WINDOW = 5;
/** Number of expired producers that any replay keeps. The latest may be running, and merely use old timestamps. */
export const KEPT_EXPIRED = 100;

/** One batch that a producer appended. */
export interface ProducedBatch {
  lastSequence: number;
  lastOffset: number;
  offsetDelta: number;
  timestamp: number;
}

/** State of a producer in a partition (Kafka: ProducerStateEntry). */
export class ProducerEntry {
  readonly producerId: number;
  /** Producer epoch; −1 if unknown. */
  epoch = -1;
  coordinatorEpoch = -1;
  lastTimestamp = -1;
  /** Time at which this replica last got a batch of the producer; −1 for history that `removeExpired` has not dated. */
  appendedMs = -1;
  /** First offset of the open transaction; −1 if none is open. */
  transactionFirstOffset = -1;
  /** The most recent batches in `epoch`, at most five, oldest first. */
  readonly batches: ProducedBatch[] = [];

  constructor(id: number) {
    this.producerId = id;
  }

  get lastSequence(): number {
    return this.batches.length === 0 ? -1 : this.batches[this.batches.length - 1].lastSequence;
  }

  get lastOffset(): number {
    return this.batches.length === 0 ? -1 : this.batches[this.batches.length - 1].lastOffset;
  }

  isInOpenTransaction({ lastOffset }: ProducedBatch): boolean {
    return this.transactionFirstOffset >= 0 && lastOffset >= this.transactionFirstOffset;
  }

  setEpoch(epoch: number): void {
    if (this.epoch === epoch) return;
    this.epoch = epoch;
    this.batches.length = 0;
  }

  addBatch(epoch: number, last: number, offset: number, offsetDelta: number, timestamp: number): void {
    this.setEpoch(epoch);
    this.lastTimestamp = timestamp;
    const batches = this.batches;
    if (batches.length < WINDOW) {
      batches.push({ lastSequence: last, lastOffset: offset, offsetDelta, timestamp });
      return;
    }
    const reused = batches[0];
    for (let i = 1; i < WINDOW; i++) batches[i - 1] = batches[i];
    reused.lastSequence = last;
    reused.lastOffset = offset;
    reused.offsetDelta = offsetDelta;
    reused.timestamp = timestamp;
    batches[WINDOW - 1] = reused;
  }

  /**
   * Returns the remembered batch with exactly this epoch and sequence range, or null if there is
   * none.
   */
  findDuplicate(epoch: number, first: number, last: number): ProducedBatch | null {
    if (epoch !== this.epoch) return null;
    for (const batch of this.batches) {
      if (batch.lastSequence === last && decrementSequence(last, batch.offsetDelta) === first) return batch;
    }
    return null;
  }
}

type WallClock = Pick<Clock, "wallMs" | "clusterTimeOf">;

/** The part of `LogContext` that decides which producers have expired. */
interface ExpiryContext {
  readonly ports: { readonly clock: WallClock };
  readonly config: { readonly producerIdExpirationMs: number };
  readonly hasCurrentConfig: boolean;
  readonly isClockTrusted: boolean;
}

interface Transaction {
  readonly producerId: number;
  readonly firstOffset: number;
  /** Offset of the marker; −1 while the transaction is open. */
  lastOffset: number;
}

/** A transaction that has been completed by a marker. */
export interface CompletedTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
  /** Offset of the marker. */
  readonly lastOffset: number;
  readonly isAborted: boolean;
  /** Last stable offset after this transaction. */
  readonly lastStableOffset: number;
}

/**
 * The producers of a partition and their transactions. Makes retries idempotent (KIP-98; Kafka:
 * ProducerStateManager and ProducerAppendInfo). The state can be rebuilt by replaying the log.
 */
export class ProducerState {
  /** Offset below which all batches are included in the state. */
  endOffset = 0;
  /** Offset of the snapshot that the state began with. A snapshot omits the transactions that have ended. */
  snapshotOffset = 0;
  /**
   * Earlier batch that the last checked batch duplicates; null if the checked batch is not a retry.
   */
  duplicate: ProducedBatch | null = null;
  /** Error message of the last failed check. */
  message: string | null = null;
  /** End of the records that `holdfast undo` has copied from another topic; 0 if it has not. */
  restoredEndOffset = 0;
  /** Offset from which no producer has been forgotten. A copy or a replay of the log must keep these too. */
  rememberedFrom = 0;
  private readonly entries = new Map<number, ProducerEntry>();
  /**
   * Verification guards by producer id. Unlike the rest of the state, guards cannot be rebuilt from
   * the log.
   */
  private readonly guards = new Map<number, VerificationGuard>();
  /** Open transactions, ordered by first offset. */
  private ongoing: Transaction[] = [];
  /** Completed transactions whose marker is not below the high watermark yet. */
  private unreplicated: Transaction[] = [];
  /** Number of producers at which `trimExpired` next looks at them, so that its cost for each is constant. */
  private trimSize = 2 * KEPT_EXPIRED;
  /** Time at which the state last took in history, which does not show when its batches were appended; −1 if never. */
  private replayedMs = -1;

  get size(): number {
    return this.entries.size;
  }

  lastEntry(id: number): ProducerEntry | undefined {
    return this.entries.get(id);
  }

  /**
   * Returns whether the log shows which sequence a producer sends next. Restored batches do not, because the producer
   * may have continued in a recreated topic since.
   */
  knowsNextSequence(id: number): boolean {
    const entry = this.entries.get(id);
    return entry !== undefined && !this.isRestored(entry);
  }

  private isRestored({ lastOffset }: ProducerEntry): boolean {
    return this.restoredEndOffset > 0 && lastOffset < this.restoredEndOffset;
  }

  producers(): IterableIterator<ProducerEntry> {
    return this.entries.values();
  }

  hasOngoingTransaction(id: number, epoch: number): boolean {
    const entry = this.entries.get(id);
    return entry !== undefined && entry.transactionFirstOffset >= 0 && entry.epoch === epoch;
  }

  /**
   * Returns the guard for a batch whose transaction must be verified. A producer keeps the same
   * guard until its transaction state changes.
   */
  guardFor(id: number, epoch: number, firstSequence: number, isV2: boolean, nowMs: number): VerificationGuard {
    const existing = this.guards.get(id);
    if (existing !== undefined && existing.producerEpoch === epoch && existing.isV2 === isV2) {
      existing.lowestSequence = Math.min(existing.lowestSequence, firstSequence);
      return existing;
    }
    const guard = new VerificationGuard(id, epoch, isV2, firstSequence, nowMs);
    this.guards.set(id, guard);
    return guard;
  }

  /**
   * First offset of the earliest transaction that is open or whose marker is not replicated; −1 if
   * there is none.
   */
  get firstUnstableOffset(): number {
    let first = this.ongoing.length > 0 ? this.ongoing[0].firstOffset : -1;
    for (const transaction of this.unreplicated) {
      if (first < 0 || transaction.firstOffset < first) first = transaction.firstOffset;
    }
    return first;
  }

  /** First offset of the earliest open transaction; −1 if there is none. */
  get firstUndecidedOffset(): number {
    return this.ongoing.length > 0 ? this.ongoing[0].firstOffset : -1;
  }

  /**
   * Checks whether the batch at position `at` in `b` can be appended, and returns an error code.
   * Sets `duplicate` if the batch has already been appended. For a marker, `transactionVersion`
   * comes from the WriteTxnMarkers request.
   */
  check(
    b: Uint8Array,
    at: number,
    fromClient: boolean,
    cursor: RecordCursor,
    transactionVersion: number,
    guard?: BatchGuard,
  ): number {
    this.duplicate = null;
    this.message = null;
    const id = producerId(b, at);
    if (id < 0) return 0;
    const entry = this.entries.get(id);
    const epoch = producerEpoch(b, at);
    if (isControl(b, at)) return this.checkMarker(b, at, entry, epoch, cursor, transactionVersion);
    const first = baseSequence(b, at);
    if (entry === undefined) {
      if (guard !== undefined && !this.isVerified(b, at, guard)) return this.unverifiedError(id);
      if (!fromClient || mayBeginWith(first, guard)) return 0;
      return this.outOfOrderError(
        `Producer ${id} is not known here and starts its transaction with sequence ${first}.`,
      );
    }
    if (fromClient) {
      const original = entry.findDuplicate(epoch, first, lastSequence(b, at));
      // Nobody awaits a retry once its transaction has ended. But librdkafka gives the sequence of a batch
      // that it has aborted to new records, which would be acknowledged and lost. This error makes it
      // abort and take a new epoch, whereas OUT_OF_ORDER_SEQUENCE_NUMBER would be fatal.
      if (original !== null && isTransactional(b, at) && !entry.isInOpenTransaction(original)) {
        this.message = `Producer ${id} has used sequence ${first} in an earlier transaction.`;
        return ErrorCode.UNKNOWN_PRODUCER_ID;
      }
      this.duplicate = original;
      if (original !== null) return 0;
    }
    if (epoch < entry.epoch) return this.staleEpochError(entry, epoch);
    if (guard !== undefined && !this.isVerified(b, at, guard)) return this.unverifiedError(id);
    if (fromClient && !(this.isRestored(entry) && mayBeginWith(first, guard))) {
      if (epoch !== entry.epoch) {
        if (first !== 0 && entry.epoch !== -1) {
          return this.outOfOrderError(`Epoch ${epoch} of producer ${id} must start with sequence 0, not ${first}.`);
        }
      } else {
        const last = entry.lastSequence;
        if (first !== last + 1 && !(first === 0 && last === 2147483647)) {
          return this.outOfOrderError(`Producer ${id} sent sequence ${first} after ${last}.`);
        }
      }
    }
    if (entry.transactionFirstOffset >= 0 && !isTransactional(b, at)) {
      this.message = `Producer ${id} has an open transaction, but sent a batch outside of it.`;
      return ErrorCode.INVALID_TXN_STATE;
    }
    return 0;
  }

  /**
   * Returns whether the batch may be appended to a transaction. The transaction must either be open
   * in this partition already, or have been verified by the coordinator and not have ended since.
   */
  private isVerified(b: Uint8Array, at: number, guard: VerificationGuard | null): boolean {
    if (!isTransactional(b, at)) return true;
    const id = producerId(b, at);
    return this.hasOngoingTransaction(id, producerEpoch(b, at)) || (guard !== null && this.guards.get(id) === guard);
  }

  private unverifiedError(id: number): number {
    this.message = `The batch of producer ${id} is not part of an ongoing transaction.`;
    return ErrorCode.INVALID_TXN_STATE;
  }

  private checkMarker(
    b: Uint8Array,
    at: number,
    entry: ProducerEntry | undefined,
    epoch: number,
    cursor: RecordCursor,
    transactionVersion: number,
  ): number {
    if (entry === undefined) return 0;
    const stale = transactionVersion >= 2 ? epoch <= entry.epoch : epoch < entry.epoch;
    // A marker may be resent after its transaction has ended. Such a retry has no effect
    // (KAFKA-19999).
    const isRetry =
      transactionVersion >= 2 && epoch === entry.epoch && (entry.transactionFirstOffset < 0 || epoch === 32767);
    if (stale && !isRetry) return this.staleEpochError(entry, epoch);
    cursor.reset(b, at);
    if (cursor.next() && markerCoordinatorEpoch(cursor) < entry.coordinatorEpoch) {
      this.message = `The marker's coordinator epoch ${markerCoordinatorEpoch(cursor)} is older than ${entry.coordinatorEpoch}.`;
      return ErrorCode.TRANSACTION_COORDINATOR_FENCED;
    }
    return 0;
  }

  private staleEpochError(entry: ProducerEntry, epoch: number): number {
    this.message = `Epoch ${epoch} of producer ${entry.producerId} is older than ${entry.epoch}.`;
    return ErrorCode.INVALID_PRODUCER_EPOCH;
  }

  private outOfOrderError(message: string): number {
    this.message = message;
    return ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER;
  }

  /**
   * Updates the state with a batch that was appended, replicated or recovered. If the batch is a
   * marker that completes a transaction, returns that transaction for the transaction index.
   * `appendedMs` is the current time if the batch is new, and −1 if it is history.
   */
  update(b: Uint8Array, at: number, cursor: RecordCursor, appendedMs = -1): CompletedTransaction | null {
    const offset = lastOffset(b, at);
    this.endOffset = offset + 1;
    const id = producerId(b, at);
    if (id < 0) return null;
    if (this.guards.size > 0 && isTransactional(b, at)) this.dropGuard(id, isControl(b, at), producerEpoch(b, at));
    if (isControl(b, at)) return this.applyMarker(b, at, id, cursor);
    let entry = this.entries.get(id);
    if (entry === undefined) {
      entry = new ProducerEntry(id);
      this.entries.set(id, entry);
    }
    if (appendedMs >= 0) entry.appendedMs = appendedMs;
    else if (entry.appendedMs >= 0) entry.appendedMs = Math.max(entry.appendedMs, this.replayedMs);
    entry.addBatch(producerEpoch(b, at), lastSequence(b, at), offset, lastOffsetDelta(b, at), maxTimestamp(b, at));
    if (isTransactional(b, at) && entry.transactionFirstOffset < 0) {
      entry.transactionFirstOffset = baseOffset(b, at);
      this.ongoing.push({ producerId: id, firstOffset: entry.transactionFirstOffset, lastOffset: -1 });
    }
    return null;
  }

  /**
   * Drops the producer's guard after its transaction state has changed. If each transaction has its
   * own epoch, a marker already carries the epoch of the next transaction. A marker with the
   * guard's epoch therefore belongs to the previous transaction, so the guard is kept.
   */
  private dropGuard(id: number, isMarker: boolean, epoch: number): void {
    const guard = this.guards.get(id);
    if (guard === undefined || (isMarker && guard.isV2 && guard.producerEpoch === epoch)) return;
    this.guards.delete(id);
  }

  private applyMarker(b: Uint8Array, at: number, id: number, cursor: RecordCursor): CompletedTransaction | null {
    const type = controlTypeAt(cursor, b, at);
    if (type !== ControlType.ABORT && type !== ControlType.COMMIT) return null;
    let entry = this.entries.get(id);
    if (entry === undefined) {
      entry = new ProducerEntry(id);
      this.entries.set(id, entry);
    }
    const firstOffset = entry.transactionFirstOffset;
    entry.setEpoch(producerEpoch(b, at));
    entry.coordinatorEpoch = markerCoordinatorEpoch(cursor);
    entry.lastTimestamp = maxTimestamp(b, at);
    entry.transactionFirstOffset = -1;
    if (firstOffset < 0) return null;
    const markerOffset = baseOffset(b, at);
    const index = this.ongoing.findIndex((transaction) => transaction.firstOffset === firstOffset);
    assert(index >= 0, "an open transaction must be in the list of open transactions");
    const transaction = this.ongoing[index];
    this.ongoing.splice(index, 1);
    transaction.lastOffset = markerOffset;
    this.unreplicated.push(transaction);
    return {
      producerId: id,
      firstOffset,
      lastOffset: markerOffset,
      isAborted: type === ControlType.ABORT,
      lastStableOffset: this.ongoing.length > 0 ? this.ongoing[0].firstOffset : markerOffset + 1,
    };
  }

  onHighWatermark(offset: number): void {
    if (this.unreplicated.length === 0) return;
    this.unreplicated = this.unreplicated.filter((transaction) => transaction.lastOffset >= offset);
  }

  /** Resets the state to that of an empty log that starts at `offset`. */
  clear(offset: number): void {
    this.entries.clear();
    this.guards.clear();
    this.ongoing = [];
    this.unreplicated = [];
    this.snapshotOffset = offset;
    this.rememberedFrom = offset;
    this.endOffset = offset;
  }

  /** Removes producers that have been idle for `expirationMs` and have no open transaction. */
  removeExpired(clock: WallClock, expirationMs: number): void {
    const nowMs = clock.wallMs();
    // A time from a clock that was ahead must not keep producers until that date.
    this.replayedMs = Math.min(this.replayedMs, nowMs);
    for (const entry of this.entries.values()) {
      // Some clients retry for ever, so a batch of unknown age counts as appended when this replica got it.
      entry.appendedMs = Math.min(entry.appendedMs < 0 ? this.replayedMs : entry.appendedMs, nowMs);
      if (isExpired(entry, clock, expirationMs)) this.forget(entry);
    }
    for (const { producerId: id, createdMs } of this.guards.values()) {
      if (nowMs - createdMs >= expirationMs) this.guards.delete(id);
    }
  }

  /** Whether there are so many producers that `trimExpired` looks for expired ones. */
  get needsTrim(): boolean {
    return this.size >= this.trimSize;
  }

  /**
   * Removes most expired producers. Called while a log's history is copied or replayed, which brings back every
   * producer that it ever had, long before the next periodic check. A backfill's producers only look expired, and may
   * retry, so those with a batch from offset `keptFrom` on stay, and in any case the latest.
   */
  trimExpired(context: ExpiryContext, keptFrom: number = Number.POSITIVE_INFINITY, isLoading = false): void {
    const { ports, config, hasCurrentConfig, isClockTrusted } = context;
    const { clock } = ports;
    this.replayedMs = clock.wallMs();
    if (!this.needsTrim || !hasCurrentConfig) return;
    const all = [...this.producers()];
    // At a start, no other node may have confirmed the clock yet, so a newer record must confirm the age.
    const confirmedMs =
      isClockTrusted && !isLoading
        ? Number.POSITIVE_INFINITY
        : all.reduce((ms, { lastTimestamp }) => Math.max(ms, lastTimestamp), 0);
    const { producerIdExpirationMs: expirationMs } = config;
    const isConfirmed = ({ lastTimestamp, appendedMs }: ProducerEntry): boolean =>
      confirmedMs - Math.max(lastTimestamp, appendedMs) >= expirationMs;
    const older = all.filter(({ lastOffset }) => lastOffset < keptFrom);
    this.removeAllButLatest(older.filter((entry) => isExpired(entry, clock, expirationMs) && isConfirmed(entry)));
    this.trimSize = 1.25 * this.size + KEPT_EXPIRED;
  }

  private removeAllButLatest(expired: ProducerEntry[]): void {
    expired.sort((a, b) => b.lastOffset - a.lastOffset);
    for (const entry of expired.slice(KEPT_EXPIRED)) this.forget(entry);
  }

  private forget({ producerId: id, lastOffset }: ProducerEntry): void {
    this.entries.delete(id);
    this.rememberedFrom = Math.max(this.rememberedFrom, lastOffset + 1);
  }

  /** Removes a producer unless it has an open transaction. Its next batch may have any sequence number. */
  removeIfIdle(id: number): void {
    if (this.entries.get(id)?.transactionFirstOffset === -1) this.entries.delete(id);
  }

  /** Replaces the state with the entries of a snapshot, without most of those that are known to have expired. */
  restore(entries: readonly ProducerEntry[], offset: number, clock: WallClock, expirationMs: number): void {
    this.clear(offset);
    this.replayedMs = clock.wallMs();
    for (const entry of entries) {
      this.entries.set(entry.producerId, entry);
      if (entry.lastOffset >= 0) this.rememberedFrom = Math.min(this.rememberedFrom, entry.lastOffset);
      if (entry.transactionFirstOffset >= 0) {
        this.ongoing.push({ producerId: entry.producerId, firstOffset: entry.transactionFirstOffset, lastOffset: -1 });
      }
    }
    this.ongoing.sort((a, b) => a.firstOffset - b.firstOffset);
    this.removeAllButLatest(entries.filter((entry) => entry.appendedMs >= 0 && isExpired(entry, clock, expirationMs)));
  }
}

/**
 * An unknown producer is not necessarily new, because the topic may have been recreated or the
 * producer may have been idle for a long time. It is therefore allowed to continue its sequence.
 */
function mayBeginWith(sequence: number, guard: BatchGuard | undefined): boolean {
  return guard?.isV2 ? sequence === 0 : sequence <= (guard?.lowestSequence ?? sequence);
}

/** Returns whether both the last append and its timestamp are old. A running producer may write old events. */
function isExpired(entry: ProducerEntry, clock: WallClock, expirationMs: number): boolean {
  const activeMs = Math.max(entry.appendedMs, clock.clusterTimeOf(entry.lastTimestamp));
  return entry.transactionFirstOffset < 0 && clock.wallMs() - activeMs >= expirationMs;
}
