import assert from "node:assert/strict";
import { test } from "node:test";
import { type Api, Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import type { FetchRequest } from "../../core/protocol/messages/01-fetch.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import { recordPorts } from "../client/record-ports.ts";
import { THIS_PROCESS } from "../client/this-process.ts";
import { fetchGroupProgress } from "./group-reading.ts";

const LOG = { start: 10, end: 40 };

/**
 * Simulates a topic "t" with partitions 0 to 3, whose logs contain offsets 10 to 39. Broker 1 leads
 * the even partitions, and broker 2 the odd ones.
 */
function cluster(silent = 0): { admin: Admin; requests: string[] } {
  const requests: string[] = [];
  const handlers = {
    [Apis.Fetch.key]: ({ topics }: FetchRequest) => ({
      errorCode: ErrorCode.NONE,
      responses: topics.map(({ topic, partitions }) => ({
        topic,
        partitions: partitions.map(({ partition: partitionIndex, fetchOffset }) => {
          const isInLog = fetchOffset >= LOG.start && fetchOffset <= LOG.end;
          return isInLog
            ? { partitionIndex, errorCode: 0, highWatermark: LOG.end, logStartOffset: LOG.start, records: null }
            : { partitionIndex, errorCode: ErrorCode.OFFSET_OUT_OF_RANGE, highWatermark: -1, logStartOffset: -1 };
        }),
      })),
    }),
    [Apis.ListOffsets.key]: ({
      topics,
    }: {
      topics: { name: string; partitions: { partitionIndex: number; timestamp: number }[] }[];
    }) => ({
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex, timestamp }) => {
          return { partitionIndex, errorCode: 0, offset: timestamp === -2 ? LOG.start : LOG.end };
        }),
      })),
    }),
  };
  const found = {
    runtime: THIS_PROCESS,
    metadata: async (names: readonly string[]) => {
      requests.push("Metadata");
      const partitions = [0, 1, 2, 3].map((partitionIndex) => ({ partitionIndex, leaderId: 1 + (partitionIndex % 2) }));
      return { topics: names.includes("t") ? [{ name: "t", partitions }] : [] };
    },
    broker: async (id: number) => {
      if (id === silent) throw new Failure(`Broker ${id} is silent.`);
      return {
        call: async (api: Api, request: never) => {
          requests.push(`${api.name} ${id}`);
          return handlers[api.key](request);
        },
      };
    },
  };
  return { admin: found as unknown as Admin, requests };
}

const at = (partition: number, committed: number) => ({ topic: "t", partition, committed });
const member = (memberId: string, ...partitions: number[]) => ({
  memberId,
  partitions: partitions.map((partition) => ({ topic: "t", partition })),
});

test("reading a group's progress takes one request per leader and includes unassigned partitions", async () => {
  const { admin, requests } = cluster();
  const members = [member("m1", 0), member("m2", 1)];
  const found = await fetchGroupProgress(admin, [at(0, 40), at(1, 15), at(2, 30)], members, await recordPorts(), 7);
  assert.deepEqual(
    found.map(({ partition, committed, lag, owners }) => [partition, committed, lag, owners.join()]),
    [
      [0, 40, 0, "m1"],
      [1, 15, 25, "m2"],
      [2, 30, 10, ""],
      // Nothing is committed in partition 3, and offset 0 is outside the log, so the log's bounds
      // are requested.
      [3, -1, -1, ""],
    ],
  );
  assert.deepEqual([found[3].start, found[3].end], [LOG.start, LOG.end]);
  assert.deepEqual(requests, ["Metadata", "Fetch 1", "Fetch 2", "ListOffsets 2", "ListOffsets 2"]);
  requests.length = 0;
  await fetchGroupProgress(admin, [at(0, 40), at(1, 15), at(2, 30)], [], await recordPorts(), 0);
  assert.deepEqual(requests, ["Metadata", "Fetch 1", "Fetch 2"]);
});

test("an offset outside the log is reported with the log's bounds", async () => {
  const { admin } = cluster();
  const found = await fetchGroupProgress(admin, [at(0, 3), at(1, 90)], [], await recordPorts(), 0);
  assert.deepEqual(
    found.map(({ start, end, lag }) => [start, end, lag]),
    [
      [LOG.start, LOG.end, 37],
      [LOG.start, LOG.end, 0],
    ],
  );
});

test("an unresponsive leader or a deleted topic affects only its own partitions", async () => {
  const { admin } = cluster(2);
  const committed = [at(0, 20), at(1, 20), { topic: "gone", partition: 0, committed: 5 }];
  const found = await fetchGroupProgress(admin, committed, [], await recordPorts(), 0);
  assert.deepEqual(
    found.map(({ topic, partition, end, lag }) => [topic, partition, end, lag]),
    [
      ["gone", 0, -1, -1],
      ["t", 0, LOG.end, 20],
      ["t", 1, -1, -1],
    ],
  );
});
