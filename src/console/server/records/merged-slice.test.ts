import assert from "node:assert/strict";
import { test } from "node:test";
import type { Admin } from "../../../admin/admin.ts";
import { recordPorts } from "../../../admin/client/record-ports.ts";
import { THIS_PROCESS } from "../../../admin/client/this-process.ts";
import { EARLIEST, LATEST } from "../../../admin/records/partition-offsets.ts";
import { type Api, Apis } from "../../../core/protocol/apis.ts";
import { ErrorCode } from "../../../core/protocol/errors.ts";
import { buildBatch } from "../../../core/protocol/records/builder.ts";
import { Failure } from "../../../runtime/failure.ts";
import { MAX_MERGED_PARTITIONS } from "../../shapes.ts";
import { fetchMergedSlice, fetchSearchRange } from "./merged-slice.ts";

const LEADERS = 3;
const MAX_TIMESTAMP = -3;
const ports = await recordPorts();
const displayOptions = { ports, registry: null, shownBytes: 100 };

interface ListOffsetsRequest {
  readonly topics: readonly {
    readonly name: string;
    readonly partitions: readonly { readonly partitionIndex: number; readonly timestamp: number }[];
  }[];
}
interface FetchRequest {
  readonly topics: readonly {
    readonly partitions: readonly { readonly partition: number; readonly fetchOffset: number }[];
  }[];
}

/**
 * Returns an `Admin` for three simulated brokers and a topic. `timestamps` lists the record
 * timestamps of each partition. Each record is in its own batch.
 */
function cluster(timestamps: readonly (readonly number[])[], without: { leader?: number; partition?: number } = {}) {
  const fetched: number[] = [];
  let listed = 0;
  const offsetAt = (partition: number, timestamp: number) => {
    const times = timestamps[partition];
    if (timestamp === EARLIEST) return { offset: 0, timestamp: -1 };
    if (timestamp === LATEST) return { offset: times.length, timestamp: -1 };
    const offset = times.findIndex((each) =>
      timestamp === MAX_TIMESTAMP ? each === Math.max(...times) : each >= timestamp,
    );
    return { offset, timestamp: times[offset] ?? -1 };
  };
  const answers = {
    [Apis.ListOffsets.key]: ({ topics }: ListOffsetsRequest) => {
      listed++;
      return {
        topics: topics.map(({ name, partitions }) => ({
          name,
          partitions: partitions.map(({ partitionIndex, timestamp }) => ({
            partitionIndex,
            errorCode: ErrorCode.NONE,
            ...offsetAt(partitionIndex, timestamp),
          })),
        })),
      };
    },
    [Apis.Fetch.key]: ({ topics: [{ partitions }] }: FetchRequest) => {
      fetched.push(partitions.length);
      return {
        errorCode: ErrorCode.NONE,
        responses: [
          {
            partitions: partitions.map(({ partition, fetchOffset }) => ({
              partitionIndex: partition,
              errorCode: partition === without.partition ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.NONE,
              records: batchOf(timestamps[partition], fetchOffset),
            })),
          },
        ],
      };
    },
  };
  const admin = {
    runtime: THIS_PROCESS,
    metadata: async () => ({
      topics: [
        {
          name: "t",
          errorCode: ErrorCode.NONE,
          partitions: timestamps.map((_, partitionIndex) => ({ partitionIndex, leaderId: partitionIndex % LEADERS })),
        },
      ],
    }),
    broker: async (id: number) => {
      if (id === without.leader) throw new Failure(`Broker ${id} is silent.`);
      return { call: async (api: Api, request: never) => answers[api.key as keyof typeof answers](request) };
    },
  };
  return { admin: admin as unknown as Admin, fetched, listed: () => listed };
}

function batchOf(times: readonly number[], offset: number): Uint8Array | null {
  if (offset >= times.length) return null;
  const records = times.slice(offset).map((timestamp) => ({ key: null, value: Uint8Array.of(65), timestamp }));
  const batch = buildBatch(
    { timestamp: 0, producerId: -1, producerEpoch: -1, baseSequence: -1, codec: 0 },
    records,
    ports,
  );
  new DataView(batch.buffer, batch.byteOffset).setBigInt64(0, BigInt(offset));
  return batch;
}

