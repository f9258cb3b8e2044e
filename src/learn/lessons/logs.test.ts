import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsoleEvent } from "../../console/event.ts";
import { Logs } from "./logs.ts";

test("each broker's log tracks leader epochs through appends, replication and truncation", () => {
  const logs = new Logs("t", [1, 2]);
  let seq = 0;
  const emit = (broker: number, kind: ConsoleEvent["kind"], more: Partial<ConsoleEvent> = {}): void =>
    logs.apply({ seq: ++seq, tNs: seq, topic: "t", partition: 0, ...more, broker, kind });
  const send = (value: string): void => emit(-1, "run", { detail: { value } });
  const shown = (broker: number): string =>
    (logs.byBroker.get(broker)?.cells ?? []).map(({ text, epoch }) => `${text}${epoch}`).join(" ");

  emit(1, "topic", { cause: "created" });
  send("a");
  emit(1, "appended", { offset: 0, epoch: 0, detail: { records: 1 } });
  emit(2, "replica-appended", { offset: 1, epoch: 0, leader: 1, detail: { from: 0 } });
  for (const broker of [1, 2]) emit(broker, "high-watermark", { hw: 1, leader: 1 });
  send("b");
  emit(1, "appended", { offset: 1, epoch: 0, detail: { records: 1 } });
  assert.deepEqual([shown(1), shown(2)], ["a0 b0", "a0"]);
  assert.equal(logs.byBroker.get(1)?.highWatermark, 1);

  // Broker 2 became leader in the meantime, so this message goes to its log.
  send("c");
  emit(2, "appended", { offset: 1, epoch: 1, detail: { records: 1 } });
  emit(1, "truncated", { offset: 1, epoch: 1, leader: 2 });
  emit(1, "replica-appended", { offset: 2, epoch: 1, leader: 2, detail: { from: 1 } });
  assert.deepEqual([shown(1), shown(2)], ["a0 c1", "a0 c1"]);

  emit(1, "appended", { topic: "other", offset: 0 });
  emit(1, "topic", { cause: "deleted" });
  assert.deepEqual([shown(1), logs.byBroker.get(1)?.highWatermark], ["", 0]);
});
