import assert from "node:assert/strict";
import { test } from "node:test";
import { concatBytes } from "../../core/base/bytes.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { encodeRequest } from "../../core/protocol/frames.ts";
import { isHarmless } from "./moved-addresses.ts";

function vote(voterId: number, replicaId: number): Uint8Array {
  const topics = [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0, replicaId }] }];
  return concatBytes(encodeRequest(Apis.Vote, 2, 1, "raft", { voterId, topics })).subarray(4);
}

test("a Vote request may reach the wrong controller only if it names nobody, and stays within its cluster", () => {
  assert.ok(isHarmless(vote(-1, -1), true));
  assert.ok(!isHarmless(vote(-1, -1), false));
  assert.ok(!isHarmless(vote(2, -1), true));
  assert.ok(!isHarmless(vote(-1, 1), true));
});
