import assert from "node:assert/strict";
import { test } from "node:test";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { clusterStatus } from "../../src/admin/status.ts";
import { deleteTopicAndWait } from "../../src/admin/topics/topics.ts";
import { createBackup } from "../../src/backup/create.ts";
import { GRACE_MS } from "../../src/backup/repository-writer.ts";
import { openChosen } from "../../src/backup/rounds/choice.ts";
import { momentText, parseRound, partName, type Round, roundName, seal } from "../../src/backup/rounds/round.ts";
import { runBackup } from "../../src/backup/rounds/run.ts";
import { verifyTimeline } from "../../src/backup/rounds/verification.ts";
import { Service } from "../../src/backup/service.ts";
import { SeededRandom } from "../../src/core/base/random.ts";
import { emptyImage } from "../../src/core/metadata/image.ts";
import { Failure } from "../../src/runtime/failure.ts";
import { COMPACTED, RoundsScene } from "./backup-rounds-scene.ts";

const DAY_MS = 86_400_000;
const verify = async (rounds: RoundsScene): Promise<string[]> =>
  verifyTimeline(await rounds.timeline(), () => undefined);

test("--at restores the last moment up to a time, across bases and a restart, and aborts what was open", async () => {
  const rounds = await RoundsScene.start();
  const transaction = new ProducerTransaction(rounds.admin, "payer");
  const moments: [Round, string][] = [[await rounds.base(), ""]];
  await rounds.write("a=1");
  moments.push([await rounds.round(), "a=1"]);
  await rounds.write("b=2", "t", transaction);
  moments.push([await rounds.round(), "a=1 b=2 ABORT"]);
  moments.push([await rounds.base(() => rounds.write("c=3")), "a=1 b=2 c=3 ABORT"]);
  await rounds.do(() => transaction.end(true));
  await rounds.resume();
  moments.push([await rounds.round(), "a=1 b=2 c=3 COMMIT"]);
  for (const [{ takenAt }, expected] of moments)
    for (const at of [takenAt, takenAt + 1]) assert.equal(await rounds.restored({ at }), expected);
  await assert.rejects(rounds.restored({ at: 5 }), /no complete restore point up to 1970/);
  const [all, one] = await Promise.all(
    [[], ["t"]].map(async (topic) => openChosen(await rounds.timeline(), { topic })),
  );
  assert.deepEqual(
    [all, one].map(({ image }) => image.topics.byName.has("orders")),
    [true, false],
  );
  assert.notEqual(all.manifest.restoredClusterId, one.manifest.restoredClusterId);
  await assert.rejects(rounds.restored({ topic: ["typo"] }), /The topic typo did not exist at/);
});

test("a round takes two requests and one for each 8 MiB, and neither lists nor grows", async (context) => {
  const rounds = await RoundsScene.start();
  await rounds.base();
  const spies = (["get", "put", "putNew", "list"] as const).map((name) => context.mock.method(rounds.store, name));
  const sizes: number[] = [];
  for (let count = 0; count < 120; count++) {
    await rounds.do((admin) => rounds.scene.write(admin, "t", "k", "v"));
    sizes.push(rounds.store.objects.get(roundName(await rounds.round()))?.length ?? 0);
  }
  assert.ok(sizes[119] < sizes[9] + 30, sizes.join());
  await rounds.write(Array.from({ length: 10 }, (_, at) => `${at}=${"x".repeat(900_000)}`).join(" "));
  const large = await rounds.round();
  assert.deepEqual(
    spies.map(({ mock }) => mock.callCount()),
    [121, 2, 121, 0],
  );
  assert.equal((await rounds.restored()).split(" ").length, 130);
  rounds.store.objects.delete(partName(large, large.parts[1]));
  await assert.rejects(rounds.restored(), { message: `${partName(large, large.parts[1])} is missing.` });
});

