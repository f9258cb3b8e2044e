import assert from "node:assert/strict";
import { test } from "node:test";
import type { SimNode } from "../sim-node.ts";
import { DamageChecker } from "./damage-checker.ts";
import type { PartitionChecker } from "./partition-checker.ts";
import type { LogProbe } from "./probes.ts";

/** Returns whether a loaded log may lack durable records after a fault has changed the file at `path`. */
function isExcused(path: string, flaw?: string): boolean {
  const damage = new DamageChecker({} as SimNode);
  const partition = { name: "t-0", tainted: false } as PartitionChecker;
  const log = { recovery: { journalBytes: 0, flaw } };
  damage.onDamaged([path]);
  damage.onLoaded(partition, log as LogProbe);
  return damage.isHit(partition);
}

test("lost announcements excuse only a log that the start has ended at an unannounced batch", () => {
  assert.equal(isExcused("/data/holdfast.announcements", "unannounced"), true);
  assert.equal(isExcused("/data/holdfast.announcements", "bad-crc"), false);
  assert.equal(isExcused("/data/holdfast.announcements", "rejected-before"), true);
  assert.equal(isExcused("/data/holdfast.ends", "rejected-before"), false);
  assert.equal(isExcused("/data/holdfast.announcements"), false);
  assert.equal(isExcused("/data/holdfast.ends", "unannounced"), false);
  assert.equal(isExcused("/data/other-0/00000000000000000000.log", "unannounced"), false);
});
