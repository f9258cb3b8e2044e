import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { GROUP_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import { ProtocolError } from "../../core/protocol/protocol-error.ts";
import { baseOffset, batchesIn, lastOffset, maxTimestamp, recordCount } from "../../core/protocol/records/batch.ts";
import { Failure } from "../../runtime/failure.ts";
import { onTopic } from "../access/rights.ts";
import { type Admin, throwIfError } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { fetchPartition, recordsIn } from "../records/fetch-records.ts";
import { logOffsets } from "../records/partition-offsets.ts";
import { findLastRebalance, type GroupBatch, parseGroupChange } from "./group-log.ts";
import type { RebalanceReport } from "./group-rebalance-report.ts";

/**
 * Maximum total size of the batches to search, in bytes. Most batches contain only committed
 * offsets.
 */
const MAX_SEARCH_BYTES = 4 * 1024 * 1024;
const FETCH_BYTES = 256 * 1024;
/**
 * Number of offsets in the first range to search, at the end of the log. The size doubles with each
 * further range.
 */
const FIRST_RANGE = 512;

/**
 * Searches the end of the coordinator's log for a group's last rebalance. Kafka's protocol has no
 * request for this information. The client needs permission to read `__consumer_offsets`.
 */
export async function findRebalance(admin: Admin, group: string, ports: RecordPorts): Promise<RebalanceReport> {
  let since = admin.runtime.wallMs();
  try {
    const log = await locateGroupLog(admin, group);
    let batches: GroupBatch[] = [];
    let found = findLastRebalance(batches);
    let bytesLeft = MAX_SEARCH_BYTES;
    for (let to = log.end, length = FIRST_RANGE; to > log.start && !found.isFinal; length *= 2) {
      const from = Math.max(log.start, to - length);
      const range = await readRange(admin, log, from, to, bytesLeft);
      if (range === null) break;
      for (const batch of range) {
        bytesLeft -= batch.length;
        since = Math.min(since, maxTimestamp(batch, 0));
      }
      batches = [...range.map((batch) => toGroupBatch(group, batch, ports)), ...batches];
      found = findLastRebalance(batches);
      to = range.length === 0 ? from : Math.min(from, baseOffset(range[0], 0));
    }
    return { last: found.last, since, problem: null };
  } catch (error) {
    if (!(error instanceof Failure || error instanceof ProtocolError)) throw error;
    return { last: null, since, problem: error.message };
  }
}

interface GroupLog extends TopicPartition {
  readonly leader: number;
  readonly start: number;
  readonly end: number;
}

async function locateGroupLog(admin: Admin, group: string): Promise<GroupLog> {
  const { topic } = GROUP_COORDINATOR;
  const [{ errorCode, partitions }] = (await admin.metadata([topic])).topics;
  throwIfError(errorCode, null, `Topic ${topic}`, onTopic("read", topic));
  const place = { topic, partition: GROUP_COORDINATOR.partitionOf(group, partitions.length) };
  const leader = partitions.find(({ partitionIndex }) => partitionIndex === place.partition)?.leaderId ?? -1;
  const offsets = leader < 0 ? undefined : (await logOffsets(admin, [{ ...place, leader }])).get(nameOf(place));
  if (offsets === undefined) throw new Failure(`No leader is responding for ${nameOf(place)}.`);
  return { ...place, leader, ...offsets };
}

/**
 * Returns the batches that contain the offsets in the range [`from`, `to`). Returns null if their
 * total size exceeds `maxBytes`.
 */
async function readRange(
  admin: Admin,
  log: GroupLog,
  from: number,
  to: number,
  maxBytes: number,
): Promise<Uint8Array[] | null> {
  const batches: Uint8Array[] = [];
  let size = 0;
  for (let offset = from; offset < to;) {
    const { records } = await fetchPartition(admin, log.leader, { ...log, offset }, { bytes: FETCH_BYTES, waitMs: 0 });
    const fetched = batchesIn(records ?? new Uint8Array(0));
    if (fetched.length === 0) throw new Failure(`Broker ${log.leader} returned nothing for ${nameOf(log)}@${offset}.`);
    for (const batch of fetched) {
      if (baseOffset(batch, 0) >= to) return batches;
      size += batch.length;
      if (size > maxBytes) return null;
      batches.push(batch);
      offset = lastOffset(batch, 0) + 1;
    }
  }
  return batches;
}

function toGroupBatch(group: string, batch: Uint8Array, ports: RecordPorts): GroupBatch {
  const { records } = recordsIn(batch, 0, Number.POSITIVE_INFINITY, ports);
  return {
    isCompacted: recordCount(batch, 0) <= lastOffset(batch, 0) - baseOffset(batch, 0),
    changes: records.flatMap((record) => parseGroupChange(group, record) ?? []),
  };
}
