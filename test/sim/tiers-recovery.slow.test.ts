import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { after, test } from "node:test";
import type { Plan } from "../../src/backup/bucket/plan.ts";
import type { Recovery } from "../../src/backup/bucket/recovery.ts";
import { prepareRecovery, type RecoveryOptions } from "../../src/backup/bucket/takeover.ts";
import { restoreCluster } from "../../src/backup/restore.ts";
import { SeededRandom } from "../../src/core/base/random.ts";
import type { Timers } from "../../src/core/ports/index.ts";
import type { RemoteStore } from "../../src/core/ports/remote-store.ts";
import type { Tiers } from "../../src/core/tiers/tiers.ts";
import { sampleSize } from "../support/variants.ts";
import { StoryCluster } from "./story/cluster.ts";
import { NO_UNDO, ROUND_MS, type StoryOptions } from "./story/options.ts";
import {
  copyStore,
  electBehindStore,
  PER_SEGMENT,
  storedSegments,
  TIERED,
  tieredCluster,
  untilOffloaded,
} from "./story/tiers.ts";

const OTHER_ID = "b3RoZXItY2x1c3Rlci1pZA";
const scratch = mkdtempSync(join(tmpdir(), "holdfast-recovery-"));
after(() => rmSync(scratch, { recursive: true, force: true, maxRetries: 5 }));

/** Returns one broker with the offsets 0 to 39 in the store, and 40 to 44 only on its disk. */
function uploaded(): StoryCluster {
  const cluster = tieredCluster({ properties: NO_UNDO });
  cluster.createTopic("t", [1], TIERED);
  cluster.fill(4.5 * PER_SEGMENT);
  untilOffloaded(cluster, 40);
  cluster.run(2 * ROUND_MS);
  return cluster;
}

/** Returns the store as the command uses it. `onOperation` is called before each operation. */
function storeOf(cluster: StoryCluster, onOperation = (): void => {}): RemoteStore {
  const schedule: Timers["schedule"] = (_, task) => {
    queueMicrotask(() => task.onTimer());
    onOperation();
    return { cancel() {} };
  };
  return cluster.store.storeFor({ timers: { schedule } as Timers }, 0);
}

function prepare(lost: StoryCluster, options: Partial<RecoveryOptions> = {}, store = storeOf(lost)): Promise<Recovery> {
  return prepareRecovery(store, { nodeId: null, pause: async () => {}, ...options });
}

/** Returns a cluster that has not started, by default of one node. */
function onCopyOfStore({ store }: StoryCluster, options?: StoryOptions): StoryCluster {
  const cluster = new StoryCluster({ nodes: 1, tiered: true, properties: NO_UNDO, ...options });
  copyStore(cluster, store);
  return cluster;
}

/** Recovers a cluster from the store of `lost` as it is now, and starts it on a copy of that store. */
async function recover(lost: StoryCluster): Promise<{ cluster: StoryCluster; plan: Plan }> {
  const recovery = await prepare(lost);
  const root = mkdtempSync(join(scratch, "cluster-"));
  const { nodes } = await restoreCluster(recovery, root);
  const { plan } = recovery;
  const cluster = onCopyOfStore(lost, {
    nodes: nodes.length,
    clusterId: plan.recoveredClusterId,
    seed: 7 + lost.nowMs,
  });
  for (const id of nodes) {
    const directory = join(root, `broker-${id}`);
    const entries = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((each) => each.isFile());
    const files = entries.map(({ parentPath, name }) => {
      const path = join(parentPath, name);
      return [`/data/${relative(directory, path).replaceAll("\\", "/")}`, readFileSync(path, "base64")];
    });
    cluster.restore(id, Object.fromEntries(files));
  }
  cluster.boot().untilInSync();
  cluster.until(() => cluster.leads(cluster.leaderOf()), 20_000, "t has a leader");
  cluster.written.push(...lost.written.slice(0, plan.partitions.find(({ topic }) => topic === "t")?.end));
  return { cluster, plan };
}

function offsetsIn({ partitions }: Plan): string {
  const { start, end, missing } = partitions.find(({ topic }) => topic === "t") as Plan["partitions"][number];
  return [`${start}-${end}`, ...missing.map(({ from, to, reason }) => `${reason} ${from}-${to}`)].join(", ");
}

