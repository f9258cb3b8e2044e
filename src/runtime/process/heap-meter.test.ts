import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { heapMeter } from "./heap-meter.ts";

test("compiled code counts towards V8's limit, but does not fill the heap's share", () => {
  const [ofShare, ofV8] = [heapMeter(1).measure(), heapMeter(Number.POSITIVE_INFINITY).measure()];
  assert.equal(ofShare.limit, 1);
  assert.ok(ofV8.used - ofShare.used > 100_000, `${ofShare.used} of ${ofV8.used} bytes count`);
});

test("only a full collection is reported, because a minor one leaves old garbage", () => {
  const program = `
    import { setTimeout } from "node:timers/promises";
    import { heapMeter } from ${JSON.stringify(new URL("./heap-meter.ts", import.meta.url))};
    let reports = 0;
    heapMeter(1).onCollected(() => reports++);
    for (let left = 5; left > 0; left--) await setTimeout(0, gc({ type: "minor" }));
    process.stdout.write(String(reports));
    while (reports === 0) await setTimeout(0, gc());`;
  assert.equal(String(execFileSync(process.execPath, ["--expose-gc", "--input-type=module", "-e", program])), "0");
});
