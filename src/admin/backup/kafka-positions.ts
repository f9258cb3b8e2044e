import { groupBy } from "../../core/base/group-by.js";
import { GROUP_COORDINATOR } from "../../core/metadata/coordinator-types.js";
import { Apis } from "../../core/protocol/apis.js";
import { encodeRecordKey, encodeRecordValue } from "../../core/protocol/coordinator-record.js";
import { ErrorCode } from "../../core/protocol/errors.js";
import { GroupRecords } from "../../core/protocol/group-records.js";
import { batchesOf } from "../../core/tiers/saved/format.js";
import { onGroup } from "../access/rights.js";
import { type Admin, throwIfError } from "../admin.js";
import type { RecordPorts } from "../client/client-runtime.js";
import { listGroups } from "../groups/groups.js";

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

/** Returns all committed positions, in a fixed order. With `isStable`, one that a transaction is changing has offset −1. */
export async function fetchPositions(admin: Admin, isStable: boolean): Promise<Position[]> {
  const groups = (await listGroups(admin)).filter(({ protocolType }) => protocolType !== "share");
  const ofGroups = groups.map(async ({ group, coordinator }) => {
    const link = await admin.broker(coordinator);
    const requireStable = isStable && link.requireVersion(Apis.OffsetFetch) >= STABLE_VERSION;
    const response = await link.call(
      Apis.OffsetFetch,
      { groupId: group, topics: null, requireStable },
      undefined,
      STABLE_VERSION,
    );
    const check = (errorCode: number): void =>
      throwIfError(errorCode, null, `The positions of ${group}`, onGroup("describe", "*"));
    check(response.errorCode);
    const found = response.topics.flatMap(({ name: topic, partitions }) =>
      partitions.flatMap(({ errorCode, partitionIndex: partition, committedOffset: offset, ...rest }) => {
        const isPending = errorCode === ErrorCode.UNSTABLE_OFFSET_COMMIT;
        if (!isPending) check(errorCode);
        const more = { leaderEpoch: rest.committedLeaderEpoch, metadata: rest.metadata ?? "" };
        return offset >= 0 || isPending ? { group, topic, partition, offset, ...more } : [];
      }),
    );
    return found.sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1));
  });
  return (await Promise.all(ofGroups)).flat();
}

/** Returns the partitions of a `__consumer_offsets` with these positions. Equal positions give equal bytes. */
export function positionLogs(
  positions: readonly Position[],
  ports: RecordPorts,
): { end: number; batches: Uint8Array }[] {
  const { OffsetCommit } = GroupRecords;
  const byPartition = groupBy(positions, ({ group }) => GROUP_COORDINATOR.partitionOf(group, POSITION_PARTITIONS));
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
