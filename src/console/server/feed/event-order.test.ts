import assert from "node:assert/strict";
import { test } from "node:test";
import { THIS_PROCESS } from "../../../admin/client/this-process.ts";
import { EventOrder } from "./event-order.ts";

test("events from several brokers are emitted in the order in which they happened", async () => {
  const emitted: string[] = [];
  await new Promise<void>((resolve) => {
    const order = new EventOrder<{ tNs: number; what: string }>(THIS_PROCESS, ({ what }) => {
      emitted.push(what);
      if (emitted.length === 4) resolve();
    });
    // The leader's event arrives first, although its followers had the record before the leader
    // acknowledged it.
    order.add({ tNs: 5, what: "acknowledged" });
    order.add({ tNs: 2, what: "copied by 2" });
    order.add({ tNs: 1, what: "appended" });
    order.add({ tNs: 2, what: "copied by 3" });
    assert.deepEqual(emitted, []);
  });
  assert.deepEqual(emitted, ["appended", "copied by 2", "copied by 3", "acknowledged"]);
});
