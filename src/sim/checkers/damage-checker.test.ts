import assert from "node:assert/strict";
import { test } from "node:test";
import type { SimNode } from "../sim-node.ts";
import { DamageChecker } from "./damage-checker.ts";
import type { PartitionChecker } from "./partition-checker.ts";
import type { LogProbe } from "./probes.ts";

/** Returns whether a loaded log may lack durable records after a fault has changed the file at `path`. */
function isExcused(path: string, truncatedFrom: number, logEndOffset: number): boolean {
  const damage = new DamageChecker({} as SimNode);
  const partition = { name: "t-0", tainted: false } as PartitionChecker;
  const log = { damage: null, recovery: { journalBytes: 0, truncatedFrom }, logStartOffset: 0, logEndOffset };
  damage.onDamaged([path]);
  damage.onLoaded(partition, log as LogProbe);
  return damage.isHit(partition);
}

test("a damaged file of ends excuses only a log whose records the start has all set aside", () => {
  assert.equal(isExcused("/data/holdfast.ends", 0, 0), true);
  assert.equal(isExcused("/data/holdfast.ends", 3, 3), false);
  assert.equal(isExcused("/data/holdfast.ends", -1, 0), false);
  assert.equal(isExcused("/data/other-0/00000000000000000000.log", 0, 0), false);
});
