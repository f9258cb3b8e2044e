import { GROUP_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { encodeRecordKey, encodeRecordValue } from "../../core/protocol/coordinator-record.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { GroupRecords } from "../../core/protocol/group-records.ts";
import { batchesOf } from "../../core/tiers/saved/format.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import type { RecordPorts } from "../client/client-runtime.ts";

/** The first version of OffsetFetch that shows pending transactions, and the last for a single group. */
const STABLE_VERSION = 7;
const VALUE_VERSION = 3;
export const POSITION_PARTITIONS = 50;

export interface Position {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly leaderEpoch: number;
  readonly metadata: string;
}

export interface FetchedPositions {
  /** The error for the group, or for any of its partitions. */
  readonly errorCode: number;
  readonly positions: readonly Position[];
}

/** Returns a group's positions, in a fixed order. With `isStable`, one that a transaction is changing has offset −1. */
export async function fetchPositions(link: BrokerLink, group: string, isStable: boolean): Promise<FetchedPositions> {
  const requireStable = isStable && link.requireVersion(Apis.OffsetFetch) >= STABLE_VERSION;
  const request = { groupId: group, topics: null, requireStable };
  const response = await link.call(Apis.OffsetFetch, request, undefined, STABLE_VERSION);
  let errorCode = response.errorCode === ErrorCode.GROUP_ID_NOT_FOUND ? ErrorCode.NONE : response.errorCode;
  const positions: Position[] = [];
  for (const { name: topic, partitions } of response.topics) {
    for (const { partitionIndex: partition, committedOffset: offset, ...rest } of partitions) {
      const isPending = rest.errorCode === ErrorCode.UNSTABLE_OFFSET_COMMIT;
      if (!isPending) errorCode ||= rest.errorCode;
      const more = { leaderEpoch: rest.committedLeaderEpoch, metadata: rest.metadata ?? "" };
      if (offset >= 0 || isPending) positions.push({ group, topic, partition, offset, ...more });
    }
  }
  positions.sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1));
  return { errorCode, positions };
}

/** Returns the partitions of a `__consumer_offsets` with these positions. Equal positions give equal bytes. */
export function positionLogs(
  positions: readonly Position[],
  ports: RecordPorts,
): { end: number; batches: Uint8Array }[] {
  const { OffsetCommit } = GroupRecords;
  const byPartition = Map.groupBy(positions, ({ group }) => GROUP_COORDINATOR.partitionOf(group, POSITION_PARTITIONS));
  return Array.from({ length: POSITION_PARTITIONS }, (_, index) => {
    const records = (byPartition.get(index) ?? []).map((position) => ({
      key: encodeRecordKey(OffsetCommit, position),
      value: encodeRecordValue(OffsetCommit, VALUE_VERSION, { ...position, commitTimestamp: 0 }),
    }));
    return {
      end: records.length,
      batches: Buffer.concat(batchesOf(records, { baseOffset: 0, leaderEpoch: 0, timestamp: 0 }, ports)),
    };
  });
}
