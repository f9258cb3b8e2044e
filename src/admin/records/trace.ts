import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { ErrorCode, errorMessage, errorName } from "../../core/protocol/errors.ts";
import {
  baseOffset,
  baseSequence,
  batchBytes,
  codecOf,
  computeCrc,
  crc,
  hasBatch,
  isControl,
  lastOffset,
  partitionLeaderEpoch,
  producerEpoch,
  producerId,
  recordCount,
} from "../../core/protocol/records/batch.ts";
import { CODEC_NAMES } from "../../core/protocol/records/compression.ts";
import { RecordCursor } from "../../core/protocol/records/cursor.ts";
import { Failure, messageOf } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { describeConfigs } from "../configs.ts";
import { groupPositions, listGroups } from "../groups/groups.ts";
import type { PartitionReport } from "../reports.ts";
import { fetchEligibleReplicas, fetchReplicaEndOffset } from "../topics/replica-state.ts";
import { describeTopics } from "../topics/topics.ts";
import { fetchFrom } from "./fetch-records.ts";
import { EARLIEST, LATEST, offsetsAt } from "./partition-offsets.ts";

/** State of one replica and, if a record is traced, the replica's copy of the record's batch. */
export interface ReplicaTrace {
  readonly broker: number;
  readonly role: "leader" | "follower";
  readonly inSync: boolean;
  readonly start: number | null;
  readonly highWatermark: number | null;
  /** End offset of the replica's log, including uncommitted records. */
  readonly end: number | null;
  /**
   * Whether the replica returned the traced record; null if no record is traced or the broker did
   * not respond.
   */
  readonly holds: boolean | null;
  /**
   * CRC-32C in the replica's copy of the batch, as 8 hexadecimal digits. `crcValid` says whether it
   * matches the bytes.
   */
  readonly crc: string | null;
  readonly crcValid: boolean | null;
  readonly problem: string | null;
}

export interface BatchTrace {
  readonly baseOffset: number;
  readonly lastOffset: number;
  readonly records: number;
  readonly leaderEpoch: number;
  readonly codec: string;
  /** Producer id; −1 if the producer is not idempotent. */
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly isControl: boolean;
  readonly bytes: number;
}

export interface RecordTrace {
  readonly timestamp: number;
  /** Exact timestamp as a string if a JavaScript number cannot represent it; otherwise null. */
  readonly exactTimestamp: string | null;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly { key: Uint8Array; value: Uint8Array | null }[];
}

export interface GroupProgress {
  readonly group: string;
  readonly committed: number;
  readonly read: boolean | null;
}

export interface PartitionTrace {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number | null;
  readonly leader: number | null;
  readonly leaderEpoch: number;
  readonly isr: readonly number[];
  /** Eligible leader replicas (ELR), which are not in sync but have all committed records. */
  readonly elr: readonly number[];
  readonly replicas: readonly ReplicaTrace[];
  /**
   * Storage step after which a replica acknowledges a record; null if no record is traced or the
   * brokers do not report the step. (Apache Kafka acknowledges records after writing them to
   * memory.)
   */
  readonly ackAfter: "write" | "fsync" | null;
  readonly batch: BatchTrace | null;
  readonly record: RecordTrace | null;
  /**
   * Groups with a committed offset in this partition; null if a coordinator does not respond.
   * `read` is true if the committed offset is past the record, and null if a share group may have
   * finished the record out of order.
   */
  readonly groups: readonly GroupProgress[] | null;
  readonly verdict: string;
  /** Whether the trace found no problem that needs the user's attention. */
  readonly ok: boolean;
}

const RESPONSE_TIMEOUT_MS = 5_000;
const COPY_BYTES = 1024 * 1024;

interface ReplicaCopy extends ReplicaTrace {
  /** The batch that contains the offset; null if the broker did not return it. */
  readonly batch: Uint8Array | null;
}

/** Returns what the brokers report about one partition, and optionally about one record in it. */
export async function tracePartition(
  admin: Admin,
  ports: RecordPorts,
  { topic, partition }: TopicPartition,
  offset: number | null,
): Promise<PartitionTrace> {
  const [described] = await describeTopics(admin, [topic]);
  const found = described.partitions.find((each) => each.partition === partition);
  if (found === undefined)
    throw new Failure(
      `Topic ${topic} has no partition ${partition}; its last partition is ${described.partitions.length - 1}.`,
    );
  const [elr, copies] = await Promise.all([
    fetchEligibleReplicas(admin, topic, partition),
    Promise.all(found.replicas.map((broker) => traceReplica(admin, ports, topic, found, broker, offset))),
  ]);
  const batch = copies.find((copy) => copy.batch !== null)?.batch ?? null;
  const record = batch === null || offset === null ? null : recordIn(ports, batch, offset);
  const ackAfter = offset === null || found.leader === null ? null : await fetchAckAfter(admin, found.leader);
  const { verdict, ok } = buildVerdict(found, elr, copies, offset, batch, record !== null, ackAfter);
  return {
    topic,
    partition,
    offset,
    leader: found.leader,
    leaderEpoch: found.leaderEpoch,
    isr: found.isr,
    elr,
    replicas: copies.map(({ batch: _, ...rest }) => rest),
    ackAfter,
    batch: batch === null ? null : batchTrace(batch),
    record,
    groups: await fetchGroupOffsets(admin, { topic, partition }, offset),
    verdict,
    ok,
  };
}

