import { nameOf } from "../../core/base/topic-partition.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { callFetch, LAST_FETCH_WITH_NAMES, recordsIn } from "../records/fetch-records.ts";
import { type Isolation, isolationLevel } from "../records/isolation.ts";
import { type LogOffsets, logOffsets, type PartitionWithLeader } from "../records/partition-offsets.ts";
import type { PartitionReading } from "../reports.ts";
import type { CommittedOffset } from "./committed-offsets.ts";
import type { GroupMember } from "./group-description.ts";

/**
 * Maximum number of bytes to fetch per partition, which is enough for the first unread batch of
 * most producers.
 */
const PARTITION_BYTES = 32_768;
/**
 * Maximum number of bytes to fetch per leader. For partitions beyond this limit, the leader returns
 * only the end offset, and a later round fetches the next record.
 */
const RESPONSE_BYTES = 262_144;
const RESPONSE_TIMEOUT_MS = 4_000;

type PartitionOffsets = LogOffsets & Pick<PartitionReading, "next" | "hasNothingToRead">;

interface PartitionToRead extends PartitionWithLeader {
  readonly committed: number;
}

/**
 * Returns a group's progress in every partition of its assigned topics, and in any other partition
 * with a committed offset. Sends one Fetch per leader, whose response contains the log's bounds and
 * the next unread record that was not aborted, and a second for records in open transactions. `turn`
 * can be any integer, and selects the partition that comes first in the request. The order matters
 * because only the first batch is exempt from the size limit.
 */
export async function fetchGroupProgress(
  admin: Admin,
  committed: readonly CommittedOffset[],
  members: readonly Pick<GroupMember, "memberId" | "partitions">[],
  ports: RecordPorts,
  turn: number,
): Promise<PartitionReading[]> {
  const owners = ownersByPartition(members);
  const readPartitions = await partitionsToRead(admin, committed, members);
  const offsetsByName = await readFromLeaders(admin, readPartitions, ports, turn);
  return readPartitions
    .map(({ topic, partition, committed: at }) => {
      const name = nameOf({ topic, partition });
      const { start, end, ...unread } = offsetsByName.get(name) ?? UNKNOWN;
      const lag = end < 0 || at < 0 ? -1 : Math.max(0, end - at);
      return { topic, partition, committed: at, end, start, lag, owners: owners.get(name) ?? [], ...unread };
    })
    .sort((a, b) => (a.topic < b.topic ? -1 : a.topic > b.topic ? 1 : a.partition - b.partition));
}

const UNKNOWN: PartitionOffsets = { start: -1, end: -1, next: null };

function ownersByPartition(members: readonly Pick<GroupMember, "memberId" | "partitions">[]): Map<string, string[]> {
  const owners = new Map<string, string[]>();
  for (const { memberId, partitions } of members)
    for (const each of partitions) owners.set(nameOf(each), [...(owners.get(nameOf(each)) ?? []), memberId]);
  return owners;
}

async function partitionsToRead(
  admin: Admin,
  committed: readonly CommittedOffset[],
  members: readonly Pick<GroupMember, "partitions">[],
): Promise<PartitionToRead[]> {
  const assigned = members.flatMap(({ partitions }) => partitions);
  const names = [...new Set([...committed, ...assigned].map(({ topic }) => topic))];
  if (names.length === 0) return [];
  const readPartitions = new Map<string, PartitionToRead>(
    committed.map((each) => [nameOf(each), { ...each, leader: null }]),
  );
  // Members share all partitions of these topics, so a partition without an owner is not being
  // read.
  const shared = new Set(assigned.map(({ topic }) => topic));
  const { topics } = await admin.metadata(names);
  for (const { name: topic, partitions } of topics) {
    for (const { partitionIndex: partition, leaderId } of partitions) {
      const name = nameOf({ topic: topic as string, partition });
      const known = readPartitions.get(name);
      if (known === undefined && !shared.has(topic as string)) continue;
      const leader = leaderId >= 0 ? leaderId : null;
      readPartitions.set(name, { topic: topic as string, partition, committed: known?.committed ?? -1, leader });
    }
  }
  return [...readPartitions.values()];
}

