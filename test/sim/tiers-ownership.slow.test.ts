import assert from "node:assert/strict";
import { test } from "node:test";
import { planTakeover } from "../../src/admin/recovery/store-takeover.ts";
import type { Disk } from "../../src/core/ports/index.ts";
import { StoryCluster } from "./story/cluster.ts";
import { NO_UNDO, ROUND_MS } from "./story/options.ts";
import { copyStore, PER_SEGMENT, TIERED, tieredCluster, untilOffloaded } from "./story/tiers.ts";
import { ALL_BROKERS } from "./story/topics.ts";

const TAKEOVER = "holdfast.remote.store.takeover";

/** Returns a stopped cluster with the offsets 0 to 19 only in the store. */
function stopped(nodes = 1): StoryCluster {
  // The undo would keep the store unchanged after a deletion, even if a copy could change it.
  const cluster = tieredCluster({ nodes, properties: NO_UNDO });
  cluster.createTopic("t", cluster.ids, TIERED);
  cluster.fill(2.5 * PER_SEGMENT);
  for (const id of cluster.ids) untilOffloaded(cluster, 20, id);
  cluster.run(2 * ROUND_MS);
  for (const id of cluster.ids) cluster.shutdown(id);
  return cluster;
}

function filesOf(cluster: StoryCluster, id: number): Record<string, string> {
  const files: Record<string, string> = {};
  const add = (disk: Disk, folder: string): void => {
    for (const { name, isDirectory } of disk.list(folder)) {
      const path = `${folder}/${name}`;
      if (isDirectory) add(disk, path);
      else files[path] = Buffer.from(disk.readFile(path)).toString("base64");
    }
  };
  cluster.prepare(id, ({ disk }) => add(disk, "/data"));
  return files;
}

function startAll(cluster: StoryCluster): void {
  cluster.boot(30_000);
  const leads = (id: number): boolean => cluster.leads(id);
  cluster.until(() => cluster.ids.some(leads), 30_000, "t has a leader");
  cluster.run(1000);
}

/** Starts another cluster on the store of `original`. `fill` gives it its disks. */
function startCopy(original: StoryCluster, fill: (copy: StoryCluster, id: number) => void): StoryCluster {
  const copy = new StoryCluster({ nodes: original.ids.length, seed: 7 + original.nowMs, tiered: true });
  copyStore(copy, original.store);
  for (const id of copy.ids) fill(copy, id);
  startAll(copy);
  copy.written.push(...original.written);
  return copy;
}

function startFileCopy(original: StoryCluster): StoryCluster {
  return startCopy(original, (copy, id) => copy.restore(id, filesOf(original, id)));
}

function assertLeavesStoreAlone(cluster: StoryCluster, why: RegExp): void {
  const before = structuredClone([cluster.store.objects, cluster.store.segments]);
  cluster.fill(PER_SEGMENT);
  cluster.deleteRecords(15);
  cluster.run(5000);
  cluster.deleteTopic();
  cluster.run(5000);
  assert.deepEqual(structuredClone([cluster.store.objects, cluster.store.segments]), before);
  assert.match(cluster.node(1).replicas?.tiers?.exclusion?.problem ?? "", why);
}

function tokenOf(cluster: StoryCluster): string {
  const token = (): string => cluster.node(1).replicas?.tiers?.exclusion?.takeoverToken ?? "";
  cluster.until(() => token() !== "", 10_000, "the owner has been silent for long enough");
  return token();
}

function assertUploads(cluster: StoryCluster): void {
  const end = cluster.written.length;
  cluster.fill(2 * PER_SEGMENT, { label: "new" });
  untilOffloaded(cluster, end + 1);
  cluster.assertReadable();
}

test("a copy that starts while the original is stopped reads the store, but never changes it", () => {
  const original = stopped();
  const copy = startFileCopy(original);
  copy.shutdown(1);
  startAll(copy);
  copy.assertReadable();
  assertLeavesStoreAlone(copy, /broker 1 runs on a copy.*--take-over-store/);
  copyStore(original, copy.store);
  startAll(original);
  assertUploads(original);
});

test("a copy of directories from before permits existed stays a copy after a restart", () => {
  const original = stopped();
  for (const name of [...original.store.objects.keys()])
    if (name.includes("/brokers/")) original.store.objects.delete(name);
  original.prepare(1, ({ disk }) => disk.remove("/data/holdfast.store"));
  const copy = startFileCopy(original);
  copy.shutdown(1);
  startAll(copy);
  assertLeavesStoreAlone(copy, /runs on a copy/);
  startAll(original);
  assertUploads(original);
});

test("a new disk does not make a copy the owner", () => {
  const copy = startFileCopy(stopped(3));
  copy.kill(1);
  copy.disk(1).wipe();
  copy.restart(1);
  copy.until(() => copy.partition().isr.length === 3, 30_000, "all replicas are in sync");
  assertLeavesStoreAlone(copy, /broker 1 has new directories/);
});

test("a snapshot of the block device is recognized once the original has run again", () => {
  const original = stopped();
  const snapshot = original.disk(1).root.clone();
  startAll(original);
  assertLeavesStoreAlone(
    startCopy(original, (copy) => Object.assign(copy.disk(1), { root: snapshot }).recount()),
    /an older state of its disks/,
  );
});

