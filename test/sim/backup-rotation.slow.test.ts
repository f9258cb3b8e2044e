import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeManifest, type Manifest, parseManifest } from "../../src/admin/backup/manifest.ts";
import { alterConfigs, parseResource } from "../../src/admin/configs.ts";
import { applyRecovery, surveyCluster } from "../../src/admin/recovery/recovery.ts";
import { setRetentionHold } from "../../src/admin/retention/retention.ts";
import { deleteTopicAndWait } from "../../src/admin/topics/topics.ts";
import { Backup } from "../../src/backup/backup.ts";
import { planRotation } from "../../src/backup/rotation.ts";
import { manifestName } from "../../src/backup/store.ts";
import { SeededRandom } from "../../src/core/base/random.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { DiskDamage } from "../../src/sim/disk/damage.ts";
import type { SimStore } from "../../src/sim/tiers/sim-store.ts";
import { Scene } from "./backup-scene.ts";
import { TIERED } from "./story/tiers.ts";

function rangesIn({ logs, missing = [] }: Manifest): string[] {
  return [
    ...logs.filter(({ topic }) => !topic.startsWith("_")).map(({ topic, start, end }) => `${topic} ${start}-${end}`),
    ...missing.map(({ topic, from, to, reason }) => `${topic} ${from}-${to} ${reason}`),
  ].sort();
}

const RETENTION_MS = 100_000;
const SHORT = { "retention.ms": String(RETENTION_MS), "min.insync.replicas": "1" };

function deleteRecords(scene: Scene, name: string, offset: number): Promise<unknown> {
  const request = { timeoutMs: 5000, topics: [{ name, partitions: [{ partitionIndex: 0, offset }] }] };
  return scene.simulated.admin(async (admin) => (await admin.broker(1)).call(Apis.DeleteRecords, request));
}

function compact(scene: Scene, resource: string, name: string): Promise<void> {
  return scene.simulated.admin((admin) => alterConfigs(admin, parseResource(resource), [{ name, value: "compact" }]));
}

const MISTAKES: Record<string, (scene: Scene) => Promise<unknown>> = {
  "deleted topic": (scene) => scene.simulated.admin((admin) => deleteTopicAndWait(admin, "short")),
  DeleteRecords: (scene) => deleteRecords(scene, "short", 2),
  "switch to compaction": (scene) => compact(scene, "topic/short", "cleanup.policy"),
};

for (const [what, mistake] of Object.entries(MISTAKES)) {
  test(`the last backup before a ${what} is kept until its records would have expired`, async () => {
    const scene = await Scene.start();
    await scene.create("short", SHORT);
    await scene.send("short", 3);
    await scene.backUp({});
    await scene.backUp({});
    await mistake(scene);
    await scene.backUp();
    assert.deepEqual([(await scene.backUp()).kept, await scene.intact()], [["2 deleted"], [2, 4]]);
    // One of the brokers' clocks is a little behind.
    await scene.simulated.pass(RETENTION_MS + 1000);
    assert.deepEqual([(await scene.backUp()).kept, await scene.intact()], [[], [5]]);
  });

  test(`during a hold, the last backup before a ${what} is kept although its records are past their limit`, async () => {
    const scene = await Scene.start();
    await scene.create("short", SHORT);
    await scene.simulated.admin((admin) => setRetentionHold(admin, true));
    await scene.send("short", 3);
    await scene.simulated.pass(RETENTION_MS + 1000);
    await scene.backUp();
    await mistake(scene);
    await scene.backUp();
    assert.deepEqual([(await scene.backUp()).kept, await scene.intact()], [["1 deleted"], [1, 3]]);
  });
}

test("a switch of the cluster's default to compaction keeps the last backup before it, and no later one", async () => {
  const scene = await Scene.start();
  await scene.backUp();
  await compact(scene, "broker", "log.cleanup.policy");
  await scene.backUp();
  assert.deepEqual([(await scene.backUp()).kept, await scene.intact()], [["1 deleted"], [1, 3]]);
});

test("the last backup of a deleted topic is kept, even if it is named like those that Kafka Streams purges", async () => {
  const scene = await Scene.start();
  await scene.create("orders-repartition");
  await scene.send("orders-repartition", 2);
  await scene.backUp();
  await scene.simulated.admin((admin) => deleteTopicAndWait(admin, "orders-repartition"));
  assert.deepEqual((await scene.backUp()).kept, ["1 deleted"]);
});

test("a clock that is ahead on the machine that takes the backups does not expire deleted records", async (context) => {
  const scene = await Scene.start();
  await scene.create("short", SHORT);
  await scene.send("short", 3);
  await scene.backUp({});
  await deleteRecords(scene, "short", 2);
  await scene.simulated.admin(async ({ runtime }) => {
    const aheadMs = runtime.wallMs() + 10 * RETENTION_MS;
    context.mock.method(runtime, "wallMs", () => aheadMs);
  });
  await scene.backUp();
  assert.deepEqual([(await scene.backUp()).kept, await scene.intact()], [["1 deleted"], [1, 3]]);
});

