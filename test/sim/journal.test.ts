import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../src/core/base/random.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { buildBatch } from "../../src/core/protocol/records/builder.ts";
import { checkLogs } from "../../src/core/server/recovery/stored-logs.ts";
import { readInventory } from "../../src/core/storage/inventory/inventory-file.ts";
import { DATA_DIRECTORIES } from "../../src/sim/data-directories.ts";
import { batchPlaces, DiskDamage } from "../../src/sim/disk/damage.ts";
import { START_WALL_MS } from "../../src/sim/kernel/simulation.ts";
import { SIM_CODECS } from "../../src/sim/ports.ts";
import { StoryCluster } from "./story/cluster.ts";
import type { Configs } from "./story/options.ts";

const [DATA] = DATA_DIRECTORIES;
const JOURNAL = `${DATA}/holdfast.journal`;
const PARTITIONS = 20;
const ALL = Array.from({ length: PARTITIONS }, (_, index) => index);

const segmentOf = (partition: number): string => `${DATA}/t-${partition}/00000000000000000000.log`;
const batchOf = (bytes: number): Uint8Array =>
  buildBatch({ timestamp: START_WALL_MS }, [{ key: null, value: new Uint8Array(bytes).fill(7) }], SIM_CODECS);

/** Returns one durable node, so that nothing but its own disk can bring a record back. */
function loneNode(properties?: Configs): StoryCluster {
  const cluster = new StoryCluster({ nodes: 1, properties }).boot();
  cluster.createTopic("t", { partitions: PARTITIONS });
  cluster.run(100);
  produce(cluster, 3);
  return cluster;
}

/** Sends requests with one record for each partition. */
function produce(cluster: StoryCluster, requests: number, bytes = 100): void {
  for (let i = 0; i < requests; i++) {
    const topicData = [{ name: "t", partitionData: ALL.map((index) => ({ index, records: batchOf(bytes) })) }];
    const { responses } = cluster.request(1, Apis.Produce, 9, { acks: -1, timeoutMs: 5000, topicData });
    for (const { errorCode, baseOffset } of responses[0].partitionResponses)
      assert.deepEqual([errorCode, baseOffset], [0, cluster.acknowledged]);
    cluster.acknowledged++;
  }
}

function unsyncedSegments(cluster: StoryCluster): number {
  return ALL.filter((partition) => cluster.disk(1).requireFile(segmentOf(partition)).unsynced).length;
}

function stampOf(cluster: StoryCluster): string {
  return Buffer.from(cluster.disk(1).requireFile(`${DATA}/holdfast.version`).contents()).toString();
}

function assertComplete(cluster: StoryCluster): void {
  cluster.start(1);
  cluster.untilReady(20_000);
  cluster.run(3000);
  for (const partition of ALL) {
    const read = cluster.fetch(0, { partition, broker: 1, partitionMaxBytes: 1 << 24 });
    assert.deepEqual([read.errorCode, batchPlaces(read.records ?? new Uint8Array()).length], [0, cluster.acknowledged]);
  }
}

test("small writes are acknowledged without a sync of their segments, and survive a power loss", () => {
  const node = loneNode();
  produce(node, 10);
  assert.equal(unsyncedSegments(node), PARTITIONS);
  node.cutPower();
  assertComplete(node);
  assert.match(node.transcript(2000), /Records were restored from the journal/);
  assert.doesNotMatch(node.transcript(2000), /damaged|never durable/);
});

test("large writes, and all writes without a journal, are synced in their segments", () => {
  const node = loneNode();
  produce(node, 1, 40_000);
  assert.equal(unsyncedSegments(node), 0);
  produce(node, 2);
  node.cutPower();
  assertComplete(node);
  const plain = loneNode({ "holdfast.journal.bytes": "0" });
  assert.deepEqual([unsyncedSegments(plain), plain.disk(1).find(JOURNAL)], [0, null]);
});

test("power may fail again at any moment of the next start", () => {
  const node = loneNode();
  produce(node, 10);
  for (let runningMs = 0; runningMs < 60; runningMs++) {
    node.cutPower();
    node.start(1);
    node.run(runningMs);
  }
  node.cutPower();
  assertComplete(node);
});

test("a small journal stays small, and loses nothing when it is full", () => {
  const node = loneNode({ "holdfast.journal.bytes": "65536" });
  produce(node, 100, 500);
  const bytes = [...node.disk(1).filesBelow(JOURNAL)].reduce((sum, [, file]) => sum + file.size, 0);
  assert.ok(bytes > 0 && bytes < 2 * 65536, `${bytes}`);
  node.cutPower();
  assertComplete(node);
});

