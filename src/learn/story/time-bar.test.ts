import assert from "node:assert/strict";
import { test } from "node:test";
import type { MarkKind } from "./play.ts";
import { timeBarPoints } from "./time-bar.ts";

function labels(...marks: (readonly [MarkKind, number, number])[]): string[] {
  const points = timeBarPoints(
    marks.map(([kind, broker, ms]) => ({ kind, broker, atNs: ms * 1e6 })),
    100e6,
  );
  return points.map(({ says, time }) => `${says} ${time}`.trim());
}

test("a label on the time bar names the broker, and separates it from the time", () => {
  assert.deepEqual(labels(["sent", 1, 0], ["has", 1, 26], ["fetches", 2, 40], ["has", 2, 60], ["yes", -1, 100]), [
    "Received",
    "Broker 1: 26 ms",
    "Broker 2: 60 ms",
    "Acknowledged: 100 ms",
  ]);
});

test("a label that would overlap another is left out, unless it is the first or the last", () => {
  assert.deepEqual(labels(["killed", 1, 0], ["noticed", 1, 78], ["leads", 2, 100]), [
    "Broker 1 is down",
    "",
    "Broker 2 is leader: 100 ms",
  ]);
});

test("simultaneous events get separate points, and brokers that died together share a label", () => {
  const marks = [1, 2, 3].map((broker) => ({ kind: "has" as const, broker, atNs: 100 }));
  assert.deepEqual(
    timeBarPoints(marks, 100, 3).map(({ at }) => at),
    [94, 97, 100],
  );
  assert.deepEqual(labels(["killed", 3, 0], ["killed", 1, 1], ["killed", 2, 2]), ["Brokers 1, 2 and 3 are down"]);
});