test("brokers that move to other disks one by one go on uploading without an operator", () => {
  const cluster = stopped(3);
  startAll(cluster);
  for (const id of cluster.ids) {
    cluster.shutdown(id);
    const files = filesOf(cluster, id);
    cluster.disk(id).wipe();
    if (id !== 2) cluster.restore(id, files);
    cluster.restart(id);
    cluster.until(() => cluster.partition().isr.length === 3, 30_000, "all replicas are in sync");
    cluster.run(3000);
  }
  assertUploads(cluster);
});

test("a cluster that has moved takes over the store, and the original can no longer change it", () => {
  const original = stopped(3);
  const moved = startFileCopy(original);
  moved.setConfigs({ [TAKEOVER]: tokenOf(moved) }, ALL_BROKERS);
  assertUploads(moved);
  moved.run(3000);
  for (const id of moved.ids) assert.equal(moved.node(id).replicas?.tiers?.exclusion, null);
  for (const id of moved.ids) moved.shutdown(id);
  copyStore(original, moved.store);
  startAll(original);
  assertLeavesStoreAlone(original, /the store was taken over/);
  assertLeavesStoreAlone(startFileCopy(moved), /runs on a copy/);
});

test("a token for a takeover is void once the owner has written again", () => {
  const original = stopped();
  const copy = startFileCopy(original);
  const token = tokenOf(copy);
  startAll(original);
  copyStore(copy, original.store);
  copy.setConfigs({ [TAKEOVER]: token }, ALL_BROKERS);
  assertLeavesStoreAlone(copy, /runs on a copy/);
});

test("a copy reports the records that the original took after it was made", () => {
  const original = stopped();
  const files = filesOf(original, 1);
  const laterRecordsOf = (): string | undefined => {
    const copy = startCopy(original, (fresh, id) => fresh.restore(id, files));
    tokenOf(copy);
    return copy.node(1).replicas?.tiers?.exclusion?.laterRecords;
  };
  assert.equal(laterRecordsOf(), "");
  startAll(original);
  assertUploads(original);
  original.run(2 * ROUND_MS);
  assert.equal(laterRecordsOf(), "t-0 reached offset 45, but ends at 25 here");
});

test("a copy still reports that the original ran on once it has more records itself", () => {
  const original = stopped();
  const files = filesOf(original, 1);
  startAll(original);
  assertUploads(original);
  const copy = startCopy(original, (fresh, id) => fresh.restore(id, files));
  copy.written.length = 25;
  copy.fill(4 * PER_SEGMENT);
  copy.run(2 * ROUND_MS);
  assert.match(copy.node(1).replicas?.tiers?.exclusion?.laterRecords ?? "", /later records, topics and configs/);
});

test("a copy does not expire remote records, because the original may have raised the limits", () => {
  const copy = startFileCopy(stopped());
  copy.setConfigs({ "retention.bytes": "1", "local.retention.bytes": "1" });
  copy.run(5000);
  copy.assertReadable();
  assert.equal(copy.log().logStartOffset, 0);
  copy.setConfigs({ [TAKEOVER]: tokenOf(copy) }, ALL_BROKERS);
  copy.until(() => copy.log().logStartOffset > 0, 10_000, "the new owner applies its retention");
});

test("retention continues once a later claim has left the store", () => {
  const original = stopped();
  const moved = startFileCopy(original);
  moved.setConfigs({ [TAKEOVER]: tokenOf(moved) }, ALL_BROKERS);
  const name = "holdfast/owners/0000000002";
  moved.until(() => moved.store.objects.has(name), 10_000, "the copy has taken over");
  startAll(original);
  original.run(2 * ROUND_MS);
  original.store.objects.set(name, moved.store.objects.get(name) as Uint8Array);
  original.until(() => original.node(1).replicas?.tiers?.exclusion !== null, 10_000, "the broker is excluded");
  original.store.objects.delete(name);
  original.setConfigs({ "retention.bytes": "1", "local.retention.bytes": "1" });
  original.until(() => original.log().logStartOffset > 0, 10_000, "records expire");
});

test("a copy in which one broker has another store takes over neither, unless the operator names one", async () => {
  const copy = startFileCopy(stopped(3));
  tokenOf(copy);
  Object.defineProperty(copy.node(3).replicas?.tiers, "storeLocation", { value: "/production" });
  const plan = (store?: string) => copy.admin((admin) => planTakeover(admin, false, store));
  await assert.rejects(plan(), /different stores.*broker 2 uses \/remote, broker 3 uses \/production/);
  await assert.rejects(plan("/typo"), /No broker uses \/typo/);
  assert.equal((await plan("/remote"))?.store, "/remote");
});

test("a copy that has taken over a copy of the store does not change the original's", () => {
  const original = stopped();
  const copy = startFileCopy(original);
  copy.setConfigs({ [TAKEOVER]: tokenOf(copy) }, ALL_BROKERS);
  assertUploads(copy);
  copy.shutdown(1);
  copy.store.objects.clear();
  copy.store.segments.clear();
  copyStore(copy, original.store);
  startAll(copy);
  assertLeavesStoreAlone(copy, /broker 1 took over another store/);
});
