// One controller of a dynamic quorum has a bad disk, after the voters have changed.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { decode, encode } from "../../src/core/protocol/codec.ts";
import { readNode } from "../../src/core/server/recovery/node-contents.ts";
import { followSurvivor, rebuildFrom } from "../../src/core/server/recovery/quorum-rebuild.ts";
import {
  addController,
  addressesOf,
  createTopic,
  dynamicCluster,
  format,
  read,
  reassign,
  removeController,
  SERVERS,
  stop,
  untilVoter,
  votersOf,
  write,
} from "./dynamic-quorum.ts";
import { StoryCluster } from "./story/cluster.ts";

const KEYS = ["a", "b", "c"];

/** Stops and restarts a node. Returns a function that puts the copy back that was taken in between. */
function backUp(cluster: StoryCluster, id: number): () => void {
  stop(cluster, id);
  const files = cluster.disk(id).copyFiles();
  cluster.start(id);
  return () => cluster.disk(id).replaceFiles(files);
}

function filesOf(id: number) {
  return { id, config: null, directories: ["/data"], metadataDirectory: "/data" };
}

function rebuildOn(cluster: StoryCluster, id: number): void {
  cluster.prepare(id, (ports) => rebuildFrom(ports, readNode(ports, filesOf(id))));
}

/** Each fault is prepared while node 1 is the only voter, and applied once there are three. */
const FAULTS: Record<string, (cluster: StoryCluster) => () => void> = {
  "is formatted again with its initial controllers": (cluster) => () => format(cluster, 1, [1]),
  "is formatted again with --standalone": (cluster) => () => format(cluster, 1, "standalone"),
  "gets a backup from when it was alone": (cluster) => {
    const restore = backUp(cluster, 1);
    untilVoter(cluster, 1);
    return restore;
  },
  "gets a backup from just after a rebuild of the quorum": (cluster) => {
    stop(cluster, 1);
    rebuildOn(cluster, 1);
    cluster.start(1);
    untilVoter(cluster, 1);
    return FAULTS["gets a backup from when it was alone"](cluster);
  },
};

/** Returns a quorum that has grown to three voters, whose first one is stopped and has the fault. */
function grownCluster(fault: string): StoryCluster {
  const cluster = dynamicCluster(3, [1, 2, 3]);
  format(cluster, 1, [1]);
  cluster.start(1, { [SERVERS]: addressesOf([1]) });
  untilVoter(cluster, 1);
  createTopic(cluster, [1]);
  write(cluster, KEYS.slice(0, 1));
  const apply = FAULTS[fault](cluster);
  for (const id of [2, 3]) addController(cluster, id);
  reassign(cluster, [1, 2, 3]);
  write(cluster, KEYS.slice(1));
  stop(cluster, 1);
  apply();
  return cluster;
}

/** Asserts that node 1 becomes a voter and a full replica again, and can then do without node 2. */
function assertRejoined(cluster: StoryCluster): void {
  untilVoter(cluster, 1);
  cluster.untilReady(20_000);
  cluster.untilInSync();
  assert.deepEqual(cluster.running(), [1, 2, 3]);
  assert.equal(votersOf(cluster, 1), "1,2,3");
  reassign(cluster, [1, 2, 3]);
  stop(cluster, 2);
  cluster.untilReady(20_000);
  reassign(cluster, [1]);
  assert.deepEqual(read(cluster), KEYS);
}

function leads(cluster: StoryCluster, id: number): boolean {
  return cluster.node(id).raft?.isLeader === true;
}

