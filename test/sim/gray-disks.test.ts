import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.js";
import { ErrorCode } from "../../src/core/protocol/errors.js";
import { buildBatch } from "../../src/core/protocol/records/builder.js";
import type { DiskOperation } from "../../src/core/storage/files/forwarding-disk.js";
import { START_WALL_MS } from "../../src/sim/kernel/simulation.js";
import { SIM_CODECS } from "../../src/sim/ports.js";
import type { SimulatedClusterOptions } from "./simulated-cluster.js";
import { TieredCluster } from "./tiered-cluster.js";

const HANG = Number.POSITIVE_INFINITY;
const FAULT_MS = 30_000;

/** Each broker leads the topic with its id in the name, and a producer keeps writing to all of them. */
class BusyCluster extends TieredCluster {
  /** Time of the last acknowledgement of each topic. */
  readonly acknowledgedMs = new Map<string, number>();
  private readonly sending = new Set<string>();

  constructor({ properties, ...options }: SimulatedClusterOptions = {}) {
    const durable = { "remote.log.storage.system.enable": "false", "holdfast.ack.after": "fsync" };
    super({ nodes: 3, ...options, properties: { ...durable, ...properties } });
    for (const id of this.brokerIds) {
      const assignments = [{ partitionIndex: 0, brokerIds: [id, ...this.brokerIds.filter((other) => other !== id)] }];
      const configs = [{ name: "min.insync.replicas", value: "2" }];
      const topics = [{ name: `t${id}`, numPartitions: -1, replicationFactor: -1, assignments, configs }];
      this.request(id, Apis.CreateTopics, 7, { topics, timeoutMs: 5000 });
    }
    this.work(1000);
  }

  get controllerId(): number | undefined {
    return this.ids.find((id) => this.node(id).status.isActiveController);
  }

  /** The partitions in the newest metadata of any node. */
  get states() {
    const [image] = this.ids.flatMap((id) => this.node(id).image ?? []).sort((a, b) => b.offset - a.offset);
    return this.brokerIds.map((id) => image.topics.byName.get(`t${id}`)?.partitions[0] ?? assert.fail());
  }

  delay(id: number, operations: DiskOperation[], ms: number, directory = "", forMs = FAULT_MS): void {
    const untilUs = (this.nowMs + forMs) * 1000;
    this.disk(id).behaviour.gray = { operations, directory, extraUs: ms * 1000, untilUs };
  }

  work(ms: number): void {
    for (const end = this.nowMs + ms; this.nowMs < end; this.run(100)) {
      for (const [at, { leader }] of this.states.entries()) {
        const name = `t${this.brokerIds[at]}`;
        if (leader < 0 || this.sending.has(name)) continue;
        this.sending.add(name);
        const records = buildBatch({ timestamp: START_WALL_MS }, [{ key: null, value: null }], SIM_CODECS);
        const body = { acks: -1, timeoutMs: 9000, topicData: [{ name, partitionData: [{ index: 0, records }] }] };
        const onResponse = ({ responses }: { responses: { partitionResponses: { errorCode: number }[] }[] }) => {
          this.sending.delete(name);
          if (responses[0].partitionResponses[0].errorCode === ErrorCode.NONE)
            this.acknowledgedMs.set(name, this.nowMs);
        };
        this.call(leader, Apis.Produce, 9, body, onResponse, name);
      }
    }
  }

  assertServesWithout(id: number): void {
    for (const { leader, isr } of this.states) assert.ok(leader !== id && !isr.includes(id), this.transcript());
    assert.notEqual(this.controllerId, id);
    for (const [name, ms] of this.acknowledgedMs) assert.ok(this.nowMs - ms < 300, `${name}\n${this.transcript()}`);
  }

  assertHealthy(): void {
    for (const { isr } of this.states) assert.equal(isr.length, 3, this.transcript());
    for (const id of this.ids) assert.equal(this.node(id).diskTrouble, null);
    for (const id of this.ids) assert.ok(!this.files(id, "/data").includes("holdfast.probe"));
  }

  get epochs(): number[] {
    return [this.node(1).raft?.epoch ?? -1, ...this.states.map(({ partitionEpoch }) => partitionEpoch)];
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
        const cluster = new BusyCluster();
        const controller = cluster.controllerId ?? assert.fail();
        const victim = role === "another node" ? (controller % 3) + 1 : controller;
        cluster.delay(victim, [operation], ms);
        cluster.work(7000);
        cluster.assertServesWithout(victim);
        const { directory, ...trouble } = cluster.node(victim).diskTrouble ?? assert.fail();
        assert.deepEqual([directory, trouble.operation, trouble.kind], ["/data", operation, kind]);
        assert.match(
          cluster.transcript(500),
          new RegExp(`node-${victim} +error +A disk .* gives up .*directory=/data`),
        );
        cluster.work(FAULT_MS - 8000);
        cluster.assertServesWithout(victim);
        cluster.work(8000);
        cluster.assertHealthy();
      });
    }
  });
}