test("finding the newest records of 10,000 partitions takes only a few requests per leader", async () => {
  const { admin, fetched, listed } = cluster(Array.from({ length: 10_000 }, (_, partition) => [1, 1000 + partition]));
  const slice = await fetchMergedSlice(admin, { topic: "t", from: "newest", limit: 100 }, displayOptions);
  assert.deepEqual(
    slice.records.map(({ partition, offset }) => [partition, offset]),
    Array.from({ length: 100 }, (_, at) => [9_900 + at, 1]),
  );
  assert.deepEqual(
    [slice.partitions, slice.holding, slice.merged, slice.held],
    [10_000, 10_000, MAX_MERGED_PARTITIONS, 20_000],
  );
  assert.equal(slice.hasOlder, true);
  assert.equal(listed(), 3 * LEADERS);
  assert.ok(fetched.length <= 2 * LEADERS, `${fetched.length} fetches`);
  assert.ok(Math.max(...fetched) <= MAX_MERGED_PARTITIONS);
  const oldest = await fetchMergedSlice(admin, { topic: "t", from: "time", time: 1_500, limit: 2 }, displayOptions);
  assert.deepEqual(
    oldest.records.map(({ partition }) => partition),
    [500, 501],
  );
});

test("a live tail receives the new records of all partitions", async () => {
  const times = Array.from({ length: 500 }, (_, partition) => [partition + 1]);
  const first = cluster(times);
  const start = await fetchMergedSlice(
    first.admin,
    { topic: "t", from: "newest", limit: 10, follow: true },
    displayOptions,
  );
  assert.deepEqual(new Map(start.high), new Map(times.map((_, partition) => [partition, 1])));
  assert.equal(start.ahead, 0);
  const later = cluster([
    ...times.map((each, partition) => (partition % 100 === 7 ? [...each, 900 - partition] : each)),
    [5],
  ]);
  const positions = start.high;
  const next = await fetchMergedSlice(
    later.admin,
    { topic: "t", from: "after", positions, limit: 10, follow: true },
    displayOptions,
  );
  assert.deepEqual(
    next.records.map(({ partition, offset }) => [partition, offset]),
    [
      [500, 0],
      [407, 1],
      [307, 1],
      [207, 1],
      [107, 1],
      [7, 1],
    ],
    "a new partition is read from its start",
  );
  assert.deepEqual(
    next.high.map(([partition]) => partition).sort((x, y) => x - y),
    [7, 107, 207, 307, 407, 500],
  );
  assert.equal(
    later.fetched.reduce((sum, each) => sum + each, 0),
    6,
    "exhausted partitions are not requested",
  );
});

test("an unreadable partition is reported with the reason and does not hide the other partitions", async () => {
  const times = [[10], [20], [30], [40]];
  const silent = await fetchMergedSlice(
    cluster(times, { leader: 1 }).admin,
    { topic: "t", from: "oldest", limit: 9 },
    displayOptions,
  );
  assert.deepEqual(
    silent.records.map(({ partition }) => partition),
    [0, 2, 3],
  );
  assert.deepEqual(silent.problems, ["Partition 1 was not read: its leader, broker 1, is not responding."]);
  const moved = await fetchMergedSlice(
    cluster(times, { partition: 2 }).admin,
    { topic: "t", from: "newest", limit: 9 },
    displayOptions,
  );
  assert.deepEqual(
    moved.records.map(({ partition }) => partition),
    [0, 1, 3],
  );
  assert.match(moved.problems.join(), /^Partition 2 was not read: .*\(NOT_LEADER_OR_FOLLOWER\)\.$/);
  assert.deepEqual(moved.unread, [2]);
});

test("a search from a given time covers only the partitions with records since that time", async () => {
  const { admin } = cluster([[10, 20], [30, 40, 50], [5]]);
  const found = await fetchSearchRange(admin, { topic: "t", from: "time", time: 20, limit: 1 });
  assert.deepEqual(found.ranges, [
    [0, 1, 2],
    [1, 0, 3],
  ]);
  await assert.rejects(fetchSearchRange(admin, { topic: "t", from: "time", time: 51, limit: 1 }), { field: "time" });
});
