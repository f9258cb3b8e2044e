import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../src/core/base/random.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { batchBytes } from "../../src/core/protocol/records/batch.ts";
import { DiskDamage } from "../../src/sim/disk/damage.ts";
import { StoryCluster } from "./story/cluster.ts";
import { topicCreation } from "./story/topics.ts";

const FOLDER = "/data/__cluster_metadata-0";
const EPOCH_LOW_BYTE = 15;

function startWithTopic(): StoryCluster {
  const cluster = new StoryCluster({ properties: { "holdfast.scrub.interval.ms": "2000" } }).boot();
  cluster.createTopic("kept", { partitions: 1 });
  return cluster;
}

function flip(cluster: StoryCluster, id: number, suffix: string, position: number): string {
  const name = cluster.files(id, FOLDER).find((each) => each.endsWith(suffix)) as string;
  new DiskDamage(cluster.disk(id), new SeededRandom(id)).flip(`${FOLDER}/${name}`, position);
  return name;
}

function repairAll(cluster: StoryCluster): void {
  const names = cluster.ids.map((id) => flip(cluster, id, ".log", 300 * id));
  const isRepaired = (id: number) => !cluster.files(id, FOLDER).includes(names[id - 1]);
  cluster.until(() => cluster.ids.every(isRepaired), 10_000, "every damaged segment is replaced");
  assert.deepEqual(cluster.running(), [1, 2, 3]);
}

test("running nodes replace their damaged metadata logs with snapshots, even all three at once", () => {
  const cluster = startWithTopic();
  repairAll(cluster);
  for (const id of cluster.ids) cluster.kill(id, true);
  cluster.boot();
  for (const id of cluster.ids) assert.ok(cluster.node(id).image?.topics.byName.has("kept"));
});

test("a leader replaces a damaged snapshot that a node with a new disk needs", () => {
  const cluster = startWithTopic();
  repairAll(cluster);
  const leader = cluster.node(1).status.controllerId as number;
  const follower = (leader % 3) + 1;
  const damaged = flip(cluster, leader, ".checkpoint", 400);
  cluster.kill(follower);
  new DiskDamage(cluster.disk(follower), new SeededRandom(1)).remove("/data");
  cluster.start(follower);
  cluster.untilReady(15_000);
  assert.ok(cluster.node(follower).image?.topics.byName.has("kept"));
  assert.ok(!cluster.files(leader, FOLDER).includes(damaged));
});

test("a folder that replaces the metadata log's while the node runs leaves no segment behind", () => {
  const cluster = startWithTopic();
  repairAll(cluster);
  const disk = cluster.disk(1);
  const [segment] = cluster.files(1, FOLDER).filter((name) => name.endsWith(".log"));
  const foreign = "00000000000000000001.log";
  const file = disk.requireFile(`${FOLDER}/${segment}`);
  cluster.createTopic("later", { partitions: 1 });
  cluster.until(() => file.size > 0, 10_000, "the new segment has a batch");
  disk.add(`${FOLDER}/${foreign}`, file.copy());
  new DiskDamage(disk, new SeededRandom(1)).remove(`${FOLDER}/${segment}`);
  cluster.until(() => !cluster.files(1, FOLDER).includes(foreign), 10_000, "the foreign segment is renamed");
});

function snapshotsOf(cluster: StoryCluster, id: number): string[] {
  return cluster.files(id, FOLDER).flatMap((name) => (name.endsWith(".checkpoint") ? `${FOLDER}/${name}` : []));
}

/** Creates topics until the node has three snapshots, and its voter file lacks the newest. Returns their names. */
function createSnapshots(cluster: StoryCluster, id: number): string[] {
  const isRemembered = (path: string) =>
    Buffer.from(cluster.disk(id).requireFile("/data/holdfast.voter").contents()).includes(
      `"snapshotOffset":${Number.parseInt(path.slice(FOLDER.length + 1), 10)},`,
    );
  const topics: string[] = [];
  while (snapshotsOf(cluster, id).length < 3 || isRemembered(snapshotsOf(cluster, id).at(-1) as string)) {
    assert.ok(topics.length < 20, "a snapshot is newer than the voter file");
    topics.push(`t${topics.length}`);
    cluster.createTopic(topics.at(-1) as string, { partitions: 20 });
    cluster.run(50);
  }
  return topics;
}

function missingTopics(cluster: StoryCluster, id: number, topics: readonly string[]): string[] {
  return topics.filter((name) => !cluster.node(id).image?.topics.byName.has(name));
}

const FREQUENT_SNAPSHOTS = { "metadata.log.max.record.bytes.between.snapshots": "2000" };

