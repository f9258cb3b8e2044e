import assert from "node:assert/strict";
import { test } from "node:test";
import { brotliDecompressSync } from "node:zlib";
import { fetchHealth } from "../../../src/admin/broker-health.ts";
import { purgeKept, restoreKept } from "../../../src/admin/undo.ts";
import { readNotes } from "../../../src/core/metadata/undo-notes.ts";
import { purgeRecords } from "../../../src/core/metadata/undo-records.ts";
import { readRecords, splitBatches } from "../../../src/sim/workload/records.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { HOUR_MS } from "./aged-topic.ts";
import { copiesOf, KINDS, leaveCopy, secrets } from "./copies.ts";
import { EARLIER_COPIES } from "./earlier-copies.ts";
import { consume, leftovers, sendValues, undoCluster, undoEntries, undoNewest, untilErased } from "./undo-steps.ts";

const NO_JOURNAL = { "holdfast.journal.bytes": "0" };

async function withCopies(kinds: readonly (typeof KINDS)[number][], properties = {}): Promise<StoryCluster> {
  const cluster = undoCluster({ ...NO_JOURNAL, ...properties });
  for (const kind of kinds) await leaveCopy(cluster, kind);
  assert.deepEqual(
    copiesOf(cluster).map(({ kind }) => kind),
    kinds,
  );
  assert.deepEqual(secrets(cluster), kinds.toSorted());
  return cluster;
}

async function findings(cluster: StoryCluster): Promise<string[]> {
  const health = (await cluster.admin((admin) => fetchHealth(admin, [3], []))).get(3);
  assert.ok(typeof health === "object");
  return (health.findings ?? []).map(({ cause }) => cause).filter((cause) => /^(disk|undo|records)-/.test(cause));
}

/** Changes a bit in the first digit of a set-aside time, or in the middle of another description. */
function flipBit(cluster: StoryCluster, path: string): void {
  const bytes = Buffer.from(cluster.disk(3).requireFile(path).contents());
  const at = path.endsWith("set-aside") ? bytes.indexOf("\n") - 13 : bytes.length >> 1;
  cluster.prepare(3, ({ disk }) => disk.open(path, false).writeSync(Uint8Array.of(bytes[at] ^ 1), at));
}

function leaveFree(cluster: StoryCluster, share: number): void {
  const disk = cluster.disk(3);
  disk.recount();
  disk.behaviour.capacityBytes = Math.ceil(disk.usedBytes / (1 - share));
}

test("every kind is listed with its end, also after a restart, and can be erased by its path", async () => {
  const cluster = await withCopies(KINDS);
  const copies = copiesOf(cluster);
  const hours = copies.map(({ timeMs, untilMs }) => (untilMs < 0 ? null : (untilMs - timeMs) / HOUR_MS));
  assert.deepEqual(hours, [1, 1, 1, 720, null, 720, 720]);
  cluster.kill(3, true);
  cluster.restart(3);
  assert.deepEqual(copiesOf(cluster), copies);
  const retained = cluster.node(3).logs?.context.retained;
  cluster.runOn(3, () => {
    assert.equal(retained?.erase("/data/compacted-0"), false);
    for (const { path } of copies) assert.ok(retained?.erase(path));
  });
  assert.equal(cluster.transcript(100).match(/undo-purged/g)?.length, KINDS.length);
  cluster.run(1000);
  // The leader describes its removal again, so that a restore can name what is missing.
  const files = leftovers(cluster, 3).flatMap((name) => cluster.files(3, `/data/${name}`));
  assert.deepEqual([copiesOf(cluster), files], [[], ["holdfast.kept"]]);
});

