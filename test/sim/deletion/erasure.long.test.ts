import assert from "node:assert/strict";
import { test } from "node:test";
import { setRetentionHold } from "../../../src/admin/retention/retention.ts";
import { purgeKept } from "../../../src/admin/undo.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { filesWith } from "../../../src/sim/undo/erasure.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { WITH_TIERS } from "../story/options.ts";
import { storedSegments, TIERED } from "../story/tiers.ts";
import { ALL_BROKERS } from "../story/topics.ts";
import { HOUR_MS } from "./aged-topic.ts";
import { rebuildQuorum, untilIsr } from "./incidents.ts";
import { undoCluster, withTopic } from "./undo-steps.ts";

const MARKER = "a secret";
const RECORDS = 25;
/** The times that the docs state for the default configs. */
const PURGE_MS = 120_000;
const RETENTION_MS = 420_000;
const DEFAULTS = {
  "log.segment.delete.delay.ms": "60000",
  "log.retention.check.interval.ms": "300000",
  "remote.log.manager.task.interval.ms": "30000",
};

interface Story {
  readonly properties?: Record<string, string>;
  readonly configs?: Record<string, string>;
  /** Matches a place to which the story takes the marker. */
  readonly place: RegExp;
  /** Whether that place is a retained copy, which has a limit of its own. */
  readonly isRetained?: true;
  act?(cluster: StoryCluster): void;
}

const topicIds = new WeakMap<StoryCluster, string>();

function markedCluster({ properties, configs, place, act }: Story): StoryCluster {
  const cluster = withTopic(undoCluster({ ...properties, ...DEFAULTS }), 0, {
    "retention.ms": String(HOUR_MS),
    ...configs,
  });
  cluster.fill(RECORDS, { label: MARKER });
  topicIds.set(cluster, cluster.log().topicId);
  act?.(cluster);
  cluster.until(() => places(cluster).some((each) => place.test(each)), 10_000, `the marker is in ${place}`);
  return cluster;
}

function places(cluster: StoryCluster): string[] {
  const objects = [...cluster.store.objects, ...storedSegments(cluster).flatMap((segment) => [...segment.objects])];
  return [
    ...cluster.ids.flatMap((id) => filesWith(cluster.disk(id), MARKER).map((path) => `${id}:${path}`)),
    ...objects.flatMap(([name, bytes]) => (Buffer.from(bytes).includes(MARKER) ? `store:${name}` : [])),
  ];
}

async function purge(cluster: StoryCluster): Promise<void> {
  await cluster.admin((admin) => purgeKept(admin, { topic: "t", topicId: topicIds.get(cluster) as string }));
}

/** Brings absent nodes back long after the undo's window, and searches everywhere. */
function assertErasedWithin(cluster: StoryCluster, limitMs: number): void {
  for (const id of cluster.ids.filter((each) => !cluster.running().includes(each))) {
    cluster.skipTime(3 * HOUR_MS);
    cluster.run(10_000);
    cluster.start(id);
  }
  for (let ms = 0; ms < limitMs && places(cluster).length > 0; ms += 5000) cluster.run(5000);
  assert.deepEqual(places(cluster), []);
}

function removeReplica3(cluster: StoryCluster): void {
  cluster.reassign([1, 2]);
  untilIsr(cluster, 2);
}

/** Restarts node 3 with a copy of its first segment under another name. */
function addFile(cluster: StoryCluster, name: string): void {
  cluster.shutdown(3);
  cluster.prepare(3, ({ disk }) =>
    disk.writeFileAtomicallySync(`/data/t-0/${name}`, disk.readFile("/data/t-0/00000000000000000000.log")),
  );
  cluster.restart(3);
  untilIsr(cluster, 3);
}

const REMOTE: Story = {
  properties: WITH_TIERS,
  configs: TIERED,
  place: /^store:/,
  act: (cluster) => cluster.run(60_000),
};

const STORIES: Record<string, Story> = {
  "the remote store": REMOTE,
  "the journal of a node that was away": {
    place: /^3:.*journal/,
    act(cluster) {
      cluster.kill(3, true);
      untilIsr(cluster, 2);
    },
  },
  "a spare copy on a node that was away": {
    place: /^3:.*-stray/,
    isRetained: true,
    act(cluster) {
      removeReplica3(cluster);
      cluster.shutdown(3);
    },
  },
  "a segment that did not fit into its log": {
    place: /^3:.*03\.log/,
    isRetained: true,
    act: (cluster) => addFile(cluster, "00000000000000000003.log"),
  },
  "a .damaged file of an earlier release": {
    place: /^3:.*03\.log/,
    isRetained: true,
    act: (cluster) => addFile(cluster, "00000000000000000003.log.damaged"),
  },
  "the copy of an interrupted move": {
    properties: { "log.dirs": "/data,/data2" },
    place: /^3:.*-future/,
    act(cluster) {
      cluster.setConfigs({ "replica.alter.log.dirs.io.max.bytes.per.second": "1000" }, ALL_BROKERS);
      const path = cluster.log(3).parentDirectory === "/data" ? "/data2" : "/data";
      cluster.request(3, Apis.AlterReplicaLogDirs, 2, { dirs: [{ path, topics: [{ name: "t", partitions: [0] }] }] });
      cluster.run(5000);
      cluster.shutdown(3);
    },
  },
};

for (const [name, story] of Object.entries(STORIES)) {
  test(`the purge of a deleted topic reaches ${name}`, async () => {
    const cluster = markedCluster(story);
    cluster.deleteTopic();
    await purge(cluster);
    assertErasedWithin(cluster, PURGE_MS);
  });

  test(`the purge of deleted records reaches ${name}`, async () => {
    const cluster = markedCluster(story);
    cluster.fill(RECORDS);
    cluster.deleteRecords(RECORDS + 10);
    await purge(cluster);
    assertErasedWithin(cluster, RETENTION_MS);
  });

  test(`expired records leave ${name}`, () => {
    const cluster = markedCluster(story);
    cluster.sleep(story.isRetained ? 30 * 24 * HOUR_MS : HOUR_MS);
    assertErasedWithin(cluster, RETENTION_MS);
  });
}

test("a purge reaches the remote segments of a topic that was deleted before the quorum was rebuilt", async () => {
  const cluster = markedCluster(REMOTE);
  cluster.deleteTopic();
  cluster.run(3000);
  for (const id of cluster.ids) cluster.kill(id);
  rebuildQuorum(cluster, 1);
  cluster.boot(60_000);
  await cluster.admin((admin) => setRetentionHold(admin, false));
  await purge(cluster);
  assertErasedWithin(cluster, PURGE_MS);
});

test("the purge of all records reaches the active segment of an idle topic", async () => {
  const cluster = markedCluster({ place: /^3:.*20\.log/, act: (each) => each.run(60_000) });
  cluster.deleteRecords(RECORDS);
  await purge(cluster);
  assertErasedWithin(cluster, RETENTION_MS);
  cluster.fill(1);
  cluster.assertReadable(RECORDS);
});
