import { sleep, type Task, wait } from "../../base/tasks.ts";
import type { Ports } from "../../ports/index.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { isControl } from "../../protocol/records/batch.ts";
import type { RecordInput } from "../../protocol/records/builder.ts";
import { RecordCursor } from "../../protocol/records/cursor.ts";
import type { Partition } from "../../replication/partition.ts";
import { LogRead } from "../../storage/log-read.ts";

/** Batches are decompressed on the event loop, so the records of a larger one are not copied. */
const MAX_DECOMPRESSED_BYTES = 16 * 1024 * 1024;
const RETRY_MS = 100;

export const NO_CONTENT: RecordInput = { key: null, value: null };

/** Reads the keys and values of a leader's records, in ascending order of their offsets. */
export class Originals extends LogRead {
  private readonly ports: Ports;
  private readonly partition: Partition;
  /** The records of the batch that was read last, by offset, and the offset after that batch. */
  private readonly records = new Map<number, RecordInput>();
  private endOffset = 0;
  private resume: () => void = () => {};

  constructor(ports: Ports, partition: Partition) {
    super();
    this.ports = ports;
    this.partition = partition;
  }

  /** Returns the record at `offset`; NO_CONTENT if it is gone for good, or if this broker no longer leads. */
  *at(offset: number): Task<RecordInput> {
    while (offset >= this.endOffset && this.partition.isLeader)
      if (!(yield* this.load(offset))) yield* sleep(this.ports.timers, RETRY_MS);
    return this.records.get(offset) ?? NO_CONTENT;
  }

  override onLogRead(): void {
    this.resume();
  }

  /** Reads the batch that has `offset`. Returns false if a later attempt may succeed. */
  private *load(offset: number): Task<boolean> {
    const { log, isServingLeader } = this.partition;
    if (log === null || !isServingLeader) return false;
    // A new leader's high watermark may still be below records that its predecessor has delivered.
    if (offset >= log.highWatermark && offset < log.logEndOffset) return false;
    this.startOffset = offset;
    this.maxOffset = log.highWatermark;
    this.maxBytes = 1;
    if (!log.read(this)) yield* wait((resume) => (this.resume = resume));
    const isGone = this.error === ErrorCode.OFFSET_OUT_OF_RANGE || log.holes.isIrreparableAt(offset);
    const isPending = this.error === ErrorCode.NONE ? this.bytes === 0 && Boolean(this.remote?.waitMs) : !isGone;
    if (!isPending) this.endOffset = Math.max(offset + 1, this.nextOffset);
    this.records.clear();
    if (this.bytes > 0) this.decode(this.chunks[0]);
    for (const loan of this.loans) loan.release();
    this.clear();
    return !isPending;
  }

  private decode(batch: Uint8Array): void {
    if (isControl(batch, 0)) return;
    const cursor = new RecordCursor(this.ports.compression, MAX_DECOMPRESSED_BYTES);
    const copy = (bytes: Uint8Array | null): Uint8Array | null => bytes && new Uint8Array(bytes);
    cursor.reset(batch, 0);
    while (cursor.next()) this.records.set(cursor.offset, { key: copy(cursor.key), value: copy(cursor.value) });
  }
}
