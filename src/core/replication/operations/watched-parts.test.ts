import assert from "node:assert/strict";
import { test } from "node:test";
import type { FetchRequest } from "../../protocol/messages/01-fetch.ts";
import { shrinkIsr } from "../isr-changes.ts";
import type { Partition } from "../partition.ts";
import { TestFetch, TestReplicas, TOPIC_ID } from "../replica-manager.test.support.ts";

const OTHER_ID = "QZH3TQyVTOCWWpLhbxpxjQ";
const THIRD_ID = "RZH3TQyVTOCWWpLhbxpxjQ";
const ALL = [TOPIC_ID, OTHER_ID, THIRD_ID];

/** Simulates broker 2, which fetches the topics `t`, `u` and `v` from broker 1 in one session. */
class Follower {
  readonly replicas = new TestReplicas();
  private sessionId = 0;
  private epoch = 0;

  constructor() {
    for (const [at, id] of ALL.entries()) this.replicas.create({ leader: 1 }, id, ["t", "u", "v"][at]);
  }

  /** Fetches the given topics at the given offsets. `epoch` is the follower's broker epoch. */
  fetch(offsets: Record<string, number>, { forgotten = [] as string[], epoch = 102 } = {}): TestFetch {
    const topics = Object.entries(offsets).map(([topicId, fetchOffset]) => ({
      topic: "",
      topicId,
      partitions: [
        {
          partition: 0,
          currentLeaderEpoch: 0,
          fetchOffset,
          durableOffset: fetchOffset,
          lastFetchedEpoch: -1,
          logStartOffset: 0,
          partitionMaxBytes: 1_048_576,
        },
      ],
    }));
    const forgottenTopicsData = forgotten.map((topicId) => ({ topic: "", topicId, partitions: [0] }));
    const request = { sessionId: this.sessionId, sessionEpoch: this.epoch++, topics, forgottenTopicsData };
    const { manager } = this.replicas;
    const context = manager.sessions.contextFor(request as unknown as FetchRequest, 17, true);
    assert.equal(context.errorCode, 0);
    this.sessionId = context.sessionId;
    const fetch = new TestFetch(17, 2, epoch, 500, 1, 10_000_000, false, "");
    fetch.parts = context.parts;
    fetch.watched = context.session?.watched ?? null;
    manager.fetch(fetch);
    return fetch;
  }

  /** Returns a follower whose session contains all partitions, none of which has new data. */
  static withoutNewData(): Follower {
    const follower = new Follower();
    assert.deepEqual(topicsOf(follower.fetch({ [TOPIC_ID]: 0, [OTHER_ID]: 0, [THIRD_ID]: 0 })), ALL);
    follower.replicas.ports.advance(500);
    return follower;
  }
}

function topicsOf(fetch: TestFetch): string[] {
  return fetch.parts.map(({ topicId }) => topicId);
}

test("a follower's fetch checks only partitions with new data", () => {
  const follower = Follower.withoutNewData();
  const waiting = follower.fetch({});
  assert.deepEqual(topicsOf(waiting), []);
  follower.replicas.append(1, "x", {}, "u");
  follower.replicas.ports.settle();
  assert.equal(waiting.isCompleted, true);
  assert.deepEqual(topicsOf(waiting), [OTHER_ID]);
  assert.ok(waiting.only.bytes > 0);
});

test("new records are returned by every fetch until the follower has stored them", () => {
  const follower = Follower.withoutNewData();
  follower.replicas.append(1, "x", {}, "v");
  for (let i = 0; i < 2; i++) {
    const fetch = follower.fetch({});
    assert.equal(fetch.isCompleted, true);
    assert.deepEqual(topicsOf(fetch), [THIRD_ID]);
    assert.ok(fetch.only.bytes > 0);
  }
  assert.equal(follower.fetch({ [THIRD_ID]: 1 }).isCompleted, false);
});

test("a follower learns immediately that records are committed", () => {
  const follower = Follower.withoutNewData();
  const { replicas } = follower;
  replicas.append(1);
  replicas.ports.settle();
  follower.fetch({});
  const waiting = follower.fetch({ [TOPIC_ID]: 1 });
  replicas.ports.settle();
  assert.equal(waiting.isCompleted, false);
  replicas.replicaFetch(3, 1);
  replicas.ports.settle();
  assert.equal(waiting.isCompleted, true);
  assert.equal(waiting.only.highWatermark, 1);
});

test("the leader checks on every fetch whether a follower outside the ISR has caught up", () => {
  const follower = Follower.withoutNewData();
  const { replicas } = follower;
  replicas.change({ isr: [1, 3] });
  replicas.ports.settle();
  follower.fetch({});
  replicas.ports.settle();
  assert.deepEqual(replicas.controller.isrs, [[1, 3, 2]]);
});

test("the follower of an idle partition is still in sync when new records are appended", () => {
  const follower = Follower.withoutNewData();
  const { replicas } = follower;
  for (let i = 0; i < 100; i++) {
    follower.fetch({});
    replicas.ports.advance(500);
  }
  replicas.append(1);
  shrinkIsr(replicas.manager.partition("t", 0) as Partition, replicas.manager.activeMs());
  replicas.ports.settle();
  // Broker 3 has never fetched, so it leaves the ISR.
  assert.deepEqual(replicas.controller.isrs.at(-1), [1, 2]);
});

test("each partition stores the broker epoch of its follower", () => {
  const follower = Follower.withoutNewData();
  follower.fetch({}, { epoch: 202 });
  for (const id of ALL) {
    assert.equal(follower.replicas.manager.partitionById(id, 0)?.replica(2)?.brokerEpoch, 202);
  }
});

test("removed partitions and ended sessions no longer get updates", () => {
  const follower = Follower.withoutNewData();
  const { manager } = follower.replicas;
  const partsOf = (id: string): number | undefined => manager.partitionById(id, 0)?.followerParts.length;
  follower.fetch({}, { forgotten: [TOPIC_ID] });
  assert.deepEqual(ALL.map(partsOf), [0, 1, 1]);
  follower.replicas.ports.advance(500);
  follower.fetch({}, { forgotten: [OTHER_ID, THIRD_ID] });
  assert.deepEqual(ALL.map(partsOf), [0, 0, 0]);
});

test("a delayed fetch from a broken connection does not permanently override newer fetches", () => {
  const follower = Follower.withoutNewData();
  const { replicas } = follower;
  replicas.append(-1);
  replicas.ports.settle();
  const replica = replicas.manager.partition("t", 0)?.replica(2);
  follower.fetch({});
  follower.fetch({ [TOPIC_ID]: 1 });
  assert.equal(replica?.endOffset, 1);
  replicas.replicaFetch(2, 0);
  assert.equal(replica?.endOffset, 0);
  replicas.ports.advance(500);
  assert.equal(replica?.endOffset, 1);
});