for (const fault of Object.keys(FAULTS)) {
  for (const servers of [[1], [1, 2, 3]])
    test(`the first controller ${fault}, and rejoins without leading, with the bootstrap servers ${servers}`, () => {
      const cluster = grownCluster(fault);
      for (let start = 1; start <= 3; start++) {
        if (start > 1) cluster.kill(1);
        cluster.start(1, { [SERVERS]: addressesOf(servers) });
        const endMs = cluster.nowMs + 700 * start;
        cluster.until(() => cluster.nowMs >= endMs || leads(cluster, 1), 5000, "time passes");
        assert.equal(leads(cluster, 1), false);
      }
      assertRejoined(cluster);
    });

  test(`the first controller ${fault} and leads while cut off, but gives way when it meets the others`, () => {
    const cluster = grownCluster(fault);
    const heal = cluster.isolate(1);
    // Each start raises its epoch, until that is above the real quorum's.
    for (let start = 1; start <= 8; start++) {
      if (start > 1) stop(cluster, 1);
      cluster.start(1, { [SERVERS]: addressesOf([1]) });
      untilVoter(cluster, 1);
    }
    if (cluster.node(1).image?.topics.byName.has("t") !== true) createTopic(cluster, [1]);
    write(cluster, ["lone 1", "lone 2", "lone 3"]);
    assert.ok((cluster.node(1).raft?.epoch ?? 0) > (cluster.node(2).raft?.epoch ?? 0));
    heal();
    cluster.until(() => cluster.stopReason(1) !== null, 20_000, "node 1 stops");
    assert.match(cluster.stopReason(1) ?? "", /has led the metadata quorum alone.*voters 1, 2, 3.*Start it again/);
    cluster.kill(1);
    cluster.start(1, { [SERVERS]: addressesOf([1]) });
    assertRejoined(cluster);
    const setAside = cluster.files(1, "/data").filter((name) => /^t-0\..*-stray$/.test(name));
    cluster.prepare(1, ({ disk }) => {
      const segments = setAside
        .map((name) => `/data/${name}/00000000000000000000.log`)
        .filter((path) => disk.exists(path));
      assert.match(segments.map((path) => Buffer.from(disk.readFile(path))).join(), /lone 1.*lone 2.*lone 3/s);
    });
  });
}

for (const how of ["standalone", [1]] as const)
  test(`voters that restart as followers of a first controller that leads alone elect another, after ${how}`, () => {
    const cluster = dynamicCluster(3, [1, 2, 3]);
    format(cluster, 1, how);
    cluster.start(1);
    for (const id of [2, 3]) addController(cluster, id);
    createTopic(cluster, [1, 2, 3]);
    write(cluster, KEYS);
    assert.ok(leads(cluster, 1));
    for (const id of cluster.ids) cluster.kill(id);
    format(cluster, 1, how);
    cluster.start(1);
    untilVoter(cluster, 1);
    for (const id of [2, 3]) cluster.start(id);
    cluster.until(() => cluster.stopReason(1) !== null, 20_000, "node 1 stops");
    assert.doesNotMatch(cluster.transcript(2000), /does not recognize this broker's epoch/);
    cluster.kill(1);
    cluster.until(() => cluster.partition().leader > 1, 20_000, "another broker leads the partition");
    cluster.untilReady(20_000);
    assert.deepEqual(read(cluster), KEYS);
    cluster.start(1);
    assertRejoined(cluster);
  });

test("paused voters elect another leader if theirs has meanwhile begun a history of its own", () => {
  const cluster = dynamicCluster(3, [1, 2, 3]);
  format(cluster, 1, "standalone");
  cluster.start(1);
  for (const id of [2, 3]) addController(cluster, id);
  createTopic(cluster, [1, 2, 3]);
  write(cluster, KEYS);
  for (const id of [2, 3]) cluster.pause(id);
  cluster.kill(1);
  format(cluster, 1, "standalone");
  cluster.start(1);
  untilVoter(cluster, 1);
  for (const id of [2, 3]) cluster.resume(id);
  cluster.until(() => cluster.stopReason(1) !== null, 20_000, "node 1 stops");
  cluster.kill(1);
  cluster.start(1);
  assertRejoined(cluster);
});

test("a node that remembers a voter's former disk makes that voter poll only once", () => {
  const cluster = dynamicCluster(3, [1, 2, 3]);
  for (const id of cluster.ids) format(cluster, id, [1, 2, 3]);
  cluster.boot(20_000);
  const topics = [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0, replicaId: 3 }] }];
  const body = { voterId: 1, knownDirectoryId: "Zm9ybWVyLWRpc2staWQtMQ", topics };
  const diskIds = new Set<string | undefined>();
  for (let request = 1; request <= 3; request++) {
    const raft = cluster.node(1).raft ?? assert.fail();
    const decoded = decode(Apis.Vote.request, 2, encode(Apis.Vote.request, 2, body));
    const connection = { listener: { name: "CONTROLLER" } };
    cluster.runOn(1, () => raft.handle({ api: Apis.Vote, version: 2, body: decoded, connection, respond: () => {} }));
    untilVoter(cluster, 1);
    diskIds.add(raft.standing.diskId);
  }
  assert.equal(diskIds.size, 1);
});