test("the segments of an idle node are synced after half a minute", () => {
  const node = loneNode();
  node.run(35_000);
  assert.equal(unsyncedSegments(node), 0);
});

for (const isIdle of [true, false]) {
  test(`a record leaves the journal of ${isIdle ? "an idle" : "a busy"} node within three laps`, () => {
    const node = loneNode();
    const hasRecord = (): boolean =>
      [...node.disk(1).filesBelow(JOURNAL)].some(([, file]) =>
        Buffer.from(file.contents()).includes("\x07".repeat(500)),
      );
    produce(node, 10, 500);
    assert.ok(hasRecord());
    for (let i = 0; i < 4; i++) {
      node.run(25_000);
      if (!isIdle) produce(node, 1);
    }
    produce(node, 2);
    node.cutPower();
    assert.ok(!hasRecord());
    assertComplete(node);
  });
}

test("only a clean stop leaves a directory that Apache Kafka and earlier releases open", () => {
  const node = loneNode();
  node.cutPower();
  assert.match(stampOf(node), /^format=2\n/);
  assert.deepEqual(node.files(1, JOURNAL).sort(), ["a.journal", "b.journal"]);
  assertComplete(node);
  produce(node, 3);
  node.shutdown(1);
  assert.match(stampOf(node), /^format=1\n/);
  assert.deepEqual([unsyncedSegments(node), node.disk(1).find(JOURNAL)], [0, null]);
});

for (const kind of ["remove", "empty", "cut"] as const) {
  test(`the logs are damaged if the journal is lost after a power loss: ${kind}`, () => {
    const node = loneNode();
    produce(node, 20);
    node.run(2500);
    node.cutPower();
    new DiskDamage(node.disk(1), new SeededRandom(1))[kind](kind === "cut" ? `${JOURNAL}/a.journal` : JOURNAL);
    node.start(1);
    node.run(5000);
    const logs = [...(node.node(1).logs?.logs() ?? [])].filter(({ topic }) => topic === "t");
    const incomplete = logs.filter((log) => log.logEndOffset < node.acknowledged);
    assert.ok(incomplete.length > 0);
    for (const log of incomplete) assert.equal(log.damage?.expectedEnd, node.acknowledged);
  });
}

test("a running node replaces a journal that was removed", () => {
  const node = loneNode();
  new DiskDamage(node.disk(1), new SeededRandom(1)).remove(JOURNAL);
  node.run(35_000);
  produce(node, 10);
  assert.equal(unsyncedSegments(node), PARTITIONS);
  node.cutPower();
  assertComplete(node);
});

test("recover counts the journal's records after a power loss", () => {
  const node = loneNode();
  produce(node, 10);
  node.run(2500);
  node.cutPower();
  node.prepare(1, (ports) => {
    const found = checkLogs(ports, DATA).map(({ end, damage }) => ({ end, damage }));
    assert.deepEqual(
      found,
      ALL.map(() => ({ end: node.acknowledged, damage: [] })),
    );
  });
});

test("recover reads the journal even if only the disk lost power, and the machine kept running", () => {
  const node = loneNode();
  const synced = ALL.map((partition) => node.disk(1).requireFile(segmentOf(partition)).contents().length);
  produce(node, 10);
  node.run(2500);
  node.kill(1);
  node.prepare(1, (ports) => {
    for (const partition of ALL) ports.disk.open(segmentOf(partition), false).truncate(synced[partition]);
    assert.deepEqual(
      checkLogs(ports, DATA).map(({ end, damage }) => ({ end, damage })),
      ALL.map(() => ({ end: node.acknowledged, damage: [] })),
    );
  });
});

test("a follower with a journal stores no high watermark beyond its durable records", () => {
  const cluster = new StoryCluster().open();
  for (let i = 0; i < 5; i++) cluster.offer(100);
  const follower = cluster.ids.find((id) => id !== cluster.partition().leader) as number;
  const log = cluster.node(follower).logs?.log("t", 0);
  assert.ok(log !== undefined);
  // The follower's segment never finishes a sync, so the other two commit without it.
  log.syncer.request = () => {};
  cluster.offer(40_000);
  cluster.until(() => cluster.log().highWatermark === 6, 60_000, "commit");
  cluster.runOn(follower, () => log.setHighWatermark(6));
  cluster.run(2500);
  cluster.kill(follower, true);
  cluster.prepare(follower, ({ disk }) => assert.equal(readInventory(disk, DATA)?.logs.get("t-0")?.highWatermark, 5));
});