async function readFromLeaders(
  admin: Admin,
  readPartitions: readonly PartitionToRead[],
  ports: RecordPorts,
  turn: number,
): Promise<Map<string, PartitionOffsets>> {
  const byLeader = new Map<number, PartitionToRead[]>();
  for (const each of readPartitions)
    if (each.leader !== null) byLeader.set(each.leader, [...(byLeader.get(each.leader) ?? []), each]);
  const offsetsByName = new Map<string, PartitionOffsets>();
  const outOfRange: PartitionToRead[] = [];
  await Promise.all(
    [...byLeader].map(async ([leader, wanted]) => {
      try {
        const first = turn % wanted.length;
        await readFromLeader(
          admin,
          leader,
          [...wanted.slice(first), ...wanted.slice(0, first)],
          ports,
          offsetsByName,
          outOfRange,
        );
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
      }
    }),
  );
  // If the offset is outside the log, the Fetch response lacks the log's bounds.
  if (outOfRange.length > 0)
    for (const [name, bounds] of await logOffsets(admin, outOfRange))
      offsetsByName.set(name, { ...bounds, next: null });
  return offsetsByName;
}

async function readFromLeader(
  admin: Admin,
  leader: number,
  readPartitions: readonly PartitionToRead[],
  ports: RecordPorts,
  offsetsByName: Map<string, PartitionOffsets>,
  outOfRange: PartitionToRead[],
  isolation: Isolation = "read_committed",
): Promise<void> {
  const link = await admin.broker(leader);
  const request = {
    replicaId: -1,
    maxWaitMs: 0,
    minBytes: 0,
    maxBytes: RESPONSE_BYTES,
    isolationLevel: isolationLevel(isolation),
    sessionEpoch: -1,
    topics: [...byTopic(readPartitions)].map(([topic, own]) => ({
      topic,
      partitions: own.map(({ partition, committed }) => ({
        partition,
        fetchOffset: Math.max(0, committed),
        partitionMaxBytes: PARTITION_BYTES,
      })),
    })),
  };
  const byName = new Map(readPartitions.map((each) => [nameOf(each), each]));
  const response = await callFetch(link, request, RESPONSE_TIMEOUT_MS, LAST_FETCH_WITH_NAMES);
  const atOpenTransaction: PartitionToRead[] = [];
  for (const { topic, partitions } of response.responses) {
    for (const {
      partitionIndex: partition,
      errorCode,
      highWatermark: end,
      logStartOffset: start,
      lastStableOffset,
      abortedTransactions,
      records,
    } of partitions) {
      const name = nameOf({ topic, partition });
      const place = byName.get(name);
      if (place === undefined) continue;
      if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) outOfRange.push(place);
      if (errorCode !== ErrorCode.NONE) continue;
      const from = Math.max(0, place.committed);
      const read = recordsIn(records, from, 1, ports, abortedTransactions ?? []);
      const [next] = read.records;
      const unread = next === undefined ? null : { offset: next.offset, timestamp: next.timestamp };
      const hasNothingToRead = unread === null && read.batchError === null && from < end && read.next >= end;
      offsetsByName.set(name, { start, end, next: unread, ...(hasNothingToRead && { hasNothingToRead }) });
      if (unread === null && read.next >= lastStableOffset && read.next < end)
        atOpenTransaction.push({ ...place, committed: read.next });
    }
  }
  if (isolation === "read_committed" && atOpenTransaction.length > 0)
    await readFromLeader(admin, leader, atOpenTransaction, ports, offsetsByName, outOfRange, "read_uncommitted");
}

function byTopic(readPartitions: readonly PartitionToRead[]): Map<string, PartitionToRead[]> {
  const topics = new Map<string, PartitionToRead[]>();
  for (const each of readPartitions) {
    const known = topics.get(each.topic);
    if (known === undefined) topics.set(each.topic, [each]);
    else known.push(each);
  }
  return topics;
}
