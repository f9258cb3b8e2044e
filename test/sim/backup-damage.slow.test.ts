import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { Manifest } from "../../src/admin/backup/manifest.ts";
import { Backup } from "../../src/backup/backup.ts";
import { History } from "../../src/backup/history.ts";
import { objectName } from "../../src/backup/object-files.ts";
import { OBJECTS, PlaceRefuses, REPAIRS } from "../../src/backup/store.ts";
import type { MemoryStore } from "../support/memory-store.ts";
import { RoundsScene } from "./backup-rounds-scene.ts";
import { Scene } from "./backup-scene.ts";

/** Adds a record that is large enough to keep its own file in later backups. */
function addLarge(scene: Scene): Promise<void> {
  return scene.simulated.admin((admin) => scene.write(admin, "orders", "key", "x".repeat(70_000)));
}

function lastFileOf({ logs }: Manifest): string {
  return objectName(logs.find(({ topic }) => topic === "orders")?.chunks.at(-1) ?? assert.fail());
}

function flip({ objects }: MemoryStore, name: string): void {
  const bytes = objects.get(name) ?? assert.fail(name);
  objects.set(name, bytes.with(-9, (bytes.at(-9) as number) ^ 1));
}

/** Acts like a backup that is so large that no damaged file has its turn. */
function readNothingBack(context: TestContext): void {
  context.mock.method(History.prototype, "readBack", async () => ({ damaged: [], to: 0 }));
}

for (const damage of ["flipped", "truncated", "lost"]) {
  test(`the next backup heals a ${damage} file for the earlier ones too, and writes no name twice`, async () => {
    const scene = await Scene.start();
    const { store } = scene;
    const written: string[] = [];
    store.beforePut = (name) => void (/^(objects|repairs)/.test(name) && written.push(name));
    await addLarge(scene);
    const name = lastFileOf((await scene.backUp({})).manifest);
    if (damage === "flipped") flip(store, name);
    else if (damage === "lost") store.objects.delete(name);
    else store.objects.set(name, new Uint8Array(10));
    assert.notDeepEqual(await (await Backup.open(store)).verify(), []);
    assert.deepEqual((await scene.backUp({})).damaged, damage === "flipped" ? [name] : []);
    assert.deepEqual(await scene.intact(), [1, 2]);

    const repair = [...(await store.list(REPAIRS))].findLast(([, size]) => size > 0)?.[0] ?? assert.fail();
    flip(store, repair);
    assert.deepEqual((await scene.backUp({ keep: 2 })).damaged, [name]);
    assert.equal((await scene.backUp({ keep: 2 })).copiedBytes, 0);
    assert.deepEqual([await scene.intact(), new Set(written).size], [[3, 4], written.length]);
    for (const id of [3, 4]) await scene.remove(id);
    assert.deepEqual([(await store.list(OBJECTS)).size, (await store.list(REPAIRS)).size], [0, 0]);
  });
}

test("a rotation keeps the last intact backup, and has the damaged file copied again", async (context) => {
  const scene = await Scene.start();
  const { store } = scene;
  readNothingBack(context);
  await addLarge(scene);
  await scene.backUp({});
  await addLarge(scene);
  flip(store, lastFileOf((await scene.backUp({})).manifest));
  const remove = store.remove.bind(store);
  context.mock.method(store, "remove", async (names: string[]) => {
    if (names.some((name) => name.startsWith("backups/")))
      assert.deepEqual(await (await Backup.open(store)).verify(), []);
    await remove(names);
  });
  await scene.backUp({ keep: 2 });
  assert.deepEqual(await scene.intact(), [3, 4]);
});

test("run reports and heals a damaged file with its next base", async () => {
  const rounds = await RoundsScene.start();
  const { scene, store } = rounds;
  await addLarge(scene);
  const { said, stop } = await rounds.run({ baseIntervalMs: 60_000 });
  const name = lastFileOf((await Backup.open(store, 1)).manifest);
  flip(store, name);
  await scene.simulated.pass(90_000);
  await stop();
  assert.match(said.join("\n"), new RegExp(`Found damage in ${name}`));
  assert.deepEqual(await scene.intact(), [1, 2]);
});

test("--keep-for keeps the last intact base while its replacement is damaged", async (context) => {
  const rounds = await RoundsScene.start();
  const { scene, store } = rounds;
  readNothingBack(context);
  await rounds.base();
  await addLarge(scene);
  await rounds.base();
  flip(store, lastFileOf((await Backup.open(store, 2)).manifest));
  assert.deepEqual((await rounds.expire(0, 1000)).backups, []);
  await rounds.base();
  assert.deepEqual([(await rounds.expire(0, 1000)).backups, await scene.intact()], [[1, 2], [3]]);
});

test("run ends if its bucket keeps rejecting the credentials", async () => {
  const rounds = await RoundsScene.start();
  const { stop } = await rounds.run();
  rounds.store.beforePut = () => Promise.reject(new PlaceRefuses("The keys are unknown."));
  await rounds.write("a=1");
  await rounds.scene.simulated.pass(10_000);
  rounds.store.beforePut = () => undefined;
  await assert.rejects(stop(), PlaceRefuses);
});
