import assert from "node:assert/strict";
import { test } from "node:test";
import { ControllerState } from "../../core/metadata/controller/state.ts";
import { MetadataDelta } from "../../core/metadata/delta.ts";
import { emptyImage, type MetadataImage } from "../../core/metadata/image.ts";
import type { SimNode } from "../sim-node.ts";
import type { ControllerProbe, LogProbe } from "./probes.ts";
import { ReplayChecker } from "./replay-checker.ts";

const nodes = [1, 2].map((id) => ({ id }) as SimNode);

function imageWith(value: string): MetadataImage {
  const delta = new MetadataDelta(emptyImage());
  delta.replay({
    kind: "ConfigRecord",
    version: 0,
    value: { resourceType: 2, resourceName: "t", name: "retention.ms", value },
  });
  return delta.apply(7, 1);
}

test("different images at the same offset break invariant 24", () => {
  const checker = new ReplayChecker();
  for (const node of nodes) checker.onStarting(node);
  checker.onImage(nodes[0], imageWith("1"));
  checker.onImage(nodes[1], imageWith("1"));
  assert.equal(checker.compared, 1);
  assert.throws(() => checker.onImage(nodes[1], imageWith("2")), { invariant: 24, message: /different configs/ });
});

test("a mismatch between controller state and the log breaks invariant 24 only if all records are committed", () => {
  const checker = new ReplayChecker();
  const image = imageWith("1");
  const controller = (other: MetadataImage): ControllerProbe => ({ state: new ControllerState(other), stateOffset: 7 });
  assert.equal(checker.compareController(1, controller(image), image), true);
  assert.equal(checker.compareController(1, { ...controller(imageWith("2")), stateOffset: 8 }, image), false);
  assert.equal(checker.compareController(1, { state: null, stateOffset: 7 }, image), false);
  assert.throws(() => checker.compareController(1, controller(imageWith("2")), image), {
    invariant: 24,
    message: /node 1 differs in configs/,
  });
});

function logOf(lastSequence: number, logStartOffset = 0): LogProbe {
  const entries = [
    { producerId: 5, epoch: 0, lastSequence: 3, lastOffset: 2 },
    { producerId: 9, epoch: 0, lastSequence, lastOffset: 8 },
  ];
  return {
    topic: "t",
    partition: 0,
    topicId: "",
    logStartOffset,
    localLogStartOffset: logStartOffset,
    appendEndOffset: 9,
    logEndOffset: 9,
    recovery: { journalBytes: 0 },
    durableOffset: 9,
    damage: null,
    directory: "/data/t-0",
    highWatermark: 0,
    holes: { all: [] },
    segments: { all: [] },
    latestEpoch: 1,
    producers: { producers: () => entries.filter(({ lastOffset }) => lastOffset >= logStartOffset) },
  };
}

test("replicas with the same log end offset must have the same producer state for their retained records", () => {
  const checker = new ReplayChecker();
  const compare = (a: LogProbe, b: LogProbe, compactedBelow = 0): void =>
    checker.compareProducers(
      "t-0",
      [
        { nodeId: 1, log: a },
        { nodeId: 2, log: b },
      ],
      compactedBelow,
    );
  const end = logOf(4).appendEndOffset;
  compare(logOf(4), logOf(3), end + 1);
  assert.throws(() => compare(logOf(4), logOf(3), end), { invariant: 24 });
  compare(logOf(4), logOf(4));
  compare(logOf(4), logOf(4, 5));
  assert.throws(() => compare(logOf(4), logOf(3)), { invariant: 24, message: /producer states differ/ });
});
