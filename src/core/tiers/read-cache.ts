import { workOn } from "../base/containment.ts";
import type { Task } from "../base/tasks.ts";
import { heapPartScale } from "../config/memory/budget.ts";
import type { Work } from "../ports/index.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { batchBytes, isTransactional, lastOffset } from "../protocol/records/batch.ts";
import type { Partition } from "../replication/partition.ts";
import type { Loan } from "../storage/files/slabs.ts";
import type { Log } from "../storage/log.ts";
import type { AbortedTransaction, LogRead } from "../storage/log-read.ts";
import { readLocal, release } from "./local-reads.ts";
import type { Place, RemoteAborts, RemoteReader } from "./remote-reader.ts";
import { TierError } from "./store-tasks.ts";
import type { TierContext } from "./tier-context.ts";

/** Number of blocks that a broker keeps or loads at a time, if its memory allows. */
const MAX_BLOCKS = 32;
/** Time after which a block that no fetch has asked for may be dropped, in ms. */
const IDLE_MS = 3000;
/** Time before a failed read is tried again, in ms. */
const RETRY_MS = 500;
const NO_ABORTS: RemoteAborts = { found: [], searchedEnd: Number.POSITIVE_INFINITY };

/** The batches of one read from the store. The cache and each response hold one use of its memory. */
class Block implements Loan {
  readonly log: Log;
  readonly from: number;
  readonly truncations: number;
  state: "loading" | "loaded" | "failed" | "reported" = "loading";
  /** Offset after the last batch. */
  to: number;
  bytes: Uint8Array = new Uint8Array(0);
  next: Place | null = null;
  aborts = NO_ABORTS;
  loan: Pick<Loan, "release"> | null = null;
  uses = 1;
  /** Whether a fetch has taken the last batch. */
  isServed = false;
  usedMs: number;

  constructor(log: Log, from: number, nowMs: number) {
    this.log = log;
    this.from = from;
    this.to = from + 1;
    this.truncations = log.truncations;
    this.usedMs = nowMs;
  }

  get memory(): Uint8Array {
    return this.bytes;
  }

  release(): void {
    if (--this.uses === 0) this.loan?.release();
  }

  /** Whether the log has changed, so that the batches or their aborted transactions may be wrong. */
  get isOutdated(): boolean {
    return this.truncations !== this.log.truncations || this.log.localLogStartOffset > this.aborts.searchedEnd;
  }
}

/**
 * Serves fetches from blocks of remote records in memory, and loads the missing ones. A fetch never
 * waits for the store itself, so its other partitions are not delayed, and a block that arrives too
 * late for one fetch serves the next.
 */
export class ReadCache {
  private readonly context: TierContext;
  private readonly reader: RemoteReader;
  private readonly maxBlocks: number;
  /** The blocks, least recently used first. */
  private readonly blocks = new Set<Block>();
  /** Partitions whose fetches found no room for a block. */
  private readonly starved = new Set<Partition>();

  constructor(context: TierContext, reader: RemoteReader) {
    this.context = context;
    this.reader = reader;
    this.maxBlocks = MAX_BLOCKS * heapPartScale("remoteBlocks", context.host.replicas.options.config.memory);
  }

  /** Implements `RemoteLog.read`. */
  read(partition: Partition, log: Log, read: LogRead): void {
    const { startOffset } = read;
    if (startOffset >= read.maxOffset || (read.maxBytes <= 0 && !read.minOneBatch)) return;
    const block = this.find(log, startOffset);
    if (block?.state === "loaded") {
      this.serve(block, read);
      const hasRoom = block.to < log.localLogStartOffset && this.find(log, block.to) === null;
      if (hasRoom && this.makeRoom(this.maxBlocks / 2)) this.load(partition, log, block.to);
      if (block.isServed) this.wakeStarved();
    } else if (block?.state === "failed") {
      // Only one fetch gets the error, so that clients do not retry in a tight loop.
      block.state = "reported";
      read.error = ErrorCode.KAFKA_STORAGE_ERROR;
    } else {
      read.remote = { aborted: [], waitMs: this.context.settings.number("remote.fetch.max.wait.ms") };
      if (block !== null) return;
      if (this.makeRoom(this.maxBlocks)) this.load(partition, log, startOffset);
      else this.starved.add(partition);
    }
  }

  /** Frees the memory that no fetch has used for a while. */
  dropIdle(): void {
    const nowMs = this.context.ports.clock.monotonicMs();
    for (const block of this.blocks) if (block.state !== "loading" && nowMs - block.usedMs > IDLE_MS) this.drop(block);
    this.wakeStarved();
  }

