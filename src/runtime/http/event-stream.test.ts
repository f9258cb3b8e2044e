import assert from "node:assert/strict";
import { test } from "node:test";
import { EventFeed } from "../../core/base/events.js";
import { TestPorts } from "../../core/storage/testing/ports.js";
import { machineClock } from "./event-clock.js";
import { EventStream } from "./event-stream.js";

test("without watchers, a broker keeps its startup events for a few seconds and then stops recording", () => {
  const ports = new TestPorts();
  const feed = new EventFeed();
  const stream = new EventStream(feed, ports.timers, machineClock);
  ports.advance(2_000);
  assert.equal(feed.active, true, "watchers of the previous run may still reconnect");
  ports.advance(4_000);
  assert.equal(feed.active, false);
  stream.close();
});
