import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsoleEvent } from "./event.ts";
import { EventHistory, MAX_EVENTS_PER_KIND } from "./event-history.ts";

function historyOf(events: readonly Omit<ConsoleEvent, "seq" | "tNs" | "broker">[]): EventHistory {
  const history = new EventHistory();
  for (const [at, event] of events.entries()) history.add({ ...event, seq: at + 1, tNs: at, broker: 1 });
  return history;
}

test("a group that keeps rebalancing does not displace an election", () => {
  const history = historyOf([{ kind: "leader" }, ...Array(5 * MAX_EVENTS_PER_KIND).fill({ kind: "group" })]);
  assert.equal(history.all.length, MAX_EVENTS_PER_KIND + 1);
  assert.equal(history.all[0].kind, "leader");
  assert.equal(history.lastDropped, history.all[1].seq - 1);
});

test("a new topic is one event, and so is each partition that is added later", () => {
  const created = (partition: number) =>
    (["leader", "isr"] as const).map((kind) => ({ kind, topic: "a", partition, cause: "the partition was created" }));
  const topic = { kind: "topic", topic: "a", cause: "created", detail: { partitions: 2 } } as const;
  const { all } = historyOf([{ kind: "feed" }, topic, ...[0, 1, 2].flatMap(created), { kind: "appended" }]);
  assert.deepEqual(
    all.map(({ kind, partition }) => `${kind} ${partition}`),
    ["topic undefined", "leader 2"],
  );
});
