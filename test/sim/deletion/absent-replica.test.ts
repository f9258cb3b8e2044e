import assert from "node:assert/strict";
import { test } from "node:test";
import type { StoryCluster } from "../story/cluster.ts";
import { fillDisk, filled, HOUR_MS, leadWithNode3, retentionCluster } from "./aged-topic.ts";
import { COMPACTED, churn, reassign, send, storedValues, transactionalProducer } from "./compacted-topic.ts";

/** Ways in which the stopped node 3 misses what happens `meanwhile`. */
const ABSENCES: Record<string, (cluster: StoryCluster, meanwhile: () => void) => void> = {
  "was down for longer than delete.retention.ms": (_, meanwhile) => meanwhile(),
  "was moved away and back while it was down": (cluster, meanwhile) => {
    reassign(cluster, [1, 2]);
    meanwhile();
    reassign(cluster, [3, 1, 2]);
  },
  "returns with an old snapshot of its disk": rollBack,
  "returns with an old disk after delete.retention.ms was raised": (cluster, meanwhile) => {
    rollBack(cluster, meanwhile);
    cluster.setConfigs({ "delete.retention.ms": HOUR_MS });
  },
};

function rollBack(cluster: StoryCluster, meanwhile: () => void): void {
  const root = cluster.disk(3).root.clone();
  cluster.start(3);
  cluster.until(() => cluster.partition().isr.length === 3, 30_000, "the ISR is full");
  meanwhile();
  cluster.shutdown(3);
  Object.assign(cluster.disk(3), { root }).recount();
}

test("a replica keeps its log after a plain outage, although the leader has compacted what it missed", () => {
  const cluster = filled(retentionCluster(), COMPACTED, 0);
  cluster.shutdown(3);
  send(cluster, "the-key", null);
  churn(cluster);
  cluster.start(3);
  leadWithNode3(cluster);
  assert.deepEqual(cluster.node(3).logs?.setAsideData, []);
});

test("a replica that fetches a compacted log again gives up its outdated copy if its disk has no room for both", () => {
  const cluster = filled(retentionCluster(), COMPACTED, 0);
  for (let key = 0; key < 12; key++) send(cluster, `key-${key}`, "v".repeat(900_000));
  cluster.run(3000);
  cluster.shutdown(3);
  rollBack(cluster, () => {
    send(cluster, "the-key", null);
    churn(cluster);
  });
  fillDisk(cluster, 3);
  cluster.disk(3).behaviour.capacityBytes += 6_000_000;
  cluster.start(3);
  leadWithNode3(cluster);
  assert.match(cluster.transcript(5000), /missed-tombstones/);
  assert.deepEqual(storedValues(cluster, 3, ["key-0", "key-11"]), ["key-0", "key-11"]);
});

for (const [name, absence] of Object.entries(ABSENCES)) {
  test(`a replica that ${name} still learns that a key was deleted`, () => missTombstone(absence));
  test(`a replica that ${name} still learns that a transaction was aborted`, () => missAbort(absence));
}

function missTombstone(absence: (typeof ABSENCES)[string]): void {
  const cluster = filled(retentionCluster(), COMPACTED, 0);
  send(cluster, "the-key", "deleted");
  cluster.shutdown(3);
  absence(cluster, () => {
    send(cluster, "the-key", null);
    churn(cluster);
  });
  cluster.start(3);
  leadWithNode3(cluster);
  churn(cluster);
  for (const id of cluster.ids) assert.deepEqual(storedValues(cluster, id, ["the-key"]), [], `node ${id}`);
}

function missAbort(absence: (typeof ABSENCES)[string]): void {
  const cluster = filled(retentionCluster({ "transaction.state.log.num.partitions": "1" }), COMPACTED, 0);
  const { producer, begin, end } = transactionalProducer(cluster);
  send(cluster, "the-key", "good-value");
  begin();
  send(cluster, "the-key", "aborted-value", producer);
  cluster.shutdown(3);
  absence(cluster, () => {
    end(false);
    begin();
    send(cluster, "later", "committed", producer, 1);
    end(true);
    churn(cluster);
  });
  cluster.start(3);
  leadWithNode3(cluster);
  churn(cluster);
  for (const id of cluster.ids)
    assert.deepEqual(storedValues(cluster, id, ["good-value", "aborted-value"]), ["good-value"], `node ${id}`);
}
