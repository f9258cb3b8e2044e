import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsoleEvent } from "../../console/event.ts";
import { buildGroupStates, currentPhase, PROTOCOLS_TOPIC } from "./protocols.ts";

test("a consumer failure resets the lesson and shows the reason", () => {
  const detail = { protocol: "consumer", group: "g", name: "Ben", state: "failed", partitions: "" };
  const cause = "No broker is running.";
  const event: ConsoleEvent = { seq: 1, tNs: 0, broker: -1, kind: "program", topic: PROTOCOLS_TOPIC, cause, detail };
  const sides = buildGroupStates([event]);
  assert.equal(currentPhase(sides), "before");
  assert.equal(sides[1].problem, "Ben failed: No broker is running.");
  assert.equal(
    currentPhase(buildGroupStates([event, { ...event, detail: { ...detail, group: "h", state: "assigned" } }])),
    "joining",
  );
});
