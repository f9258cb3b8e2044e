import assert from "node:assert/strict";
import { test } from "node:test";
import { fetchHealth } from "../../../src/admin/broker-health.ts";
import { startMoves } from "../../../src/admin/reassignments/execution.ts";
import { surveyCluster } from "../../../src/admin/recovery/recovery.ts";
import { reportRetention } from "../../../src/admin/retention/retention.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { NO_UNDO, ROUND_MS } from "../story/options.ts";
import { storedSegments, TIERED, untilOffloaded } from "../story/tiers.ts";
import { incidentCluster, rebuildQuorum, setAsideOn, untilIsr } from "./incidents.ts";

const BOTH_TIERS = { ...TIERED, "local.retention.bytes": "-2" };

async function move(cluster: StoryCluster, before: number[], after: number[]): Promise<void> {
  await cluster.admin((admin) => startMoves(admin, [{ topic: "t", partition: 0, before, after }], null));
  cluster.until(() => String(cluster.partition().replicas) === String(after), 20_000, "the move ends");
  cluster.run(2000);
}

/** Returns a cluster in which broker 3 was just removed from the replicas. */
async function shrunk(properties: Record<string, string> = {}): Promise<StoryCluster> {
  const cluster = incidentCluster({ properties });
  cluster.createTopic("t", [1, 2, 3]);
  cluster.fill(20);
  await move(cluster, [1, 2, 3], [1, 2]);
  assert.deepEqual(keptOn(cluster, 3), [[0, 20]]);
  return cluster;
}

function keptOn(cluster: StoryCluster, id: number): number[][] {
  return setAsideOn(cluster, id).flatMap(({ fromOffset, toOffset, bytes }) =>
    bytes > 0 ? [[fromOffset, toOffset]] : [],
  );
}

test("a replica that is removed without replacement keeps its log for a time, and no alert fires", async () => {
  const cluster = await shrunk({ "holdfast.set.aside.retention.ms": "20000" });
  const health = (await cluster.admin((admin) => fetchHealth(admin, [3], []))).get(3);
  assert.deepEqual(typeof health === "object" && health.findings, []);
  cluster.run(25_000);
  assert.deepEqual(keptOn(cluster, 3), []);
});

test("the log of a removed replica goes with its topic", async () => {
  const cluster = await shrunk(NO_UNDO);
  cluster.deleteTopic();
  cluster.run(1000);
  assert.deepEqual(keptOn(cluster, 3), []);
});

test("the log of a removed replica goes when the disk is nearly full", async () => {
  const cluster = await shrunk({ "holdfast.disk.reserve.bytes": "100000000" });
  cluster.disk(3).behaviour.capacityBytes = 90_000_000;
  cluster.run(5000);
  assert.deepEqual(keptOn(cluster, 3), []);
});

test("the log of a removed replica goes at a start on a full disk", async () => {
  const cluster = await shrunk({ "holdfast.disk.reserve.bytes": "0" });
  const [{ path }] = setAsideOn(cluster, 3);
  cluster.shutdown(3);
  cluster.disk(3).recount();
  cluster.disk(3).behaviour.capacityBytes = cluster.disk(3).usedBytes;
  cluster.start(3);
  cluster.run(1000);
  assert.deepEqual(
    cluster.files(3, path).filter((name) => name.endsWith(".log")),
    [],
  );
});

test("a replica that is replaced deletes its log, unless the topic is tiered", async () => {
  for (const [configs, kept] of [
    [{}, []],
    [BOTH_TIERS, [[0, 25]]],
  ] as const) {
    const cluster = incidentCluster({ tiered: true });
    cluster.createTopic("t", [1, 3], configs);
    cluster.fill(25);
    await move(cluster, [1, 3], [1, 2]);
    assert.deepEqual(keptOn(cluster, 3), kept);
  }
});

for (const object of ["records", "leaderEpoch"] as const) {
  test(`a copy whose object "${object}" has rotted is uploaded again before the local records go`, () => {
    const cluster = incidentCluster({ tiered: true });
    cluster.createTopic("t", [1, 2, 3], BOTH_TIERS);
    cluster.fill(35);
    cluster.run(20 * ROUND_MS);
    const { objects, info } = storedSegments(cluster)[1];
    const bytes = Uint8Array.from(objects.get(object) ?? []);
    bytes[bytes.length >> 1] ^= 1;
    objects.set(object, bytes);
    cluster.setConfigs({ "local.retention.bytes": "1" });
    for (const id of cluster.ids) untilOffloaded(cluster, 30, id);
    cluster.assertReadable();
    assert.ok(!cluster.store.segments.has(info.id));
  });
}

test("a rebuilt quorum that has forgotten a topic's tiering reports that until it is corrected", async () => {
  const cluster = incidentCluster({ tiered: true });
  cluster.createTopic("other", [1, 2, 3], TIERED);
  cluster.createTopic("t", [1, 2, 3], { ...TIERED, "remote.storage.enable": "false" });
  cluster.run(3000);
  cluster.shutdown(3);
  cluster.setConfigs({ "remote.storage.enable": "true" });
  cluster.fill(35);
  for (const id of [1, 2]) untilOffloaded(cluster, 30, id);
  cluster.run(2000);
  for (const id of [1, 2]) cluster.kill(id);
  cluster.disk(1).wipe();
  cluster.format(1, new Map());
  rebuildQuorum(cluster, 3);
  cluster.boot(30_000);
  cluster.run(15_000);
  cluster.fill(10);
  cluster.run(5000);
  const survey = () => cluster.admin((admin) => surveyCluster(admin, { topics: null, without: [] }));
  const { forgotten = [], partitions } = await survey();
  assert.deepEqual(
    forgotten.map(({ topic, from }) => [topic, from]),
    [["t", 0]],
  );
  assert.match(partitions.find(({ topic }) => topic === "t")?.says ?? "", /cannot catch up/);
  assert.deepEqual((await cluster.admin(reportRetention)).untiered, ["t"]);

  cluster.setConfigs({ "remote.storage.enable": "true" });
  untilIsr(cluster, 3);
  assert.equal((await survey()).forgotten, undefined);
  assert.deepEqual((await cluster.admin(reportRetention)).untiered, []);
  cluster.assertReadable();
});

test("a broker with a new disk writes nothing into the empty directory of a store that is not mounted", () => {
  const cluster = incidentCluster({ tiered: true });
  cluster.createTopic("t", [1, 2, 3], TIERED);
  cluster.fill(25);
  untilOffloaded(cluster, 20);
  for (const id of cluster.ids) cluster.kill(id);
  cluster.disk(3).wipe();
  cluster.run(2000);
  cluster.store.segments.clear();
  cluster.store.objects.clear();
  cluster.startAll();
  cluster.run(15_000);
  assert.deepEqual([...cluster.store.objects.keys()], []);
});
