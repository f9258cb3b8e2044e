import assert from "node:assert/strict";
import { test } from "node:test";
import { waitsForChoice } from "./loss-recovery.ts";

const PARTITION = { replicas: [1, 2, 3], isr: [] as number[], elr: [] as number[], lastKnownElr: [2] };

function waits(epochs: readonly (number | null)[], changes: Partial<typeof PARTITION> = {}): boolean {
  return waitsForChoice({ ...PARTITION, ...changes }, (broker) => epochs[broker - 1]);
}

test("the operator chooses between a former holder and a later epoch, and leaves other waits to the controller", () => {
  assert.equal(waits([2, 0, 0]), true);
  assert.equal(waits([2, 2, 0]), false, "the holder has the latest epoch");
  assert.equal(waits([2, 0, null]), false, "a broker is down");
  assert.equal(waits([2, 0, 0], { lastKnownElr: [2, 3] }), false, "two holders can be compared");
  assert.equal(waits([2, 0, 0], { lastKnownElr: [] }), false, "no holder is listed");
  assert.equal(waits([2, 0, 0], { elr: [2] }), false, "the holder is eligible");
  assert.equal(waits([2, 0, 0], { isr: [2] }), false, "the holder is in the ISR");
});
