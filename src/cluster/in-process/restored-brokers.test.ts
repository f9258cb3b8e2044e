import assert from "node:assert/strict";
import { test } from "node:test";
import type { InProcessBroker } from "./in-process-broker.ts";
import { removeFromGroups } from "./restored-brokers.ts";

test("the search for a group's coordinator ends when the cluster is stopped", async () => {
  const brokers = [{ removeMembers: async () => false }] as unknown as InProcessBroker[];
  let checks = 0;
  const left = removeFromGroups(brokers, new Map([["billing", ["member-1"]]]), "a test", () => {
    checks++;
    if (checks === 3) throw new Error("stopped");
  });
  await assert.rejects(left, /stopped/);
});
