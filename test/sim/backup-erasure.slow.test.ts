import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeManifest } from "../../src/admin/backup/manifest.ts";
import { alterConfigs, parseResource } from "../../src/admin/configs.ts";
import { parseRound, roundName, seal } from "../../src/backup/rounds/round.ts";
import { manifestName } from "../../src/backup/store.ts";
import { COMPACTED, RoundsScene } from "./backup-rounds-scene.ts";

/** Larger than a chunk that is copied again anyway. */
const FILLER = `filler=${"x".repeat(70_000)}`;

const hasSecret = ({ store }: RoundsScene): boolean =>
  [...store.objects.values()].some((bytes) => Buffer.from(bytes).includes("secret"));
const keysOf = (records: string): string => records.replace(/=\S*/g, "");

async function compactNow(rounds: RoundsScene): Promise<void> {
  const changes = Object.entries({ "min.compaction.lag.ms": "0" }).map(([name, value]) => ({ name, value }));
  await rounds.do((admin) => alterConfigs(admin, parseResource("topic/t"), changes));
  for (const record of ["y=1", "z=1"]) await rounds.write(record).then(() => rounds.compact());
}

const UNCLEANED = { ...COMPACTED, "delete.retention.ms": "100", "min.compaction.lag.ms": "3600000" };

const ERASURES = {
  "a tombstone": { configs: UNCLEANED, next: "alice", erase: compactNow, left: "filler y z" },
  "a newer value": { configs: UNCLEANED, next: "alice=1", erase: compactNow, left: "alice filler y z" },
  DeleteRecords: {
    configs: undefined,
    next: "bob=1",
    erase: (rounds: RoundsScene) => rounds.deleteRecords(1),
    left: "bob filler",
  },
};

for (const [what, { configs, next, erase, left }] of Object.entries(ERASURES)) {
  test(`a value that ${what} has erased is in no object once the earlier bases are gone`, async () => {
    const rounds = await RoundsScene.start(configs);
    await rounds.write(`alice=secret ${next} ${FILLER}`);
    await rounds.base();
    await erase(rounds);
    await rounds.round();
    await rounds.base();
    assert.ok(hasSecret(rounds));
    await rounds.scene.remove(1);
    assert.deepEqual([keysOf(await rounds.restored()), hasSecret(rounds)], [left, false]);
    assert.equal((await rounds.scene.backUp({})).copiedBytes, 0);
  });

  test(`a value that ${what} has erased also leaves the chunks of an earlier release`, async () => {
    const rounds = await RoundsScene.start(configs);
    const { scene, store } = rounds;
    await rounds.write(`alice=secret ${next} ${FILLER}`);
    const { manifest } = await scene.backUp({});
    await erase(rounds);
    // Such a release moved the start, and kept the chunks.
    const start = configs === undefined ? 1 : 0;
    const logs = manifest.logs.map((log) => (log.topic === "t" ? { ...log, start } : log));
    store.objects.set(manifestName(1), encodeManifest({ ...manifest, logs }));
    await scene.backUp({});
    await scene.remove(1);
    assert.deepEqual([keysOf(await rounds.restored()), hasSecret(rounds)], [left, false]);
  });
}

for (const [deleted, hasBase] of [
  [2, false],
  [2, true],
  [3, false],
  [3, true],
] as const) {
  test(`moments have ${deleted} deleted records again after a rollback${hasBase ? ", although a base lacks them" : ""}`, async (context) => {
    const rounds = await RoundsScene.start();
    await rounds.write("a=1 b=2");
    await rounds.base();
    await rounds.write("c=3");
    await rounds.round();
    const take = rounds.source.take.bind(rounds.source);
    const deletion = context.mock.method(rounds.source, "take", async () => {
      const cut = await take();
      return { ...cut, logs: cut.logs.map((log) => (log.topic === "t" ? { ...log, logStartOffset: deleted } : log)) };
    });
    await (hasBase ? rounds.base() : rounds.round());
    assert.equal(await rounds.restored(), deleted === 2 ? "c=3" : "");
    deletion.mock.restore();
    await rounds.round();
    assert.equal(await rounds.restored(), "a=1 b=2 c=3");
    await rounds.base(() => rounds.write("d=4"));
    assert.equal(await rounds.restored(), "a=1 b=2 c=3 d=4");
  });
}

test("a rollback between two rounds is noticed although the log has the same end and leader epoch again", async () => {
  const rounds = await RoundsScene.start();
  await rounds.base();
  await rounds.write("a=1");
  const round = await rounds.round();
  // The round describes what an earlier run of the leader had at that offset.
  const logs = round.logs.map((log) => (log.topic === "t" ? { ...log, leaderRun: "earlier", lastCrc: 1 } : log));
  const { body } = parseRound(rounds.store.objects.get(roundName(round)) as Uint8Array) ?? assert.fail();
  rounds.store.objects.set(roundName(round), seal({ ...round, logs }, body));
  const writer = await rounds.resume();
  Object.assign(Reflect.get(writer, "reader"), { isInDoubt: false });
  assert.match((await rounds.round()).chain.hold?.what ?? "", /the last records of t-0/);
});
