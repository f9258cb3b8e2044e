import assert from "node:assert/strict";
import { test } from "node:test";
import { KafkaSource } from "../../src/admin/backup/kafka-source.ts";
import { createBackup } from "../../src/backup/create.ts";
import { objectName } from "../../src/backup/object-files.ts";
import { GRACE_MS } from "../../src/backup/repository-writer.ts";
import { momentText, type Round, roundName } from "../../src/backup/rounds/round.ts";
import { verifyTimeline } from "../../src/backup/rounds/verification.ts";
import { CATALOGUE, manifestName, STAMP } from "../../src/backup/store.ts";
import { Failure } from "../../src/runtime/failure.ts";
import { RoundsScene } from "./backup-rounds-scene.ts";

const DAY_MS = 86_400_000;

const verify = async (rounds: RoundsScene): Promise<string[]> =>
  verifyTimeline(await rounds.timeline(), () => undefined);
const catalogueOf = async ({ store }: RoundsScene): Promise<string[]> => [...(await store.list(CATALOGUE)).keys()];
const adviceFor = ({ takenAt }: Pick<Round, "takenAt">): string =>
  `The last good restore point before it is ${momentText(takenAt)}. Choose it with --at.`;

/** Makes three bases, and returns a round from the middle of each one's chain. */
async function threeChains(rounds: RoundsScene): Promise<Round[]> {
  const written: Round[] = [];
  for (const record of ["a=1", "b=2", "c=3"]) {
    await rounds.base();
    written.push(await rounds.write(record).then(() => rounds.round()));
    await rounds.write("k=v");
  }
  return written;
}

/** Lets the writer send a round and die. Returns a function that makes the round arrive. */
async function sendSlowRound(rounds: RoundsScene): Promise<() => void> {
  const { store } = rounds;
  const sent: [string, Uint8Array][] = [];
  store.beforePut = (name, bytes) => {
    sent.push([name, new Uint8Array(bytes)]);
    throw new Failure("killed");
  };
  await assert.rejects(rounds.round(true), /killed/);
  store.beforePut = () => undefined;
  return () => void store.objects.set(...sent[0]);
}

function ignoreConditions({ store }: RoundsScene): void {
  store.putNew = (name, bytes) => store.put(name, bytes).then(() => true);
}

for (const copies of [0, 1, 2]) {
  test(`a base that loses its manifest, the stamp and ${copies} copies of the catalogue is named`, async () => {
    const rounds = await RoundsScene.start();
    const [first, second, third] = await threeChains(rounds);
    await rounds.store.remove([STAMP, manifestName(2), ...(await catalogueOf(rounds)).slice(0, copies)]);
    assert.match((await verify(rounds)).join(), /^backups\/000002.json is damaged or missing/);
    await assert.rejects(rounds.restored({ at: second.takenAt }), /000002.json is damaged or missing/);
    assert.equal((await rounds.timeline()).catalogue.isLost, copies === 2);
    assert.equal((await rounds.base()).chain.base, 4);
    assert.deepEqual((await rounds.timeline()).catalogue.faults, []);
    assert.match((await verify(rounds)).join(), /^backups\/000002.json/);
    assert.equal(await rounds.restored({ at: first.takenAt }), "a=1");
    assert.equal(await rounds.restored({ at: third.takenAt }), "a=1 k=v b=2 k=v c=3");
  });
}

test("no flipped bit in the stamp or in one copy of the catalogue hides a moment", async () => {
  const rounds = await RoundsScene.start();
  const { objects } = rounds.store;
  await threeChains(rounds);
  const { spans } = await rounds.timeline();
  for (const name of [STAMP, (await catalogueOf(rounds))[0]]) {
    const bytes = objects.get(name) as Uint8Array;
    for (let bit = 0; bit < 8 * bytes.length; bit += name === STAMP ? 1 : 37) {
      objects.set(name, bytes.with(bit >> 3, bytes[bit >> 3] ^ (1 << (bit & 7))));
      const timeline = await rounds.timeline();
      assert.deepEqual(timeline.spans, spans);
      assert.equal(timeline.catalogue.faults[0], `${name} is damaged.`);
    }
    objects.set(name, bytes);
  }
});

