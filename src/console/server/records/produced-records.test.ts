import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeProduceRequest } from "./produced-records.ts";

const text = (bytes: Uint8Array | null | undefined) => (bytes ? new TextDecoder().decode(bytes) : bytes);

test("a page's record is sent the requested number of times with its key, headers, timestamp and compression", async () => {
  const request = {
    ...{ topic: "orders", partition: 2, key: "alice", value: "hello", timestamp: 7, times: 3 },
    compression: "lz4" as const,
    headers: [{ key: "source", value: "a=b" }],
  };
  const sent = await encodeProduceRequest(request, null);
  assert.deepEqual([sent.partition, sent.codec, sent.records.length], [2, 3, 3]);
  const [{ key, value, timestamp, headers = [] }] = sent.records;
  assert.deepEqual([text(key), text(value), timestamp], ["alice", "hello", 7]);
  assert.deepEqual([text(headers[0].key), text(headers[0].value)], ["source", "a=b"]);
});

test("a request from an earlier release is accepted without headers, a timestamp or compression", async () => {
  const request = { topic: "orders", partition: null, key: null, value: "" };
  const { records, partition, codec } = await encodeProduceRequest(request, null);
  assert.deepEqual([records.length, partition, codec, text(records[0].value)], [1, null, 0, ""]);
});

test("the error for invalid input names the field", async () => {
  const valid = { topic: "orders", value: "x" };
  const cases = [
    [{ ...valid, value: 3 as never }, "value"],
    [{ ...valid, value: null }, "value"],
    [{ ...valid, partition: -1 }, "partition"],
    [{ ...valid, timestamp: Number.NaN }, "timestamp"],
    [{ ...valid, times: 0 }, "times"],
    [{ ...valid, compression: "rar" as never }, "compression"],
    [{ ...valid, headers: [{ key: "", value: "no name" }] }, "headers"],
    [{ ...valid, value: "?", valueFormat: "base64" }, "value"],
    [{ ...valid, key: "{", keyFormat: "json" }, "key"],
    [{ ...valid, valueFormat: { subject: "", version: 1 } }, "value"],
  ] as const;
  for (const [request, field] of cases) await assert.rejects(encodeProduceRequest(request, null), { field });
});
