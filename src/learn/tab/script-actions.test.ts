import assert from "node:assert/strict";
import { test } from "node:test";
import type { Script } from "./protocol.ts";
import { actionText, affectedBroker, firstShownTime, formatVirtualTime, withBroker } from "./script-actions.ts";

const SCRIPT: Script = [
  { at: 2_000_000, path: "/api/story/topic", body: { topic: "breakdown", replicas: 3 } },
  { at: 3_000_000, path: "/api/run", body: { value: "Hello" } },
  { at: 62_345_678, path: "/api/fault", body: { verb: "kill", broker: 1 } },
  { at: 63_000_000, path: "/api/fault", body: { verb: "restart", broker: null } },
  { at: 64_000_000, path: "/api/topics/orders/config", body: { key: "retention.ms", value: "1" } },
];

test("actions and their times are described in plain words", () => {
  assert.deepEqual(SCRIPT.map(actionText), [
    "created topic breakdown",
    'sent "Hello"',
    "killed broker 1",
    "started all brokers",
    "set retention.ms to 1",
  ]);
  assert.equal(formatVirtualTime(62_345_678), "1:02.345");
});

test("playback of a run starts just before the first visible action", () => {
  assert.equal(firstShownTime(SCRIPT, 99_000_000), 2_999_999);
  assert.equal(firstShownTime(SCRIPT, 2_500_000), 2_500_000);
  assert.equal(firstShownTime(SCRIPT.slice(0, 1), 5_000_000), 5_000_000);
});

test("changing the broker targeted by one fault leaves all other actions unchanged", () => {
  assert.equal(affectedBroker(SCRIPT[1]), null);
  assert.equal(affectedBroker(SCRIPT[2]), 1);
  const other = withBroker(SCRIPT, 2, 3);
  assert.deepEqual(other[2].body, { verb: "kill", broker: 3 });
  assert.deepEqual(other.toSpliced(2, 1), SCRIPT.toSpliced(2, 1));
});
