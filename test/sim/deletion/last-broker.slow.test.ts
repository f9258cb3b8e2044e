import assert from "node:assert/strict";
import { test } from "node:test";
import { reportRetention } from "../../../src/admin/retention/retention.ts";
import { listUndoable } from "../../../src/admin/undo.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import type { StoryCluster } from "../story/cluster.ts";
import {
  ALL_OFFSETS,
  filled,
  HOUR_MS,
  logStarts,
  MINUTE_MS,
  RECORDS,
  readOffsets,
  retentionCluster,
} from "./aged-topic.ts";

const ONE_MINUTE = { "retention.ms": String(MINUTE_MS) };

/** Node 1 is the only controller, so it stays active while brokers are down. */
function clusterOf(brokers: number): StoryCluster {
  return retentionCluster({ "min.insync.replicas": "1" }, { nodes: brokers + 1, controllers: 1 });
}

function leaveOnlyNode3(cluster: StoryCluster): void {
  for (const id of cluster.brokerIds) if (id !== 3) cluster.shutdown(id);
}

function restartNode3(cluster: StoryCluster, properties: Record<string, string>): void {
  cluster.shutdown(3);
  cluster.start(3, properties);
  cluster.run(15_000);
}

for (const replicas of [[3], [3, 2]])
  for (const [name, value] of [
    ["log.retention.minutes", "1"],
    ["log.cleanup.policy", "compact"],
  ])
    test(`the last of three brokers deletes nothing by its ${name}=${value}, with replicas ${replicas}`, () => {
      const cluster = filled(clusterOf(3), {}, HOUR_MS, replicas);
      leaveOnlyNode3(cluster);
      restartNode3(cluster, { [name]: value });
      assert.deepEqual(readOffsets(cluster), ALL_OFFSETS);
    });

test("the last of three brokers deletes nothing by a clock that is four minutes ahead", () => {
  const cluster = filled(clusterOf(3), ONE_MINUTE, 0, [3]);
  leaveOnlyNode3(cluster);
  cluster.disk(3).machine.wallOffsetMs += 4 * MINUTE_MS;
  cluster.run(15_000);
  assert.deepEqual(readOffsets(cluster), ALL_OFFSETS);
});

for (const [remedy, apply] of [
  ["another one returns", (cluster) => cluster.start(4)],
  [
    "another one is unregistered",
    (cluster) => assert.equal(cluster.request(3, Apis.UnregisterBroker, 0, { brokerId: 4 }).errorCode, 0),
  ],
] satisfies [string, (cluster: StoryCluster) => void][])
  test(`the last of three brokers reports that retention has stopped, until ${remedy}`, async () => {
    const cluster = filled(clusterOf(3), ONE_MINUTE, 40_000, [3, 2]);
    leaveOnlyNode3(cluster);
    cluster.run(20_000);
    assert.deepEqual(logStarts(cluster), [0]);
    assert.deepEqual((await cluster.admin(reportRetention)).withoutMajority, ["t-0"]);
    apply(cluster);
    cluster.run(10_000);
    assert.deepEqual(logStarts(cluster), [RECORDS]);
    assert.deepEqual((await cluster.admin(reportRetention)).withoutMajority, []);
  });

for (const replicas of [[3], [3, 2]])
  test(`the last of two brokers still frees its disk, with replicas ${replicas}`, () => {
    const cluster = filled(clusterOf(2), ONE_MINUTE, 40_000, replicas);
    leaveOnlyNode3(cluster);
    cluster.run(25_000);
    assert.deepEqual(logStarts(cluster), [RECORDS]);
  });

test("a broker's own default in the metadata does not exempt its file from the vote", () => {
  const cluster = filled(clusterOf(3), {}, HOUR_MS, [3]);
  cluster.setConfigs({ "log.retention.bytes": "1000000000" }, 3);
  restartNode3(cluster, { "log.retention.minutes": "1" });
  assert.deepEqual(readOffsets(cluster), ALL_OFFSETS);
});

test("a broker's own default in the metadata does not exempt its clock from the vote", () => {
  const cluster = filled(clusterOf(3), {}, 0, [3]);
  cluster.setConfigs({ "log.retention.ms": String(MINUTE_MS) }, 3);
  cluster.disk(3).machine.wallOffsetMs += 4 * MINUTE_MS;
  cluster.run(15_000);
  assert.deepEqual(readOffsets(cluster), ALL_OFFSETS);
  cluster.run(45_000);
  assert.deepEqual(logStarts(cluster), [RECORDS]);
});

test("a broker's own default in the metadata does not outvote the second replica", () => {
  const cluster = filled(clusterOf(3), {}, HOUR_MS, [3, 2]);
  cluster.setConfigs({ "log.retention.ms": String(MINUTE_MS) }, 3);
  cluster.run(15_000);
  assert.deepEqual(readOffsets(cluster), ALL_OFFSETS);
});

test("the last of three brokers keeps the records for an undo, although no node contradicts its wrong clock", async () => {
  const properties = { "holdfast.undo.window.ms": String(HOUR_MS), "min.insync.replicas": "1" };
  // Node 3 is also the only controller.
  const cluster = filled(retentionCluster(properties, { voters: [3] }), {}, 0, [3]);
  cluster.deleteRecords(RECORDS);
  cluster.run(5000);
  leaveOnlyNode3(cluster);
  cluster.disk(3).machine.wallOffsetMs += 2 * HOUR_MS;
  restartNode3(cluster, {});
  cluster.run(2 * MINUTE_MS);
  cluster.disk(3).machine.wallOffsetMs -= 2 * HOUR_MS;
  cluster.start(1);
  cluster.run(5000);
  assert.equal((await cluster.admin(listUndoable)).entries.length, 1);
});