test("one hung directory of two makes the node step aside, and is named", () => {
  const cluster = new BusyCluster({ properties: { "log.dirs": "/data,/more" } });
  cluster.delay(2, ["sync"], HANG, "/more");
  cluster.work(7000);
  cluster.assertServesWithout(2);
  assert.equal(cluster.node(2).diskTrouble?.directory, "/more");
});

test("a broker whose reads hang steps aside once a consumer needs its disk", () => {
  const cluster = new BusyCluster();
  cluster.shutdown(1);
  cluster.start(1);
  cluster.untilReady();
  cluster.work(3000);
  cluster.request(2, Apis.ElectLeaders, 2, { electionType: 0, topicPartitions: null, timeoutMs: 5000 });
  cluster.delay(1, ["read"], HANG);
  const topics = [{ topic: "t1", partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }];
  assert.equal(cluster.tryRequest(1, Apis.Fetch, 12, { maxWaitMs: 0, maxBytes: 1000, topics }, 100), "timeout");
  cluster.work(7000);
  cluster.assertServesWithout(1);
  assert.equal(cluster.node(1).diskTrouble?.operation, "read");
});

test("a separate controller whose disk hangs hands over its role", () => {
  const cluster = new BusyCluster({ nodes: 6, controllers: 3 });
  const victim = cluster.controllerId ?? assert.fail();
  cluster.delay(victim, ["sync"], HANG);
  const topics = [{ name: "new", numPartitions: 1, replicationFactor: 3 }];
  cluster.call(4, Apis.CreateTopics, 7, { topics, timeoutMs: 5000 }, () => {});
  cluster.work(7000);
  assert.ok(![victim, undefined].includes(cluster.controllerId), cluster.transcript());
});

for (const [kind, ms, forMs] of [
  ["slow", 700, FAULT_MS],
  ["hung", HANG, 8000],
] as const) {
  test(`if all disks are ${kind}, no partition moves`, () => {
    const cluster = new BusyCluster();
    const before = cluster.epochs;
    for (const id of cluster.ids) cluster.delay(id, ["write", "sync"], ms, "", forMs);
    cluster.work(forMs - 500);
    for (const id of cluster.ids) assert.equal(cluster.node(id).diskTrouble?.kind, kind === "hung" ? kind : undefined);
    cluster.work(5000);
    // Voters whose disks hang cannot fetch, so the quorum begins a new epoch afterwards.
    const from = kind === "hung" ? 1 : 0;
    assert.deepEqual(cluster.epochs.slice(from), before.slice(from), cluster.transcript());
    cluster.assertHealthy();
  });
}

test("if only the writes of all brokers hang, no partition moves, although the controller could move them", () => {
  const cluster = new BusyCluster({ nodes: 4, controllers: 1 });
  const before = cluster.epochs;
  for (const id of cluster.brokerIds) cluster.delay(id, ["write"], HANG, "", 8000);
  cluster.work(12_000);
  assert.deepEqual(cluster.epochs, before, cluster.transcript());
});

for (const [kind, ms] of [
  ["hangs", HANG],
  ["is slow", 1500],
] as const)
  test(`if one partition's folder ${kind} on every broker, at most one steps aside, and the others serve`, () => {
    const cluster = new BusyCluster();
    for (const id of cluster.ids) cluster.delay(id, ["write", "sync"], ms, "/data/t1-0");
    cluster.work(8000);
    for (let second = 8; second < 28; second++) {
      cluster.work(1000);
      for (const { isr } of cluster.states.slice(1)) assert.ok(isr.length >= 2, cluster.transcript());
      for (const name of ["t2", "t3"])
        assert.ok(cluster.nowMs - (cluster.acknowledgedMs.get(name) ?? 0) < 2000, cluster.transcript());
    }
  });

test("a disk that stalls for two seconds moves nothing", () => {
  const cluster = new BusyCluster();
  const before = cluster.epochs;
  cluster.delay(1, ["write", "sync"], HANG, "", 2000);
  cluster.work(8000);
  assert.deepEqual(cluster.epochs, before, cluster.transcript());
});

test("a slow broker stays if it has a partition's only replica, but says why", () => {
  const cluster = new BusyCluster();
  cluster.createTopic({}, [1]);
  cluster.delay(1, ["sync"], 700);
  cluster.work(15_000);
  assert.equal(cluster.partition().leader, 1);
  assert.equal(cluster.node(1).diskTrouble?.kind, "slow");
  assert.match(cluster.transcript(500), /node-1 .*cannot take over/);
});

test("a disk that relapses keeps its node away for longer each time", () => {
  const cluster = new BusyCluster();
  const absences = [1, 2, 3].map(() => {
    cluster.delay(1, ["sync"], HANG, "", 6000);
    cluster.work(6000);
    const recoveredMs = cluster.nowMs;
    while (cluster.states.some(({ isr }) => !isr.includes(1))) cluster.work(100);
    return cluster.nowMs - recoveredMs;
  });
  assert.ok(absences[1] > absences[0] + 2000 && absences[2] > absences[1] + 5000, absences.join());
});