  private wakeStarved(): void {
    for (const partition of this.starved) partition.wakeConsumers();
    this.starved.clear();
  }

  private find(log: Log, offset: number): Block | null {
    const nowMs = this.context.ports.clock.monotonicMs();
    for (const block of this.blocks) {
      if (block.log !== log || offset < block.from || offset >= block.to) continue;
      const { state, usedMs } = block;
      const mayRetry =
        (state === "reported" && nowMs - usedMs >= RETRY_MS) || (state === "failed" && nowMs - usedMs > IDLE_MS);
      if (mayRetry || (state === "loaded" && block.isOutdated)) this.drop(block);
      else return block;
    }
    return null;
  }

  /** Drops blocks that are no longer needed, until there are fewer than `limit`. Returns whether there are. */
  private makeRoom(limit: number): boolean {
    const nowMs = this.context.ports.clock.monotonicMs();
    for (const block of this.blocks) {
      if (this.blocks.size < limit) break;
      const isNeeded = block.state === "loaded" && !block.isServed && nowMs - block.usedMs <= IDLE_MS;
      if (block.state !== "loading" && !isNeeded) this.drop(block);
    }
    return this.blocks.size < limit;
  }

  private drop(block: Block): void {
    this.blocks.delete(block);
    block.release();
  }

  private serve(block: Block, read: LogRead): void {
    const { bytes, log, aborts } = block;
    let from = 0;
    while (lastOffset(bytes, from) < read.startOffset) from += batchBytes(bytes, from);
    let to = from;
    while (to < bytes.length && lastOffset(bytes, to) < read.maxOffset) {
      const end = to + batchBytes(bytes, to);
      if (end - from > read.maxBytes && (to > from || !read.minOneBatch)) break;
      read.nextOffset = lastOffset(bytes, to) + 1;
      to = end;
    }
    block.usedMs = this.context.ports.clock.monotonicMs();
    this.blocks.delete(block);
    this.blocks.add(block);
    if (to === from) return;
    block.isServed = to === bytes.length;
    block.uses++;
    read.borrow(block);
    read.chunks.push(bytes.subarray(from, to));
    read.bytes = to - from;
    const aborted: AbortedTransaction[] = aborts.found
      .filter((each) => each.lastOffset >= read.startOffset && each.firstOffset < read.nextOffset)
      .map(({ producerId, firstOffset }) => ({ producerId, firstOffset }));
    const local = Number.isFinite(aborts.searchedEnd)
      ? log.abortedTransactions(aborts.searchedEnd, read.nextOffset)
      : [];
    read.remote = { aborted: aborted.concat(local), waitMs: 0 };
  }

  private load(partition: Partition, log: Log, offset: number): void {
    const { context } = this;
    const block = new Block(log, offset, context.ports.clock.monotonicMs());
    const previous = [...this.blocks].find((each) => each.log === log && each.next?.nextOffset === offset);
    this.blocks.add(block);
    const work = (): Work => workOn(log, "remote read", offset);
    context.runJob(this.fill(block, previous?.next ?? null), work, (error) => {
      block.state = error instanceof TierError ? "failed" : "loaded";
      block.usedMs = context.ports.clock.monotonicMs();
      if (error instanceof TierError && offset >= log.logStartOffset && log.failure === null) {
        context.stats.readErrors++;
        const fields = { topic: log.topic, partition: log.partition, offset, reason: error.message };
        context.logger.error("Remote records cannot be read.", fields);
      }
      partition.wakeConsumers();
    });
  }

  private *fill(block: Block, hint: Place | null): Task {
    const { reader } = this;
    const { log } = block;
    let to = block.from;
    // Earlier compaction may have left no batches in a span, or in the rest of the remote log.
    while (block.loan === null) {
      if (to >= log.localLogStartOffset) {
        const read = yield* readLocal(log, to, Math.min(log.highWatermark, log.logEndOffset));
        if (read.bytes === 0) throw new TierError(`there are no committed records from offset ${block.from} on`);
        [block.bytes, block.loan, to] = [read.chunks[0], { release: () => release(read) }, read.nextOffset];
        break;
      }
      const span = yield* reader.spanAt(log, to);
      const batches = yield* reader.read(log, span, hint);
      to = batches?.next.nextOffset ?? span.to;
      if (batches !== null) [block.bytes, block.loan, block.next] = [batches.bytes, batches.loan, batches.next];
    }
    if (hasTransactions(block.bytes)) block.aborts = yield* reader.aborts(log, block.from, to);
    block.to = to;
  }
}

function hasTransactions(batches: Uint8Array): boolean {
  for (let at = 0; at < batches.length; at += batchBytes(batches, at)) if (isTransactional(batches, at)) return true;
  return false;
}
