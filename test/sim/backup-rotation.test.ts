import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeManifest, type Manifest, parseManifest } from "../../src/admin/backup/manifest.js";
import { createTopic, deleteTopicAndWait } from "../../src/admin/topics/topics.js";
import { Backup } from "../../src/cluster/backup/backup.js";
import { type CreateOptions, createBackup } from "../../src/cluster/backup/create.js";
import { manifestName, Repository } from "../../src/cluster/backup/repository.js";
import { removeBackup } from "../../src/cluster/backup/repository-writer.js";
import { SeededRandom } from "../../src/core/base/random.js";
import { SimStore } from "../../src/sim/tiers/sim-store.js";
import { MemoryStore } from "../support/memory-store.js";
import { SimulatedConsole } from "../support/simulated-console.js";
import { ROUND_MS, TIERED } from "./tiered-cluster.js";

/** A simulated cluster with tiered storage, and its backups. The topic `orders` is on broker 1. */
class Scene {
  readonly store = new MemoryStore();
  readonly simulated: SimulatedConsole;
  readonly remote: SimStore;

  private constructor(simulated: SimulatedConsole, remote: SimStore) {
    this.simulated = simulated;
    this.remote = remote;
  }

  static async start(): Promise<Scene> {
    const remotes: SimStore[] = [];
    const simulated = await SimulatedConsole.start(({ simulation }, properties) => {
      remotes[0] ??= new SimStore(simulation, new SeededRandom(1));
      const tiers = {
        "remote.log.storage.system.enable": "true",
        "remote.log.manager.task.interval.ms": String(ROUND_MS),
        "rsm.config.dir": "/remote",
        "rlmm.config.remote.log.metadata.topic.num.partitions": "1",
      };
      return { tieredStorage: remotes[0].port, properties: { ...properties, ...tiers } };
    });
    const scene = new Scene(simulated, remotes[0]);
    await scene.create("orders");
    await scene.send("orders", 3);
    return scene;
  }

  async create(name: string, configs: Record<string, string> = { "min.insync.replicas": "1" }): Promise<void> {
    const spec = { name, partitions: null, replicationFactor: null };
    await this.simulated.admin((admin) => createTopic(admin, spec, configs, false, [[1]]));
  }

  async send(topic: string, count: number): Promise<void> {
    for (let i = 0; i < count; i++)
      await this.simulated.route("/api/messages/send", { topic, partition: 0, value: "x".repeat(900) });
    // Closed segments of a tiered topic leave the disk in this time.
    await this.simulated.pass(topic === "archive" ? 10_000 : 0);
  }

  async backUp(options: CreateOptions = { keep: 1 }) {
    const created = await this.simulated.admin((admin) => createBackup(admin, this.store, options));
    return {
      ...created,
      kept: created.removals.flatMap(({ kept }) => kept.map(({ id, reason }) => `${id} ${reason}`)),
    };
  }

  /** Returns the ids of the backups, and asserts that each can be restored. */
  async intact(): Promise<number[]> {
    const ids = await (await Repository.open(this.store)).ids();
    for (const id of ids) assert.deepEqual(await (await Backup.open(this.store, id)).verify(), []);
    return ids;
  }

  async remove(id: number): Promise<void> {
    await removeBackup(await Repository.open(this.store), id);
  }
}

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
