import assert from "node:assert/strict";
import { test } from "node:test";
import { Repository } from "../../src/backup/repository.ts";
import { removeBackup } from "../../src/backup/repository-writer.ts";
import { runBackup } from "../../src/backup/rounds/run.ts";
import { Service } from "../../src/backup/service.ts";
import { promoteStandby } from "../../src/backup/standby/promote.ts";
import { Standby } from "../../src/backup/standby/standby.ts";
import { manifestName, PlaceFull, RESERVE } from "../../src/backup/store.ts";
import type { MemoryStore } from "../support/memory-store.ts";
import { RoundsScene } from "./backup-rounds-scene.ts";
import { Scene } from "./backup-scene.ts";
import { Crash, StandbyMachine } from "./standby-machine.ts";

const DAY_MS = 86_400_000;

function sizeOf({ objects }: MemoryStore): number {
  return [...objects.values()].reduce((sum, { length }) => sum + length, 0);
}

/** Sets a quota that leaves `freeBytes`, which may be negative. */
function limit(store: MemoryStore, freeBytes: number): void {
  const quota = sizeOf(store) + freeBytes;
  store.beforePut = (_, { length }) => {
    if (sizeOf(store) + length > quota) throw new PlaceFull("memory is full.");
  };
}

/** Makes backups that each have their own copy of `orders`. */
async function backUpTimes(scene: Scene, count: number, keep?: number): Promise<void> {
  for (let made = 0; made < count; made++) {
    await scene.send("orders", 1);
    await scene.backUp(keep === undefined ? {} : { keep });
  }
}

async function startRun(rounds: RoundsScene, baseIntervalMs: number, keepMs: number) {
  const { admin, source, store } = rounds;
  const said: string[] = [];
  const service = new Service(admin.runtime, (text) => said.push(text));
  const times = { intervalMs: 1000, baseIntervalMs, keepMs };
  const { running } = await rounds.do(async () => ({
    running: runBackup({ admin, baseAdmin: admin, source, store, service, ...times }),
  }));
  const stop = (): Promise<unknown> => {
    service.stop();
    return rounds.do(() => running);
  };
  return { said, stop };
}

test("remove frees a place that takes no write", async () => {
  const scene = await Scene.start();
  await backUpTimes(scene, 3);
  const before = sizeOf(scene.store);
  limit(scene.store, 0);
  await scene.remove(1);
  assert.deepEqual(await scene.intact(), [2, 3]);
  assert.ok(sizeOf(scene.store) < before - 3600);
});

test("remove frees one backup after the other from a place that is far over its quota", async () => {
  const scene = await Scene.start();
  await backUpTimes(scene, 3);
  const repository = await Repository.open(scene.store);
  limit(scene.store, Number.NEGATIVE_INFINITY);
  for (const id of [1, 2]) {
    const { bytes, isUnrecorded } = await removeBackup(repository, id);
    assert.ok(bytes > 3600 && isUnrecorded);
  }
  limit(scene.store, Number.POSITIVE_INFINITY);
  for (const id of [1, 2]) await scene.remove(id);
  assert.deepEqual(await scene.intact(), [3]);
});

for (const [what, name] of [
  ["has started", ".latest-writer"],
  ["has added a backup", manifestName(3)],
]) {
  test(`a removal from a full place stops if another writer ${what}`, async (context) => {
    const scene = await Scene.start();
    const { store } = scene;
    await backUpTimes(scene, 2);
    const objects = await store.list("objects");
    limit(store, 0);
    const remove = store.remove.bind(store);
    context.mock.method(store, "remove", (names: string[]) => {
      if (names.includes(manifestName(1))) store.objects.set(name, Buffer.from("another"));
      return remove(names);
    });
    await assert.rejects(scene.remove(1), /Another program changed memory/);
    assert.deepEqual(await store.list("objects"), objects);
  });
}

test("a removal from a full place stops a writer that was paused beyond its lease", async () => {
  const scene = await Scene.start();
  const { store } = scene;
  await backUpTimes(scene, 2);
  store.interject(async () => {
    limit(store, Number.NEGATIVE_INFINITY);
    await scene.remove(1);
    limit(store, Number.POSITIVE_INFINITY);
  });
  await assert.rejects(backUpTimes(scene, 1), /Another program changed memory/);
});

for (const freeBytes of [0, 1000]) {
  test(`--keep makes room for a backup in ${freeBytes} free bytes, but never keeps fewer`, async () => {
    const scene = await Scene.start();
    await backUpTimes(scene, 4);
    limit(scene.store, freeBytes);
    await assert.rejects(backUpTimes(scene, 1, 4), PlaceFull);
    assert.deepEqual(await scene.intact(), [1, 2, 3, 4]);
    await backUpTimes(scene, 1, 1);
    assert.deepEqual(await scene.intact(), [5]);
  });
}

