import assert from "node:assert/strict";
import { test } from "node:test";
import { toClusterFaults } from "./faults.ts";

test("a request fault keeps its broker, client and count for each of its APIs", () => {
  const fault = { type: "delay", errorCode: 0, ms: 5, clientId: "shop", times: 3 };
  assert.deepEqual(
    toClusterFaults({ type: "delay", api: ["Produce", "Fetch"], ms: 5, broker: 2, clientId: "shop", times: 3 }),
    [0, 1].map((apiKey) => ({ kind: "requests", broker: 2, fault: { ...fault, apiKey } })),
  );
});
