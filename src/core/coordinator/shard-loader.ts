import { workOn } from "../base/containment.ts";
import type { Ports, TimerTask, Work } from "../ports/index.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { ProtocolError } from "../protocol/protocol-error.ts";
import {
  baseOffset,
  batchBytes,
  isControl,
  isTransactional,
  lastOffset,
  producerEpoch,
  producerId,
} from "../protocol/records/batch.ts";
import { ControlType, parseControlType } from "../protocol/records/control.ts";
import { RecordCursor } from "../protocol/records/cursor.ts";
import type { Log } from "../storage/log.ts";
import { LogRead } from "../storage/log-read.ts";
import { nameRecord } from "./record-names.ts";
import type { ReplayQueue } from "./replay-queue.ts";
import type { CoordinatorShard, ReplayedRecord } from "./shard.ts";

/** Maximum size of one read, in bytes. This is enough for a few thousand records. */
const SLICE_BYTES = 256 * 1024;
const RETRY_MS = 500;
/** Number of records of one batch after which the time is checked. */
const RECORDS_PER_CHECK = 256;

export interface LoaderListener {
  /** Called when all records up to the end of the log have been replayed. */
  onShardLoaded(): void;
  /** Called when the rest of the log cannot be read. The incomplete state must be discarded. */
  onLoadFailed(error: number): void;
  /** Called after an unexpected error. The state must be discarded too. */
  fail(error: unknown, work: Work): void;
  /** Returns whether an operator has excluded the record from replays. */
  isSkipped(offset: number): boolean;
}

/**
 * Replays a partition's log into its shard over several turns of the event loop. Includes
 * uncommitted records, because they will be committed unless this broker loses leadership.
 */
export class ShardLoader extends LogRead implements TimerTask {
  /** Number of records replayed so far. */
  recordCount = 0;
  private readonly ports: Ports;
  private readonly log: Log;
  private readonly shard: CoordinatorShard;
  private readonly queue: ReplayQueue;
  private readonly listener: LoaderListener;
  private readonly cursor: RecordCursor;
  private readonly record: ReplayedRecord = {
    key: NOTHING,
    value: null,
    offset: -1,
    producerId: -1,
    producerEpoch: -1,
  };
  /** Position of the next batch in the first of `chunks`. */
  private batchAt = 0;
  private isStopped = false;

  constructor(ports: Ports, log: Log, shard: CoordinatorShard, queue: ReplayQueue, listener: LoaderListener) {
    super();
    this.ports = ports;
    this.log = log;
    this.shard = shard;
    this.queue = queue;
    this.listener = listener;
    this.cursor = new RecordCursor(ports.compression);
    this.startOffset = log.logStartOffset;
    this.maxBytes = SLICE_BYTES;
  }

  start(): void {
    this.log.tombstones.holdFor(this);
    this.readNext();
  }

  /** Stops replaying. The listener is no longer called. */
  stop(): void {
    this.isStopped = true;
    this.log.tombstones.release(this);
  }

  private readNext(): void {
    if (this.isStopped) return;
    if (this.startOffset >= this.log.appendEndOffset) {
      this.stop();
      this.listener.onShardLoaded();
      return;
    }
    this.maxOffset = this.log.appendEndOffset;
    if (this.log.read(this)) this.onLogRead();
  }

  override onLogRead(): void {
    if (this.isStopped) return;
    if (this.error !== ErrorCode.NONE) {
      this.stop();
      this.listener.onLoadFailed(this.error);
      return;
    }
    this.queue.add(this);
  }

  /**
   * Replays the records read so far, until the monotonic time `untilMs`. Returns false if records
   * remain.
   */
  replayUntil(untilMs: number): boolean {
    try {
      return this.replayChunks(untilMs);
    } catch (error) {
      this.listener.fail(error, { ...workOn(this.log, "load", this.record.offset), detail: this.recordName });
      return true;
    }
  }

  private get recordName(): string {
    const { key, value } = this.record;
    return key === NOTHING ? "a marker or a batch header" : nameRecord(this.log.topic, key, value);
  }

  private replayChunks(untilMs: number): boolean {
    if (this.isStopped) return true;
    const { clock, timers } = this.ports;
    for (const chunk of [...this.chunks]) {
      while (this.batchAt < chunk.length) {
        const at = this.batchAt;
        // The first batch in a read may start before the requested offset.
        if (lastOffset(chunk, at) >= this.startOffset && !this.replayBatch(chunk, at, untilMs)) return false;
        this.batchAt += batchBytes(chunk, at);
        if (clock.monotonicMs() >= untilMs) return false;
      }
      this.chunks.shift();
      this.batchAt = 0;
    }
    // The read can be empty while an entry moves from memory to disk, or if the log end offset
    // changed.
    const delayMs = this.nextOffset === this.startOffset ? RETRY_MS : 0;
    this.startOffset = this.nextOffset;
    if (this.startOffset >= this.log.appendEndOffset) this.readNext();
    else timers.schedule(delayMs, this);
    return true;
  }

  onTimer(): void {
    this.readNext();
  }

  /** Returns false if the time was up before the batch's end. `startOffset` is then its next record. */
  private replayBatch(chunk: Uint8Array, at: number, untilMs: number): boolean {
    const { cursor, record, shard } = this;
    record.key = NOTHING;
    record.offset = baseOffset(chunk, at);
    cursor.reset(chunk, at);
    const control = isControl(chunk, at);
    record.producerId = isTransactional(chunk, at) ? producerId(chunk, at) : -1;
    record.producerEpoch = isTransactional(chunk, at) ? producerEpoch(chunk, at) : -1;
    for (let count = 0; cursor.next();) {
      if (cursor.offset < this.startOffset) continue;
      if (++count % RECORDS_PER_CHECK === 0 && this.ports.clock.monotonicMs() >= untilMs) {
        this.startOffset = cursor.offset;
        return false;
      }
      this.recordCount++;
      const key = cursor.key;
      record.key = control || key === null ? NOTHING : key;
      record.value = cursor.value;
      record.offset = cursor.offset;
      if (this.listener.isSkipped(record.offset)) {
        const { topic, partition } = this.log;
        const fields = { topic, partition, offset: record.offset, record: this.recordName };
        this.ports.logger.warn("Skipping a record because of holdfast.skip.records.", fields);
        continue;
      }
      if (control) {
        const type = parseControlType(key);
        if (type !== ControlType.COMMIT && type !== ControlType.ABORT) continue;
        shard.replayEndTransaction(record.producerId, record.producerEpoch, type === ControlType.COMMIT);
        continue;
      }
      if (key === null) continue;
      this.replay(record);
    }
    if (cursor.flaw !== null) this.warn(lastOffset(chunk, at), cursor.flaw);
    return true;
  }

  private replay(record: ReplayedRecord): void {
    try {
      this.shard.replay(record);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.warn(record.offset, error.message);
    }
  }

  private warn(offset: number, reason: string): void {
    this.ports.logger.warn("Skipping an unreadable record in a coordinator log.", {
      topic: this.log.topic,
      partition: this.log.partition,
      offset,
      reason,
    });
  }
}

const NOTHING = new Uint8Array(0);
