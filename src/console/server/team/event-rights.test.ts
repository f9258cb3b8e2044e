import assert from "node:assert/strict";
import { test } from "node:test";
import { rightText } from "../../../admin/access/rights.ts";
import type { ConsoleEvent } from "../../event.ts";
import { rightsForEvent } from "./event-rights.ts";

const needsOf = (event: Omit<ConsoleEvent, "seq" | "tNs" | "broker">): string[] | undefined =>
  rightsForEvent({ seq: 1, tNs: 0, broker: 1, ...event })?.map(rightText);

test("a transaction's event needs a right on each of its topics", () => {
  assert.deepEqual(
    needsOf({ kind: "transaction", detail: { transactionalId: "till", partitions: "a-b-0,a-b-1,c-0" } }),
    ["Describe on transactional id till", "Describe on topic a-b", "Describe on topic c"],
  );
});

test("an event is hidden if its kind has no rule, or if it does not name its resource", () => {
  assert.equal(needsOf({ kind: "appended", topic: "orders" }), undefined);
  assert.equal(needsOf({ kind: "group" }), undefined);
});