test("a static quorum is rebuilt without its third voter, although the second runs on a copy", () => {
  const cluster = new StoryCluster().open();
  write(cluster, KEYS);
  for (const id of cluster.ids) cluster.kill(id);
  cluster.disk(2).replaceFiles(cluster.disk(2).copyFiles());
  rebuildOn(cluster, 1);
  cluster.prepare(2, (ports) => followSurvivor(ports, filesOf(2)));
  for (const id of [1, 2]) cluster.start(id);
  cluster.untilReady(20_000);
  assert.ok(leads(cluster, 1));
});

test("a backup from when the first controller was alone waits for the controllers in its configs, and names them", () => {
  const cluster = grownCluster("gets a backup from when it was alone");
  for (const id of [2, 3]) stop(cluster, id);
  cluster.start(1);
  cluster.run(20_000);
  assert.equal(leads(cluster, 1), false);
  assert.match(cluster.node(1).health?.quorumWait() ?? "", /must first ask 10.0.0.2:9093 and 10.0.0.3/);
  for (const id of [2, 3]) cluster.start(id);
  assertRejoined(cluster);
});

test("a first controller that has heard of the other voters does not lead after a restart without them", () => {
  const cluster = grownCluster("is formatted again with its initial controllers");
  stop(cluster, 3);
  cluster.start(1);
  cluster.run(3000);
  for (const id of [1, 2]) cluster.kill(id);
  cluster.start(1, { [SERVERS]: addressesOf([1]) });
  cluster.run(20_000);
  assert.equal(leads(cluster, 1), false);
  for (const id of [2, 3]) cluster.start(id);
  assertRejoined(cluster);
});

test("a controller on an empty disk that knows only the leader rejoins, although that has stopped calling it", () => {
  const cluster = grownCluster("is formatted again with --standalone");
  cluster.run(5000);
  format(cluster, 1);
  cluster.start(1, { [SERVERS]: addressesOf([1]) });
  cluster.until(() => cluster.node(1).raft?.standing.state === "amnesiac", 20_000, "the leader has called node 1");
  const voterDirectoryId = cluster.node(2).raft?.history.voters.find(1)?.directoryId;
  const body = { clusterId: cluster.clusterId, voterId: 1, voterDirectoryId };
  assert.equal(cluster.request(2, Apis.RemoveRaftVoter, 0, body).errorCode, 0);
  assertRejoined(cluster);
});

test("a first controller whose backup also has a damaged metadata log rejoins", () => {
  const cluster = grownCluster("gets a backup from when it was alone");
  const path = "/data/__cluster_metadata-0/00000000000000000000.log";
  cluster.prepare(1, ({ disk }) => disk.writeFileAtomicallySync(path, disk.readFile(path).fill(7, 100, 200)));
  cluster.start(1);
  assertRejoined(cluster);
});

/** Starts node 1 on its backup, and kills it once it has heard of the other voters, before it fetches their log. */
function killAfterPoll(cluster: StoryCluster): void {
  cluster.start(1);
  cluster.until(() => cluster.node(1).raft?.standing.state === "short", 20_000, "node 1 has polled the others");
  const heal = cluster.isolate(1);
  cluster.run(100);
  assert.equal(votersOf(cluster, 1), "1");
  cluster.kill(1);
  heal();
}

for (const servers of [[1], [1, 2, 3]])
  test(`a backup that has heard of the other voters rejoins after damage to its log, with the servers ${servers}`, () => {
    const cluster = grownCluster("gets a backup from when it was alone");
    killAfterPoll(cluster);
    const path = "/data/__cluster_metadata-0/00000000000000000000.log";
    cluster.prepare(1, ({ disk }) => disk.writeFileAtomicallySync(path, disk.readFile(path).fill(7, 100, 200)));
    cluster.start(1, { [SERVERS]: addressesOf(servers) });
    assertRejoined(cluster);
  });

