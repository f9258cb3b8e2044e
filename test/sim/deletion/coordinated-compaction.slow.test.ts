import assert from "node:assert/strict";
import { test } from "node:test";
import { reportRetention } from "../../../src/admin/retention/retention.ts";
import { retentionText } from "../../../src/cli/retention/report-text.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { ALL_BROKERS } from "../story/topics.ts";
import { created, HOUR_MS, leadWithNode3, retentionCluster } from "./aged-topic.ts";
import { assertCompacted, COMPACTED, churn, reassign, send, storedValues, writeHistory } from "./compacted-topic.ts";

const PROPERTIES = {
  "transaction.state.log.num.partitions": "1",
  "min.insync.replicas": "1",
  "replica.fetch.max.bytes": "1000",
};

function restart(cluster: StoryCluster, id: number, properties: Record<string, string> = {}): void {
  cluster.shutdown(id);
  cluster.start(id, properties);
  cluster.untilReady();
}

/** Writes more than a few fetches can carry. */
function writeBulk(cluster: StoryCluster): void {
  for (let key = 0; key < 3; key++) send(cluster, `bulk-${key}`, "v".repeat(20_000));
}

/** Adds node 2 as a replica, and lets it copy only the beginning of the log. */
function beginCopy(cluster: StoryCluster): void {
  cluster.setConfigs({ "follower.replication.throttled.replicas": "0:2" });
  cluster.setConfigs({ "follower.replication.throttled.rate": 5000 }, ALL_BROKERS);
  reassign(cluster, [3, 1, 2]);
  cluster.until(() => storedValues(cluster, 2, ["bulk-0"]).length > 0, 60_000, "the copy has begun");
}

test("a copy stays right if its next leader has compacted further than the first", () => {
  const cluster = retentionCluster(PROPERTIES);
  restart(cluster, 3, { "log.cleaner.enable": "false" });
  created(cluster, COMPACTED, [3, 1]);
  writeHistory(cluster, () => writeBulk(cluster));
  churn(cluster);
  beginCopy(cluster);
  restart(cluster, 3);
  leadWithNode3(cluster);
  churn(cluster);
  assertCompacted(cluster);
  assert.doesNotMatch(cluster.transcript(5000), /missed-tombstones/);
});

test("a copy stays right if its leader compacts again and again meanwhile", () => {
  const cluster = created(retentionCluster(PROPERTIES), { ...COMPACTED, "min.cleanable.dirty.ratio": "1" }, [3, 1]);
  writeHistory(cluster, () => writeBulk(cluster));
  beginCopy(cluster);
  cluster.setConfigs({ "min.cleanable.dirty.ratio": 0 });
  churn(cluster);
  leadWithNode3(cluster);
  churn(cluster);
  assertCompacted(cluster);
});

test("a copy stays right if its next leader has removed tombstones while the first was not assigned", () => {
  const cluster = created(retentionCluster(PROPERTIES), { ...COMPACTED, "min.cleanable.dirty.ratio": "1" }, [3, 1]);
  writeHistory(cluster, () => writeBulk(cluster));
  cluster.shutdown(3);
  reassign(cluster, [1]);
  cluster.setConfigs({ "min.cleanable.dirty.ratio": 0 });
  churn(cluster);
  reassign(cluster, [3, 1]);
  cluster.start(3, { "log.cleaner.enable": "false" });
  leadWithNode3(cluster);
  restart(cluster, 1);
  beginCopy(cluster);
  restart(cluster, 3);
  leadWithNode3(cluster);
  churn(cluster);
  assertCompacted(cluster);
  assert.match(cluster.transcript(5000), /node-2 .*missed-tombstones/);
});

for (const [role, id] of Object.entries({ leader: 3, follower: 2 }))
  test(`tombstones wait for a ${role} that does not clean, which the report names, and go once it can`, async () => {
    const cluster = retentionCluster({
      ...PROPERTIES,
      "log.roll.ms": "1000",
      "log.cleaner.min.cleanable.ratio": "0",
    });
    const reluctant = { "log.roll.ms": String(HOUR_MS), "log.cleaner.min.cleanable.ratio": "1" };
    restart(cluster, id, { ...reluctant, "log.cleaner.enable": "false" });
    created(cluster, { "cleanup.policy": "compact", "delete.retention.ms": "1000" });
    writeHistory(cluster, () => {});
    churn(cluster);
    assert.deepEqual(storedValues(cluster, 1, ["session", "deleted-value", "aborted-value"]), ["session"]);
    assert.match(retentionText(await cluster.admin(reportRetention)), new RegExp(`WAITS FOR BROKER\\nt-0 +${id}$`));
    // Nothing is written any more, and neither its segment nor its dirty ratio is due.
    restart(cluster, id, reluctant);
    cluster.run(20_000);
    assert.deepEqual(storedValues(cluster, id, ["deleted-value", "aborted-value"]), []);
    assert.deepEqual(storedValues(cluster, 1, ["session"]), []);
    assert.deepEqual((await cluster.admin(reportRetention)).waitingTombstones, []);
  });

test("a replica that is down does not make the others clean more often", () => {
  const cluster = created(retentionCluster(PROPERTIES), COMPACTED);
  cluster.shutdown(2);
  send(cluster, "session", null);
  churn(cluster);
  cluster.setConfigs({ "min.cleanable.dirty.ratio": 1 });
  cluster.run(3000);
  const cleanings = () => [1, 3].map((id) => cluster.node(id).logs?.cleaner.cleanings);
  const before = cleanings();
  churn(cluster);
  assert.deepEqual(cleanings(), before);
  assert.deepEqual(storedValues(cluster, 1, ["session"]), ["session"]);
});

test("nothing waits for a tombstone that retention has deleted", async () => {
  const cluster = retentionCluster(PROPERTIES);
  restart(cluster, 2, { "log.cleaner.enable": "false" });
  created(cluster, { ...COMPACTED, "cleanup.policy": "compact,delete" });
  send(cluster, "session", null);
  churn(cluster);
  cluster.run(10_000);
  cluster.setConfigs({ "retention.ms": 1 });
  cluster.run(10_000);
  assert.deepEqual((await cluster.admin(reportRetention)).waitingTombstones, []);
});

test("a log stays right if it moves between directories while the other replicas compact", () => {
  const cluster = created(retentionCluster(PROPERTIES), { ...COMPACTED, "min.cleanable.dirty.ratio": "1" });
  restart(cluster, 3, { "log.dirs": "/data,/other" });
  leadWithNode3(cluster);
  writeHistory(cluster, () => writeBulk(cluster));
  cluster.setConfigs({ "replica.alter.log.dirs.io.max.bytes.per.second": 5000 }, ALL_BROKERS);
  for (const path of ["/other", "/data"]) {
    cluster.request(3, Apis.AlterReplicaLogDirs, 2, { dirs: [{ path, topics: [{ name: "t", partitions: [0] }] }] });
    cluster.setConfigs({ "min.cleanable.dirty.ratio": 0 });
    churn(cluster);
    cluster.until(() => cluster.node(3).logs?.log("t", 0)?.parentDirectory === path, 60_000, `the log is in ${path}`);
  }
  churn(cluster);
  assertCompacted(cluster);
});
