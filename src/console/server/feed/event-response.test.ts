import assert from "node:assert/strict";
import { test } from "node:test";
import type { Context } from "hono";
import { eventStream } from "./event-response.ts";
import type { ConsoleFeed } from "./feed.ts";

/**
 * Returns the number of the event after which a stream with this query starts. The console's newest
 * event is number 9 of run `b`.
 */
async function startOf(query: Record<string, string>, lastEventId?: string): Promise<number> {
  let begin = Number.NaN;
  const feed = {
    run: "b",
    newest: 9,
    hello: () => ({}),
    watch: (since: number) => {
      begin = since;
      return () => undefined;
    },
  };
  const req = {
    query: (name: string) => query[name],
    header: (name: string) => (name === "last-event-id" ? lastEventId : undefined),
  };
  const response = eventStream({ req } as unknown as Context, feed as unknown as ConsoleFeed);
  await response.body?.cancel();
  return begin;
}

test("an event stream resumes after the page's last event unless the console was restarted", async () => {
  assert.equal(await startOf({}), 9);
  assert.equal(await startOf({ since: "0" }), 0);
  assert.equal(await startOf({ since: "0" }, "7.b"), 7);
  // A negative number comes before all events, so the feed reports that some events may be missing.
  assert.equal(await startOf({ since: "0" }, "7.a"), -1);
  assert.equal(await startOf({ since: "0" }, "nonsense"), -1);
});
