import assert from "node:assert/strict";
import { test } from "node:test";
import { type Api, Apis } from "../../core/protocol/apis.js";
import type { FetchRequest } from "../../core/protocol/messages/01-fetch.js";
import type { ListOffsetsRequest } from "../../core/protocol/messages/02-list-offsets.js";
import { buildBatch } from "../../core/protocol/records/builder.js";
import type { Admin } from "../admin.js";
import { recordPorts } from "../client/record-ports.js";
import { THIS_PROCESS } from "../client/this-process.js";
import { EARLIEST } from "./partition-offsets.js";
import { RecordReader } from "./record-reader.js";

test("a reader without `follow` stops if an unclean leader election has discarded the last records", async () => {
  const ports = await recordPorts();
  const value = new Uint8Array(1);
  const records = buildBatch({ timestamp: 1 }, new Array(4).fill({ key: null, value }), ports);
  let end = 10;
  const handlers = {
    [Apis.ListOffsets.key]: ({ topics }: ListOffsetsRequest) => {
      const offset = topics[0].partitions[0].timestamp === EARLIEST ? 0 : end;
      return { topics: [{ name: "t", partitions: [{ partitionIndex: 0, errorCode: 0, offset }] }] };
    },
    [Apis.Fetch.key]: ({ topics }: FetchRequest) => {
      end = 4;
      const isAtEnd = topics[0].partitions[0].fetchOffset >= end;
      const partition = { partitionIndex: 0, errorCode: 0, highWatermark: end, logStartOffset: 0 };
      return { errorCode: 0, responses: [{ partitions: [{ ...partition, records: isAtEnd ? null : records }] }] };
    },
  };
  const admin = {
    runtime: THIS_PROCESS,
    metadata: async () => ({ topics: [{ name: "t", errorCode: 0, partitions: [{ partitionIndex: 0, leaderId: 1 }] }] }),
    broker: async () => ({
      versionOf: () => 12,
      call: async (api: Api, request: never) => handlers[api.key](request),
    }),
  } as unknown as Admin;
  const offsets: number[] = [];
  const options = { partitions: null, fromBeginning: true, follow: false, from: new Map([[0, 0]]) };
  await new RecordReader(admin, "t", ports, options).read(({ offset }) => offsets.push(offset) > 0);
  assert.deepEqual(offsets, [0, 1, 2, 3]);
});
