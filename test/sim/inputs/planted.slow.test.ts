import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../../src/core/protocol/apis.ts";
import type { Decoder } from "../../../src/core/protocol/codec.ts";
import { compileDecode } from "../../../src/core/protocol/compile-decode.ts";
import { BatchFilter, type FilterSettings } from "../../../src/core/storage/compaction/batch-filter.ts";
import { replaceMethod } from "../../../src/sim/planted/plant.ts";
import { produce } from "./conversations/records.ts";
import { extremeTopic } from "./conversations/topics.ts";
import { start } from "./run.ts";

// Each search holds only one kind of conversation, which saves time.

test("the generator finds a delete horizon that cannot be written", (context) => {
  function nextHorizon(this: { settings: FilterSettings }): number {
    const horizon = this.settings.nowMs + this.settings.deleteRetentionMs;
    assert.ok(Number.isSafeInteger(horizon), "an int64 must be a safe integer");
    return horizon;
  }
  context.after(replaceMethod(BatchFilter, "nextHorizon", () => nextHorizon));
  assert.throws(() => {
    for (let seed = 1; seed <= 40; seed++) {
      const c = start(1, {}, seed);
      for (let i = 0; i < 10; i++) extremeTopic(c);
      c.target.skipAndWait(60_000);
    }
  }, /an int64 must be a safe integer/);
});

test("the generator finds a transactional id that cannot be passed on", (context) => {
  const { request, minVersion, maxVersion } = Apis.Produce;
  const id = Buffer.alloc(10_923, 0xe9);
  for (let version = minVersion; version <= maxVersion; version++) {
    const decode = compileDecode(request, version);
    // Accepts the id, although it triples in size. It is the first field, after a length of two bytes.
    const planted: Decoder = (bytes, at, end) => {
      const [from, to] = [at + 2, at + 2 + id.length];
      if (!id.equals(bytes.subarray(from, to))) return decode(bytes, at, end);
      return { ...(decode(bytes.slice().fill(0x78, from, to), at, end) as object), transactionalId: id.toString() };
    };
    request.codecs[version - minVersion] = { decode: planted, encode: null };
  }
  context.after(() => request.codecs.splice(0));
  assert.throws(() => {
    for (let seed = 1; seed <= 20; seed++) {
      const c = start(3, {}, seed);
      c.mutationRate = 0.95;
      for (let i = 0; i < 100; i++) produce(c, c.topic(), { producerId: 7, producerEpoch: 0, baseSequence: 0 }, "txn");
    }
  }, /AddPartitionsToTxn.*a string of 32769 bytes is too long/);
});