test("run outlasts outages of the store and the cluster, writes once a minute when idle, and ends with a last round", async () => {
  const rounds = await RoundsScene.start();
  const {
    admin,
    source,
    store,
    scene: { simulated },
  } = rounds;
  const said: string[] = [];
  const service = new Service(admin.runtime, (text) => said.push(text));
  const times = { intervalMs: 5000, baseIntervalMs: DAY_MS, keepMs: DAY_MS };
  const { running } = await rounds.do(async () => ({
    running: runBackup({ admin, baseAdmin: admin, source, store, service, ...times }),
  }));
  await simulated.pass(20_000);
  let writes = 0;
  store.beforePut = (name) => void (name.startsWith("rounds/") && writes++);
  await simulated.pass(125_000);
  assert.equal(writes, 2);
  assert.ok(((await simulated.admin(clusterStatus)).backupAgeMs ?? DAY_MS) < 130_000);
  store.beforePut = () => Promise.reject(new Failure("The store is down."));
  await rounds.write("a=1");
  await simulated.pass(10_000);
  store.beforePut = () => undefined;
  for (const broker of simulated.cluster.brokers) broker.kill();
  await simulated.pass(20_000);
  for (const broker of simulated.cluster.brokers) broker.start();
  await simulated.pass(15_000);
  await rounds.write("b=2");
  service.stop();
  assert.equal((await rounds.do(() => running)).nextMs, null);
  assert.equal(await rounds.restored(), "a=1 b=2");
  assert.match(said.join("\n"), /The store is down.*cannot be backed up now.*The restore points are complete from/s);
});

test("of two writers, the earlier one stops", async () => {
  const rounds = await RoundsScene.start();
  await rounds.base();
  const other = await rounds.resume();
  await rounds.resume();
  await assert.rejects(
    rounds.do(() => other.write(false)),
    /Another `holdfast backup run` is writing/,
  );
});

test("a cluster that came back empty gets no round", async (context) => {
  const rounds = await RoundsScene.start();
  await rounds.base();
  const cut = await rounds.do(() => rounds.source.take());
  context.mock.method(rounds.source, "take", async () => ({ ...cut, image: emptyImage(), logs: [] }));
  await assert.rejects(rounds.round(), /or of this one before it lost its data/);
});

test("a key stays deleted if its tombstone came and went between two rounds", async () => {
  const rounds = await RoundsScene.start({ ...COMPACTED, "delete.retention.ms": "100" });
  await rounds.write("gone=1 stays=1");
  await rounds.base();
  await rounds.write("gone a=1");
  await rounds.compact();
  await rounds.write("b=1");
  await rounds.compact();
  await rounds.round();
  assert.equal(await rounds.restored(), "stays=1 a=1 b=1");
});

test("a key survives if compaction replaces it with a record beyond a round's cut", async (context) => {
  const rounds = await RoundsScene.start(COMPACTED);
  await rounds.write("first=1");
  const before = await rounds.base();
  await rounds.write("a=old b=1");
  const early = await rounds.do(() => rounds.source.take());
  await rounds.write("a=new c=1 d=1");
  await rounds.compact();
  context.mock.method(rounds.source, "take", async () => early, { times: 1 });
  const after = await rounds.round();
  assert.equal(await rounds.restored(), "first=1 b=1 a=new c=1 d=1");
  assert.deepEqual(
    after.logs.map(({ copy }) => copy),
    before.logs.map(({ copy }) => copy),
  );
});

test("while a partition has no leader, moments are incomplete, keep its records, and remove no complete one", async () => {
  const rounds = await RoundsScene.start();
  const { simulated } = rounds.scene;
  await rounds.scene.create("healthy", undefined, [2]);
  await rounds.base();
  await rounds.write("a=1");
  await rounds.round();
  simulated.cluster.broker(1).kill();
  await rounds.write("b=2", "healthy");
  const { flaw, takenAt: at } = await rounds.base();
  assert.match(flaw ?? "", /t-0 had no leader/);
  assert.deepEqual([await rounds.restored(), await rounds.restored({}, "healthy")], ["a=1", "b=2"]);
  assert.deepEqual((await rounds.expire(1, 30 * DAY_MS)).backups, []);
  assert.equal(await rounds.restored({ at }, "healthy"), "");
  simulated.cluster.broker(1).start();
  await rounds.write("c=3");
  assert.deepEqual([(await rounds.round()).flaw, await rounds.restored()], [null, "a=1 c=3"]);
});

