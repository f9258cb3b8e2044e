import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { StoryCluster } from "./story/cluster.ts";

function leaderSeenBy(cluster: StoryCluster, broker: number, name = "t"): number {
  const { topics } = cluster.request(broker, Apis.Metadata, 12, { topics: [{ name }] });
  return topics[0].partitions[0].leaderId;
}

test("a leader that was replaced while it was cut off does not lead again when the other nodes die", () => {
  const cluster = new StoryCluster().open([2, 1, 3]);
  const heal = cluster.isolate(2);
  cluster.run(15_000);
  assert.equal(cluster.offer(10), "NONE");
  for (const id of [1, 3]) cluster.kill(id);
  heal();
  cluster.run(4000);
  assert.equal(leaderSeenBy(cluster, 2), -1);
});

test("a replaced leader redirects clients until it has applied the metadata that it missed", () => {
  const cluster = new StoryCluster().open([2, 1, 3]);
  const produce = (broker: number, baseSequence: number) =>
    cluster.tryWrite("x", { producerId: 7, producerEpoch: 0, baseSequence, broker }).error;
  assert.equal(produce(2, 0), "NONE");
  const heal = cluster.isolate(2);
  cluster.run(4000);
  assert.equal(produce(1, 1), "NONE");

  // On slow links, the quorum's first response arrives long before its records can be applied.
  for (const id of [1, 3]) cluster.limit(id, 2, { bytesPerMs: 20 });
  for (const id of [1, 3]) cluster.kill(id);
  heal();
  for (const id of [1, 3]) cluster.start(id);
  const answers = new Set<string>();
  while (cluster.leaderOf("t", 2) === 2)
    answers.add(produce(2, 2)).add(leaderSeenBy(cluster, 2) === 2 ? "I lead" : "I do not lead");
  assert.deepEqual([...answers], ["NOT_LEADER_OR_FOLLOWER", "I do not lead"]);
});

for (const id of [1, 2, 3])
  test(`leader ${id} behind a firewall that resets acknowledges nothing, claims no partition and is not ready`, () => {
    const others = [1, 2, 3].filter((each) => each !== id);
    const cluster = new StoryCluster().open([id, ...others]);
    cluster.createTopic("followed", [...others, id]);
    for (const other of others) {
      cluster.block(id, other, "reset");
      cluster.block(other, id, "reset");
    }
    cluster.run(1300);
    assert.equal(cluster.tryWrite("x", { broker: id, acks: 1, timeoutMs: 1000 }).error, "NOT_LEADER_OR_FOLLOWER");
    cluster.run(5000);
    assert.deepEqual([leaderSeenBy(cluster, id), leaderSeenBy(cluster, id, "followed")], [-1, others[0]]);
    const [{ message }] = cluster.node(id).health?.readinessFindings() ?? [];
    assert.match(message, /It cannot reach the controller port of node \d at 10.0.0.\d:9093: connections are refused/);
  });

test("a leader whose peers die while it is in contact with them still serves readers", () => {
  const cluster = new StoryCluster().open([2, 1, 3]);
  for (const id of [1, 3]) cluster.kill(id);
  cluster.run(20_000);
  assert.equal(leaderSeenBy(cluster, 2), 2);
});
