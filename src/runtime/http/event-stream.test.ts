import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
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

test("a watcher that resumes after the events were discarded gets a gap and then the new events", () => {
  // These ids are before, at and after the last event that was recorded.
  for (const lastId of ["0", "2", "99"]) {
    const ports = new TestPorts();
    const feed = new EventFeed();
    const stream = new EventStream(feed, ports.timers, machineClock);
    const event = { kind: "fenced", broker: 1 } as const;
    stream.onEvent(event);
    stream.onEvent(event);
    ports.advance(6_000);
    const chunks: string[] = [];
    const response = Object.assign(new EventEmitter(), {
      writeHead: () => undefined,
      write: (text: string) => chunks.push(text),
      destroy: () => undefined,
    });
    const request = { headers: { "last-event-id": lastId } };
    stream.serve(request as unknown as IncomingMessage, response as unknown as ServerResponse, "clock");
    stream.onEvent(event);
    assert.deepEqual(chunks.join("").match(/(?<=^event: ).*/gm), ["gap", "fenced"], lastId);
    stream.close();
  }
});