/** Writes, offloads and reads both old and new records, also after a restart. */
function assertUsable(cluster: StoryCluster, start = 0): void {
  cluster.assertReadable(start);
  const end = cluster.written.length;
  cluster.fill(2 * PER_SEGMENT + 1, { label: "new" });
  for (const id of cluster.partition().replicas) untilOffloaded(cluster, end + PER_SEGMENT, id);
  const { leader } = cluster.partition();
  cluster.shutdown(leader);
  cluster.restart(leader);
  cluster.assertReadable(start);
}

function namesIn({ store }: StoryCluster, pattern: RegExp): string[] {
  return [...store.objects.keys()].filter((name) => pattern.test(name)).sort();
}

function assertRefused(cluster: StoryCluster, expected: RegExp): void {
  const before = structuredClone([cluster.store.objects, cluster.store.segments]);
  cluster.start(1);
  cluster.until(() => cluster.stopReason(1) !== null, 20_000, "the broker stops");
  assert.match(cluster.stopReason(1) ?? "", expected);
  assert.deepEqual(structuredClone([cluster.store.objects, cluster.store.segments]), before);
}

test("a broker refuses another cluster's store, even if that cluster has no tiered topic yet", () => {
  const first = tieredCluster();
  first.run(ROUND_MS);
  const second = onCopyOfStore(first, { clusterId: OTHER_ID });
  assertRefused(second, new RegExp(`/remote belongs to cluster ${first.clusterId}, but .* to cluster ${OTHER_ID}\\.`));
  first.run(5000);
  assert.deepEqual(namesIn(first, /./), ["holdfast/owners/0000000001"]);
});

test("a broker that is formatted with a lost cluster's id does not overwrite what that cluster saved", async () => {
  const lost = uploaded();
  const blank = (seed: number): StoryCluster => onCopyOfStore(lost, { seed });
  assertRefused(blank(2), /or to this one before it lost its data.*holdfast recover --from-bucket/);

  const late = blank(3);
  late.store.isDown = true;
  late.restart(1);
  late.createTopic("t", [1], TIERED);
  late.fill(PER_SEGMENT + 1);
  late.store.isDown = false;
  late.until(() => late.stopReason(1) !== null, 20_000, "the broker stops");
  assert.equal(offsetsIn((await prepare(late)).plan), "0-40, not-uploaded 40-45");
});

test("a recovered cluster continues after the uploaded records, and can be recovered again", async () => {
  const lost = uploaded();
  lost.deleteRecords(13);
  lost.run(2 * ROUND_MS);
  const first = await recover(lost);
  assert.equal(offsetsIn(first.plan), "13-40, not-uploaded 40-45");
  assert.ok(first.cluster.partition().leaderEpoch > lost.partition().leaderEpoch);
  assertUsable(first.cluster, 13);
  first.cluster.run(2 * ROUND_MS);
  const { cluster, plan } = await recover(first.cluster);
  assert.deepEqual([offsetsIn(plan), plan.problems], ["13-60, not-uploaded 60-61", []]);
  assertUsable(cluster, 13);
  cluster.deleteTopic();
  cluster.run(5000);
  assert.deepEqual([storedSegments(cluster), namesIn(cluster, new RegExp(`${cluster.clusterId}/logs/`))], [[], []]);
});

test("a lost cluster that comes back changes nothing in the store, and does not start again", async () => {
  const lost = uploaded();
  await (await prepare(lost)).commit();
  lost.run(1000);
  const before = structuredClone([lost.store.objects, lost.store.segments]);
  lost.deleteRecords(30);
  lost.fill(2 * PER_SEGMENT);
  lost.run(5000);
  assert.deepEqual(structuredClone([lost.store.objects, lost.store.segments]), before);
  lost.assertReadable(30);
  assert.match(lost.transcript(), /belongs to cluster [\w-]+, which was recovered from it/);
  lost.kill(1);
  assertRefused(lost, /which was recovered from it, but this broker belongs to cluster/);
});

test("a recovery does not take the store from a cluster that writes to it in the meantime", async () => {
  const cluster = uploaded();
  const recovery = await prepare(cluster);
  cluster.run(2 * ROUND_MS);
  await assert.rejects(recovery.commit(), /is still writing to \/remote/);
  assert.equal(namesIn(cluster, /owners/).length, 1);
});

