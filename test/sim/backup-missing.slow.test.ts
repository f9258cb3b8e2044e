import assert from "node:assert/strict";
import { test } from "node:test";
import { objectsOf } from "../../src/admin/backup/manifest.ts";
import { clusterStatus } from "../../src/admin/status.ts";
import { objectName } from "../../src/backup/object-files.ts";
import { presentMoments } from "../../src/backup/rounds/presence.ts";
import { momentText, parseRound, partName, type Round, roundName, seal } from "../../src/backup/rounds/round.ts";
import { verifyTimeline } from "../../src/backup/rounds/verification.ts";
import { CATALOGUE, manifestName, PlaceGone, STAMP } from "../../src/backup/store.ts";
import { Failure } from "../../src/runtime/failure.ts";
import { RoundsScene } from "./backup-rounds-scene.ts";

const LARGE = Array.from({ length: 10 }, (_, at) => `${at}=${"x".repeat(900_000)}`).join(" ");

const verify = async (rounds: RoundsScene): Promise<string[]> =>
  verifyTimeline(await rounds.timeline(), () => undefined);
const listed = async (rounds: RoundsScene): Promise<{ until: number | undefined; missing: string[] }> => {
  const { spans, missing } = await presentMoments(await rounds.timeline());
  return { until: spans.at(-1)?.to, missing: missing.map(({ object }) => object) };
};
const ageOf = async ({ scene }: RoundsScene): Promise<number> =>
  (await scene.simulated.admin(clusterStatus)).backupAgeMs ?? assert.fail("no backup was reported");

async function chunkOf(rounds: RoundsScene, id: number): Promise<string> {
  const { logs } = await (await rounds.timeline()).rounds.repository.choose(id);
  return objectName(logs.find(({ topic }) => topic === "t")?.chunks[0] ?? assert.fail());
}

const VICTIMS: Record<string, (rounds: RoundsScene, written: readonly Round[]) => Promise<string> | string> = {
  manifest: () => manifestName(1),
  chunk: (rounds) => chunkOf(rounds, 1),
  round: (rounds) => rounds.nameOf(2),
  part(_, written) {
    const large = written.find(({ parts }) => parts.length > 0) ?? assert.fail();
    return partName(large, large.parts[0]);
  },
};

for (const [kind, choose] of Object.entries(VICTIMS)) {
  test(`a missing ${kind} is named by list, verify and run, which takes back its report and makes a new base`, async () => {
    const rounds = await RoundsScene.start();
    const { store, scene } = rounds;
    await rounds.write("a=1");
    const { said, written, stop } = await rounds.run({ intervalMs: 15_000 });
    await rounds.write(kind === "part" ? LARGE : "b=2");
    await scene.simulated.pass(35_000);
    const expected = await rounds.restored();
    const name = await choose(rounds, written);
    store.objects.delete(name);
    const until = name.startsWith("rounds/") ? written[0].takenAt : undefined;
    assert.deepEqual(await listed(rounds), { until, missing: [name] });
    assert.match((await verify(rounds)).join(), new RegExp(`^${name} is .*missing`));
    store.beforePut = (each) => (each.startsWith("objects/") ? Promise.reject(new Failure("No base.")) : undefined);
    await scene.simulated.pass(200_000);
    assert.match(said.join("\n"), new RegExp(`${name} is .*missing. The newest restore points cannot be restored`));
    assert.ok((await ageOf(rounds)) >= rounds.admin.runtime.wallMs() - (until ?? 1) - 1000);
    store.beforePut = () => undefined;
    await scene.simulated.pass(200_000);
    assert.ok((await ageOf(rounds)) < 200_000);
    await stop();
    assert.equal(await rounds.restored(), expected);
  });
}

test("run does not end in success if its last moment lacks an object, and the next one repairs that", async () => {
  const rounds = await RoundsScene.start();
  await rounds.write("a=1");
  const first = await rounds.run();
  await rounds.scene.simulated.pass(1000);
  rounds.store.objects.delete(await chunkOf(rounds, 1));
  await assert.rejects(first.stop(), /The last restore point, .*, cannot be restored. objects\/\w+ is missing/);
  const second = await rounds.run();
  await rounds.scene.simulated.pass(20_000);
  await second.stop();
  assert.equal(await rounds.restored(), "a=1");
});

test("a new base does not build on a lost round of a partition without a leader", async () => {
  const rounds = await RoundsScene.start();
  const { simulated } = rounds.scene;
  const { stop } = await rounds.run();
  await rounds.write("a=1");
  await simulated.pass(20_000);
  simulated.cluster.broker(1).kill();
  rounds.store.objects.delete(await rounds.nameOf(2));
  await simulated.pass(200_000);
  simulated.cluster.broker(1).start();
  await simulated.pass(20_000);
  assert.deepEqual([(await stop()).chain.base, await rounds.restored()], [2, "a=1"]);
});

