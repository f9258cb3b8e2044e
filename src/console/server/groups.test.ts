import assert from "node:assert/strict";
import { test } from "node:test";
import { describeReset, parseReset } from "./groups.ts";
import { FieldFailure } from "./routes/request-fields.ts";

test("a reset request is validated field by field and defaults to a dry run", () => {
  assert.deepEqual(parseReset({ to: "shift", value: -3, dryRun: false }), { to: "shift", value: -3, dryRun: false });
  assert.deepEqual(parseReset({ to: "latest" }), { to: "latest", value: 0, dryRun: true });
  const only = { topic: "orders", partition: 2 };
  assert.deepEqual(parseReset({ to: "latest", only }), { to: "latest", value: 0, dryRun: true, only });
  const wrong = [
    [{ to: "latest", only: { topic: "orders", partition: "2" } }, "only", /not \{"topic":"orders","partition":"2"\}/],
    [{ to: "nowhere" }, "to", /Unknown reset target: "nowhere"/],
    [{ to: "offset", value: 1.5 }, "value", /whole number/],
    [{ to: "offset", value: "7" }, "value", /whole number/],
    [{ to: "offset", value: -1 }, "value", /not be negative/],
    // An invalid date becomes null in JSON.
    [{ to: "time", value: null }, "value", /date and time/],
  ] as const;
  for (const [body, field, message] of wrong) {
    assert.throws(
      () => parseReset(body),
      (error) => error instanceof FieldFailure && error.field === field && message.test(error.message),
    );
  }
});

test("the description of a reset lists every previous offset", () => {
  const plan = [0, 1, 2, 3, 4].map((partition) => ({
    topic: "orders",
    partition,
    committed: 5,
    start: 0,
    end: 9,
    lag: 4,
    target: partition,
  }));
  assert.equal(
    describeReset("readers", { plan, done: true }),
    "reset the offsets of group readers: orders-0 from 5 to 0, orders-1 from 5 to 1, orders-2 from 5 to 2, orders-3 from 5 to 3, orders-4 from 5 to 4",
  );
});
