import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { test } from "node:test";
import { EventFeed } from "../../core/base/events.ts";
import { TestPorts } from "../../core/storage/testing/ports.ts";
import { machineClock } from "./event-clock.ts";
import { EventStream, type TrafficChoice } from "./event-stream.ts";

test("without watchers, a broker keeps its startup traffic for a few seconds and then records only changes", () => {
  const ports = new TestPorts();
  const feed = new EventFeed();
  const stream = new EventStream(feed, ports.timers, machineClock);
  ports.advance(2_000);
  assert.equal(feed.wantsTraffic, true, "watchers of the previous run may still reconnect");
  ports.advance(4_000);
  assert.deepEqual([feed.active, feed.wantsTraffic], [true, false]);
  stream.close();
});

const APPEND = { kind: "appended" } as const;

/** Connects a watcher. `kinds` returns the kinds of the events that it has received. */
function watch(stream: EventStream, lastId: string, traffic: TrafficChoice) {
  const chunks: string[] = [];
  const response = Object.assign(new EventEmitter(), {
    writeHead: () => undefined,
    write: (text: string) => chunks.push(text),
    destroy: () => undefined,
  });
  const request = { headers: { "last-event-id": lastId } };
  stream.serve(request as unknown as IncomingMessage, response as unknown as ServerResponse, "clock", traffic);
  return { kinds: () => chunks.join("").match(/(?<=^event: ).*/gm) ?? [], leave: () => response.emit("close") };
}

function start() {
  const ports = new TestPorts();
  const feed = new EventFeed();
  return { ports, feed, stream: new EventStream(feed, ports.timers, machineClock) };
}

test("a watcher that resumes after the traffic was discarded gets a gap and then the new events", () => {
  // These ids are before, at and after the last event that was recorded.
  for (const lastId of ["0", "2", "99"]) {
    const { ports, feed, stream } = start();
    feed.emit(APPEND);
    feed.emit(APPEND);
    ports.advance(6_000);
    const watcher = watch(stream, lastId, "all");
    feed.emit({ kind: "fenced" });
    assert.deepEqual(watcher.kinds(), ["gap", "fenced"], lastId);
    stream.close();
  }
});

test("changes are kept without a watcher, and traffic does not displace them", () => {
  const { ports, feed, stream } = start();
  feed.emit({ kind: "topic" });
  for (let i = 0; i < 10_000; i++) feed.emit(APPEND);
  const early = watch(stream, "0", "new");
  feed.emit(APPEND);
  assert.deepEqual(early.kinds(), ["topic", "appended"]);
  const late = watch(stream, "0", "none");
  early.leave();
  ports.advance(61_000);
  assert.equal(feed.wantsTraffic, false, "a watcher of changes does not keep the traffic on");
  feed.emit({ kind: "leader" });
  feed.emit({ kind: "transaction", detail: { state: "PrepareCommit" } });
  feed.emit({ kind: "transaction", detail: { state: "PrepareAbort" } });
  assert.deepEqual(late.kinds(), ["topic", "leader", "transaction"]);
  assert.deepEqual(watch(stream, "1", "all").kinds(), ["gap", "leader", "transaction"]);
  stream.close();
});

test("the number of kept changes is limited, and a watcher learns that older ones are missing", () => {
  const { feed, stream } = start();
  for (let i = 0; i < 30_000; i++) feed.emit({ kind: "isr" });
  const [first, ...rest] = watch(stream, "0", "none").kinds();
  assert.equal(first, "gap");
  assert.ok(rest.length >= 4096 && rest.length <= 8192, String(rest.length));
  stream.close();
});
