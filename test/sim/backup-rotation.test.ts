import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeManifest, type Manifest, parseManifest } from "../../src/admin/backup/manifest.js";
import { deleteTopicAndWait } from "../../src/admin/topics/topics.js";
import { manifestName } from "../../src/cluster/backup/repository.js";
import { planRotation } from "../../src/cluster/backup/rotation.js";
import type { SimStore } from "../../src/sim/tiers/sim-store.js";
import { Scene } from "./backup-scene.js";
import { TIERED } from "./tiered-cluster.js";

function rangesIn({ logs, missing = [] }: Manifest): string[] {
  return [
    ...logs.filter(({ topic }) => !topic.startsWith("_")).map(({ topic, start, end }) => `${topic} ${start}-${end}`),
    ...missing.map(({ topic, from, to, reason }) => `${topic} ${from}-${to} ${reason}`),
  ].sort();
}

test("a topic that is deleted on request leaves the backups with their rotation", async () => {
  const scene = await Scene.start();
  await scene.backUp();
  await scene.simulated.admin((admin) => deleteTopicAndWait(admin, "orders"));
  const { kept, removals } = await scene.backUp();
  assert.deepEqual([kept, await scene.intact()], [[], [2]]);
  assert.ok(removals[1].bytes > 2700);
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
  assert.deepEqual(await scene.intact(), [2, 3]);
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
