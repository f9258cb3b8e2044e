import assert from "node:assert/strict";
import { test } from "node:test";
import { type FaultState, NO_FAULTS } from "../../runtime/faults/fault-state.ts";
import { ClusterFaults } from "./cluster-faults.ts";

/** Returns the faults of three brokers, and the state that each broker has received. */
function prepare(): { faults: ClusterFaults; stateOf: (broker: number) => FaultState } {
  const states = new Map<number, FaultState>();
  const brokers = [1, 2, 3].map((id) => ({ id, port: 10 + id, controllerPort: 20 + id }));
  const faults = new ClusterFaults(brokers, async (id, state) => void states.set(id, state));
  return { faults, stateOf: (broker) => states.get(broker) ?? NO_FAULTS };
}

test("a one-way partition drops only the data from its first group to its second", async () => {
  const { faults, stateOf } = prepare();
  await faults.add({ kind: "partition", a: [1], b: [2], oneWay: true });
  assert.deepEqual(
    [1, 2, 3].map((id) => stateOf(id).cuts),
    [[{ ports: [12, 22], out: true, in: false }], [{ ports: [11, 21], out: false, in: true }], []],
  );
});

test("healing one broker leaves the faults of other brokers in effect", async () => {
  const { faults, stateOf } = prepare();
  for (const broker of [1, 2]) await faults.add({ kind: "slow-disk", broker, msPerWrite: 5 });
  await faults.heal(1);
  assert.deepEqual([stateOf(1).msPerWrite, stateOf(2).msPerWrite], [0, 5]);
});

test("a request fault for one broker does not reach another broker when that broker restarts", async () => {
  const { faults } = prepare();
  const fault = { type: "reset", apiKey: 0, errorCode: 0, ms: 0, clientId: null, times: null } as const;
  await faults.add({ kind: "requests", broker: 2, fault });
  assert.deepEqual([faults.stateOf(1).requests.length, faults.stateOf(2).requests.length], [0, 1]);
});

test("suspended faults take effect again even if the work fails", async () => {
  const { faults, stateOf } = prepare();
  await faults.add({ kind: "slow-disk", broker: 1, msPerWrite: 5 });
  const work = () => Promise.reject(new Error(`a write takes ${stateOf(1).msPerWrite} ms`));
  await assert.rejects(faults.suspendDuring(work), /takes 0 ms/);
  assert.equal(stateOf(1).msPerWrite, 5);
});