async function traceReplica(
  admin: Admin,
  ports: RecordPorts,
  topic: string,
  { partition, leader, isr }: PartitionReport,
  broker: number,
  offset: number | null,
): Promise<ReplicaCopy> {
  const copy = {
    broker,
    role: broker === leader ? ("leader" as const) : ("follower" as const),
    inSync: isr.includes(broker),
    start: null,
    highWatermark: null,
    end: null,
    holds: null,
    crc: null,
    crcValid: null,
    batch: null,
    problem: null,
  };
  try {
    const link = await admin.broker(broker);
    const end = await fetchReplicaEndOffset(link, topic, partition);
    const place = { partition, offset: offset ?? 0, bytes: COPY_BYTES };
    let [fetched] = await fetchFrom(link, topic, [place], {
      bytes: COPY_BYTES,
      waitMs: 0,
      timeoutMs: RESPONSE_TIMEOUT_MS,
    });
    const isOutOfRange = fetched.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE;
    if (fetched.errorCode !== ErrorCode.NONE && !isOutOfRange)
      return { ...copy, end, problem: `${errorMessage(fetched.errorCode)} (${errorName(fetched.errorCode)})` };
    // If the offset is out of range, the Fetch response lacks the log's bounds.
    if (isOutOfRange && broker === leader)
      fetched = { ...fetched, ...(await fetchLogBounds(admin, { topic, partition })) };
    const batch =
      offset === null || isOutOfRange || fetched.records === null ? null : findBatch(fetched.records, offset);
    const nonNegative = (value: number): number | null => (value < 0 ? null : value);
    return {
      ...copy,
      end,
      start: nonNegative(fetched.logStartOffset),
      highWatermark: nonNegative(fetched.highWatermark),
      holds: offset === null ? null : batch !== null,
      batch,
      crc: batch === null ? null : crc(batch, 0).toString(16).padStart(8, "0"),
      crcValid: batch === null ? null : computeCrc(ports.digest, batch, 0) === crc(batch, 0),
    };
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return { ...copy, problem: messageOf(error) };
  }
}

async function fetchLogBounds(
  admin: Admin,
  where: TopicPartition,
): Promise<{ logStartOffset: number; highWatermark: number }> {
  const low = await offsetsAt(admin, [where], EARLIEST);
  const high = await offsetsAt(admin, [where], LATEST);
  return { logStartOffset: low.get(nameOf(where)) ?? -1, highWatermark: high.get(nameOf(where)) ?? -1 };
}

function findBatch(records: Uint8Array, offset: number): Uint8Array | null {
  let at = 0;
  while (hasBatch(records, at)) {
    if (baseOffset(records, at) > offset) return null;
    if (lastOffset(records, at) >= offset) return records.subarray(at, at + batchBytes(records, at));
    at += batchBytes(records, at);
  }
  return null;
}

function recordIn(ports: RecordPorts, batch: Uint8Array, offset: number): RecordTrace | null {
  if (isControl(batch, 0)) return null;
  const cursor = new RecordCursor(ports.compression);
  cursor.reset(batch, 0);
  while (cursor.next()) {
    if (cursor.offset !== offset) continue;
    const { timestamp, exactTimestamp, key, value, headers } = cursor;
    return { timestamp, exactTimestamp, key, value, headers };
  }
  return null;
}

function batchTrace(batch: Uint8Array): BatchTrace {
  return {
    baseOffset: baseOffset(batch, 0),
    lastOffset: lastOffset(batch, 0),
    records: recordCount(batch, 0),
    leaderEpoch: partitionLeaderEpoch(batch, 0),
    codec: CODEC_NAMES[codecOf(batch, 0)] ?? "unknown",
    producerId: producerId(batch, 0),
    producerEpoch: producerEpoch(batch, 0),
    baseSequence: baseSequence(batch, 0),
    isControl: isControl(batch, 0),
    bytes: batch.length,
  };
}

async function fetchAckAfter(admin: Admin, leader: number): Promise<PartitionTrace["ackAfter"]> {
  try {
    const configs = await describeConfigs(admin, { type: "broker", name: String(leader) });
    const value = configs.find(({ name }) => name === "holdfast.ack.after")?.value;
    return value === "write" || value === "fsync" ? value : null;
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return null;
  }
}

/**
 * Returns the committed offsets of all groups in the partition. Returns null if a request fails,
 * because the rest of the trace is still useful.
 */