test("a backup that has heard of the other voters frees no full disk by its outdated retention", () => {
  const hourMs = 3_600_000;
  const cluster = dynamicCluster(3, [1, 2, 3]);
  format(cluster, 1, "standalone");
  cluster.start(1, { [SERVERS]: addressesOf([1]) });
  untilVoter(cluster, 1);
  cluster.createTopic("t", [1], { "segment.bytes": "1048576", "retention.ms": String(hourMs) });
  for (const key of KEYS) assert.equal(cluster.offer(600_000, Buffer.from(key)), "NONE");
  const restore = backUp(cluster, 1);
  untilVoter(cluster, 1);
  for (const id of [2, 3]) addController(cluster, id);
  cluster.setConfigs({ "retention.ms": "-1" });
  stop(cluster, 1);
  restore();
  killAfterPoll(cluster);
  const segments = () => cluster.files(1, "/data/t-0").filter((name) => name.endsWith(".log"));
  const before = segments();
  assert.equal(before.length, KEYS.length);
  cluster.disk(1).machine.wallOffsetMs += 2 * hourMs;
  cluster.disk(1).behaviour.capacityBytes = cluster.disk(1).usedBytes + 50_000;
  cluster.start(1);
  assert.deepEqual(segments(), before);
  assert.match(cluster.transcript(), /A disk is full, and nothing on it may be removed/);
});

test("a copy of an only voter starts, unless its metadata log is damaged", () => {
  const cluster = dynamicCluster(1, [1]);
  format(cluster, 1, "standalone");
  cluster.start(1);
  untilVoter(cluster, 1);
  createTopic(cluster, [1]);
  write(cluster, KEYS);
  stop(cluster, 1);
  cluster.disk(1).replaceFiles(cluster.disk(1).copyFiles());
  cluster.start(1);
  untilVoter(cluster, 1);
  assert.deepEqual(read(cluster), KEYS);
  stop(cluster, 1);
  cluster.disk(1).replaceFiles(cluster.disk(1).copyFiles());
  const path = "/data/__cluster_metadata-0/00000000000000000000.log";
  cluster.prepare(1, ({ disk }) => disk.writeFileAtomicallySync(path, disk.readFile(path).fill(7, 100, 200)));
  cluster.start(1);
  cluster.run(5000);
  assert.match(cluster.stopReason(1) ?? "", /No other controller has a copy/);
});

test("a backup from when there were two voters does not elect the one that has missed the third", () => {
  const cluster = dynamicCluster(3, [1, 2, 3]);
  format(cluster, 1, "standalone");
  cluster.start(1);
  addController(cluster, 2);
  format(cluster, 3);
  cluster.start(3, { "controller.quorum.auto.join.enable": "false" });
  cluster.untilReady(20_000);
  const files = cluster.disk(1).copyFiles();
  cluster.kill(2);
  const { directoryId: voterDirectoryId, endpoints: listeners } = cluster.node(3).raft?.localVoter ?? assert.fail();
  const body = { clusterId: cluster.clusterId, timeoutMs: 5000, voterId: 3, voterDirectoryId, listeners };
  assert.equal(cluster.request(1, Apis.AddRaftVoter, 0, body).errorCode, 0);
  createTopic(cluster, [3, 1]);
  write(cluster, KEYS);
  for (const id of [1, 3]) cluster.kill(id);
  cluster.disk(1).replaceFiles(files);
  for (const id of [1, 2]) cluster.start(id);
  cluster.run(20_000);
  assert.deepEqual([leads(cluster, 1), leads(cluster, 2)], [false, false]);
  cluster.start(3);
  cluster.untilReady(30_000);
  cluster.untilInSync();
  assert.deepEqual(cluster.running(), [1, 2, 3]);
  assert.deepEqual(read(cluster), KEYS);
});

for (const fault of ["a new volume", "a backup"])
  test(`a voter with ${fault} rejoins although both voters that it knows were replaced`, () => {
    const cluster = dynamicCluster(5, [1, 2, 3]);
    for (const id of [1, 2, 3]) format(cluster, id, [1, 2, 3]);
    for (const id of [1, 2, 3]) cluster.start(id);
    cluster.untilReady(20_000);
    const restore = backUp(cluster, 1);
    for (const id of [2, 3]) {
      addController(cluster, id + 2);
      stop(cluster, id);
      removeController(cluster, id, 1);
    }
    createTopic(cluster, [1, 4, 5]);
    write(cluster, KEYS);
    stop(cluster, 1);
    if (fault === "a backup") restore();
    else format(cluster, 1, [1, 2, 3]);
    cluster.start(1);
    untilVoter(cluster, 1);
    cluster.untilInSync();
    assert.equal(votersOf(cluster, 1), "1,4,5");
    assert.deepEqual(read(cluster), KEYS);
  });