test("records that had expired, and those that Kafka Streams purges, keep no backup", async () => {
  const scene = await Scene.start();
  await scene.create("short", SHORT);
  await scene.create("app-words-repartition");
  await scene.send("short", 2);
  await scene.simulated.pass(RETENTION_MS + 1000);
  await scene.send("short", 1);
  await scene.send("app-words-repartition", 2);
  await scene.backUp();
  for (const topic of ["short", "app-words-repartition"]) await deleteRecords(scene, topic, 2);
  assert.deepEqual([(await scene.backUp()).kept, await scene.intact()], [[], [2]]);
});

test("records beyond retention.bytes keep no backup, but those within it do", async () => {
  const scene = await Scene.start();
  await scene.create("small", { "retention.bytes": "1500", "min.insync.replicas": "1" });
  await scene.send("small", 4);
  await scene.backUp();
  await deleteRecords(scene, "small", 2);
  assert.deepEqual((await scene.backUp()).kept, []);
  await deleteRecords(scene, "small", 3);
  assert.deepEqual((await scene.backUp()).kept, ["2 deleted"]);
});

test("a backup whose new files cannot be read back replaces no other", async (context) => {
  const scene = await Scene.start();
  const { store } = scene;
  await scene.backUp();
  await scene.send("orders", 1);
  const put = store.put.bind(store);
  const broken = context.mock.method(store, "put", (name: string, bytes: Uint8Array) =>
    put(name, Buffer.from(bytes).includes("xxxx") ? bytes.toReversed() : bytes),
  );
  const putNew = store.putNew.bind(store);
  const brokenRepair = context.mock.method(store, "putNew", (name: string, bytes: Uint8Array) =>
    putNew(name, Buffer.from(bytes).includes("xxxx") ? bytes.toReversed() : bytes),
  );
  await assert.rejects(scene.backUp(), /of backup 3 is damaged, so nothing is removed/);
  assert.deepEqual(await (await Backup.open(store, 1)).verify(), []);
  for (const each of [broken, brokenRepair]) each.mock.restore();
  await scene.backUp();
  assert.deepEqual(await scene.intact(), [4]);
});

for (const damage of ["flipped", "missing"]) {
  test(`a ${damage} manifest neither counts as a backup nor loses its objects, until it is removed`, async () => {
    const scene = await Scene.start();
    const { objects } = scene.store;
    await scene.backUp({});
    await scene.send("orders", 1);
    await scene.backUp({});
    const manifest = objects.get(manifestName(2)) as Uint8Array;
    if (damage === "missing") objects.delete(manifestName(2));
    else objects.set(manifestName(2), manifest.toReversed());
    await scene.send("orders", 1);
    assert.deepEqual((await scene.backUp({ keep: 2 })).kept, ["2 damaged"]);
    assert.deepEqual((await scene.backUp({ keep: 2 })).kept, ["2 damaged"]);
    objects.set(manifestName(2), manifest);
    assert.deepEqual(await scene.intact(), [1, 2, 3, 4]);
    objects.set(manifestName(2), manifest.toReversed());
    await scene.remove(2);
    await scene.backUp({ keep: 2 });
    assert.deepEqual(await scene.intact(), [4, 5]);
  });
}

test("a listing that omits the manifests loses no backup", async (context) => {
  const scene = await Scene.start();
  const { store } = scene;
  await scene.backUp({});
  await scene.remove(1);
  await scene.backUp({});
  await scene.backUp();
  const list = store.list.bind(store);
  context.mock.method(store, "list", async (folder: string) => (folder === "backups" ? new Map() : list(folder)));
  await scene.send("orders", 1);
  await scene.backUp({});
  assert.deepEqual(await scene.intact(), [3, 4]);
});

test("a writer that was paused beyond its lease neither commits nor removes what the next one stores", async () => {
  const scene = await Scene.start();
  const { store } = scene;
  await scene.backUp();
  await scene.send("orders", 1);
  const pending = `objects/${"0".repeat(64)}`;
  store.interject(async () => {
    await store.put(".latest-writer", Buffer.from("another"));
    await store.put(pending, Buffer.from("not committed yet"));
  });
  await assert.rejects(scene.backUp(), /Another program changed memory/);
  assert.ok(store.objects.has(pending));
  assert.deepEqual(await scene.intact(), [1]);
});

test("a loss between two backups of an earlier release keeps the older one", async () => {
  const scene = await Scene.start();
  const { store } = scene;
  await scene.backUp({});
  await scene.backUp({});
  for (const id of [1, 2]) {
    const {
      losses: _losses,
      missing: _missing,
      ...old
    } = parseManifest(store.objects.get(manifestName(id)) as Uint8Array) as Manifest;
    const logs = old.logs.map((log) => (id === 2 ? { ...log, end: 0, chunks: [] } : log));
    store.objects.set(manifestName(id), encodeManifest({ ...old, logs }));
  }
  assert.deepEqual((await scene.backUp()).kept, ["1 loss"]);
  assert.deepEqual(await scene.intact(), [1, 3]);
});

