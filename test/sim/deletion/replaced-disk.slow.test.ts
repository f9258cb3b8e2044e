import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../../src/core/base/random.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { DiskDamage } from "../../../src/sim/disk/damage.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { incidentCluster, rebuildQuorum, setAsideOn, untilIsr } from "./incidents.ts";

const NEW_DISK = { "log.dirs": "/new" };

/** Returns a cluster in which these nodes have got new disks, one at a time. Their old ones are intact. */
function withReplacedDisks(ids: readonly number[]): StoryCluster {
  const cluster = incidentCluster();
  cluster.createTopic("t", [2, 1, 3]);
  cluster.fill(5);
  for (const id of ids) {
    cluster.shutdown(id);
    cluster.start(id, NEW_DISK);
    cluster.untilReady(30_000);
    untilIsr(cluster, 3);
  }
  return cluster;
}

for (const replaced of [[1], [1, 3]]) {
  test(`an old disk forms no quorum with a lagging node (replaced: ${replaced})`, () => {
    const cluster = withReplacedDisks(replaced);
    cluster.kill(3);
    untilIsr(cluster, 2);
    cluster.fill(5);
    for (const id of [1, 2]) cluster.kill(id);
    cluster.start(1);
    cluster.start(3, replaced.includes(3) ? NEW_DISK : {});
    cluster.run(20_000);
    assert.deepEqual([cluster.node(1).status.ready, cluster.node(3).status.ready], [false, false]);
    assert.match(cluster.transcript(2000), /has run with another disk/);
    cluster.start(2);
    cluster.untilReady(30_000);
    untilIsr(cluster, 3);
    cluster.fill(1);
    cluster.assertReadable();
  });
}

for (const swaps of [1, 2]) {
  test(`a disk and its copy have one directory id, but the outdated one forms no quorum (swaps: ${swaps})`, () => {
    const cluster = incidentCluster();
    cluster.createTopic("t", [2, 1, 3]);
    cluster.fill(5);
    cluster.shutdown(1);
    const files = cluster.disk(1).copyFiles();
    cluster.prepare(1, ({ disk }) => disk.rename("/data", "/unused"));
    new DiskDamage(cluster.disk(1), new SeededRandom(1)).restoreCopy("/data", files);
    const swapDisks = (): void =>
      cluster.prepare(1, ({ disk }) => {
        disk.rename("/data", "/used");
        disk.rename("/unused", "/data");
        disk.rename("/used", "/unused");
      });
    for (let swap = 1; swap <= swaps; swap++) {
      cluster.start(1);
      cluster.untilReady(30_000);
      untilIsr(cluster, 3);
      if (swap === swaps) break;
      cluster.shutdown(1);
      swapDisks();
    }
    cluster.kill(3);
    untilIsr(cluster, 2);
    cluster.fill(5);
    for (const id of [1, 2]) cluster.kill(id);
    swapDisks();
    for (const id of [1, 3]) cluster.start(id);
    cluster.run(20_000);
    assert.deepEqual([cluster.node(1).status.ready, cluster.node(3).status.ready], [false, false]);
    assert.match(cluster.transcript(2000), /has run with another disk/);
    cluster.start(2);
    cluster.untilReady(30_000);
    untilIsr(cluster, 3);
    cluster.fill(1);
    cluster.assertReadable();
  });
}

for (const down of [2, 3]) {
  test(`an old disk that has rejoined a running quorum replaces node ${down}`, () => {
    const cluster = withReplacedDisks([1]);
    cluster.shutdown(1);
    cluster.start(1);
    cluster.untilReady(30_000);
    untilIsr(cluster, 3);
    cluster.kill(down);
    untilIsr(cluster, 2);
    cluster.fill(1);
    cluster.assertReadable();
  });
}

test("the log on a broker's old disk does not count as complete", () => {
  const cluster = incidentCluster({ nodes: 4, controllers: 1, properties: { "min.insync.replicas": "1" } });
  cluster.createTopic("t", [2, 3]);
  cluster.fill(5);
  cluster.shutdown(2);
  cluster.start(2, NEW_DISK);
  cluster.run(15_000);
  cluster.kill(3);
  untilIsr(cluster, 1);
  cluster.fill(5);
  cluster.kill(2);
  cluster.start(2);
  cluster.start(3);
  cluster.run(30_000);
  assert.equal(cluster.partition().leader, -1);
  cluster.shutdown(2);
  cluster.start(2, NEW_DISK);
  cluster.run(15_000);
  cluster.request(4, Apis.ElectLeaders, 2, { electionType: 1, topicPartitions: null, timeoutMs: 5000 });
  untilIsr(cluster, 2);
  cluster.assertReadable();
});

test("after a rebuild, a replica with other records in the same leader epoch sets them aside", () => {
  // With the same seed, two clusters have the same ids, like two restores of one backup.
  const [cluster, twin] = [13, 12].map((count) => {
    const each = incidentCluster();
    each.createTopic("t", [1, 2, 3]);
    each.fill(7);
    each.fill(count, { label: `one of ${count}` });
    each.run(1000);
    for (const id of each.ids) each.kill(id);
    return each;
  });
  cluster.disk(3).replaceFiles(twin.disk(3).copyFiles());
  rebuildQuorum(cluster, 1);
  cluster.boot(30_000);
  untilIsr(cluster, 3);
  assert.deepEqual(
    cluster.ids.map((id) => setAsideOn(cluster, id).map(({ fromOffset, toOffset }) => [fromOffset, toOffset])),
    [[], [], [[7, 19]]],
  );
  cluster.assertReadable(0, 3);
});