test("the newest is what was written last, although a backup of another Kafka has a wrong date", async (context) => {
  const rounds = await RoundsScene.start();
  const { admin, store } = rounds;
  const wallMs = admin.runtime.wallMs.bind(admin.runtime);
  const backUp = async (errorMs: number): Promise<void> => {
    const { mock } = context.mock.method(admin.runtime, "wallMs", () => wallMs() + errorMs);
    await rounds.do(() => createBackup(admin, store, { source: new KafkaSource(admin, [1]) }));
    mock.restore();
  };
  await rounds.base();
  await backUp(3 * DAY_MS);
  await rounds.write("a=1").then(() => rounds.round());
  assert.equal(await rounds.restored(), "a=1");
  await rounds.write("b=2");
  await backUp(-3 * DAY_MS);
  assert.equal(await rounds.restored(), "a=1 b=2");
  store.objects.delete(manifestName(3));
  await assert.rejects(rounds.restored(), /000003.json is damaged or missing/);
});

for (const isLost of [false, true]) {
  test(`a killed writer's late round hides no moment${isLost ? ", although the round before it was lost" : ", even without conditional writes"}`, async () => {
    const rounds = await RoundsScene.start();
    if (!isLost) ignoreConditions(rounds);
    await rounds.base();
    const before = await rounds.write("a=1").then(() => rounds.round());
    const arrive = await sendSlowRound(rounds);
    if (isLost) rounds.store.objects.delete(roundName(before));
    await rounds.resume();
    const { takenAt: at } = await rounds.write("b=2").then(() => rounds.round());
    arrive();
    assert.deepEqual([await rounds.restored({ at }), await rounds.restored()], ["a=1 b=2", "a=1 b=2"]);
    await rounds.write("c=3").then(() => rounds.round());
    assert.deepEqual([await rounds.restored(), await verify(rounds)], ["a=1 b=2 c=3", []]);
  });
}

for (const fault of ["its last round was lost", "the store has no conditional writes"]) {
  test(`a writer announces nothing after another has begun, although ${fault}`, async () => {
    const rounds = await RoundsScene.start();
    if (fault.includes("conditional")) ignoreConditions(rounds);
    await rounds.base();
    const old = await rounds.resume();
    const last = await rounds.write("a=1").then(() => rounds.round());
    if (fault.includes("lost")) rounds.store.objects.delete(roundName(last));
    await rounds.resume();
    await rounds.write("b=2").then(() => rounds.round());
    await assert.rejects(
      rounds.do(() => old.write(true)),
      /Another `holdfast backup run` is writing/,
    );
    assert.deepEqual([await rounds.restored(), await verify(rounds)], ["a=1 b=2", []]);
  });
}

test("a writer that only loses its claim continues", async () => {
  const rounds = await RoundsScene.start();
  await rounds.base();
  await rounds.store.remove([...(await rounds.store.list("writers")).keys()]);
  await rounds.write("a=1").then(() => rounds.round());
  assert.equal(await rounds.restored(), "a=1");
});

test("the files of a base that was removed while a clock was ahead go a day after that clock is right", async () => {
  const rounds = await RoundsScene.start();
  const first = await rounds.base();
  await rounds.base();
  await rounds.base();
  assert.deepEqual((await rounds.expire(1, 30 * DAY_MS)).backups, [1, 2]);
  for (const laterMs of [0, GRACE_MS - 1000]) await rounds.expire(1, laterMs);
  assert.ok(rounds.store.objects.has(roundName(first)));
  await rounds.expire(1, GRACE_MS + 1000);
  assert.ok(!rounds.store.objects.has(roundName(first)));
});

test("a catalogue that arrives late neither hides a moment nor brings back a removed base", async () => {
  const rounds = await RoundsScene.start();
  const { objects } = rounds.store;
  await rounds.base();
  await rounds.base();
  const late = (await catalogueOf(rounds)).map((name) => [name, objects.get(name) as Uint8Array] as const);
  const { takenAt: at } = await rounds.write("a=1").then(() => rounds.round());
  await rounds.base(() => rounds.write("b=2"));
  await rounds.scene.remove(1);
  for (const [name, bytes] of late) objects.set(name, bytes);
  assert.deepEqual(
    [await rounds.restored({ at }), await verify(rounds), await rounds.scene.intact()],
    ["a=1", [], [2, 3]],
  );
});

