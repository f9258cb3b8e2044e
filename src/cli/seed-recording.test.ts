import assert from "node:assert/strict";
import { test } from "node:test";
import type { BrokerEvent } from "../core/base/events.ts";
import { Play } from "../learn/story/play.ts";
import { parseRun } from "../learn/story/run-file.ts";
import { Story } from "../learn/story/story.ts";
import { buildPageTexts } from "../learn/story/telling.ts";
import { Violation } from "../sim/checkers/violation.ts";
import type { SimNode } from "../sim/sim-node.ts";
import { SeedRecording } from "./seed-recording.ts";

test("the recording of a simulated run follows one record up to the violated invariant", () => {
  const recording = new SeedRecording(7);
  const nodes = [1, 2, 3].map((id) => ({ id }) as SimNode);
  let us = 0;
  const emit = (broker: number, event: BrokerEvent): void =>
    recording.onEvent(++us, nodes[broker - 1], { topic: "orders", partition: 2, ...event });
  const detail = { client: "producer-1", bytes: 40, acks: -1 };
  for (const node of nodes) recording.onStarted(us, node);
  // Every broker reports committed changes, and the recording must contain each only once.
  for (const { id } of nodes) emit(id, { kind: "leader", leader: 1, epoch: 0, isr: [1, 2, 3] });
  for (const offset of [0, 1]) {
    emit(1, { kind: "produce-received", detail });
    emit(1, { kind: "appended", offset, detail: { records: 1 } });
    emit(2, { kind: "replica-appended", offset: offset + 1, detail: { from: offset } });
    emit(1, { kind: "high-watermark", hw: offset + 1, leader: 1 });
    emit(1, { kind: "acknowledged", offset, detail });
  }
  recording.onStopped(++us, nodes[0], "crashed");
  const violation = new Violation(4, "orders-2: the committed record at 1 is on no broker", "orders-2", 1);
  const run = parseRun(JSON.stringify(recording.toSavedRun(violation)));
  assert.equal(run.events.filter(({ kind }) => kind === "leader").length, 1);
  assert.equal(run.events.at(-1)?.kind, "violation");
  const story = new Story(run.base, run.topic, run.partition);
  for (const event of run.events) story.apply(event);
  assert.equal(story.run?.offset, 1);
  assert.match(
    story.transcript.at(-1)?.text ?? "",
    /An invariant was violated here: invariant 4 .*committed record at 1/,
  );
  const { heading, why } = buildPageTexts(new Play(-1), story, run.base);
  assert.equal(heading, "An invariant was violated here: every acknowledged record exists on some broker.");
  assert.equal(why, "Details: orders-2: the committed record at 1 is on no broker.");
});
