import assert from "node:assert/strict";
import { test } from "node:test";
import { SkippingClock } from "./skipping-clock.ts";

const DAY_MS = 86_400_000;

test("skipped time advances the wall clock, but not the monotonic clock", () => {
  const clock = new SkippingClock();
  const wall = clock.wallMs();
  const monotonic = clock.monotonicMs();
  clock.skip(8 * DAY_MS);
  assert.ok(clock.wallMs() - wall >= 8 * DAY_MS);
  assert.equal(clock.skippedMs(), 8 * DAY_MS);
  assert.ok(clock.monotonicMs() - monotonic < DAY_MS);
});

test("a client timestamp's age includes any time skipped since its creation", () => {
  const clock = new SkippingClock();
  const now = clock.wallMs();
  clock.skips = [
    { atMs: now - 2000, ms: 3 * DAY_MS },
    { atMs: now - 1000, ms: 5 * DAY_MS },
  ];
  assert.equal(clock.clusterTimeOf(now - 3000), now - 3000);
  assert.equal(clock.clusterTimeOf(now - 1500), now - 1500 + 3 * DAY_MS);
  assert.equal(clock.clusterTimeOf(now - 500), now - 500 + 8 * DAY_MS);
  assert.equal(clock.clusterTimeOf(now + 8 * DAY_MS), now + 8 * DAY_MS, "already cluster time");
  assert.equal(clock.clusterTimeOf(-1), -1, "no timestamp");
  assert.equal(clock.clusterTimeOf(now + 1000), now + 1000 + 8 * DAY_MS, "a client whose clock is 1 s fast");
});