test("all nodes get one plan, and of two whole recoveries only the later one owns the store", async () => {
  const lost = uploaded();
  const [first, rival] = [await prepare(lost, { nodeId: 1 }), await prepare(lost, { nodeId: 2 })];
  await first.commit();
  await assert.rejects(rival.commit(), /Another recovery has given/);
  lost.store.segments.delete(storedSegments(lost)[0].info.id);
  assert.deepEqual((await prepare(lost, { nodeId: 2 })).plan, first.plan);
  const whole = await prepare(lost);
  assert.notEqual(whole.plan.recoveredClusterId, first.plan.recoveredClusterId);
  await whole.commit();
  await assert.rejects(first.commit(), /Another recovery has given/);
});

test("an outage at any step of a recovery is not taken for damage, and a repetition completes it", async () => {
  const original = uploaded();
  for (let step = 1, isDone = false; !isDone; step++) {
    const lost = onCopyOfStore(original);
    let count = 0;
    const store = storeOf(lost, () => {
      lost.store.isDown = ++count === step;
    });
    await prepare(lost, {}, store)
      .then((recovery) => recovery.commit())
      .then(
        () => assert.ok((isDone = count <= step), `the failure of step ${step} was ignored`),
        (error: Error) => assert.match(error.message, /cannot be used: the store failed/),
      );
    lost.store.isDown = false;
    const again = await prepare(lost);
    await again.commit();
    assert.deepEqual([offsetsIn(again.plan), again.plan.problems], ["0-40, not-uploaded 40-45", []]);
  }
});

const DAMAGE: readonly (readonly [string, number, "records" | "producerSnapshot", string])[] = [
  ["the first segment's records", 0, "records", "10-40, damaged 0-10, not-uploaded 40-45"],
  ["the last segment's records", 3, "records", "0-30, damaged 30-40, not-uploaded 40-45"],
  ["the last segment's producers", 3, "producerSnapshot", "0-30, damaged 30-40, not-uploaded 40-45"],
];
for (const [name, index, object, expected] of DAMAGE) {
  test(`a recovery gives up only one segment if ${name} are truncated`, async () => {
    const lost = uploaded();
    const { objects, info } = storedSegments(lost)[index];
    objects.set(object, (objects.get(object) as Uint8Array).subarray(0, -1));
    const { cluster, plan } = await recover(lost);
    assert.equal(offsetsIn(plan), expected);
    assert.match(plan.problems.join(), new RegExp(`^t-0: segment ${info.id} `));
    assertUsable(cluster, Number.parseInt(expected, 10));
    assert.ok(!cluster.store.segments.has(info.id));
  });
}

test("a segment that is missing in the middle stays part of the log, and is readable once it is restored", async () => {
  const lost = uploaded();
  const [, missing] = storedSegments(lost);
  lost.store.segments.delete(missing.info.id);
  const { cluster, plan } = await recover(lost);
  assert.equal(offsetsIn(plan), "0-40, unreadable 10-20, not-uploaded 40-45");
  assert.deepEqual(cluster.read(20).values.slice(20), cluster.written.slice(20));
  cluster.store.segments.set(missing.info.id, missing);
  assertUsable(cluster);
});

