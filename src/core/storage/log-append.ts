import { assert } from "../base/assert.ts";
import { fatal, workOn } from "../base/containment.ts";
import { DiskError } from "../ports/index.ts";
import { ErrorCode } from "../protocol/errors.ts";
import {
  baseOffset,
  batchBytes,
  batchFlaw,
  computeCrc,
  crc,
  lastBatchAt,
  lastOffset,
  maxTimestamp,
  partitionLeaderEpoch,
  producerId,
  recordCount,
  setBaseOffset,
  setPartitionLeaderEpoch,
} from "../protocol/records/batch.ts";
import type { CheckedBatch } from "../protocol/records/validate.ts";
import type { AppendResult } from "./append-result.ts";
import type { Log } from "./log.ts";
import { TailEntry } from "./memory-tail.ts";
import type { BatchGuard } from "./producers/verification-guard.ts";
import { MAX_RELATIVE_OFFSET } from "./segment.ts";
import { rollLog } from "./segment-lifecycle.ts";

/**
 * Source of a batch that the leader appends. Only batches from clients are fully validated (Kafka:
 * AppendOrigin).
 */
export type AppendOrigin = "client" | "coordinator" | "raft";

/** What batches are to the log that stores them. History may have been appended to its leader at any time. */
type Arrival = "appended" | "restored" | "replicated" | "history";

/** Implements `Log.appendAsLeader`. */
export function appendAsLeader(
  log: Log,
  records: Uint8Array,
  leaderEpoch: number,
  origin: AppendOrigin,
  requestVersion: number,
  transactionVersion: number,
  guard: BatchGuard | undefined,
  checked: CheckedBatch | null,
): AppendResult {
  const result = log.appendResult;
  result.reset(log.logStartOffset);
  if (log.failure !== null) return result.fail(ErrorCode.KAFKA_STORAGE_ERROR, "The log's directory is offline.");
  if (origin === "raft") return appendPrepared(log, records, leaderEpoch);
  const { validator, ports, cursor, events } = log.context;
  const isClient = origin === "client";
  const now = log.context.retention.clock.wallMs();
  const rules = log.context.retention.appendRulesOf(log);
  const isValid =
    checked === null
      ? validator.check(records, rules, now, isClient, requestVersion, ports.clock.skippedMs())
      : validator.adopt(checked);
  if (!isValid) {
    result.recordErrors = validator.recordErrors;
    return result.fail(validator.error, validator.message);
  }
  validator.complete(rules, log.appendEndOffset, leaderEpoch, now);
  const batch = validator.bytes;
  if (isClient && events?.wantsTraffic) {
    const { topic, partition } = log;
    const detail = { records: validator.recordCount, bytes: batch.length };
    events.emit({ kind: "validated", topic, partition, epoch: leaderEpoch, offset: log.appendEndOffset, detail });
  }
  if (batch.length > log.config.segmentBytes) {
    return result.fail(ErrorCode.RECORD_LIST_TOO_LARGE, "The batch is larger than segment.bytes allows.");
  }
  const errorCode = log.producers.check(batch, 0, isClient, cursor, transactionVersion, guard);
  if (errorCode !== 0) return result.fail(errorCode, log.producers.message);
  const duplicate = log.producers.duplicate;
  if (duplicate !== null) {
    result.isDuplicate = true;
    result.firstOffset = duplicate.lastOffset - duplicate.offsetDelta;
    result.lastOffset = duplicate.lastOffset;
    result.logAppendTime = duplicate.timestamp;
    log.producers.duplicate = null;
    return result;
  }
  result.firstOffset = log.appendEndOffset;
  result.logAppendTime = validator.logAppendTime;
  result.recordCount = validator.recordCount;
  store(log, batch, validator.maxTimestamp, now, "appended");
  return result;
}

/**
 * Appends batches that the Raft leader has prepared. They are assigned the next offsets and are
 * not validated.
 */
function appendPrepared(log: Log, records: Uint8Array, leaderEpoch: number): AppendResult {
  const result = log.appendResult;
  let next = log.appendEndOffset;
  let newestTimestamp = -1;
  for (let at = 0; at < records.length; at += batchBytes(records, at)) {
    assert(batchFlaw(records, at, records.length) === null, "the raft leader must append whole batches");
    setBaseOffset(records, at, next);
    setPartitionLeaderEpoch(records, at, leaderEpoch);
    next = lastOffset(records, at) + 1;
    newestTimestamp = Math.max(newestTimestamp, maxTimestamp(records, at));
    result.recordCount += recordCount(records, at);
  }
  result.firstOffset = log.appendEndOffset;
  store(log, records, newestTimestamp, log.context.ports.clock.wallMs(), "appended");
  return result;
}

/** Implements `Log.appendRestored`. */
export function appendRestored(log: Log, records: Uint8Array, leaderEpoch: number): AppendResult {
  for (let at = 0; at < records.length; at += batchBytes(records, at))
    setPartitionLeaderEpoch(records, at, leaderEpoch);
  log.producers.trimExpired(log.context);
  return appendAsFollower(log, records, leaderEpoch, "restored");
}

