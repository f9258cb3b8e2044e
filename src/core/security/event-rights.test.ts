import assert from "node:assert/strict";
import { test } from "node:test";
import { EVENT_KINDS } from "../base/events.ts";
import { rightsForEvent } from "./event-rights.ts";

const needsOf = (event: Parameters<typeof rightsForEvent>[0]): string[] | undefined =>
  rightsForEvent(event)?.map(({ operation, type, name }) => `${operation} ${type} ${name ?? ""}`.trim());

test("a transaction's event needs a right on each of its topics", () => {
  assert.deepEqual(
    needsOf({ kind: "transaction", detail: { transactionalId: "till", partitions: "a-b-0,a-b-1,c-0" } }),
    ["describe transactional-id till", "describe topic a-b", "describe topic c"],
  );
});

test("an event is hidden if its kind has no rule, or if it does not name its resource", () => {
  assert.equal(needsOf({ kind: "process", topic: "orders" }), undefined);
  assert.equal(needsOf({ kind: "group" }), undefined);
});

test("every kind of the brokers' events has a rule", () => {
  for (const kind of EVENT_KINDS)
    assert.ok(needsOf({ kind, topic: "orders" })?.includes("describe topic orders"), kind);
});

test("only operators see an application's client id, and only readers why its records were rejected", () => {
  const needs = (kind: string, client: string) => needsOf({ kind, topic: "orders", detail: { client } });
  assert.deepEqual(needs("acknowledged", "holdfast-trace-0123abcd"), ["describe topic orders"]);
  assert.deepEqual(needs("refused", "till"), ["describe topic orders", "describe cluster", "read topic orders"]);
});