test("a voter's backup from before a static quorum was upgraded and replaced a voter rejoins", () => {
  const cluster = dynamicCluster(4, [1, 2, 3, 4]);
  const voters = [1, 2, 3].map((id) => `${id}@${addressesOf([id])}`).join();
  const dynamic = cluster.properties;
  cluster.properties = { ...dynamic, [SERVERS]: "", "controller.quorum.voters": voters };
  for (const id of [1, 2, 3]) cluster.start(id);
  cluster.untilReady(20_000);
  const restore = backUp(cluster, 1);
  cluster.untilReady(20_000);
  cluster.run(5000);
  const featureUpdates = [{ feature: "kraft.version", maxVersionLevel: 1, upgradeType: 1 }];
  assert.equal(cluster.request(1, Apis.UpdateFeatures, 2, { timeoutMs: 5000, featureUpdates }).errorCode, 0);
  cluster.properties = dynamic;
  addController(cluster, 4);
  stop(cluster, 3);
  removeController(cluster, 3, 1);
  createTopic(cluster, [1, 2, 4]);
  write(cluster, KEYS);
  stop(cluster, 1);
  restore();
  cluster.start(1);
  untilVoter(cluster, 1);
  cluster.untilInSync();
  assert.deepEqual(read(cluster), KEYS);
});

test("a removed voter with a damaged log and its static configs rejoins a quorum that has shrunk to one voter", () => {
  const cluster = new StoryCluster().open();
  cluster.run(5000);
  const featureUpdates = [{ feature: "kraft.version", maxVersionLevel: 1, upgradeType: 1 }];
  assert.equal(cluster.request(1, Apis.UpdateFeatures, 2, { timeoutMs: 5000, featureUpdates }).errorCode, 0);
  for (const id of [2, 3]) {
    cluster.run(3000);
    removeController(cluster, id, 1);
  }
  cluster.run(3000);
  stop(cluster, 3);
  const path = "/data/__cluster_metadata-0/00000000000000000000.log";
  cluster.prepare(3, ({ disk }) => disk.writeFileAtomicallySync(path, disk.readFile(path).fill(7, 100, 200)));
  cluster.start(3);
  cluster.run(10_000);
  assert.equal(cluster.stopReason(3), null);
  cluster.untilInSync();
  assert.equal(votersOf(cluster, 3), "1");
});

test("new nodes that were formatted as initial voters by mistake do not displace the only voter", () => {
  const cluster = dynamicCluster(3, [1, 2, 3]);
  format(cluster, 1, [1]);
  cluster.start(1);
  untilVoter(cluster, 1);
  createTopic(cluster, [1]);
  write(cluster, KEYS);
  const heal = cluster.isolate(1);
  for (const id of [2, 3]) format(cluster, id, [1, 2, 3]);
  for (const id of [2, 3]) cluster.start(id);
  cluster.untilReady(20_000);
  heal();
  cluster.run(20_000);
  assert.deepEqual(read(cluster), KEYS);
  assert.match(cluster.transcript(2000), /another quorum has the same cluster id/);
});

test("a quorum that an operator has rebuilt on one node does not give way to the former voters", () => {
  const cluster = grownCluster("gets a backup from when it was alone");
  rebuildOn(cluster, 1);
  cluster.start(1);
  untilVoter(cluster, 1);
  cluster.run(20_000);
  assert.deepEqual([cluster.stopReason(1), leads(cluster, 1)], [null, true]);
  for (const id of cluster.running()) assert.ok((cluster.node(id).raft?.epoch ?? 0) > 1000, `node ${id} follows`);
});

test("the last voter of a quorum that has shrunk does not give way to a removed leader that resumes", () => {
  const cluster = dynamicCluster(3, [1, 2, 3]);
  cluster.properties = { ...cluster.properties, "controller.quorum.auto.join.enable": "false" };
  for (const id of [1, 2, 3]) format(cluster, id, [1, 2, 3]);
  cluster.boot(20_000);
  const former = cluster.ids.find((id) => leads(cluster, id)) ?? assert.fail();
  const [last, other] = cluster.ids.filter((id) => id !== former);
  cluster.pause(former);
  cluster.run(10_000);
  for (const id of [former, other]) removeController(cluster, id, last);
  cluster.run(10_000);
  stop(cluster, last);
  cluster.start(last);
  cluster.resume(former);
  cluster.run(10_000);
  cluster.untilReady(20_000);
  assert.deepEqual(cluster.running(), [1, 2, 3]);
  assert.equal(votersOf(cluster, former), String(last));
});