for (const next of ["new=1", "new=1 more=1"]) {
  test(`after an unclean election, rounds follow the new log (${next}), and the lost records are kept`, async () => {
    const rounds = await RoundsScene.start(
      { "min.insync.replicas": "1", "unclean.leader.election.enable": "true" },
      [2, 3],
    );
    const { simulated } = rounds.scene;
    await rounds.write("common=1");
    await rounds.base();
    simulated.cluster.broker(3).kill();
    await rounds.write("lost=1");
    const { takenAt: at } = await rounds.round();
    simulated.cluster.broker(2).kill();
    simulated.cluster.broker(3).start();
    await simulated.pass(15_000);
    await rounds.write(next);
    await rounds.round();
    assert.equal(await rounds.restored(), `common=1 ${next}`);
    await rounds.base();
    assert.match((await rounds.expire(1, 30 * DAY_MS)).kept[0].detail, /the last records of t-0/);
    assert.equal(await rounds.restored({ at }), "common=1 lost=1");
  });
}

const DELETIONS: Record<string, (rounds: RoundsScene) => Promise<unknown>> = {
  "a deleted topic": (rounds) => rounds.do((admin) => deleteTopicAndWait(admin, "t")),
  DeleteRecords: (rounds) => rounds.deleteRecords(1),
};

for (const [what, remove] of Object.entries(DELETIONS)) {
  test(`the rounds before ${what} are kept until its records would have expired, although no base has them`, async () => {
    const rounds = await RoundsScene.start();
    await rounds.base();
    await rounds.write("a=1");
    const { takenAt: at } = await rounds.round();
    await remove(rounds);
    await rounds.base();
    assert.deepEqual((await rounds.expire(1, 6 * DAY_MS)).backups, []);
    assert.equal(await rounds.restored({ at }), "a=1");
    assert.deepEqual((await rounds.expire(1, 8 * DAY_MS)).backups, [1]);
  });
}

test("a base that a killed writer never used lacks no rounds once the base before it is removed", async () => {
  const rounds = await RoundsScene.start();
  const { store, source, scene } = rounds;
  await rounds.base();
  const writer = await rounds.resume();
  const unused = await rounds.do((admin) => createBackup(admin, store, { source, isBase: true }));
  await rounds.do(() => writer.adopt({ ...unused, fromRound: writer.next }));
  await rounds.resume();
  await rounds.write("a=1");
  await rounds.round();
  await rounds.base();
  await scene.remove(1);
  assert.deepEqual([await verify(rounds), await rounds.restored()], [[], "a=1"]);
});

test("the rounds of a removed base go after a day, even if the catalogue is lost", async () => {
  const rounds = await RoundsScene.start();
  const { objects } = rounds.store;
  await rounds.base();
  await rounds.write("a=1");
  await rounds.base();
  assert.deepEqual((await rounds.expire(1, 1000)).backups, [1]);
  const first = await rounds.nameOf(1);
  await rounds.store.remove([...(await rounds.store.list("catalogue")).keys()]);
  await rounds.expire(1, GRACE_MS / 2);
  assert.ok(objects.has(first));
  await rounds.expire(1, 2 * GRACE_MS);
  assert.deepEqual([objects.has(first), await rounds.restored(), await verify(rounds)], [false, "a=1", []]);
});