test("run names what earlier moments lack, and stores a missing catalogue and stamp again", async () => {
  const rounds = await RoundsScene.start();
  const { objects } = rounds.store;
  const moments: Round[] = [];
  for (const record of ["a=1", "b=2", "c=3", "d=4"]) moments.push(await rounds.base(() => rounds.write(record)));
  await rounds.store.remove([...(await rounds.store.list(CATALOGUE)).keys()]);
  assert.equal(await rounds.restored({ at: moments[1].takenAt }), "a=1 b=2");
  objects.delete(await rounds.nameOf(1));
  const { said, stop } = await rounds.run();
  await rounds.scene.simulated.pass(10_000);
  objects.delete(STAMP);
  await stop();
  assert.match(said.join("\n"), /0001 is missing. The restore points after backup 1 cannot be restored/);
  assert.deepEqual((await rounds.timeline()).catalogue.faults, []);
});

test("a base that is lost together with the stamp is named, and keeps its number", async () => {
  const rounds = await RoundsScene.start();
  await rounds.base();
  const { takenAt: at } = await rounds.base();
  assert.deepEqual((await rounds.expire(1, 1000)).backups, [1]);
  for (const name of [STAMP, manifestName(2)]) rounds.store.objects.delete(name);
  assert.equal((await rounds.base()).chain.base, 3);
  await assert.rejects(rounds.restored({ at }), { message: `${manifestName(2)} is damaged or missing.` });
  assert.deepEqual((await listed(rounds)).missing, [manifestName(2)]);
});

test("verify names every missing object, and no moment as good that lacks one", async () => {
  const rounds = await RoundsScene.start();
  const written = [await rounds.base()];
  for (const record of ["a=1", "b=2", "c=3", "d=4"])
    written.push(await rounds.write(record).then(() => rounds.round()));
  const [second, fourth] = [written[1], written[3]].map(roundName);
  await rounds.store.remove([second, fourth]);
  const advice = `The last good restore point before it is ${momentText(written[0].takenAt)}. Choose it with --at.`;
  assert.deepEqual(await verify(rounds), [`${second} is missing. ${advice}`, `${fourth} is missing.`]);
  await assert.rejects(rounds.restored({ at: written[3].takenAt }), { advice });
});

test("a listing that is behind raises no alarm", async (context) => {
  const rounds = await RoundsScene.start();
  await rounds.base(() => rounds.write("a=1"));
  const { takenAt } = await rounds.write("b=2").then(() => rounds.round());
  const timeline = await rounds.timeline();
  context.mock.method(rounds.store, "list", async () => new Map());
  const { spans, missing } = await presentMoments(timeline);
  assert.deepEqual([spans.at(-1)?.to, missing], [takenAt, []]);
});

test("run notices the loss of parts that an earlier release has not summarized", async () => {
  const rounds = await RoundsScene.start();
  const { objects } = rounds.store;
  await rounds.base();
  const round = await rounds.write(LARGE).then(() => rounds.round());
  const { parts: _summary, ...chain } = round.chain;
  objects.set(roundName(round), seal({ ...round, chain }));
  assert.notEqual(parseRound(objects.get(roundName(round)) as Uint8Array), null);
  for (const part of round.parts) objects.delete(partName(round, part));
  const { said, stop } = await rounds.run();
  await rounds.scene.simulated.pass(30_000);
  await stop();
  assert.match(said[0], /0002\.\w+ is missing/);
  assert.equal((await rounds.restored()).split(" ").length, 10);
});

test("with its checks, run takes at most 2.5 requests for each round", async (context) => {
  const rounds = await RoundsScene.start();
  const { written, stop } = await rounds.run({ intervalMs: 1000 });
  await rounds.scene.simulated.pass(3000);
  const spies = (["get", "put", "putNew", "list"] as const).map((name) => context.mock.method(rounds.store, name));
  const before = written.length;
  await rounds.write(Array.from({ length: 250 }, () => "k=v").join(" "));
  const requests = spies.reduce((sum, { mock }) => sum + mock.callCount(), 0);
  assert.ok(spies[3].mock.callCount() > 0 && requests <= 2.5 * (written.length - before), String(requests));
  await stop();
});

test("the loss of the last rounds is named after their writer has stopped, and takes back its report", async () => {
  const rounds = await RoundsScene.start();
  const { store, scene } = rounds;
  const { written, stop } = await rounds.run();
  await rounds.write("a=1");
  await scene.simulated.pass(70_000);
  await stop();
  await store.remove(written.slice(1).map(roundName));
  const advice = `The last good restore point before it is ${momentText(written[0].takenAt)}. Choose it with --at.`;
  const [first, ...others] = written.slice(1).map((round) => `${roundName(round)} is missing.`);
  assert.deepEqual(await verify(rounds), [`${first} ${advice}`, ...others]);
  await assert.rejects(rounds.restored(), { advice });
  const ages: number[] = [];
  store.interject(async () => {
    await rounds.admin.runtime.pause(500);
    ages.push((await clusterStatus(rounds.admin)).backupAgeMs ?? 0);
  });
  await (await rounds.run()).stop();
  assert.ok(ages[0] > 70_000, String(ages));
  assert.equal(await rounds.restored(), "a=1");
});

