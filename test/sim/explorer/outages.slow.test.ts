// What the explorer has shown, on whole brokers.

import assert from "node:assert/strict";
import { test } from "node:test";
import { reportRetention } from "../../../src/admin/retention/retention.ts";
import { clusterStatus } from "../../../src/admin/status.ts";
import { retentionText } from "../../../src/cli/retention/report-text.ts";
import { incidentCluster } from "../deletion/incidents.ts";
import type { StoryCluster } from "../story/cluster.ts";
import type { StoryOptions } from "../story/options.ts";

function withRecords(options: StoryOptions = {}): StoryCluster {
  const cluster = incidentCluster(options);
  cluster.createTopic("t", cluster.brokerIds);
  cluster.fill(5);
  cluster.run(3000);
  return cluster;
}

function replaceWithCopy(cluster: StoryCluster, id: number, copy = cluster.disk(id).copyFiles()): void {
  cluster.disk(id).replaceFiles(copy);
}

function untilServed(cluster: StoryCluster): void {
  const leads = (id: number): boolean => cluster.leads(id);
  cluster.until(() => cluster.running().some(leads), 60_000, "the partition has a leader");
  cluster.run(3000);
  cluster.disconnect();
}

function hasAlarm(cluster: StoryCluster): boolean {
  const findings = cluster.running().flatMap((id) => cluster.node(id).health?.findings() ?? []);
  return findings.some(({ cause }) => cause === "unclean-election");
}

for (const gone of [1, 2, 3])
  test(`after a power loss, two nodes serve although node ${gone} stays silent`, () => {
    const cluster = withRecords();
    cluster.pause(gone);
    const others = cluster.ids.filter((id) => id !== gone);
    for (const id of others) cluster.kill(id, true);
    for (const id of others) cluster.start(id);
    cluster.run(15_000);
    cluster.kill(gone, true);
    untilServed(cluster);
    cluster.fill(1);
    cluster.assertReadable();
    assert.equal(hasAlarm(cluster), false);
  });

for (const [nodes, ackAfter] of [
  [1, "fsync"],
  [3, "fsync"],
  [3, "write"],
] as const)
  test(`a cold copy of ${nodes} nodes with ${ackAfter} raises no alarm about lost records`, () => {
    const cluster = withRecords({ nodes, properties: { "holdfast.ack.after": ackAfter } });
    for (const id of cluster.ids) cluster.shutdown(id);
    for (const id of cluster.ids) replaceWithCopy(cluster, id);
    cluster.startAll();
    untilServed(cluster);
    cluster.assertReadable();
    assert.equal(hasAlarm(cluster), false);
    for (const id of cluster.ids) assert.equal(cluster.node(id).uncleanElections, 0);
  });

test("a power loss on all nodes without durable acknowledgement raises the alarm", () => {
  const cluster = withRecords({ properties: { "holdfast.ack.after": "write" } });
  for (const id of cluster.ids) cluster.kill(id, true);
  cluster.startAll();
  untilServed(cluster);
  assert.equal(hasAlarm(cluster), true);
});

test("an only replica that goes back to a backup raises the alarm", () => {
  const cluster = incidentCluster();
  cluster.createTopic("t", [3]);
  cluster.fill(2);
  const backup = cluster.disk(3).copyFiles();
  cluster.fill(2);
  cluster.shutdown(3);
  replaceWithCopy(cluster, 3, backup);
  cluster.start(3);
  untilServed(cluster);
  assert.equal(hasAlarm(cluster), true);
});

test("a replica that was out of sync is no witness, and status names the broker that is", async () => {
  const cluster = withRecords();
  cluster.shutdown(1);
  cluster.fill(1);
  for (const id of [2, 3]) cluster.kill(id, true);
  for (const id of [1, 2]) cluster.start(id);
  cluster.run(15_000);
  const { health } = await cluster.admin(clusterStatus);
  assert.match(health, /no leader: t-0\. Start broker 3, or see what `holdfast recover --without 3` would lose/);
  cluster.start(3);
  untilServed(cluster);
  cluster.assertReadable();
});

for (const value of ["1", "3"])
  test(`a stale replica and an old copy still wait after min.insync.replicas has become ${value}`, () => {
    const cluster = incidentCluster({ nodes: 5 });
    cluster.createTopic("t", [4, 5, 3]);
    cluster.fill(2);
    const backup = cluster.disk(5).copyFiles();
    cluster.shutdown(3);
    cluster.fill(2);
    for (const id of [5, 4]) cluster.shutdown(id);
    cluster.start(3);
    cluster.run(8000);
    cluster.setConfigs({ "min.insync.replicas": value });
    replaceWithCopy(cluster, 5, backup);
    cluster.start(5);
    cluster.run(15_000);
    assert.equal(cluster.node(3).replicas?.partition("t", 0)?.leaderId, -1);
    cluster.start(4);
    untilServed(cluster);
    cluster.assertReadable();
  });

test("a node on a moved directory names the controller that it waits for", () => {
  const cluster = withRecords();
  for (const id of [3, 2]) cluster.shutdown(id);
  replaceWithCopy(cluster, 2);
  cluster.start(2);
  cluster.run(10_000);
  assert.match(cluster.node(2).health?.quorumWait() ?? "", /copied.* Start controller 3,.*holdfast recover quorum/);
  assert.match(cluster.node(1).health?.quorumWait() ?? "", /waits for an active controller/);
  cluster.start(3);
  cluster.untilReady(30_000);
  assert.equal(cluster.node(2).health?.quorumWait(), null);
});

for (const [controllers, text] of [
  [3, /^Retention has stopped: nothing expires without an active controller/],
  [1, /^Retention has stopped in t-0: nothing expires while most replicas are down/],
] as const)
  test(`retention is reported as stopped while two of three brokers are down, with ${controllers} controllers`, async () => {
    const cluster = incidentCluster(controllers === 1 ? { nodes: 4, controllers } : {});
    cluster.createTopic("t", { partitions: 1, replicationFactor: 3 });
    assert.match(retentionText(await cluster.admin(reportRetention)), /^Retention is not held/);
    for (const id of cluster.brokerIds.slice(1)) cluster.kill(id);
    cluster.run(10_000);
    assert.match(retentionText(await cluster.admin(reportRetention)), text);
  });
