import assert from "node:assert/strict";
import { test } from "node:test";
import { reportRetention, setRetentionHold } from "../../src/admin/retention/retention.ts";
import { START_WALL_MS } from "../../src/sim/kernel/simulation.ts";
import { incidentCluster, untilIsr } from "./deletion/incidents.ts";
import type { StoryCluster } from "./story/cluster.ts";

const DAY_MS = 86_400_000;
const WEEK = { "log.retention.ms": String(7 * DAY_MS) };

/** Returns a stopped cluster that kept its records for ever, and has only the files that Apache Kafka writes. */
function stoppedKafka(nodes: number, ageMs: number): StoryCluster {
  const cluster = incidentCluster({ nodes, properties: { "log.retention.ms": "-1" } });
  cluster.createTopic("t", cluster.brokerIds, { "internal.segment.bytes": "10000" });
  cluster.fill(30, { timestamp: START_WALL_MS - ageMs });
  for (const id of cluster.ids) {
    cluster.shutdown(id);
    for (const [path] of [...cluster.disk(id).filesBelow("/data")])
      if (path.includes("/holdfast.")) cluster.disk(id).remove(path);
  }
  return cluster;
}

function startAll(cluster: StoryCluster, properties: Record<string, string>): void {
  for (const id of cluster.ids) cluster.start(id, properties);
  untilIsr(cluster, cluster.ids.length);
  cluster.run(5000);
  cluster.disconnect();
}

for (const limit of [WEEK, { "log.retention.bytes": "1000" }])
  test(`a first start on Apache Kafka's data holds retention if ${Object.keys(limit)} would delete much`, async () => {
    const cluster = stoppedKafka(1, 30 * DAY_MS);
    startAll(cluster, limit);
    cluster.assertReadable();
    assert.match(
      cluster.transcript(400),
      /would delete much that Apache Kafka was keeping. Retention is held.* topics=t/,
    );
    await cluster.admin((admin) => setRetentionHold(admin, false));
    cluster.shutdown(1);
    startAll(cluster, limit);
    assert.ok(cluster.offsetFor(-2) >= 20);
  });

test("the hold also comes if the first starts ended before there was a quorum", () => {
  const cluster = stoppedKafka(3, 30 * DAY_MS);
  for (const id of cluster.ids) {
    cluster.start(id, WEEK);
    cluster.run(3000);
    cluster.kill(id);
  }
  startAll(cluster, WEEK);
  cluster.assertReadable();
});

test("what Apache Kafka was about to delete expires without a hold, and its empty files are no damage", async () => {
  const cluster = stoppedKafka(1, 7 * DAY_MS + 60_000);
  cluster.prepare(1, ({ disk }) => disk.writeFileAtomicallySync("/data/t-0/leader-epoch-checkpoint", Buffer.alloc(0)));
  startAll(cluster, WEEK);
  assert.doesNotMatch(cluster.transcript(400), /damaged/);
  assert.equal((await cluster.admin(reportRetention)).isHeld, false);
  assert.equal(cluster.offsetFor(-2), 30);
});

for (const [what, path, content, message] of [
  ["ZooKeeper mode", "meta.properties", Buffer.from("version=0\nbroker.id=1\n"), /ZooKeeper mode.* Keep the directory/],
  [
    "message format 1",
    "t-0/00000000000000000000.log",
    Buffer.from("000000000000000000000019b271e52701000000000000000001ffffffff00000003746561", "hex"),
    /t-0\/0+\.log has records in a format from before Apache Kafka 0\.11/,
  ],
] as const)
  test(`a directory with ${what} is refused, and stays as it is`, () => {
    const cluster = stoppedKafka(1, 0);
    cluster.prepare(1, ({ disk }) => disk.writeFileAtomicallySync(`/data/${path}`, content));
    const files = () => [...cluster.disk(1).filesBelow("/data")].map(([name, { size }]) => [name, size]);
    const before = files();
    assert.throws(() => cluster.start(1), message);
    assert.deepEqual(files(), before);
  });
