import assert from "node:assert/strict";
import { test } from "node:test";
import { THIS_PROCESS } from "../../../admin/client/this-process.ts";
import { runProducer } from "../../../learn/server/story-actions.ts";
import type { PartitionView } from "../../event.ts";
import type { Target } from "../target.ts";
import type { ConsoleFeed, ReportedEvent } from "./feed.ts";
import type { ClusterView } from "./protocol-changes.ts";
import { ProtocolWatch } from "./protocol-watch.ts";

const PLACE = { topic: "orders", partition: 2 };
const VIEW: PartitionView = {
  ...PLACE,
  leader: 1,
  epoch: 4,
  replicas: [1, 2],
  isr: [1, 2],
  elr: [],
  start: 0,
  highWatermark: 7,
  ends: { 1: 7, 2: 7 },
  minInsync: 1,
};

/** A fake cluster that responds to every request with the current state. */
class FakeTarget {
  readonly runtime = THIS_PROCESS;
  view = VIEW;

  ask(): Promise<ClusterView & PartitionView> {
    return Promise.resolve({ brokers: [1, 2], partitions: new Map(), ...this.view });
  }
}

test("a record that arrives after a partition was read is reported as a change", async (context) => {
  // The watch's own timer does not keep a process running.
  const keepAlive = setInterval(() => undefined, 1000);
  context.after(() => clearInterval(keepAlive));
  const target = new FakeTarget();
  const events: ReportedEvent[] = [];
  let onNews = (): void => undefined;
  const news = new Promise<void>((resolve) => {
    onNews = resolve;
  });
  const publish = (event: ReportedEvent): void => {
    if (events.push(event) === 3) onNews();
  };
  const watch = new ProtocolWatch(target as unknown as Target, publish, 1);
  await watch.lookAt(PLACE);
  assert.deepEqual(events, []);
  target.view = { ...VIEW, highWatermark: 8, ends: { 1: 8, 2: 8 } };
  watch.watch([PLACE]);
  await news;
  watch.close();
  assert.deepEqual(
    events.map(({ kind, broker, offset }) => `${kind} ${broker} ${offset}`),
    ["appended 1 7", "replica-appended 2 8", "high-watermark 1 8"],
  );
});

test("without broker events, the console reads a partition's state before producing to it", async () => {
  const order: string[] = [];
  let onLooked = (): void => undefined;
  const feed = {
    source: "protocol",
    lookAt: ({ topic, partition }: typeof PLACE) => {
      order.push(`look at ${topic}-${partition}`);
      return new Promise<void>((resolve) => {
        onLooked = () => {
          order.push("looked");
          resolve();
        };
      });
    },
    add: ({ kind }: ReportedEvent) => order.push(kind),
    awaitLeader: async () => void order.push("await leader"),
    compareClocks: () => Promise.resolve(),
  } as unknown as ConsoleFeed;
  const target = {
    runtime: THIS_PROCESS,
    recordPorts: () => Promise.resolve({ digest: { crc32c: () => 7 } }),
    as: () => {
      order.push("send");
      return Promise.resolve({ offset: 7, leader: 1, attempts: 1 });
    },
  } as unknown as Target;
  const running = runProducer(target, feed, { ...PLACE, run: "r", value: "v", key: null, acks: 1 });
  await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual(order, ["look at orders-2"]);
  onLooked();
  await running;
  assert.deepEqual(order.slice(0, 6), ["look at orders-2", "looked", "run", "send", "await leader", "answer"]);
});
