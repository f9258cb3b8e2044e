import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import { THIS_PROCESS } from "../client/this-process.ts";
import { commitOffsets, deleteGroup, deleteOffsets } from "./groups.ts";

const { NONE, COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE } = ErrorCode;

/**
 * Simulates two brokers that take turns as the group's coordinator. The coordinator responds to
 * each change with the next code in `errors`.
 */
function movingCoordinator(errors: number[]): { admin: Admin; brokerIds: number[] } {
  const brokerIds: number[] = [];
  let coordinator = 2;
  const link = (id: number) => ({
    versionOf: () => 4,
    call: async (api: unknown) => {
      if (api === Apis.FindCoordinator) {
        coordinator = 3 - coordinator;
        return { coordinators: [{ nodeId: coordinator, errorCode: NONE }] };
      }
      brokerIds.push(id);
      const errorCode = errors.shift() ?? NONE;
      const partitions = [{ partitionIndex: 0, errorCode }];
      const topics = [{ name: "orders", partitions: api === Apis.OffsetDelete ? [] : partitions }];
      return { errorCode, results: [{ errorCode }], topics };
    },
  });
  const admin = {
    retryLimitMs: 30_000,
    runtime: THIS_PROCESS,
    any: async () => link(0),
    broker: async (id: number) => link(id),
    metadata: async () => ({ topics: [{ name: "orders", errorCode: NONE, partitions: [{ partitionIndex: 0 }] }] }),
  };
  return { admin: admin as unknown as Admin, brokerIds };
}

const reset = [{ topic: "orders", partition: 0, before: null, after: 7 }];
const changes: readonly [string, (admin: Admin) => Promise<unknown>][] = [
  ["committing offsets", (admin) => commitOffsets(admin, "billing", reset)],
  ["deleting offsets", (admin) => deleteOffsets(admin, "billing", "orders", null)],
  ["deleting a group", (admin) => deleteGroup(admin, "billing")],
];

for (const [what, change] of changes) {
  test(`${what} succeeds even if the coordinator is still loading and then moves to another broker`, async () => {
    const { admin, brokerIds } = movingCoordinator([
      COORDINATOR_LOAD_IN_PROGRESS,
      NOT_COORDINATOR,
      COORDINATOR_NOT_AVAILABLE,
    ]);
    await change(admin);
    assert.deepEqual(brokerIds, [1, 2, 1, 2]);
  });

  test(`${what} reports a permanent error immediately`, async () => {
    const { admin, brokerIds } = movingCoordinator([ErrorCode.GROUP_AUTHORIZATION_FAILED]);
    await assert.rejects(change(admin), (error: unknown) => {
      assert.ok(error instanceof Failure);
      assert.match(error.message, /GROUP_AUTHORIZATION_FAILED/);
      return true;
    });
    assert.deepEqual(brokerIds, [1]);
  });
}
