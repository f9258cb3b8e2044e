import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { DeferredEventQueue } from "./deferred-event-queue.ts";

test("the queue completes operations in order, and keeps no reference to them", () => {
  const queue = new DeferredEventQueue();
  const completed: number[] = [];
  for (const end of [1, 2, 3, 4, 5]) queue.add(end, 0, { onCommitted: () => completed.push(end), onFailed() {} });
  queue.complete(5);
  assert.deepEqual(completed, [1, 2, 3, 4, 5]);
  assert.doesNotMatch(inspect(queue, { depth: null }), /onCommitted/);
});
