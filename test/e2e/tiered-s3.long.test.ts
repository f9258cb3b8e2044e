import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, type TestContext, test } from "node:test";
import { reassign } from "../../src/admin/topics/reassignments.ts";
import { deleteTopicAndWait } from "../../src/admin/topics/topics.ts";
import { nodeConfigOf } from "../../src/core/config/node-config-from.ts";
import type { S3Settings } from "../../src/core/config/s3-settings.ts";
import { s3Settings } from "../../src/core/config/tiered-storage.ts";
import type { StoreCompletion } from "../../src/core/ports/remote-store.ts";
import { S3Store } from "../../src/runtime/tiers/s3-store.ts";
import {
  engine,
  leaderOf,
  makeTopic,
  type RunningCluster,
  startCluster,
  until,
  withAdmin,
} from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { loseAndRecover } from "../support/lost-cluster.ts";
import { holdfast } from "../support/node-group.ts";
import { BUCKET, S3_KEYS, type S3Server, startS3Server } from "../support/s3-server.ts";
import { Archive, EAGER_TIERS, LIMIT_MS, TIERED_TOPIC } from "../support/tiered-storage.ts";
import { toolSkipReason } from "../support/tools.ts";

const skip = (engine === "kafka" && "Apache Kafka needs a plugin for S3") || toolSkipReason("micromamba", "--version");

const cli = await CommandLine.open();
after(() => cli.close());

function call<T>(start: (done: StoreCompletion<T>) => void): Promise<T> {
  return new Promise((resolve, reject) =>
    start((result) => ("problem" in result ? reject(new Error(result.problem)) : resolve(result.value))),
  );
}

