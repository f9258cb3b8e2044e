import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import type { DiskOperation } from "../../src/core/storage/files/forwarding-disk.ts";
import { StoryCluster } from "./story/cluster.ts";
import { hangOneSync } from "./story/disks.ts";
import type { StoryOptions } from "./story/options.ts";
import { topicCreation } from "./story/topics.ts";

const HANG = Number.POSITIVE_INFINITY;
const FAULT_MS = 30_000;

/** Each broker leads the topic with its id in the name, and a producer keeps writing to all of them. */
class Load {
  readonly cluster: StoryCluster;
  /** Time of the last acknowledgement of each topic. */
  readonly acknowledgedMs = new Map<string, number>();
  private readonly sending = new Set<string>();

  constructor(options?: StoryOptions) {
    this.cluster = new StoryCluster(options).boot();
    const { brokerIds } = this.cluster;
    for (const id of brokerIds)
      this.cluster.createTopic(`t${id}`, [...new Set([id, ...brokerIds])], { "min.insync.replicas": "2" });
    this.work(1000);
  }

  get controllerId(): number | undefined {
    return this.cluster.ids.find((id) => this.cluster.node(id).status.isActiveController);
  }

  /** The partitions in the newest metadata of any node. */
  get states() {
    const [image] = this.cluster.ids
      .flatMap((id) => this.cluster.node(id).image ?? [])
      .sort((a, b) => b.offset - a.offset);
    return this.cluster.brokerIds.map((id) => image.topics.byName.get(`t${id}`)?.partitions[0] ?? assert.fail());
  }

  delay(id: number, operations: DiskOperation[], ms: number, directory = "", forMs = FAULT_MS): void {
    const untilUs = (this.cluster.nowMs + forMs) * 1000;
    this.cluster.disk(id).behaviour.gray = { operations, directory, extraUs: ms * 1000, untilUs };
  }

  work(ms: number): void {
    for (const end = this.cluster.nowMs + ms; this.cluster.nowMs < end; this.cluster.run(100)) {
      for (const [at, { leader }] of this.states.entries()) {
        const name = `t${this.cluster.brokerIds[at]}`;
        if (leader < 0 || this.sending.has(name)) continue;
        this.sending.add(name);
        this.cluster.beginWrite(null, { topic: name, broker: leader, timeoutMs: 9000, clientId: name }, ({ error }) => {
          this.sending.delete(name);
          if (error === "NONE") this.acknowledgedMs.set(name, this.cluster.nowMs);
        });
      }
    }
  }

  assertServesWithout(id: number): void {
    for (const { leader, isr } of this.states) assert.ok(leader !== id && !isr.includes(id), this.cluster.transcript());
    assert.notEqual(this.controllerId, id);
    for (const [name, ms] of this.acknowledgedMs)
      assert.ok(this.cluster.nowMs - ms < 300, `${name}\n${this.cluster.transcript()}`);
  }

  assertHealthy(): void {
    for (const { isr } of this.states) assert.equal(isr.length, 3, this.cluster.transcript());
    for (const id of this.cluster.ids) assert.equal(this.cluster.node(id).diskTrouble, null);
    for (const id of this.cluster.ids) assert.ok(!this.cluster.files(id, "/data").includes("holdfast.probe"));
  }

  get epochs(): number[] {
    return [this.cluster.node(1).raft?.epoch ?? -1, ...this.states.map(({ partitionEpoch }) => partitionEpoch)];
  }
}

for (const role of ["the active controller", "another node"]) {
  describe(`on ${role}`, () => {
    for (const [operation, ms, kind] of [
      ["sync", HANG, "hung"],
      ["write", HANG, "hung"],
      ["sync", 700, "slow"],
      ["write", 700, "slow"],
    ] as const) {
      test(`with a ${kind} ${operation}, all partitions accept writes within 10 s, and the node returns by itself`, () => {
        const load = new Load();
        const controller = load.controllerId ?? assert.fail();
        const victim = role === "another node" ? (controller % 3) + 1 : controller;
        load.delay(victim, [operation], ms);
        load.work(7000);
        load.assertServesWithout(victim);
        const { directory, ...trouble } = load.cluster.node(victim).diskTrouble ?? assert.fail();
        assert.deepEqual([directory, trouble.operation, trouble.kind], ["/data", operation, kind]);
        assert.match(
          load.cluster.transcript(500),
          new RegExp(`node-${victim} +error +A disk .* gives up .*directory=/data`),
        );
        load.work(FAULT_MS - 8000);
        load.assertServesWithout(victim);
        load.work(8000);
        load.assertHealthy();
      });
    }
  });
}

for (const [file, prefix] of [
  ["the journal", "/data/holdfast.journal/"],
  ["a segment", "/data/t1-0/"],
  ["the metadata log", "/data/__cluster_metadata-0/"],
]) {
  test(`one hung sync of ${file} makes the node step aside until it completes`, () => {
    const load = new Load();
    const victim = load.controllerId ?? assert.fail();
    hangOneSync(load.cluster, victim, prefix, 8000);
    load.cluster.beginWrite(new Uint8Array(100_000), { topic: "t1" });
    load.cluster.call(1, Apis.CreateTopics, 7, topicCreation("new", { partitions: 1 }), () => {}, "admin");
    load.work(5000);
    load.assertServesWithout(victim);
    assert.equal(load.cluster.node(victim).diskTrouble?.kind, "hung");
    load.work(10_000);
    load.assertHealthy();
  });
}