test("a writer that was replaced hides no moment when it adopts a base of its own", async () => {
  const rounds = await RoundsScene.start();
  const { store, source } = rounds;
  await rounds.base();
  const delayed = await rounds.resume();
  const created = await rounds.do((admin) => createBackup(admin, store, { source, isBase: true }));
  await rounds.resume();
  const { takenAt: at } = await rounds.write("a=1").then(() => rounds.round());
  await rounds.base(() => rounds.write("b=2"));
  await rounds.do(() => delayed.adopt({ ...created, fromRound: delayed.next }));
  assert.equal(await rounds.restored({ at }), "a=1");
});

for (const isCatalogueLost of [false, true]) {
  test(`the lost last round of an earlier chain is named${isCatalogueLost ? ", even without the catalogue" : ""}`, async () => {
    const rounds = await RoundsScene.start();
    const first = await rounds.base();
    await rounds.write("a=1");
    const { generation } = await rounds.base();
    const lost = await (await rounds.timeline()).rounds.read({ generation, number: 2 });
    await rounds.store.remove([roundName(lost), ...(isCatalogueLost ? await catalogueOf(rounds) : [])]);
    const failure = { message: `${roundName(lost)} is missing.`, advice: adviceFor(first) };
    await assert.rejects(rounds.restored({ at: lost.takenAt }), failure);
  });
}

test("--at stops in the period of a removed base, and names the moment that it would give", async () => {
  const rounds = await RoundsScene.start();
  const [, second] = await threeChains(rounds);
  const { to: takenAt } = (await rounds.timeline()).chains[0].spans[0];
  await rounds.scene.remove(2);
  const failure = { message: /one of backup 2, which is no longer there/, advice: adviceFor({ takenAt }) };
  await assert.rejects(rounds.restored({ at: second.takenAt }), failure);
  assert.equal(await rounds.restored({ at: takenAt }), "a=1 k=v");
});

test("--at stops at a single backup that is lost, but not before or after its time", async () => {
  const rounds = await RoundsScene.start();
  const times: number[] = [];
  for (const record of ["a=1", "b=2", "c=3"])
    times.push((await rounds.write(record).then(() => rounds.scene.backUp({}))).manifest.takenAt);
  rounds.store.objects.delete(manifestName(2));
  const failure = { message: /000002.json is damaged or missing/, advice: adviceFor({ takenAt: times[0] }) };
  await assert.rejects(rounds.restored({ at: times[1] + 1 }), failure);
  assert.equal(await rounds.restored({ at: times[1] - 1 }), "a=1");
  assert.equal(await rounds.restored({ at: times[2] + 1 }), "a=1 b=2 c=3");
});

test("run replaces nothing but the reserve and its lease, and uses no id twice", async () => {
  const rounds = await RoundsScene.start();
  const { store, scene } = rounds;
  const written: string[] = [];
  store.beforePut = (name) => void (/^(\.|conditional-writes)/.test(name) || written.push(name));
  for (const record of ["a=1", "b=2"]) {
    const { stop } = await rounds.run({ baseIntervalMs: 40_000, keepMs: 1 });
    await rounds.write(record);
    await scene.simulated.pass(90_000);
    await stop();
    await scene.remove((await scene.backUp({})).manifest.id);
  }
  assert.deepEqual(
    written.filter((name, at) => !name.startsWith("objects/") && written.indexOf(name) < at),
    [],
  );
});

test("verify reads a base that never got a round, because --at can select it", async () => {
  const rounds = await RoundsScene.start();
  const { store, source } = rounds;
  await rounds.base();
  await rounds.write("a=1");
  const { manifest } = await rounds.do((admin) => createBackup(admin, store, { source, isBase: true }));
  await rounds.round();
  const name = objectName(manifest.logs.find(({ topic }) => topic === "t")?.chunks[0] ?? assert.fail());
  store.objects.delete(name);
  await assert.rejects(rounds.restored({ at: manifest.takenAt }), /is missing/);
  assert.match((await verify(rounds)).join(), new RegExp(`^${name} is missing`));
  store.objects.delete(manifestName(2));
  assert.match((await verify(rounds)).join(), /^backups\/000002.json is damaged or missing/);
});