test("--at refuses a later round that has taken the number of the listed one", async () => {
  const rounds = await RoundsScene.start();
  const first = await rounds.base();
  await rounds.write("a=1").then(() => rounds.round());
  rounds.store.objects.set(await rounds.nameOf(1), seal({ ...first, takenAt: first.takenAt + 5000 }));
  await assert.rejects(rounds.restored({ at: first.takenAt }), {
    message: `${await rounds.nameOf(1)} is from another backup.`,
  });
});

test("--at does not go back to an earlier moment because a later round has taken a number in between", async () => {
  const rounds = await RoundsScene.start();
  await rounds.base();
  const written: Round[] = [];
  for (const records of ["a=1", "b=2", "c=3"]) written.push(await rounds.write(records).then(() => rounds.round()));
  const [second, { takenAt: at }] = written;
  rounds.store.objects.set(await rounds.nameOf(2), seal({ ...second, pieces: [], takenAt: at + 5000 }));
  await assert.rejects(rounds.restored({ at }), { message: `${await rounds.nameOf(2)} is from another backup.` });
});

test("a restarted writer notices that an earlier round of its chain was replaced", async () => {
  const rounds = await RoundsScene.start();
  const first = await rounds.base();
  const second = await rounds.write("a=1").then(() => rounds.round());
  await rounds.write("b=2").then(() => rounds.round());
  await rounds.scene.simulated.pass(30_000);
  rounds.store.objects.set(await rounds.nameOf(2), seal({ ...second, pieces: [] }));
  rounds.store.beforePut = (name) => (name.startsWith("objects/") ? Promise.reject(new Failure("No.")) : undefined);
  const { said, stop } = await rounds.run();
  await rounds.scene.simulated.pass(1000);
  assert.match(said[0], /0002 is from another backup/);
  assert.ok((await ageOf(rounds)) >= rounds.admin.runtime.wallMs() - first.takenAt - 100);
  rounds.store.beforePut = () => undefined;
  await rounds.scene.simulated.pass(30_000);
  await stop();
  assert.equal(await rounds.restored(), "a=1 b=2");
});

test("a writer that cannot continue a replaced round reports no later moment while it makes a base", async () => {
  const rounds = await RoundsScene.start();
  const { admin, scene, store } = rounds;
  const first = await rounds.base();
  await scene.simulated.pass(30_000);
  const second = await scene.create("other").then(() => rounds.round());
  await rounds.write("a=1").then(() => rounds.round());
  store.objects.set(await rounds.nameOf(2), seal({ ...second, pieces: [], metadata: { ...first.metadata, round: 2 } }));
  let reportedMs: number | undefined;
  store.beforePut = async (name) => {
    if (name.startsWith("objects/"))
      reportedMs ??= admin.runtime.wallMs() - ((await clusterStatus(admin)).backupAgeMs ?? Number.NaN);
  };
  const { said, stop } = await rounds.run();
  await stop();
  assert.match(said[0], /0002 is from another backup. The increments continue after a new full backup/);
  assert.ok(Math.abs((reportedMs ?? 0) - first.takenAt) < 1000, `${reportedMs} instead of ${first.takenAt}`);
});

test("the missing metadata of a base is named and replaced, and takes no moment with it", async () => {
  const rounds = await RoundsScene.start();
  const { said, written, stop } = await rounds.run();
  const name = objectName(objectsOf(await (await rounds.timeline()).rounds.repository.choose(1))[0]);
  rounds.store.objects.delete(name);
  assert.equal((await listed(rounds)).until, written[0].takenAt);
  const text = new RegExp(`^${name} is missing. Only a restore of the full backup itself needs that`, "m");
  assert.match((await verify(rounds)).join(), text);
  await rounds.scene.simulated.pass(200_000);
  assert.equal((await stop()).chain.base, 2);
  assert.match(said.join("\n"), text);
});

test("run takes back its report while its whole place is gone", async () => {
  const rounds = await RoundsScene.start();
  const { store, scene } = rounds;
  const { stop } = await rounds.run();
  await scene.simulated.pass(1000);
  store.beforePut = () => Promise.reject(new PlaceGone("It is gone."));
  await rounds.write("a=1");
  await scene.simulated.pass(10_000);
  assert.ok((await ageOf(rounds)) > 50 * 365 * 86_400_000);
  store.beforePut = () => undefined;
  await scene.simulated.pass(130_000);
  assert.ok((await ageOf(rounds)) < 130_000);
  await stop();
});