async function fetchGroupOffsets(
  admin: Admin,
  where: TopicPartition,
  offset: number | null,
): Promise<GroupProgress[] | null> {
  const found: GroupProgress[] = [];
  try {
    for (const { group } of await listGroups(admin)) {
      const position = (await groupPositions(admin, group)).find((each) => nameOf(each) === nameOf(where));
      if (position === undefined) continue;
      const { committed, unfinished = 0 } = position;
      const isUnknown = offset === null || (unfinished > 0 && committed <= offset);
      found.push({ group, committed, read: isUnknown ? null : committed > offset });
    }
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return null;
  }
  return found;
}

function buildVerdict(
  { leader, replicas, isr }: PartitionReport,
  elr: readonly number[],
  copies: readonly ReplicaCopy[],
  offset: number | null,
  batch: Uint8Array | null,
  hasRecord: boolean,
  ackAfter: PartitionTrace["ackAfter"],
): { verdict: string; ok: boolean } {
  const bad = copies.find((copy) => copy.crcValid === false);
  if (bad !== undefined) return { verdict: `DAMAGED: broker ${bad.broker}'s copy does not match its CRC.`, ok: false };
  const holders = copies.filter((copy) => copy.holds === true);
  if (new Set(holders.map((copy) => copy.crc)).size > 1) {
    const each = holders.map((copy) => `${copy.broker}: ${copy.crc}`).join(", ");
    return {
      verdict: `DIVERGED: the replicas have different batches at this offset (CRC by broker: ${each}).`,
      ok: false,
    };
  }
  if (leader === null) return { verdict: leaderlessVerdict(elr), ok: false };
  const leaderCopy = copies.find((copy) => copy.broker === leader);
  if (leaderCopy === undefined || leaderCopy.problem !== null)
    return {
      verdict: `The leader, broker ${leader}, is not responding: ${leaderCopy?.problem ?? "unknown"}`,
      ok: false,
    };
  const hw = leaderCopy.highWatermark;
  if (offset === null) {
    if (isr.length === replicas.length)
      return { verdict: `All ${replicas.length} replicas are in sync; committed up to offset ${hw ?? "?"}.`, ok: true };
    const missing = replicas.filter((each) => !isr.includes(each));
    const eligible = elr.length === 0 ? "" : ` Not in sync, but with all committed records: ${elr.join(", ")}.`;
    return {
      verdict: `In sync: ${brokersText(isr)}. Not in sync: ${brokersText(missing)}.${eligible}`,
      ok: false,
    };
  }
  if (leaderCopy.start !== null && offset < leaderCopy.start)
    return { verdict: `Deleted: the log starts at ${leaderCopy.start} (due to retention or DeleteRecords).`, ok: true };
  if (leaderCopy.end !== null && offset >= leaderCopy.end)
    return {
      verdict: `Does not exist: the log ends at ${leaderCopy.end}, so no record has this offset yet.`,
      ok: false,
    };
  if (hw !== null && offset >= hw)
    return {
      verdict: `Written by the leader, but not committed yet: the high watermark, ${hw}, is waiting for the ISR (${isr.join(", ")}).`,
      ok: false,
    };
  if (batch !== null && isControl(batch, 0))
    return { verdict: "A control record that ends a transaction. Consumers skip it.", ok: true };
  if (!hasRecord) return { verdict: "Compacted away or skipped: there is no record with this offset.", ok: true };
  const silent = copies.filter((copy) => copy.holds !== true).map((copy) => copy.broker);
  const silentNote = silent.length === 0 ? "" : `; no response from ${silent.join(", ")}`;
  const agreement = `Committed. ${holders.length} of ${replicas.length} replicas have the same bytes (${brokersText(holders.map((copy) => copy.broker))})${silentNote}.`;
  return {
    verdict: `${agreement} ${diskLossNote(holders.length)} ${powerLossNote(ackAfter)}`,
    ok: silent.every((each) => !isr.includes(each)),
  };
}

function brokersText(ids: readonly number[]): string {
  return ids.length === 0 ? "no broker" : `${ids.length === 1 ? "broker" : "brokers"} ${ids.join(", ")}`;
}

function leaderlessVerdict(elr: readonly number[]): string {
  const waits =
    elr.length === 0 ? "" : ` Replicas with all committed records: ${elr.join(", ")}; the first to start will lead.`;
  return `No leader: the partition cannot be written to or read from.${waits}`;
}

function powerLossNote(ackAfter: PartitionTrace["ackAfter"]): string {
  return ackAfter === "fsync"
    ? "A replica counts only after it has synced the record to disk, so the record survives a power failure of all brokers."
    : "A power failure of all brokers may lose it, because copies may still be in the operating systems' memory.";
}

/**
 * Describes which failures the record would survive. With three or more copies, the note mentions
 * only disk loss, because losing that many brokers might leave the controllers without a majority
 * to elect a leader.
 */
function diskLossNote(holders: number): string {
  switch (holders) {
    case 0:
    case 1:
      return "It does not survive the loss of that broker's disk.";
    case 2:
      return "It survives the loss of either broker.";
    default:
      return `It survives the loss of any ${holders - 1} of these brokers' disks.`;
  }
}
