// A broker starts with the values in its file and in its last metadata snapshot. Either may be outdated.
import assert from "node:assert/strict";
import { test } from "node:test";
import { copiesOf, leaveCopy } from "../deletion/copies.ts";
import { StoryCluster } from "../story/cluster.ts";
import type { Configs } from "../story/options.ts";
import { ALL_BROKERS } from "../story/topics.ts";

const DAY_MS = 86_400_000;
const MIB = 1_048_576;
const HOLD = "holdfast.retention.hold";
const RESERVE = "holdfast.disk.reserve.bytes";

/** Returns a running cluster in which node 1 is the only controller. */
function clusterWith(properties: Configs = {}): StoryCluster {
  return new StoryCluster({ voters: [1], properties }).boot();
}

/** Starts broker 3, which reaches the controller only after it has run for a while. */
function startWithoutController(cluster: StoryCluster): void {
  const heal = cluster.isolate(3);
  cluster.start(3);
  cluster.run(5000);
  heal();
  cluster.untilReady(20_000);
}

/** Makes broker 3 save the present metadata in a snapshot, and no later metadata. */
function takeLastSnapshot(cluster: StoryCluster): void {
  cluster.shutdown(3);
  cluster.start(3, { "metadata.log.max.snapshot.interval.ms": "100" });
  cluster.untilReady();
  cluster.run(2000);
  cluster.shutdown(3);
  assert.ok(cluster.files(3, "/data/__cluster_metadata-0").some((name) => name.endsWith(".checkpoint")));
  cluster.restart(3);
}

test("a start keeps the producers that only the file's producer.id.expiration.ms would expire", () => {
  const cluster = clusterWith();
  cluster.setConfigs({ "producer.id.expiration.ms": 7 * DAY_MS }, ALL_BROKERS);
  cluster.createTopic("t", [3]);
  const send = (producerId: number, timestamp: number): number =>
    cluster.write("x", { producerId, producerEpoch: 0, baseSequence: 0, timestamp });
  const oldMs = cluster.wallMs - 2 * DAY_MS;
  send(0, oldMs);
  for (let producerId = 1; producerId < 300; producerId++) send(producerId, producerId === 1 ? cluster.wallMs : oldMs);
  cluster.kill(3);
  startWithoutController(cluster);
  cluster.untilLeader(3);
  assert.equal(send(0, oldMs), 0, "the retry is recognized");
});

test("a start keeps the undo's copies that only the default reserve would displace", async () => {
  const cluster = clusterWith();
  cluster.setConfigs({ [RESERVE]: MIB }, ALL_BROKERS);
  await leaveCopy(cluster, "deleted");
  cluster.shutdown(3);
  const disk = cluster.disk(3);
  disk.recount();
  // Other data fills nine tenths of the disk.
  disk.behaviour.capacityBytes = 1000 * MIB;
  disk.usedBytes += 900 * MIB;
  startWithoutController(cluster);
  assert.equal(copiesOf(cluster).length, 1);
});

test("a start keeps the copies that are under a hold which its snapshot lacks", async () => {
  const cluster = clusterWith({ "holdfast.set.aside.retention.bytes": "1", "log.retention.check.interval.ms": "1000" });
  takeLastSnapshot(cluster);
  cluster.setConfigs({ [HOLD]: "true" }, ALL_BROKERS);
  for (const topic of ["first", "second"]) {
    cluster.createTopic(topic, [2, 3], { "min.insync.replicas": "1" });
    cluster.fill(2, { topic });
    cluster.reassign([2], topic);
  }
  cluster.run(3000);
  assert.equal(copiesOf(cluster).length, 2);
  cluster.shutdown(3);
  startWithoutController(cluster);
  assert.equal(copiesOf(cluster).length, 2);
});

test("the scrubber reports no damage in an inherited compacted log before it knows the cleanup.policy", () => {
  const cluster = clusterWith({ "log.cleaner.backoff.ms": "500", "holdfast.scrub.interval.ms": "1000" });
  const configs = { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0", "internal.segment.bytes": "10000" };
  cluster.createTopic("t", [3], configs);
  for (let i = 0; i < 15; i++) cluster.fill(1, { key: i % 2 === 0 ? `key ${i}` : "repeated" });
  cluster.until(() => cluster.log(3).offsets.cleanedOffset > 0, 20_000, "the log is compacted");
  const { values } = cluster.read();
  cluster.shutdown(3);
  // A replica that has fetched the compacted records from Apache Kafka has neither file.
  for (const name of ["holdfast.inventory", "cleaner-offset-checkpoint"]) cluster.disk(3).remove(`/data/${name}`);
  startWithoutController(cluster);
  assert.doesNotMatch(cluster.transcript(2000), /Records of a log are damaged/);
  cluster.untilLeader(3);
  assert.deepEqual(cluster.read(), { values, errorCode: 0 });
});
