import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsoleEvent } from "../../console/event.ts";
import { sceneEndAfter, slowdownFactor } from "./pace.ts";

test("only scenes shorter than a second are stretched to a few seconds", () => {
  assert.deepEqual([0.4, 3.5, 53, 900, 1000, 20_000].map(slowdownFactor), [10_000, 1000, 100, 5, 1, 1]);
  for (let ms = 0.3; ms < 1000; ms *= 1.3) {
    const shownMs = ms * slowdownFactor(ms);
    assert.ok(shownMs >= 3000 && shownMs <= 7500, `${ms} ms are shown for ${shownMs} ms`);
  }
});

const event = (kind: ConsoleEvent["kind"], more: Partial<ConsoleEvent>): ConsoleEvent => ({
  topic: "t",
  partition: 0,
  seq: 1,
  tNs: 0,
  broker: 1,
  ...more,
  kind,
});

test("slow playback lasts until a message is acknowledged or a dead leader is replaced", () => {
  const shown = { topic: "t", partition: 0, leader: 1 };
  const isEnd = sceneEndAfter(event("produce-received", { detail: { client: "me" } }), shown);
  assert.equal(isEnd?.(event("acknowledged", { detail: { client: "another" } })), false);
  assert.equal(isEnd?.(event("acknowledged", { detail: { client: "me" } })), true);
  assert.equal(isEnd?.(event("refused", { detail: { client: "me" } })), true);
  const killed = { topic: undefined, partition: undefined, detail: { state: "killed" } };
  const isElected = sceneEndAfter(event("process", killed), shown);
  assert.equal(isElected?.(event("leader", { leader: -1 })), false);
  assert.equal(isElected?.(event("leader", { leader: 2, partition: 5 })), false);
  assert.equal(isElected?.(event("leader", { leader: 2 })), true);
  assert.equal(sceneEndAfter(event("process", { ...killed, broker: 2 }), shown), null);
  assert.equal(sceneEndAfter(event("process", { detail: { state: "running" } }), shown), null);
});