/** Implements `Log.appendAsFollower`. */
export function appendAsFollower(log: Log, records: Uint8Array, leaderEpoch: number, arrival: Arrival): AppendResult {
  const result = log.appendResult;
  result.reset(log.logStartOffset);
  if (log.failure !== null) return result.fail(ErrorCode.KAFKA_STORAGE_ERROR, "The log's directory is offline.");
  const digest = log.context.ports.digest;
  let at = 0;
  let next = log.appendEndOffset;
  let newestTimestamp = -1;
  let count = 0;
  for (; at < records.length; at += batchBytes(records, at)) {
    const flaw = batchFlaw(records, at, records.length);
    if (flaw === "incomplete") break;
    if (flaw !== null) return result.fail(ErrorCode.CORRUPT_MESSAGE, `A batch has an invalid ${flaw}.`);
    if (partitionLeaderEpoch(records, at) > leaderEpoch) break;
    const first = baseOffset(records, at);
    if (first < next) {
      result.firstOffset = first;
      return result.fail(ErrorCode.OFFSET_OUT_OF_RANGE, `A batch starts at ${first}, below the log's end ${next}.`);
    }
    if (crc(records, at) !== computeCrc(digest, records, at)) {
      return result.fail(ErrorCode.CORRUPT_MESSAGE, `The batch at offset ${first} does not match its CRC.`);
    }
    if (at === 0) result.firstOffset = first;
    next = lastOffset(records, at) + 1;
    newestTimestamp = Math.max(newestTimestamp, maxTimestamp(records, at));
    count += recordCount(records, at);
  }
  if (at === 0) return result;
  result.recordCount = count;
  store(
    log,
    at === records.length ? records : records.subarray(0, at),
    newestTimestamp,
    log.context.ports.clock.wallMs(),
    arrival,
  );
  return result;
}

/**
 * Stores whole batches in memory, to be written at the end of the turn. Their offsets must be
 * final. If it fails halfway, the log's memory, indexes and producer state are
 * inconsistent, so the node must stop.
 */
function store(log: Log, records: Uint8Array, newestTimestamp: number, nowMs: number, arrival: Arrival): void {
  try {
    storeBatches(log, records, newestTimestamp, nowMs, arrival);
  } catch (error) {
    throw error instanceof DiskError ? error : fatal(error, workOn(log, "append", baseOffset(records, 0)));
  }
}

function storeBatches(log: Log, records: Uint8Array, newestTimestamp: number, nowMs: number, arrival: Arrival): void {
  const { context, config } = log;
  const appendedMs = arrival === "appended" || arrival === "replicated" ? nowMs : -1;
  if (!log.hasDirectory) context.newFolders.add(log);
  const first = baseOffset(records, 0);
  let segment = log.activeSegment;
  const end = lastOffset(records, lastBatchAt(records)) + 1;
  const { clock, observer, smallSizes } = context.ports;
  const isFull = smallSizes !== undefined && segment.size > smallSizes.segmentBytes - records.length;
  if (isFull || segment.shouldRoll(config, records.length, end - 1, newestTimestamp, clock)) {
    // After a power loss, a gap between two segments looks like a torn write, so the new segment includes the gap.
    segment = rollLog(log, nowMs, end - log.appendEndOffset > MAX_RELATIVE_OFFSET ? first : log.appendEndOffset);
  }
  const entry = new TailEntry(log.tail, segment, segment.size, records, first, end, context.tail.age);
  let next = log.appendEndOffset;
  for (let at = 0; at < records.length; at += batchBytes(records, at)) {
    const epoch = partitionLeaderEpoch(records, at);
    if (epoch !== log.epochs.latestEpoch && epoch >= 0) log.epochs.assign(epoch, baseOffset(records, at));
    if (baseOffset(records, at) > next) log.offsets.gaps.allowBelow(baseOffset(records, at));
    log.writer.announcer.onAppended(records, at, next, segment.isRecognizedBy(records, at));
    next = lastOffset(records, at) + 1;
    segment.append(records, at, config);
    if (producerId(records, at) >= 0) {
      const completed = log.producers.update(records, at, context.cursor, appendedMs);
      if (completed?.isAborted) {
        segment.transactionIndex.append(
          completed.producerId,
          completed.firstOffset,
          completed.lastOffset,
          completed.lastStableOffset,
        );
      }
    }
  }
  log.producers.endOffset = end;
  log.offsets.onAppended(end);
  log.tail.push(entry);
  context.tail.add(entry);
  const keepsBytes = entry.bytes === records;
  log.reserve.onAdded(records.length);
  log.snapshots.onAppended(records.length);
  if (!log.flushAfterWrite) context.hasUnflushedAppends = true;
  observer?.onAppend?.(log, entry.bytes, arrival === "appended" || arrival === "restored");
  log.writer.add(entry);
  const result = log.appendResult;
  result.lastOffset = end - 1;
  result.bytes = records.length;
  result.maxTimestamp = newestTimestamp;
  result.keepsBytes = keepsBytes;
  // The log may have failed while rolling to a new segment.
  if (log.failure !== null) result.fail(ErrorCode.KAFKA_STORAGE_ERROR, "The log's directory went offline.");
}
