import assert from "node:assert/strict";
import { test } from "node:test";
import { type BrokerEvent, EventFeed } from "../base/events.ts";
import { TestCluster, testUuid } from "./controller.test.support.ts";
import { MetadataLoader } from "./loader.ts";
import { MetadataEvents } from "./metadata-events.ts";

function createWatchedCluster(): { c: TestCluster; seen: string[] } {
  const events = new EventFeed();
  const c = new TestCluster({ options: { events } });
  c.loader.addPublisher(new MetadataEvents(events, { nodeId: 3, incarnationId: testUuid("incarnation", 3) }));
  for (const id of [1, 2, 3]) c.join(id);
  const seen: string[] = [];
  events.subscribe({
    onEvent: ({ kind, topic, partition, leader, isr, peer, cause, detail }: BrokerEvent) =>
      seen.push(
        `${[kind, topic, partition, leader, isr?.join("/"), peer, detail?.elr, detail?.minInsync]
          .filter((x) => x !== undefined)
          .join(" ")}: ${cause}`,
      ),
  });
  return { c, seen };
}

/**
 * Restarts a broker after a clean shutdown. The broker proves that the shutdown was clean by
 * registering with its previous epoch.
 */
function restartCleanly(c: TestCluster, id: number): void {
  const previousBrokerEpoch = c.image.cluster.brokers.get(id)?.epoch ?? -1;
  c.join(id, { incarnationId: testUuid("back", c.log.logEndOffset), previousBrokerEpoch });
}

function kill(c: TestCluster, ...ids: number[]): void {
  for (const id of ids) c.controller.fenceDead(id);
  c.commit();
}

test("events report why a broker was fenced, along with the new leader and ISR", () => {
  const { c, seen } = createWatchedCluster();
  c.createTopicWithReplicas("t", [1, 2]);
  kill(c, 1);
  c.join(1, { incarnationId: testUuid("back", 1) });
  assert.deepEqual(seen, [
    "topic t: created",
    "leader t 0 1 1/2: the partition was created",
    "isr t 0 1 1/2: the partition was created",
    "fenced 1: its process is dead",
    "leader t 0 2 2: broker 1 was fenced",
    "isr t 0 2 2: broker 1 was fenced",
    "elr t 0 2 1: fewer than min.insync.replicas are in sync; the removed replicas have all committed records",
    "elr t 0 2 : broker 1 returned after an unclean shutdown and may lack records",
    "unfenced 1: it has caught up with the metadata",
  ]);
});

test("events report the new leader when a replica with all committed records returns to a leaderless partition", () => {
  const { c, seen } = createWatchedCluster();
  c.createTopicWithReplicas("t", [1, 2]);
  kill(c, 1, 2);
  seen.length = 0;
  restartCleanly(c, 2);
  restartCleanly(c, 1);
  c.alterPartition("t", 0, [2, 1]);
  assert.deepEqual(
    seen.filter((each) => !each.startsWith("unfenced")),
    [
      "leader t 0 2 2: broker 2 is back and has all committed records",
      "isr t 0 2 2: broker 2 is back and has all committed records",
      "elr t 0 2 1: broker 2 is in sync again",
      "isr t 0 2 2/1: broker 1 caught up",
      "elr t 0 2 : broker 1 is in sync again",
    ],
  );
  seen.length = 0;
  c.send(43, 2, { electionType: 0, topicPartitions: [{ topic: "t", partitions: [0] }], timeoutMs: 1000 });
  assert.deepEqual(seen, ["leader t 0 1 2/1: election of the preferred leader"]);
});

test("events report lagging followers and unclean elections", () => {
  const { c, seen } = createWatchedCluster();
  c.createTopicWithReplicas("t", [1, 2]);
  seen.length = 0;
  c.setConfig(2, "t", "min.insync.replicas", "1");
  c.alterPartition("t", 0, [1]);
  kill(c, 1);
  c.send(43, 2, { electionType: 1, topicPartitions: [{ topic: "t", partitions: [0] }], timeoutMs: 1000 });
  assert.deepEqual(seen, [
    "config t 1: min.insync.replicas was set to 1",
    "isr t 0 1 1: broker 2 fell behind",
    "fenced 1: its process is dead",
    "leader t 0 -1 : broker 1 was fenced, and no other replica is eligible",
    "isr t 0 -1 : broker 1 was fenced",
    "elr t 0 -1 1: fewer than min.insync.replicas are in sync; the removed replicas have all committed records",
    "leader t 0 2 2: unclean election: broker 2 may lack acknowledged records",
    "isr t 0 2 2: unclean election: only the new leader is in sync",
    "elr t 0 2 : unclean election: records that only the removed replicas had are lost",
  ]);
});

test("a restarted node publishes no events for replayed changes from before its registration", () => {
  const c = new TestCluster();
  for (const id of [1, 2, 3]) c.join(id);
  c.createTopicWithReplicas("old", [1, 3]);
  kill(c, 3);
  const events = new EventFeed();
  const incarnationId = testUuid("again", 3);
  const seen: string[] = [];
  events.subscribe({ onEvent: ({ kind, topic = "" }: BrokerEvent) => seen.push(`${kind} ${topic}`) });
  const again = new MetadataLoader();
  again.addPublisher(new MetadataEvents(events, { nodeId: 3, incarnationId }));
  let read = 0;
  const replayNewBatches = (): void => {
    for (; read < c.log.batches.length; read++) {
      const batch = c.log.batches[read];
      again.onCommit({ ...batch, lastOffset: batch.baseOffset + batch.records.length - 1, appendTimestamp: 0 });
    }
  };
  replayNewBatches();
  assert.deepEqual(seen, []);
  c.join(3, { incarnationId });
  replayNewBatches();
  seen.length = 0;
  c.createTopicWithReplicas("new", [2, 3]);
  replayNewBatches();
  assert.deepEqual(seen, ["topic new", "leader new", "isr new"]);
});
