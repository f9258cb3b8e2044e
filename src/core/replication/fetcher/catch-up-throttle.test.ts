import assert from "node:assert/strict";
import { test } from "node:test";
import { CatchUpThrottle } from "./catch-up-throttle.ts";

const KB = 1024;
const MB = 1024 * KB;

test("partitions catch up at full speed unless producers write to other partitions", () => {
  const throttle = new CatchUpThrottle();
  const limitsFor = (catchingUp: number, nowMs: number) => {
    throttle.update(catchingUp, nowMs);
    return [throttle.partitionBytes, throttle.responseBytes];
  };
  const all = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY];
  assert.deepEqual(limitsFor(5, 0), all);
  throttle.onBusy(100);
  assert.deepEqual(limitsFor(1, 110), [256 * KB, MB]);
  assert.deepEqual(limitsFor(1000, 110), [64 * KB, MB], "a batch of usual size still fits");
  assert.deepEqual(limitsFor(0, 110), all);
  assert.deepEqual(limitsFor(5, 5000), all);
});

test("the limits grow over time, so that a follower catches up despite constant writes", () => {
  const throttle = new CatchUpThrottle();
  const partitionLimitFor = (catchingUp: number, seconds: number) => {
    throttle.onBusy(seconds * 1000);
    throttle.update(catchingUp, seconds * 1000);
    return throttle.partitionBytes / KB;
  };
  assert.deepEqual(
    [partitionLimitFor(1, 0), partitionLimitFor(1, 10), partitionLimitFor(1, 29), partitionLimitFor(1, 60)],
    [256, 512, 1024, 16384],
  );
  partitionLimitFor(0, 61);
  assert.equal(partitionLimitFor(1, 62), 256, "a new catch-up starts with the initial limit");
});