test("a full place does not keep the files of a rotation for a day", async () => {
  const scene = await Scene.start();
  await backUpTimes(scene, 4, 1);
  limit(scene.store, 0);
  await backUpTimes(scene, 1, 1);
  assert.deepEqual(await scene.intact(), [5]);
});

for (const isLate of [false, true]) {
  test(`--keep-for frees a full place${isLate ? " that notices it late" : ""}, and the rounds continue`, async () => {
    const rounds = await RoundsScene.start();
    const { store, scene } = rounds;
    for (const record of ["a=1", "b=2", "c=3"]) await rounds.write(record).then(() => rounds.base());
    store.objects.set(RESERVE, new Uint8Array(64 * 1024));
    limit(store, isLate ? Number.NEGATIVE_INFINITY : 0);
    await rounds.write("d=4");
    const { said, stop } = await startRun(rounds, DAY_MS, 1);
    await scene.simulated.pass(25_000);
    if (isLate) limit(store, Number.POSITIVE_INFINITY);
    await scene.simulated.pass(5000);
    await stop();
    assert.match(said.join("\n"), /memory is full.*Removed the restore points of 2 full backups \(1, 2\).*Freed/s);
    assert.deepEqual([await rounds.restored(), await scene.intact()], ["a=1 b=2 c=3 d=4", [3]]);
  });
}

test("without --keep-for, run removes no moment from a full place", async () => {
  const rounds = await RoundsScene.start();
  const { store, scene } = rounds;
  for (const record of ["a=1", "b=2"]) await rounds.write(record).then(() => rounds.base());
  limit(store, 0);
  const { stop } = await startRun(rounds, DAY_MS, Number.POSITIVE_INFINITY);
  await scene.simulated.pass(25_000);
  limit(store, Number.POSITIVE_INFINITY);
  await stop();
  assert.deepEqual(await scene.intact(), [1, 2]);
});

test("a base that does not fit gives its space back to the rounds", async () => {
  const rounds = await RoundsScene.start();
  const { store, scene } = rounds;
  await rounds.base();
  const objects = await store.list("objects");
  await rounds.write("a=1");
  store.beforePut = (name) => {
    if (name.startsWith("backups/")) throw new PlaceFull("memory is full.");
  };
  const { stop } = await startRun(rounds, 20_000, DAY_MS);
  await scene.simulated.pass(23_000);
  await stop();
  assert.deepEqual([await store.list("objects"), await rounds.restored()], [objects, "a=1"]);
});

test("a promotion ends the backup in a full place, and removes no moment", async () => {
  const rounds = await RoundsScene.start();
  const { stop } = await startRun(rounds, DAY_MS, DAY_MS);
  await rounds.write("a=1");
  await rounds.scene.simulated.pass(3000);
  await stop();
  const { site } = new StandbyMachine((await rounds.timeline()).rounds, 1);
  await Standby.open(site);
  limit(rounds.store, 0);
  const service = new Service(rounds.admin.runtime, () => undefined);
  await rounds.do(() => promoteStandby(site, service, { initialVoters: null }));
  await assert.rejects(rounds.resume(), /has ended/);
  assert.equal(await rounds.restored(), "a=1");
});

test("nodes that are promoted from a place far over its quota get the same cluster, also after a crash", async (context) => {
  const rounds = await RoundsScene.start();
  await rounds.write("a=1");
  const { takenAt } = await rounds.base();
  const service = new Service(rounds.admin.runtime, () => undefined);
  const timeline = await rounds.timeline();
  const [first, second] = [1, 2].map((seed) => new StandbyMachine(timeline.rounds, seed));
  const promote = ({ site }: StandbyMachine) =>
    promoteStandby(site, service, { initialVoters: null, force: true, at: takenAt });
  for (const machine of [first, second]) await Standby.open(machine.site);
  limit(rounds.store, Number.NEGATIVE_INFINITY);
  const { save } = Standby.prototype;
  const crashing = context.mock.method(Standby.prototype, "save", async function (this: Standby, isFinished = false) {
    const logs = await save.call(this, isFinished);
    if (isFinished) throw new Crash();
    return logs;
  });
  await assert.rejects(promote(first), Crash);
  crashing.mock.restore();
  const early = await promote(first);
  limit(rounds.store, Number.POSITIVE_INFINITY);
  await rounds.write("b=2").then(() => rounds.round());
  const late = await promote(second);
  assert.deepEqual([early.isUnstored, late.isUnstored], [true, undefined]);
  assert.equal(early.restoredClusterId, late.restoredClusterId);
});
