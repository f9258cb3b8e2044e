import assert from "node:assert/strict";
import { test } from "node:test";
import { isInSync } from "./every-broker.ts";

test("a topic is in sync only if each partition has a leader and all its replicas are in the ISR", () => {
  const check = (leaderId: number, isrNodes: number[]): boolean => {
    const partitions = [
      { leaderId: 1, isrNodes: [1, 2], replicaNodes: [1, 2] },
      { leaderId, isrNodes, replicaNodes: [1, 2] },
    ];
    return isInSync({ errorCode: 0, partitions } as unknown as Parameters<typeof isInSync>[0]);
  };
  assert.deepEqual([check(2, [2, 1]), check(2, [2]), check(-1, [2, 1])], [true, false, false]);
});