async function startTiered(): Promise<Scene> {
  const scene = await Scene.start();
  await scene.create("archive", TIERED);
  await scene.send("archive", 35);
  return scene;
}

test("a backup has the remote records, and the next one copies only new ones", async () => {
  const scene = await startTiered();
  assert.deepEqual(rangesIn((await scene.backUp()).manifest), ["archive 0-35", "orders 0-3"]);
  await scene.send("archive", 20);
  const { manifest, copiedBytes } = await scene.backUp();
  assert.deepEqual(rangesIn(manifest), ["archive 0-55", "orders 0-3"]);
  assert.ok(copiedBytes < 21_000, `${copiedBytes}`);
  assert.deepEqual(await scene.intact(), [2]);
  assert.ok(!manifest.logs.some(({ topic }) => topic === "__remote_log_metadata"));
});

test("backups without the remote records replace each other, but no complete one", async () => {
  const scene = await startTiered();
  await scene.backUp();
  await scene.backUp({ keep: 1, localOnly: true });
  const { manifest, kept } = await scene.backUp({ keep: 1, localOnly: true });
  assert.deepEqual(rangesIn(manifest), ["archive 0-30 local-only", "archive 30-35", "orders 0-3"]);
  assert.deepEqual([kept, await scene.intact()], [["1 not-replaced"], [1, 3]]);
  assert.equal((await scene.backUp()).copiedBytes, 0);
  assert.deepEqual(await scene.intact(), [4]);
});

test("a schedule with --local-only also rotates the backups from before the first upload", async () => {
  const scene = await Scene.start();
  await scene.backUp({ keep: 1, localOnly: true });
  await scene.create("archive", TIERED);
  await scene.send("archive", 15);
  await scene.backUp({ keep: 1, localOnly: true });
  assert.deepEqual(await scene.intact(), [2]);
});

test("backups without the SCRAM users replace only those that had none", async () => {
  const scene = await Scene.start();
  const { manifest } = await scene.backUp();
  const removed = (hasUsers: boolean): number[] => {
    const older = { ...manifest, hasUsers, hasAllObjects: true };
    const newer = { ...older, id: 2, hasUsers: false, lacksUsers: true };
    return planRotation(new Map([older, newer].map((each) => [each.id, each])), 1).backups;
  };
  assert.deepEqual([removed(true), removed(false)], [[], [1]]);
});

const OUTAGES: Record<string, (remote: SimStore) => () => void> = {
  "lacks a segment"({ segments }) {
    const [id, segment] = [...segments].find(([, { info }]) => info.startOffset === 40) ?? assert.fail();
    segments.delete(id);
    return () => segments.set(id, segment);
  },
  "is down"(remote) {
    remote.isDown = true;
    return () => Object.assign(remote, { isDown: false });
  },
  "does not respond"(remote) {
    const { latencyMs } = remote;
    remote.latencyMs = 600_000;
    return () => Object.assign(remote, { latencyMs });
  },
};

for (const [what, breakStore] of Object.entries(OUTAGES)) {
  test(`while the store ${what}, backups have all local records and replace no other`, async () => {
    const scene = await startTiered();
    await scene.backUp();
    await scene.send("archive", 30);
    await scene.send("orders", 1);
    const repair = breakStore(scene.remote);
    await scene.backUp();
    const { manifest } = await scene.backUp();
    assert.deepEqual(rangesIn(manifest), ["archive 0-60 unreadable", "archive 60-65", "orders 0-4"]);
    assert.deepEqual(await scene.intact(), [1, 2, 3]);
    repair();
    await scene.simulated.pass(600_000);
    assert.deepEqual(rangesIn((await scene.backUp()).manifest), ["archive 0-65", "orders 0-4"]);
    assert.deepEqual(await scene.intact(), [4]);
  });
}

for (const full of [false, true]) {
  test(`the last backup of a batch that was given up is kept${full ? ", also by --full" : ""}`, async () => {
    const scene = await Scene.start();
    await scene.backUp();
    const { simulated } = scene;
    const broker = simulated.cluster.broker(1);
    broker.kill();
    const path = `${broker.plan.dataDir}/orders-0/${"0".repeat(20)}.log`;
    for (const position of [1200, 1300]) new DiskDamage(broker.node.disk, new SeededRandom(1)).flip(path, position);
    broker.start();
    await simulated.pass(10_000);
    const scope = { topics: ["orders"], without: [] };
    await simulated.admin(async (admin) => applyRecovery(admin, scope, (await surveyCluster(admin, scope)).partitions));
    await scene.send("orders", 1);
    assert.deepEqual((await scene.backUp({ keep: 1, full })).kept, ["1 loss"]);
    await scene.remove(1);
    assert.deepEqual([(await scene.backUp({ keep: 1, full })).kept, await scene.intact()], [[], [3]]);
  });
}
