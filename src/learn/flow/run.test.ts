import assert from "node:assert/strict";
import { test } from "node:test";
import { readRunLink, SAFE_SETTINGS, withSetting } from "./run.ts";

test("fewer brokers lower the settings that no longer fit", () => {
  const settings = withSetting({ ...SAFE_SETTINGS, racks: 3 }, "brokers", 1);
  assert.deepEqual(settings, { brokers: 1, partitions: 3, replicas: 1, acks: -1, minInsync: 1, racks: 0 });
});

test("a damaged link is rejected with the part, its value and what is allowed", () => {
  for (const [text, error] of [
    ["0.1.0_0_1_3.3.3", /has 4 parts instead of 7/],
    ["0.1.0_0_1_3.3.4.-1.2.0__5_h", /replicas is "4", but must be one of 1, 2, 3\./],
    ["0.1.0_0_1_3.3.3.-1.2.0__99999_h", /time is "99999", but must be a whole number from 0 to 18000/],
    ["0.1.0_0_1_3.3.3.-1.2.0_1-burn-1_5_h", /action is "burn"/],
    ["0.1.0_0_1_3.3.3.-1.2.0_1-kill-A_5_h", /target of "kill" is "A"/],
    ["0.1.0_0_1_3.3.3.-1.2.0_3-kill-1.2-kill-2_5_h", /time of an action is "2", .* from 3 to 5/],
    ["0.1.0_0_1_3.3.3.-1.2.0_1-wipe-1.2-wipe-2_5_h", /wipes twice/],
  ] as const)
    assert.throws(() => readRunLink(text), error);
});
