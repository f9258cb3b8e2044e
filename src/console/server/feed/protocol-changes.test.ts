import assert from "node:assert/strict";
import { test } from "node:test";
import type { PartitionView } from "../../event.ts";
import {
  type ClusterView,
  clusterChanges,
  type PartitionSummary,
  partitionChanges,
  withKnownEnds,
} from "./protocol-changes.ts";

const VIEW: PartitionView = {
  topic: "orders",
  partition: 2,
  leader: 1,
  epoch: 4,
  replicas: [1, 2, 3],
  isr: [1, 2, 3],
  elr: [],
  start: 0,
  highWatermark: 7,
  ends: { 1: 7, 2: 7, 3: 7 },
  minInsync: 2,
};

function describeChanges(before: PartitionView, after: PartitionView): string[] {
  let changes = 0;
  return partitionChanges(before, after, () => ++changes).map(
    ({ kind, broker, offset, isr }) => `${kind} ${broker} ${offset ?? isr?.join()}`,
  );
}

test("an unchanged partition produces no events", () => {
  assert.deepEqual(describeChanges(VIEW, VIEW), []);
});

test("a new record produces events for the leader's append, the followers' appends and the high watermark", () => {
  const after = { ...VIEW, ends: { 1: 8, 2: 8, 3: 7 }, highWatermark: 8 };
  assert.deepEqual(describeChanges(VIEW, after), ["appended 1 7", "replica-appended 2 8", "high-watermark 1 8"]);
});

test("a record in a new partition is reported even if the leader's log end offset was unknown before", () => {
  const fresh = { ...VIEW, epoch: 0, start: -1, highWatermark: -1, ends: {} };
  const after = { ...VIEW, epoch: 0, highWatermark: 1, ends: { 1: 1, 2: 1 } };
  assert.deepEqual(describeChanges(fresh, after), ["appended 1 0", "replica-appended 2 1", "high-watermark 1 1"]);
  const silent = { ...VIEW, ends: { 2: 7, 3: 7 } };
  const back = { ...VIEW, highWatermark: 8, ends: { 1: 8, 2: 7, 3: 7 } };
  assert.deepEqual(describeChanges(silent, back), ["appended 1 7", "high-watermark 1 8"]);
  // If the previous end offset of an existing log is unknown, the new records cannot be identified.
  const unknown = { ...VIEW, start: -1, highWatermark: -1, ends: {} };
  assert.deepEqual(
    describeChanges(unknown, VIEW).filter((each) => each.startsWith("appended")),
    [],
  );
});

test("a failover produces events for the new leader and the smaller ISR", () => {
  const after = { ...VIEW, leader: 2, epoch: 5, isr: [2, 3], ends: { 2: 7, 3: 7 } };
  assert.deepEqual(describeChanges(VIEW, after), ["leader 2 2,3", "isr 2 2,3"]);
});

test("a returning replica's truncation and catch-up are reported", () => {
  const gone = withKnownEnds(VIEW, {
    ...VIEW,
    leader: 2,
    epoch: 5,
    isr: [2, 3],
    ends: { 2: 9, 3: 9 },
    highWatermark: 9,
  });
  assert.equal(gone.ends[1], 7);
  const back = withKnownEnds(gone, { ...gone, ends: { 1: 6, 2: 9, 3: 9 } });
  assert.deepEqual(describeChanges(gone, back), ["truncated 1 6"]);
  const whole = { ...back, isr: [2, 3, 1], ends: { 1: 9, 2: 9, 3: 9 } };
  assert.deepEqual(describeChanges(back, whole), ["replica-appended 1 9", "isr 2 2,3,1", "caught-up 1 9"]);
});

test("changes to brokers, topics and unwatched partitions are reported", () => {
  const place = (topic: string, leader: number, replicas = [1, 2]): [string, PartitionSummary] => [
    `${topic}-0`,
    { topic, partition: 0, leader, epoch: leader, isr: [1, 2], replicas },
  ];
  const before: ClusterView = { brokers: [1, 2], partitions: new Map([place("a", 1), place("b", 1), place("c", 1)]) };
  const after: ClusterView = {
    brokers: [2, 3],
    partitions: new Map([place("a", 2), place("b", 2, [2, 3]), place("d", 1)]),
  };
  const events = clusterChanges(before, after, new Set(["b-0"]));
  assert.deepEqual(
    events.map(({ kind, topic, peer, cause }) => [kind, topic ?? peer, cause].filter((each) => each !== undefined)),
    [
      ["fenced", 1, "the cluster's metadata no longer lists it"],
      ["unfenced", 3],
      ["topic", "c", "deleted"],
      ["topic", "d", "created"],
      ["leader", "a"],
      ["move", "b", "replicas changed"],
    ],
  );
});

test("the work of comparing two views grows linearly with the number of topics", () => {
  const countReads = (topics: number): number => {
    let reads = 0;
    const view = (): ClusterView => {
      const partitions = new Map<string, PartitionSummary>();
      for (let at = 0; at < topics; at++) {
        partitions.set(`t${at}-0`, {
          get topic() {
            reads++;
            return `t${at}`;
          },
          partition: 0,
          leader: 1,
          epoch: 0,
          isr: [1],
          replicas: [1],
        });
      }
      return { brokers: [1], partitions };
    };
    assert.deepEqual(clusterChanges(view(), view(), new Set()), []);
    return reads;
  };
  assert.equal(countReads(200), 10 * countReads(20));
});