describe("tiered storage on an S3 server", { skip }, () => {
  let server: S3Server;
  const properties = (changes: Record<string, string> = {}): Record<string, string> => ({
    ...EAGER_TIERS,
    "remote.log.storage.manager.class.name": "io.aiven.kafka.tieredstorage.RemoteStorageManager",
    "rsm.config.storage.s3.endpoint.url": server.endpoint,
    "rsm.config.storage.s3.bucket.name": BUCKET,
    "rsm.config.storage.s3.region": "us-east-1",
    "rsm.config.storage.aws.access.key.id": S3_KEYS.accessKeyId,
    "rsm.config.storage.aws.secret.access.key": S3_KEYS.secretAccessKey,
    "rsm.config.key.prefix": "cluster-1/",
    ...changes,
  });
  const storeWith = (changes: Record<string, string> = {}): S3Store => {
    const node = { "process.roles": "broker,controller", "node.id": "1", "controller.listener.names": "CONTROLLER" };
    const addresses = {
      listeners: "PLAINTEXT://127.0.0.1:1,CONTROLLER://127.0.0.1:2",
      "controller.quorum.voters": "1@127.0.0.1:2",
    };
    return new S3Store(s3Settings(nodeConfigOf({ ...node, ...addresses, ...properties(changes) })) as S3Settings);
  };
  const startWithPrefix = async (t: TestContext, folder: string, prefix: string) => {
    const changes = { "rsm.config.key.prefix": prefix };
    const cluster = await startCluster({
      brokers: 1,
      dataDir: join(cli.scratch, folder),
      properties: properties(changes),
    });
    t.after(() => cluster.stopNow());
    return cluster;
  };

  before(async () => {
    server = await startS3Server();
  });
  after(() => server.stop());

  test("a topic moves to a new broker, is read completely and is deleted", async (t) => {
    const cluster = await startCluster({ brokers: 2, properties: properties() });
    t.after(() => cluster.stopNow());
    const topic = await makeTopic(cluster, "archive:1:1", TIERED_TOPIC);
    const first = await leaderOf(cluster, topic);
    const archive = new Archive(cluster, topic);
    await archive.write();
    await archive.untilOffloaded(cluster.brokers[first - 1].plan.dataDir);
    await withAdmin(cluster, (admin) => reassign(admin, topic, [{ partition: 0, replicas: [3 - first] }]));
    await until("the partition has moved", LIMIT_MS, async () => (await leaderOf(cluster, topic)) !== first);
    await archive.verify();
    const segmentKeys = async (): Promise<string[]> =>
      (await server.keys()).filter((key) => !key.startsWith("cluster-1/holdfast/"));
    const keys = await segmentKeys();
    assert.ok(keys.length >= 12);
    for (const key of keys) assert.match(key, /^cluster-1\/archive-[\w-]{22}\/0\/\d{20}-[\w-]{22}\.[a-z-]+$/);
    const described = await holdfast([
      "config",
      "describe",
      "broker/1",
      "--all",
      "--json",
      "--bootstrap-server",
      cluster.bootstrapServers,
    ]);
    assert.equal(described.code, 0, described.stderr);
    assert.ok(!described.stdout.includes(S3_KEYS.secretAccessKey));
    await withAdmin(cluster, (admin) => deleteTopicAndWait(admin, topic));
    await until("the segments are gone", LIMIT_MS, async () => (await segmentKeys()).length === 0);
    await assert.rejects(
      startCluster({ brokers: 1, properties: properties() }),
      new RegExp(`s3://${BUCKET}/cluster-1/ belongs to cluster ${cluster.plan.clusterId}, but this broker belongs to`),
    );
  });

  test("a cluster uploads to another key.prefix only once that is marked as a replacement", async (t) => {
    const first = await startWithPrefix(t, "moved", "production/");
    const old = new Archive(first, await makeTopic(first, "old:1:1", TIERED_TOPIC));
    await old.write();
    await old.untilOffloaded(first.brokers[0].plan.dataDir);
    await first.stopNow();

    const second = await startWithPrefix(t, "moved", "prodution/");
    const { logFile, dataDir } = second.brokers[0].plan;
    const archive = new Archive(second, await makeTopic(second, "new:1:1", TIERED_TOPIC));
    await archive.write();
    await until("the broker warns", LIMIT_MS, async () =>
      /"topic":"new".*prodution\/ is not the store that this cluster has used/.test(readFileSync(logFile, "utf8")),
    );
    assert.deepEqual(
      (await server.keys()).filter((key) => key.startsWith("prodution/")),
      [],
    );
    const { objects } = storeWith({ "rsm.config.key.prefix": "prodution/" });
    await call<void>((done) => objects.put("holdfast/replacement", new Uint8Array(0), done));
    await archive.untilOffloaded(dataDir);
    await archive.verify();
  });

  test("a replacement for a lost key.prefix gets the segments that are still local", async (t) => {
    const run = ({ bootstrapServers }: RunningCluster, line: string) =>
      cli.out(...line.split(" "), "--bootstrap-server", bootstrapServers);
    const untilTiers = (cluster: RunningCluster, tiers: RegExp) =>
      until(`the tiers are ${tiers}`, LIMIT_MS, async () => tiers.test(await run(cluster, "topic describe kept")));
    const lost = await startWithPrefix(t, "replaced", "former/");
    const configs = { "remote.storage.enable": "true", "internal.segment.bytes": "2100" };
    await makeTopic(lost, "kept:1:1", configs);
    for (const value of "abcd") await run(lost, `produce kept ${value.padEnd(2000, "-")}`);
    await untilTiers(lost, /none +0-2 +3/);
    await lost.stop();

    const { objects } = storeWith({ "rsm.config.key.prefix": "replacement/" });
    await call<void>((done) => objects.put("holdfast/replacement", new Uint8Array(0), done));
    const cluster = await startWithPrefix(t, "replaced", "replacement/");
    await run(cluster, "topic alter kept --config local.retention.bytes=1");
    await untilTiers(cluster, /0-2 +none +3/);
    assert.equal((await run(cluster, "consume kept --from-beginning")).replace(/[-\n]/g, ""), "abcd");
  });

  test("wrong credentials and a missing bucket stop the first start, and name the config", async () => {
    const start = (changes: Record<string, string>) => startCluster({ brokers: 1, properties: properties(changes) });
    await assert.rejects(
      start({ "rsm.config.storage.aws.secret.access.key": "wrong" }),
      /SignatureDoesNotMatch.*rsm\.config\.storage\.aws\.secret\.access\.key/,
    );
    await assert.rejects(
      start({ "rsm.config.storage.s3.bucket.name": "absent" }),
      /Create the bucket absent, or correct rsm\.config\.storage\.s3\.bucket\.name/,
    );
  });

  test("a large segment is read in ranges, a rejected upload fails, and a compressed segment is refused", async () => {
    const name = {
      topic: "large",
      topicId: "pn68DhVGTvOKHqBYX41cBQ",
      partition: 0,
      id: "c2ltdWxhdGVkLWNsdXN0ZA",
      startOffset: 7,
    };
    const records = Uint8Array.from({ length: 12_000_000 }, (_, index) => index % 251);
    const segment = {
      ...name,
      endOffset: 9,
      sizeBytes: records.length,
      maxTimestamp: 0,
      brokerId: 1,
      eventTimestamp: 0,
      epochs: [],
    };
    const [offset, timestamp, producerSnapshot, leaderEpoch] = [0, 1, 2, 3].map((size) =>
      new Uint8Array(size).fill(size),
    );
    const indexes = { offset, timestamp, producerSnapshot, leaderEpoch, transaction: null, producerWindows: null };
    const upload = async (store: S3Store): Promise<void> => {
      const started = store.upload(segment);
      try {
        for (let at = 0; at < records.length; at += 1_000_000)
          await call<void>((done) => started.write(records.subarray(at, at + 1_000_000), done));
        await call<void>((done) => started.finish(indexes, done));
      } finally {
        started.close();
      }
    };
    await assert.rejects(upload(storeWith({ "rsm.config.storage.aws.secret.access.key": "wrong" })), /POST .* failed/);
    const store = storeWith();
    await upload(store);
    const into = new Uint8Array(2_000_000);
    assert.equal(await call((done) => store.readRecords(segment, 10_500_000, into, done)), 1_500_000);
    assert.ok(Buffer.from(records.subarray(10_500_000)).equals(into.subarray(0, 1_500_000)));
    assert.equal(await call((done) => store.readRecords(segment, records.length, into, done)), 0);
    for (const [index, bytes] of Object.entries(indexes))
      assert.deepEqual(await call((done) => store.readIndex(segment, index as keyof typeof indexes, done)), bytes);
    const { topic, topicId, partition } = name;
    assert.deepEqual(await call((done) => store.list({ topic, topicId, partition }, done)), [name]);

    const key = (await server.keys()).find((each) => /large-.*manifest$/.test(each)) as string;
    await server.put(key, String(await server.get(key)).replace('"compression":false', '"compression":true'));
    await assert.rejects(
      call((done) => storeWith().readRecords(segment, 0, into, done)),
      /a compressed segment/,
    );
    for (let i = 0; i < 2; i++) await call<void>((done) => store.remove(segment, done));
    assert.deepEqual(
      (await server.keys()).filter((each) => each.includes("/large-")),
      [],
    );
  });

  test("a claim is never replaced, and a listing continues after its first page", async () => {
    const { objects } = storeWith({ "rsm.config.key.prefix": "env=prod/a b+c&d%e?ü/" });
    for (const text of ["first", "second"])
      await call<void>((done) => objects.create("claim", Buffer.from(text), done));
    assert.equal(String(await call((done) => objects.get("claim", done))), "first");
    assert.equal(await call((done) => objects.get("absent", done)), null);
    const names = Array.from({ length: 1001 }, (_, index) => `${index % 2}/${index}`).sort();
    for (const name of names) await call<void>((done) => objects.put(`many/${name}`, new Uint8Array(0), done));
    assert.deepEqual((await call<readonly string[]>((done) => objects.list("many", done))).toSorted(), names);
  });

  test("three secured nodes lose their disks, and come back from the bucket", (context) =>
    loseAndRecover(context, cli, properties({ "rsm.config.key.prefix": "lost/" })));
});
