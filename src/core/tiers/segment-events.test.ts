import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../base/random.ts";
import { RemoteSegments } from "./remote-segments.ts";
import { decodeSegmentEvent, encodeSegmentEvent, metadataPartitionOf, type SegmentEvent } from "./segment-events.ts";

const PARTITION = { topic: "t", topicId: "pn68DhVGTvOKHqBYX41cBQ", partition: 0 };
const COMMON = { ...PARTITION, id: "c2ltdWxhdGVkLWNsdXN0ZA", brokerId: 1, eventTimestamp: 5 };
const EPOCHS = [
  { epoch: 2, startOffset: 10 },
  { epoch: 4, startOffset: 15 },
];
const STARTED: SegmentEvent = {
  ...COMMON,
  state: 0,
  metadataOffset: 77,
  checksums: [],
  added: {
    ...COMMON,
    startOffset: 10,
    endOffset: 19,
    sizeBytes: 900,
    maxTimestamp: 3,
    epochs: EPOCHS,
    hasAborts: false,
  },
};

function update(state: number): SegmentEvent {
  return { ...STARTED, state, added: null, checksums: [1, -1] };
}

test("a partition's events go to the same metadata partition as in Apache Kafka", () => {
  assert.deepEqual(
    [0, 1, 2].map((partition) => metadataPartitionOf({ ...PARTITION, partition }, 50)),
    [34, 34, 32],
  );
});

test("events survive encoding, and damaged ones never throw", () => {
  const random = new SeededRandom(1);
  for (const event of [STARTED, update(1)]) {
    const record = encodeSegmentEvent(event);
    assert.deepEqual(decodeSegmentEvent(record), event);
    const original = record.value as Uint8Array;
    for (let trial = 0; trial < 1000; trial++) {
      const value = original.slice(0, trial % 2 === 0 ? original.length : random.below(original.length));
      value[random.below(value.length + 1)] = random.below(256);
      const decoded = decodeSegmentEvent({ ...record, value });
      if (decoded !== null) new RemoteSegments(decoded).apply(decoded);
    }
  }
});

test("only a finished segment is readable, whatever events repeat or arrive late", () => {
  const isReadable = (...states: number[]): boolean => {
    const segments = new RemoteSegments(PARTITION);
    for (const state of states) segments.apply(state === 0 ? STARTED : update(state));
    assert.equal(segments.find(2, 15), null);
    return segments.find(4, 15)?.to === 20;
  };
  for (const states of [
    [0, 1],
    [0, 0, 1, 1, 0],
    [0, 1, 3],
  ])
    assert.ok(isReadable(...states), String(states));
  for (const states of [[0], [1], [0, 2, 1], [0, 1, 2, 1], [0, 1, 2, 3, 1]])
    assert.ok(!isReadable(...states), String(states));
});