for (const [isDeleted, isPurged] of [
  [true, true],
  [true, false],
  [false, true],
]) {
  const what = `${isDeleted ? "deleted" : "live"} topics that ${isPurged ? "were purged" : "have expired"}`;
  test(`a broker that was away for longer than the window erases every copy of ${what}`, async () => {
    const cluster = await withCopies(KINDS);
    const copies = copiesOf(cluster);
    cluster.shutdown(3);
    for (const copy of copies) {
      if (isDeleted && copy.kind !== "deleted") cluster.deleteTopic(copy.topic);
      if (isPurged) await cluster.admin((admin) => purgeKept(admin, copy));
    }
    cluster.skipTime(100 * HOUR_MS);
    cluster.run(10_000);
    cluster.restart(3);
    untilErased(cluster);
    // The compacted topic still has its latest record.
    assert.deepEqual(secrets(cluster), isDeleted ? [] : ["compacted"]);
  });
}

test("the metadata remembers the last 1,000 purges of deleted topics beyond the window", () => {
  const cluster = undoCluster();
  const ids = Array.from({ length: 1002 }, (_, at) => `${String(at).padStart(21, "x")}A`);
  const id = cluster.ids.find((each) => cluster.node(each).status.isActiveController) ?? -1;
  for (const batch of [ids.slice(0, 2), ids.slice(2)]) {
    cluster.runOn(id, () =>
      cluster.node(id).controller?.maintain((scope) => batch.flatMap((each) => purgeRecords(scope, each))),
    );
    cluster.run(100);
  }
  cluster.skipTime(2 * HOUR_MS);
  cluster.run(10_000);
  const notes = readNotes(cluster.node(1).image?.configs.byResource ?? new Map(), "purged");
  assert.deepEqual(
    ids.filter((each) => !notes.has(each)),
    ids.slice(0, 2),
  );
});

test("a purge of a live topic spares a possible last copy while a replica is out of sync", async () => {
  const cluster = await withCopies(["set-aside"]);
  cluster.shutdown(2);
  await cluster.admin((admin) => purgeKept(admin, copiesOf(cluster)[0]));
  cluster.run(3000);
  assert.deepEqual(secrets(cluster), ["set-aside"]);
  cluster.restart(2);
  untilErased(cluster);
});

test("a copy with a damaged description stays and is reported, until its topic is purged", async () => {
  const cluster = await withCopies(["deleted", "removed", "spare"]);
  const copies = copiesOf(cluster);
  cluster.shutdown(3);
  for (const { kind, path } of copies) flipBit(cluster, `${path}/holdfast.${kind === "spare" ? "set-aside" : "kept"}`);
  cluster.restart(3);
  cluster.run(3000);
  assert.deepEqual(secrets(cluster), ["deleted", "removed", "spare"]);
  assert.deepEqual(
    copiesOf(cluster).map(({ isUnreadable, untilMs }) => [isUnreadable, untilMs]),
    Array(3).fill([true, -1]),
  );
  assert.deepEqual(await findings(cluster), ["records-set-aside"]);
  for (const copy of copies) await cluster.admin((admin) => purgeKept(admin, copy));
  untilErased(cluster);
});

test("a start on a full disk announces what gives way, and keeps a possible last copy", async () => {
  const cluster = await withCopies(["deleted", "stray"]);
  cluster.shutdown(3);
  leaveFree(cluster, 0);
  cluster.start(3);
  cluster.disk(3).behaviour.capacityBytes = Number.MAX_SAFE_INTEGER;
  cluster.untilReady(20_000);
  assert.match(cluster.transcript(500), /Removing records.*deleted.*undo-gave-way/);
  assert.deepEqual([secrets(cluster), await findings(cluster)], [["stray"], ["records-set-aside", "undo-gave-way"]]);
});

test("constant DeleteRecords raise no finding, and displace no other copy", async () => {
  const cluster = await withCopies(["deleted", "spare"], { "holdfast.disk.reserve.bytes": "40000" });
  cluster.disk(3).behaviour.capacityBytes = 4_000_000;
  cluster.createTopic("t", [1, 2, 3], { "internal.segment.bytes": "250000" });
  for (let end = 5; end <= 75; end += 5) {
    for (let i = 0; i < 5; i++) assert.equal(sendValues(cluster, ["x".repeat(100_000)]), 0);
    assert.deepEqual(await findings(cluster), []);
    cluster.deleteRecords(end);
    cluster.run(1500);
  }
  assert.deepEqual(secrets(cluster), ["deleted", "spare"]);
});

