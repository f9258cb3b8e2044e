import assert from "node:assert/strict";
import { test } from "node:test";
import { throttleReporter } from "./throttle-notes.ts";

test("throttling is reported once it is noticeable, and then for every ten seconds of waiting", () => {
  const notes: string[] = [];
  const report = throttleReporter((text) => notes.push(text));
  for (const ms of [200, 400, 4000, 4000, 19_600, null]) report({ broker: "kafka:9092", api: "Produce", ms });
  const reason = "Throttled by broker kafka:9092, because Produce requests exceed a quota.";
  assert.deepEqual(notes, [`${reason} Waiting for 400 ms.`, `${reason} Waiting for 20 s.`, `${reason} Waiting.`]);
});