test("a flipped bit in any saved object is reported, and an earlier version replaces a damaged one", async () => {
  const original = uploaded();
  original.fill(PER_SEGMENT);
  original.setConfigs({ "retention.ms": "123456789" });
  original.run(3 * ROUND_MS);
  const random = new SeededRandom(1);
  const newest = (pattern: RegExp): string => namesIn(original, pattern).at(-1) as string;
  for (const [name, offsets] of [
    [newest(/\/logs\//), "0-40, not-uploaded 40-55"],
    [newest(/\/metadata\//), "0-50, not-uploaded 50-55"],
    [newest(/\/brokers\//), "0-50"],
  ]) {
    const intact = original.store.objects.get(name) as Uint8Array;
    for (let i = 0; i < sampleSize(10, 500); i++) {
      const bytes = intact.slice(0, i % 5 === 0 ? random.below(intact.length) : undefined);
      if (bytes.length === intact.length) bytes[random.below(bytes.length)] ^= 1 << random.below(8);
      original.store.objects.set(name, bytes);
      const { plan } = await prepare(original);
      assert.equal(offsetsIn(plan), offsets);
      assert.match(plan.problems[0], /is damaged/);
    }
    original.store.objects.set(name, intact);
  }
  for (const name of namesIn(original, /\/logs\//)) original.store.objects.delete(name);
  const { plan } = await prepare(original);
  assert.deepEqual([offsetsIn(plan), plan.problems.length], ["0-0, not-uploaded 0-55", 1]);
  assert.match(plan.problems[0], /lacks 5 segments/);
  for (const name of namesIn(original, /\/metadata\//)) original.store.objects.delete(name);
  await assert.rejects(prepare(original), /has no intact metadata/);
});

test("the state is saved again after an outage and after it was removed, and idle rounds only report", () => {
  const cluster = uploaded();
  const tiers = cluster.node(1).replicas?.tiers as Tiers;
  const names = namesIn(cluster, /./);
  cluster.run(5000);
  assert.deepEqual(namesIn(cluster, /./), names);
  cluster.store.isDown = true;
  const { savedMs } = tiers.saver;
  cluster.store.objects.clear();
  cluster.run(5000);
  assert.ok(tiers.saver.savedMs <= savedMs + ROUND_MS);
  cluster.store.isDown = false;
  cluster.run(3 * ROUND_MS);
  assert.ok(tiers.saver.savedMs > savedMs + 5000);
  assert.equal(namesIn(cluster, /\/(owners|brokers|metadata|logs)\/|instance/).length, 5);
});

/** Returns a cluster whose leader has the offsets 0 to 14 of a former leader's segments for 0 to 29. */
function afterUncleanElection(): StoryCluster {
  const cluster = tieredCluster({ nodes: 3 });
  cluster.createTopic("t", [2, 3], { ...TIERED, "unclean.leader.election.enable": "true" });
  cluster.fill(15);
  cluster.shutdown(3);
  cluster.fill(16, { label: "lost" });
  untilOffloaded(cluster, 30);
  cluster.kill(2);
  electBehindStore(cluster, 3);
  cluster.written.length = 15;
  return cluster;
}

test("after an unclean election, a recovery follows the new leader through overlapping segments", async () => {
  const lost = afterUncleanElection();
  lost.run(10_000);
  const early = onCopyOfStore(lost);
  assert.equal(offsetsIn((await prepare(early)).plan), "0-30", "the saved state is not replaced with less");
  lost.fill(20, { label: "kept" });
  untilOffloaded(lost, 30);
  lost.run(2 * ROUND_MS);
  const { cluster, plan } = await recover(lost);
  assert.equal(offsetsIn(plan), "0-30, not-uploaded 30-35");
  assertUsable(cluster);
});

test("a new replica catches up while the leader's disk starts within a former leader's divergent segment", () => {
  const cluster = afterUncleanElection();
  // The idle segment is closed, and leaves the disk because the former leader's copy has its records.
  cluster.runOn(3, () => cluster.log().roll());
  cluster.fill(2, { label: "kept" });
  untilOffloaded(cluster, 15);
  cluster.reassign([3, 1]);
  cluster.until(() => cluster.partition().isr.includes(1), 30_000, "broker 1 is in sync");
  cluster.assertReadable(0, 1);
});

test("whenever all brokers are lost, a recovery has a prefix of the acknowledged records", async () => {
  for (let seed = 1; seed <= sampleSize(2, 100); seed++) {
    const random = new SeededRandom(seed);
    const lost = tieredCluster({ nodes: 3, seed });
    lost.createTopic("t", [1, 2, 3], { ...TIERED, "min.insync.replicas": "2" });
    lost.fill(PER_SEGMENT + 1);
    lost.run(4 * ROUND_MS);
    Object.assign(lost.store, { failureRate: 0.1, latencyMs: random.pick([5, 200]) });
    let deletedEnd = 0;
    for (let round = random.between(2, 5); round > 0; round--) {
      lost.fill(random.below(3 * PER_SEGMENT));
      if (random.chance(0.3)) lost.deleteRecords((deletedEnd = random.between(deletedEnd, lost.written.length)));
      lost.run(random.below(3000));
      const { leader } = lost.partition();
      // The replicas then close their segments at different offsets.
      lost.runOn(leader, () => lost.log().roll());
      lost.run(random.below(2 * ROUND_MS));
      lost.kill(leader);
      lost.run(random.below(2000));
      lost.restart(leader);
      lost.until(() => lost.partition().isr.length === 3, 60_000, "all replicas are in sync");
      lost.run(200);
    }
    const isSettled = seed % 2 === 0;
    Object.assign(lost.store, { failureRate: 0, latencyMs: 5 });
    lost.run(isSettled ? 5000 : 0);
    const { cluster, plan } = await recover(lost);
    const [{ start, end }] = plan.partitions;
    assert.ok(start <= deletedEnd, `seed ${seed}`);
    if (isSettled) {
      assert.deepEqual([start, plan.problems], [deletedEnd, []], `seed ${seed}`);
      assert.ok(end >= lost.log().activeSegment.baseOffset, `seed ${seed}`);
    }
    assertUsable(cluster, start);
  }
});

/** Returns a broker whose log has a segment for each record. The list of the first 150 is long enough for deltas. */
function withLongList(): StoryCluster {
  const cluster = tieredCluster({ properties: NO_UNDO });
  cluster.createTopic("t", [1], { ...TIERED, "internal.segment.bytes": "1100" });
  // The last record is always in the active segment.
  cluster.fill(1);
  uploadSegments(cluster, 150);
  // A new leader epoch starts with a base.
  cluster.shutdown(1);
  cluster.restart(1);
  cluster.run(4 * ROUND_MS);
  return cluster;
}

function uploadSegments(cluster: StoryCluster, count: number): void {
  cluster.fill(count);
  untilOffloaded(cluster, cluster.written.length - 1);
  cluster.run(2 * ROUND_MS);
}

function statesOfT(cluster: StoryCluster): string[] {
  return namesIn(cluster, new RegExp(`${cluster.clusterId}/logs/${cluster.log().topicId}`));
}

test("an upload saves a small part of a long segment list, and old versions do not pile up", () => {
  const cluster = withLongList();
  const sizes = new Map<string, number>();
  const noteSizes = (): void => {
    for (const name of statesOfT(cluster)) sizes.set(name, cluster.store.objects.get(name)?.length ?? 0);
  };
  noteSizes();
  const wholeBytes = Math.max(...sizes.values());
  const uploads = 50;
  for (let i = 0; i < uploads; i++) {
    uploadSegments(cluster, 1);
    noteSizes();
    assert.ok(statesOfT(cluster).length <= 4);
  }
  const savedBytes = [...sizes.values()].reduce((sum, size) => sum + size);
  assert.ok(savedBytes < (uploads * wholeBytes) / 3, `${savedBytes} bytes were saved for a list of ${wholeBytes}`);
  cluster.deleteTopic();
  cluster.until(() => namesIn(cluster, /\/logs\//).length === 0, 60_000, "the saved states are removed");
});

test("a recovery applies the uploads and deletions in a delta, even if either copy of its base is damaged", async () => {
  const lost = withLongList();
  uploadSegments(lost, 2);
  lost.deleteRecords(3);
  lost.run(4 * ROUND_MS);
  uploadSegments(lost, 1);
  const [first, second, , newest] = statesOfT(lost);
  assert.match(newest, /\.delta$/);
  lost.shutdown(1);
  const { objects } = lost.store;
  const offsetsWithout = async (...names: string[]): Promise<string> => {
    const intact = new Map(objects);
    for (const name of names) objects.set(name, new Uint8Array(10));
    const { plan } = await prepare(lost);
    objects.clear();
    for (const [name, bytes] of intact) objects.set(name, bytes);
    return offsetsIn(plan);
  };
  assert.equal(await offsetsWithout(first), "3-153, not-uploaded 153-154");
  assert.equal(await offsetsWithout(second), "3-153, not-uploaded 153-154");
  assert.equal(await offsetsWithout(newest), "3-152, not-uploaded 152-154");
  const { cluster, plan } = await recover(lost);
  assert.equal(offsetsIn(plan), "3-153, not-uploaded 153-154");
  assertUsable(cluster, 3);
});

test("a leader whose base has left the store saves the whole list again", async () => {
  const lost = withLongList();
  uploadSegments(lost, 1);
  for (const name of statesOfT(lost)) if (!name.endsWith(".delta")) lost.store.objects.delete(name);
  uploadSegments(lost, 1);
  lost.shutdown(1);
  assert.equal(offsetsIn((await prepare(lost)).plan), "0-152, not-uploaded 152-153");
});