test("a sync that has much data to write may take seconds", () => {
  const load = new Load();
  const before = load.epochs;
  const { disk } = load.cluster.node(1).logs?.context.ports ?? assert.fail();
  hangOneSync(load.cluster, 1, "/data/large", 6000);
  load.cluster.runOn(1, () => {
    // The file is synced through another descriptor, as after the pool has closed it.
    const onDiskDone = (): void => disk.open("/data/large", false).sync({ onDiskDone: () => {} });
    disk.open("/data/large", true).write(0, [new Uint8Array(32 * 2 ** 20)], { onDiskDone });
  });
  load.work(9000);
  assert.deepEqual(load.epochs, before, load.cluster.transcript());
});

test("one hung directory of two makes the node step aside, and is named", () => {
  const load = new Load({ properties: { "log.dirs": "/data,/more" } });
  load.delay(2, ["sync"], HANG, "/more");
  load.work(7000);
  load.assertServesWithout(2);
  assert.equal(load.cluster.node(2).diskTrouble?.directory, "/more");
});

test("a broker whose reads hang steps aside once a consumer needs its disk", () => {
  const load = new Load();
  load.cluster.shutdown(1);
  load.cluster.start(1);
  load.cluster.untilReady();
  load.work(3000);
  load.cluster.request(2, Apis.ElectLeaders, 2, { electionType: 0, topicPartitions: null, timeoutMs: 5000 });
  load.delay(1, ["read"], HANG);
  const topics = [{ topic: "t1", partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }];
  assert.equal(load.cluster.tryRequest(1, Apis.Fetch, 12, { maxWaitMs: 0, maxBytes: 1000, topics }, 100), "timeout");
  load.work(7000);
  load.assertServesWithout(1);
  assert.equal(load.cluster.node(1).diskTrouble?.operation, "read");
});

test("a separate controller whose disk hangs hands over its role", () => {
  const load = new Load({ nodes: 6, controllers: 3 });
  const victim = load.controllerId ?? assert.fail();
  load.delay(victim, ["sync"], HANG);
  load.cluster.call(4, Apis.CreateTopics, 7, topicCreation("new", { partitions: 1 }), () => {});
  load.work(7000);
  assert.ok(![victim, undefined].includes(load.controllerId), load.cluster.transcript());
});

for (const [kind, ms, forMs] of [
  ["slow", 700, FAULT_MS],
  ["hung", HANG, 8000],
] as const) {
  test(`if all disks are ${kind}, no partition moves`, () => {
    const load = new Load();
    const before = load.epochs;
    for (const id of load.cluster.ids) load.delay(id, ["write", "sync"], ms, "", forMs);
    load.work(forMs - 500);
    for (const id of load.cluster.ids)
      assert.equal(load.cluster.node(id).diskTrouble?.kind, kind === "hung" ? kind : undefined);
    load.work(5000);
    // Voters whose disks hang cannot fetch, so the quorum begins a new epoch afterwards.
    const from = kind === "hung" ? 1 : 0;
    assert.deepEqual(load.epochs.slice(from), before.slice(from), load.cluster.transcript());
    load.assertHealthy();
  });
}

test("if only the writes of all brokers hang, no partition moves, although the controller could move them", () => {
  const load = new Load({ nodes: 4, controllers: 1 });
  const before = load.epochs;
  for (const id of load.cluster.brokerIds) load.delay(id, ["write"], HANG, "", 8000);
  load.work(12_000);
  assert.deepEqual(load.epochs, before, load.cluster.transcript());
});

for (const [kind, ms] of [
  ["hangs", HANG],
  ["is slow", 1500],
] as const)
  test(`if one partition's folder ${kind} on every broker, at most one steps aside, and the others serve`, () => {
    const load = new Load();
    for (const id of load.cluster.ids) load.delay(id, ["write", "sync"], ms, "/data/t1-0");
    load.work(8000);
    for (let second = 8; second < 28; second++) {
      load.work(1000);
      for (const { isr } of load.states.slice(1)) assert.ok(isr.length >= 2, load.cluster.transcript());
      for (const name of ["t2", "t3"])
        assert.ok(load.cluster.nowMs - (load.acknowledgedMs.get(name) ?? 0) < 2000, load.cluster.transcript());
    }
  });

test("a sync that completes during a stall of the process is not slow", () => {
  const load = new Load();
  const before = load.epochs;
  for (let stalls = 0; stalls < 10; stalls++) {
    hangOneSync(load.cluster, 1, "/data/holdfast.journal/", 650);
    load.work(100);
    load.cluster.pause(1);
    load.cluster.run(600);
    load.cluster.resume(1);
  }
  assert.deepEqual(load.epochs, before, load.cluster.transcript());
});

test("a disk that stalls for two seconds moves nothing", () => {
  const load = new Load();
  const before = load.epochs;
  load.delay(1, ["write", "sync"], HANG, "", 2000);
  load.work(8000);
  assert.deepEqual(load.epochs, before, load.cluster.transcript());
});

test("a slow broker stays if it has a partition's only replica, but says why", () => {
  const load = new Load();
  load.cluster.createTopic("t", [1]);
  load.delay(1, ["sync"], 700);
  load.work(15_000);
  assert.equal(load.cluster.partition().leader, 1);
  assert.equal(load.cluster.node(1).diskTrouble?.kind, "slow");
  assert.match(load.cluster.transcript(500), /node-1 .*cannot take over/);
});

test("a disk that relapses keeps its node away for longer each time", () => {
  const load = new Load();
  const absences = [1, 2, 3].map(() => {
    load.delay(1, ["sync"], HANG, "", 6000);
    load.work(6000);
    const recoveredMs = load.cluster.nowMs;
    while (load.states.some(({ isr }) => !isr.includes(1))) load.work(100);
    return load.cluster.nowMs - recoveredMs;
  });
  assert.ok(absences[1] > absences[0] + 2000 && absences[2] > absences[1] + 5000, absences.join());
});
