import assert from "node:assert/strict";
import { test } from "node:test";
import { type Api, Apis } from "../../core/protocol/apis.ts";
import type { FetchRequest } from "../../core/protocol/messages/01-fetch.ts";
import type { ListOffsetsRequest } from "../../core/protocol/messages/02-list-offsets.ts";
import { buildBatch } from "../../core/protocol/records/builder.ts";
import type { Admin } from "../admin.ts";
import { recordPorts } from "../client/record-ports.ts";
import { THIS_PROCESS } from "../client/this-process.ts";
import { EARLIEST } from "./partition-offsets.ts";
import { RecordReader } from "./record-reader.ts";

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
