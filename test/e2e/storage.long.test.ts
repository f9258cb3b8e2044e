import assert from "node:assert/strict";
import { mkdir, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { after, test } from "node:test";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import {
  engine,
  leaderOf,
  makeTopic,
  startCluster,
  until,
  untilInSync,
  untilServing,
  withAdmin,
} from "../support/cluster.ts";
import { freePorts, NodeGroup } from "../support/node-group.ts";
import { produceOnce } from "../support/produce-once.ts";
import { tinyDisk } from "../support/tiny-disk.ts";
import { readAll, Workload } from "../support/workload.ts";

// Tests the files on disk, and what is guaranteed when a disk is lost or full or when retention
// deletes segments.

const skip = engine === "holdfast" ? false : "needs Holdfast's own configs";
const cleanups: (() => Promise<void>)[] = [];
after(async () => {
  for (const end of cleanups.reverse()) await end();
});

async function durableCluster(): Promise<LocalCluster> {
  const cluster = await startCluster({ properties: { "holdfast.ack.after": "fsync" } });
  cleanups.push(() => cluster.stopNow());
  return cluster;
}

test("acknowledged records survive when all brokers are killed at the same time and a leader loses its directory", {
  skip,
}, async () => {
  const cluster = await durableCluster();
  const topic = await makeTopic(cluster, "lost-disk:6:3");
  const workload = await Workload.start(cluster, topic, 6, 200);
  await workload.progress(10);
  const victim = cluster.broker(await leaderOf(cluster, topic, 0));
  await Promise.all(cluster.brokers.map((broker) => broker.kill()));
  await rm(victim.plan.dataDir, { recursive: true });
  await cluster.format();
  await Promise.all(cluster.brokers.map((broker) => broker.start()));
  await workload.progress(5);
  await workload.stop();
  await workload.verify();
  await untilInSync(cluster, topic);
  await workload.verify();
});

test("when the last leader dies and loses its disk, a broker that died earlier takes over with every acknowledged record", {
  skip,
}, async () => {
  const ports = await freePorts(4);
  const common = {
    "controller.quorum.voters": `100@127.0.0.1:${ports.controllers[3]}`,
    "controller.listener.names": "CONTROLLER",
    "min.insync.replicas": "2",
    "default.replication.factor": "3",
    "holdfast.ack.after": "fsync",
  };
  const controller = { "process.roles": "controller", listeners: `CONTROLLER://127.0.0.1:${ports.controllers[3]}` };
  const group = await NodeGroup.make([
    { id: 100, port: ports.controllers[3], properties: { ...common, ...controller } },
    ...[1, 2, 3].map((id) => {
      const listeners = `PLAINTEXT://127.0.0.1:${ports.brokers[id - 1]}`;
      return { id, port: ports.brokers[id - 1], properties: { ...common, "process.roles": "broker", listeners } };
    }),
  ]);
  cleanups.push(() => group.end());
  for (const { plan } of group.nodes) await group.format(plan.id);
  await group.start();
  await untilServing(group);
  const topic = await makeTopic(group, "last:3:3");
  const workload = await Workload.start(group, topic, 3, 100);
  await workload.progress(10);
  await workload.stop();
  // Brokers 1 and 2 die first and are fenced. Then broker 3, the only one left in the ISR, dies and
  // loses its disk.
  await group.node(1).kill();
  await group.node(2).kill();
  await until("broker 3 is the only one in the ISR", 20_000, async () => {
    const [leaders] = [await Promise.all([0, 1, 2].map((partition) => leaderOf(group, topic, partition)))];
    return leaders.every((leader) => leader === 3);
  });
  await group.node(3).kill();
  await rm(group.node(3).plan.dataDir, { recursive: true });
  await mkdir(group.node(3).plan.dataDir);
  await group.node(1).start();
  await group.node(2).start();
  // A killed broker cannot prove that its log is complete, so it waits until broker 3 has shown what it has.
  await group.format(3);
  await group.node(3).start();
  await until("every record can be read from the brokers that died first", 30_000, async () => {
    const read = await readAll(group, topic);
    return workload.acknowledged.every((each) => read.some((found) => found.sequence === each.sequence));
  });
  await workload.verify();
  await untilInSync(group, topic);
  await workload.verify();
});

test("retention deletes segments from the disk and advances the log start offset", async () => {
  const cluster = await startCluster({ properties: { "log.retention.check.interval.ms": "300" } });
  cleanups.push(() => cluster.stopNow());
  const topic = await makeTopic(cluster, "trimmed:1:3", {
    "segment.bytes": "1048576",
    "retention.bytes": "2097152",
    "file.delete.delay.ms": "200",
  });
  const { port } = cluster.broker(await leaderOf(cluster, topic)).plan;
  for (let i = 0; i < 12; i++) {
    assert.equal(await produceOnce(port, topic, 0, { acks: -1, timeoutMs: 5000, bytes: 900_000 }), "NONE");
  }
  await until("old segments are deleted on all brokers", 20_000, async () => {
    const found = await Promise.all(cluster.brokers.map(({ plan }) => readdir(join(plan.dataDir, `${topic}-0`))));
    return found.every(
      (files) =>
        !files.includes("00000000000000000000.log") &&
        !files.some((file) => file.endsWith(".deleted")) &&
        files.filter((file) => file.endsWith(".log")).length <= 4,
    );
  });
  const read = await readAll(cluster, topic);
  assert.ok(read.length >= 2 && read[0].offset > 0);
  assert.equal(read.at(-1)?.offset, 11);
});

test("a full data directory goes offline with a clear error, while the broker's other directory keeps working", {
  skip,
}, async (context) => {
  const tiny = await tinyDisk(48);
  if (tiny === null) {
    context.skip("it needs Linux, and a user who may mount a file system");
    return;
  }
  cleanups.push(tiny.remove);
  const disk = tiny.path;
  const ports = await freePorts(3);
  const voters = [1, 2, 3].map((id) => `${id}@127.0.0.1:${ports.controllers[id - 1]}`).join(",");
  const group = await NodeGroup.make(
    [1, 2, 3].map((id) => ({
      id,
      port: ports.brokers[id - 1],
      properties: {
        "process.roles": "broker,controller",
        "controller.quorum.voters": voters,
        "controller.listener.names": "CONTROLLER",
        listeners: `PLAINTEXT://127.0.0.1:${ports.brokers[id - 1]},CONTROLLER://127.0.0.1:${ports.controllers[id - 1]}`,
        "min.insync.replicas": "2",
        "default.replication.factor": "3",
        "holdfast.disk.reserve.bytes": "0",
        "log.index.size.max.bytes": "65536",
        ...(id === 1 ? { "log.dirs": `$DIR/node-1,${disk}`, "metadata.log.dir": "$DIR/node-1" } : {}),
      },
    })),
  );
  cleanups.push(() => group.end());
  for (const { plan } of group.nodes) await group.format(plan.id);
  await group.start();
  await untilServing(group);
  const topic = await makeTopic(group, "filled:8:3");
  const inTiny = (await readdir(disk)).filter((name) => name.startsWith("filled-"));
  assert.ok(inTiny.length > 0 && inTiny.length < 8, `partitions are spread over the directories: ${inTiny}`);
  const filled = Number(inTiny[0].slice("filled-".length));
  const bytes = 900_000;
  let accepted = 0;
  await until("the directory is offline, and records keep flowing", 60_000, async () => {
    const { port } = group.node(await leaderOf(group, topic, filled)).plan;
    if ((await produceOnce(port, topic, filled, { acks: -1, timeoutMs: 3000, bytes })) === "NONE") accepted++;
    return accepted > 80;
  });
  await group.untilLogged(1, /ENOSPC/);
  assert.ok((await group.logOf(1)).includes(disk), "the log names the directory");
  assert.equal(group.node(1).state, "running");
  // The broker must keep serving partitions in its other directory.
  const elsewhere = [0, 1, 2, 3, 4, 5, 6, 7].filter((index) => !inTiny.includes(`filled-${index}`));
  const workload = await Workload.start(group, await makeTopicOn(group, "after-full:3:2"), 3, 100);
  await workload.progress(5);
  await workload.stop();
  await workload.verify();
  await until("the broker is in sync for partitions on its healthy disk", 20_000, async () => {
    const { topics } = await withAdmin(group, (admin) => admin.metadata([topic]));
    const { partitions } = topics[0];
    return elsewhere.every((index) =>
      partitions.some((each) => each.partitionIndex === index && each.isrNodes.includes(1)),
    );
  });
});

function makeTopicOn(group: NodeGroup, spec: string): Promise<string> {
  return makeTopic(group, spec, { "min.insync.replicas": "1" });
}