test("--keep-for keeps its whole period and all single backups, and removes rounds a day after their base", async () => {
  const rounds = await RoundsScene.start();
  const { store, scene } = rounds;
  await scene.backUp({});
  await rounds.base();
  await rounds.write("a=1");
  await rounds.round();
  const reading = await openChosen(await rounds.timeline(), {});
  const second = await rounds.base(() => rounds.write("b=2"));
  await scene.simulated.pass(5000);
  await rounds.base();
  assert.deepEqual((await rounds.expire(5500)).backups, []);
  const names = await Promise.all([1, 2, 3].map((number) => rounds.nameOf(number)));
  assert.deepEqual((await rounds.expire(3000)).backups, [2]);
  assert.deepEqual(await reading.verify(), []);
  await rounds.expire(3000 + GRACE_MS, GRACE_MS + 1);
  assert.deepEqual(
    names.map((name) => store.objects.has(name)),
    [false, false, true],
  );
  assert.deepEqual([await rounds.restored({ at: second.takenAt }), await verify(rounds)], ["a=1 b=2", []]);
  await assert.rejects(scene.remove(4), /newest restore points build on backup 4/);
  await scene.backUp({ keep: 1 });
  assert.deepEqual(await scene.intact(), [3, 4, 5]);
});

const DAMAGES: Record<string, (round: Round, bytes: Uint8Array) => Uint8Array | null> = {
  damaged: (_, bytes) => bytes.subarray(1),
  missing: () => null,
  "from another backup": (round, bytes) => seal({ ...round, takenAt: round.takenAt + 1 }, parseRound(bytes)?.body),
};

for (const [state, damage] of Object.entries(DAMAGES)) {
  test(`a round that is ${state} stops a restore with the last good moment, until the next base`, async () => {
    const rounds = await RoundsScene.start();
    const { objects } = rounds.store;
    await rounds.base();
    const written: Round[] = [];
    for (const record of ["a=1", "b=2", "c=3"]) written.push(await rounds.write(record).then(() => rounds.round()));
    const [good, bad] = written;
    const name = roundName(bad);
    const bytes = damage(bad, objects.get(name) as Uint8Array);
    if (bytes === null) objects.delete(name);
    else objects.set(name, bytes);
    const message = `${name} is ${state}.`;
    const advice = `The last good restore point before it is ${momentText(good.takenAt)}. Choose it with --at.`;
    await assert.rejects(rounds.restored(), { message, advice });
    assert.equal(await rounds.restored({ at: good.takenAt }), "a=1");
    await rounds.base();
    assert.deepEqual([await rounds.restored(), await verify(rounds)], ["a=1 b=2 c=3", [`${message} ${advice}`]]);
  });
}

test("a writer whose last round is damaged continues after a new base", async () => {
  const rounds = await RoundsScene.start();
  await rounds.base();
  await rounds.write("a=1");
  rounds.store.objects.set(roundName(await rounds.round()), Buffer.from("other"));
  await assert.rejects(rounds.restored(), /0002 is damaged/);
  assert.equal((await rounds.resume()).base, null);
  await rounds.base();
  assert.deepEqual([await rounds.restored(), rounds.warnings.length], ["a=1", 1]);
  assert.match((await verify(rounds)).join(), /0002 is damaged/);
});

test("a round is rejected with any changed byte or lost end, and with names or pieces that leave their place", async () => {
  const rounds = await RoundsScene.start();
  const round = await rounds.base(() => rounds.write("a=1"));
  const bytes = rounds.store.objects.get(roundName(round)) as Uint8Array;
  const { body, hash: _hash, ...parsed } = parseRound(bytes) ?? assert.fail();
  assert.deepEqual(parsed, round);
  const random = new SeededRandom(1);
  for (let at = 0; at < bytes.length; at++) {
    assert.equal(parseRound(bytes.subarray(0, at)), null);
    assert.equal(parseRound(bytes.with(at, bytes[at] ^ (1 + random.below(255)))), null);
  }
  const changes = [
    { logs: round.logs.map((log) => ({ ...log, topic: "../x" })) },
    { parts: [{ sha256: "../x", bytes: 1000 }] },
    { generation: "../x" },
    { chain: { ...round.chain, generations: [{ generation: "../x", number: 1 }] } },
    { kind: "handover", successor: round.generation },
    { pieces: [[0, 0, 1, body.length]] },
    ...["kind", "number", "chain", "logs", "metadata"].flatMap((field) =>
      [null, -1, "x"].map((value) => ({ [field]: value })),
    ),
  ];
  for (const change of changes) assert.equal(parseRound(seal({ ...round, ...change }, body)), null);
});
