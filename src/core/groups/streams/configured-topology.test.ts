import assert from "node:assert/strict";
import { test } from "node:test";
import type { TopicsImage } from "../../metadata/image.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { Rejection } from "../modern/rejection.ts";
import { configureTopology } from "./configured-topology.ts";

const IMAGE = { byName: new Map([["wide", { partitions: new Array(1000) }]]) } as unknown as TopicsImage;

function configure(readers: number) {
  const subtopologies = Array.from({ length: readers }, (_, index) => ({
    subtopologyId: String(index),
    sourceTopics: ["wide"],
    sourceTopicRegex: [],
    stateChangelogTopics: [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
  }));
  return configureTopology({ epoch: 0, subtopologies }, IMAGE);
}

test("a topology with more than 100,000 tasks is rejected before any is assigned", () => {
  assert.ok(!(configure(100) instanceof Rejection));
  const message = "The topology has 101000 tasks, but at most 100000 are allowed.";
  assert.deepEqual(configure(101), new Rejection(ErrorCode.STREAMS_INVALID_TOPOLOGY, message));
});