test("a deleted topic gives way before the disk's alert, but not to its own restore", async () => {
  const cluster = undoCluster({ ...NO_JOURNAL, "holdfast.disk.reserve.bytes": "40000" });
  cluster.createTopic("t", [1, 2, 3]);
  for (let i = 0; i < 40; i++) sendValues(cluster, ["x".repeat(100_000)]);
  cluster.deleteTopic();
  for (const id of cluster.ids) cluster.disk(id).behaviour.capacityBytes = 9_000_000;
  await undoNewest(cluster);
  cluster.run(6000);
  assert.deepEqual([consume(cluster).length, copiesOf(cluster), await findings(cluster)], [40, [], ["undo-gave-way"]]);
});

test("a small deleted topic stays on a disk that other data has filled beyond its alert", async () => {
  const cluster = await withCopies(["deleted"], { "holdfast.disk.reserve.bytes": "40000" });
  cluster.prepare(3, ({ disk }) => disk.writeFileAtomicallySync("/filler", new Uint8Array(2_000_000)));
  leaveFree(cluster, 0.1);
  cluster.run(6000);
  assert.deepEqual([secrets(cluster), await findings(cluster)], [["deleted"], ["disk-space-low"]]);
});

test("every kind that an earlier release retained is listed, restored and purged", async () => {
  const cluster = undoCluster();
  const disks = JSON.parse(brotliDecompressSync(Buffer.from(EARLIER_COPIES, "base64")).toString());
  for (const id of cluster.ids) {
    cluster.kill(id);
    cluster.disk(id).wipe();
    const files = Object.entries<string>(disks[id - 1]).map(([path, text]) => [path, btoa(text)]);
    cluster.restore(id, Object.fromEntries(files));
  }
  // That format has no checksum, and this makes the spare copy decades old.
  flipBit(cluster, `/data/${leftovers(cluster, 3).find((name) => name.startsWith("spare"))}/holdfast.set-aside`);
  cluster.disconnect();
  cluster.run(HOUR_MS / 10);
  cluster.boot(30_000);
  cluster.run(5000);
  const copies = copiesOf(cluster);
  assert.deepEqual(copies.map((each) => `${each.kind} of ${each.topic}: ${each.fromOffset} ${each.toOffset}`).sort(), [
    "compacted of compacted: 0 10",
    "deleted of deleted: 0 12",
    "removed of removed: 0 12",
    "set-aside of set-aside: 0 1",
    "spare of spare: 0 12",
    "stray of stray: -1 -1",
  ]);
  const counts: Record<string, number> = {};
  for (const entry of await undoEntries(cluster)) {
    await cluster.admin((admin) => restoreKept(admin, entry, { name: `${entry.topic}-again` }));
    counts[entry.topic] = consume(cluster, `${entry.topic}-again`).filter((each) => each.includes("secret")).length;
  }
  for (const { topic, path } of cluster.node(3).logs?.setAsideData ?? []) {
    const files = [...cluster.disk(3).filesBelow(path)].filter(([name]) => name.endsWith(".log"));
    const batches = files.flatMap(([, file]) => [...splitBatches(file.contents())]);
    counts[topic] = batches.flatMap((batch) => readRecords(batch, [], 0)).length;
  }
  assert.deepEqual(counts, { deleted: 12, removed: 12, compacted: 10, spare: 12, stray: 12, "set-aside": 1 });
  for (const { topic, topicId: deletedId } of copies) {
    const topicId = cluster.node(1).image?.topics.byName.get(topic)?.id ?? deletedId;
    if (topic !== "deleted") cluster.deleteTopic(topic);
    await cluster.admin((admin) => purgeKept(admin, { topic, topicId }));
  }
  untilErased(cluster);
});