for (const [fault, other, isSwap] of [
  ["swapped with the previous one", -2, true],
  ["swapped with an older one", -3, true],
  ["overwritten with the previous one", -2, false],
] as const) {
  test(`a snapshot that was ${fault} is noticed, even if the voter file lacks it`, () => {
    const cluster = new StoryCluster({ properties: FREQUENT_SNAPSHOTS }).boot();
    const topics = createSnapshots(cluster, 1);
    cluster.kill(1);
    const disk = cluster.disk(1);
    const [older, newest] = [other, -1].map((at) => snapshotsOf(cluster, 1).at(at) as string);
    if (isSwap) new DiskDamage(disk, new SeededRandom(1)).swap(older, newest);
    else disk.requireFile(newest).overwrite(disk.requireFile(older).contents());
    cluster.start(1);
    cluster.untilReady(15_000);
    assert.deepEqual(missingTopics(cluster, 1, topics), []);
  });
}

test("a leader does not send a snapshot that has got the content of another", () => {
  const properties = { ...FREQUENT_SNAPSHOTS, "metadata.max.retention.bytes": "20000" };
  const cluster = new StoryCluster({ properties }).boot();
  const leader = cluster.node(1).status.controllerId as number;
  const follower = (leader % 3) + 1;
  const disk = cluster.disk(leader);
  const topics = Array.from({ length: 10 }, (_, i) => `t${i}`);
  let first: Uint8Array | undefined;
  for (const name of topics) {
    cluster.createTopic(name, { partitions: 20 });
    cluster.run(50);
    first ??= snapshotsOf(cluster, leader).map((path) => disk.requireFile(path).contents())[0];
  }
  assert.ok(first !== undefined && (cluster.node(leader).raft?.log.logStartOffset ?? 0) > 0);
  // The follower must get as many bytes as the leader believes the file to have.
  const latest = cluster.node(leader).raft?.snapshots.latest ?? assert.fail("no snapshot");
  disk.requireFile(latest.path).overwrite(first);
  Object.assign(latest, { bytes: first.length });
  cluster.kill(follower);
  new DiskDamage(cluster.disk(follower), new SeededRandom(1)).remove("/data");
  cluster.start(follower);
  cluster.untilReady(15_000);
  assert.deepEqual(missingTopics(cluster, follower, topics), []);
});

test("a voter that is killed right after its start still knows how far its log went", () => {
  const cluster = startWithTopic();
  const recordedEnd = () => {
    const text = new TextDecoder().decode(cluster.disk(1).requireFile("/data/holdfast.voter").contents());
    return Math.max(...[...text.matchAll(/"endOffset":(\d+)/g)].map(([, offset]) => Number(offset)));
  };
  cluster.kill(1);
  const promised = recordedEnd();
  assert.ok(promised > 0);
  cluster.disk(1).behaviour.syncUs = 10_000;
  cluster.start(1);
  for (let ms = 0; ms < 100; ms++) {
    assert.ok(recordedEnd() >= promised, `${recordedEnd()} of ${promised} after ${ms} ms`);
    cluster.run(1);
  }
});

for (const kind of ["a record", "a leader change"]) {
  test(`a raised epoch in ${kind} that a voter never acknowledged does not make its old log win`, () => {
    const cluster = startWithTopic();
    const leaderId = cluster.node(1).raft?.leaderId as number;
    const [other, victim] = cluster.ids.filter((id) => id !== leaderId);
    const creation = (name: string) => topicCreation(name, { partitions: 1, replicationFactor: 1 }, {}, 60_000);
    const create = (name: string) => cluster.tryRequest(other, Apis.CreateTopics, 7, creation(name), 0);
    const path = `${FOLDER}/${cluster.files(victim, FOLDER).findLast((name) => name.endsWith(".log"))}`;
    cluster.run(1000);
    const file = cluster.disk(victim).requireFile(path);
    const position = file.size;
    if (kind === "a record") cluster.disk(victim).behaviour.syncUs = 1_000_000;
    if (kind === "a record") create("unacknowledged");
    else cluster.kill(leaderId);
    while (file.size === position) cluster.simulation.step();
    cluster.kill(victim);
    cluster.disk(victim).behaviour.syncUs = 0;
    const bytes = file.contents();
    bytes[position + EPOCH_LOW_BYTE] ^= 128;
    file.overwrite(bytes.subarray(0, position + batchBytes(bytes, position)));
    // Without this file, only the kind of batch shows that it cannot begin an epoch.
    if (kind === "a record") cluster.disk(victim).requireFile(`${FOLDER}/quorum-state`).overwrite(new Uint8Array(0));
    else cluster.start(leaderId);
    const hasTopic = (id: number) => cluster.node(id).image?.topics.byName.has("committed") === true;
    cluster.run(5000);
    create("committed");
    cluster.until(() => hasTopic(other), 5000, "the topic is committed");
    cluster.kill(leaderId);
    cluster.kill(other);
    cluster.start(victim);
    cluster.start(other);
    cluster.until(() => hasTopic(victim) && hasTopic(other), 20_000, "both nodes have the topic");
  });
}
