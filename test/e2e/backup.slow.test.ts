import assert from "node:assert/strict";
import { chownSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, type TestContext, test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import { alterConfigs } from "../../src/admin/configs.ts";
import { commitOffsets, committedOffsets } from "../../src/admin/groups/groups.ts";
import { setCordoned, surveyBrokers } from "../../src/admin/reassignments/brokers.ts";
import { startMoves } from "../../src/admin/reassignments/execution.ts";
import { fetchRates, throttledTopics } from "../../src/admin/reassignments/throttles.ts";
import { deleteRecords, planDeletion } from "../../src/admin/records/delete-records.ts";
import { createTopic, deleteTopicAndWait } from "../../src/admin/topics/topics.ts";
import { Backup } from "../../src/backup/backup.ts";
import { createBackup } from "../../src/backup/create.ts";
import { DirectoryStore } from "../../src/backup/directory-store.ts";
import { restoreCluster } from "../../src/backup/restore.ts";
import { type ClusterOptions, Holdfast } from "../../src/index.ts";
import { until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { MemoryStore } from "../support/memory-store.ts";
import { ORDER_SCHEMA, registerSchema } from "../support/registry-requests.ts";
import { tinyDisk } from "../support/tiny-disk.ts";

const cli = await CommandLine.open();
after(() => cli.close());
let directories = 0;
const newDirectory = (): string => join(cli.scratch, `directory ${++directories}`);
const large = (count: number): string[] => Array.from({ length: count }, (_, index) => `${index}`.padEnd(100_000));
const COMPACTED = { "cleanup.policy": "compact", "segment.ms": "60000" };

async function start(context: TestContext, options: ClusterOptions) {
  const cluster = await Holdfast.start({ brokers: 1, properties: { "offsets.topic.num.partitions": "2" }, ...options });
  const admin = await Admin.connect(cluster.bootstrapServers);
  context.after(() => {
    admin.close();
    return cluster.stop();
  });
  const create = (directory: string): string[] => [
    "backup",
    "create",
    directory,
    "--bootstrap-server",
    cluster.bootstrapServers,
  ];
  return { cluster, admin, create };
}

async function restore(context: TestContext, store: MemoryStore, id?: number) {
  const dataDir = newDirectory();
  const { nodes } = await restoreCluster(await Backup.open(store, id), dataDir);
  return { ...(await start(context, { dataDir, brokers: nodes.length })), dataDir };
}

async function contents(cluster: Holdfast, topic: string): Promise<string[]> {
  return (await cluster.records(topic)).map(
    (each) => `${each.partition}@${each.offset} ${each.keyText()}=${each.text()?.trim()}`,
  );
}

async function assertFails(args: readonly string[], expected: RegExp): Promise<void> {
  const { code, stdout, stderr } = await cli.run(args);
  assert.match(stdout + stderr, expected);
  assert.equal(code, 1);
}

test("a backup copies only new records, and --keep frees what only older backups need", async (context) => {
  const { cluster, admin, create } = await start(context, {
    topics: [{ name: "orders", configs: { "segment.bytes": "1048576" } }],
  });
  const directory = newDirectory();
  const backUp = async (...options: string[]) => JSON.parse(await cli.out(...create(directory), "--json", ...options));
  await cluster.produce("orders", large(60));
  assert.ok((await backUp()).copiedBytes > 6e6);
  assert.equal((await backUp()).copiedBytes, 0);
  await cluster.produce("orders", ["one more"]);
  await deleteRecords(admin, await planDeletion(admin, "orders", null, { kind: "offset", offset: 47 }));
  const { copiedBytes, removed, kept, bytes } = await backUp("--keep", "1");
  assert.ok(copiedBytes < 100 && bytes < 3e6);
  assert.deepEqual(removed, [1]);
  assert.match(kept[0].detail, /^Backup 2 is kept until .*orders-0 from offset 0 to 46/);
  await cli.out("backup", "remove", directory, "--id", "2", "--yes");
  const stored = [...(await new DirectoryStore(directory).list("objects"))];
  assert.equal(
    stored.reduce((sum, [, size]) => sum + size, 0),
    bytes,
  );
  if (process.platform !== "win32") {
    for (const name of ["", "objects", "backups/000003.json", stored[0][0]])
      assert.equal(statSync(join(directory, name)).mode & 0o077, 0, name);
  }
  assert.match(await cli.out("backup", "list", directory), /^ID.*\n *3 .*\n?$/);
  const dataDir = newDirectory();
  await cli.out("backup", "restore", directory, "--data-dir", dataDir);
  const restored = await start(context, { dataDir });
  assert.deepEqual(await contents(restored.cluster, "orders"), await contents(cluster, "orders"));
  await assertFails(restored.create(directory), /holds backups of cluster .*, not of /);
  await assertFails(["backup", "restore", directory, "--data-dir", dataDir], /is not empty/);
});

test("a key stays deleted if its tombstone came and went between two backups", async (context) => {
  const { cluster, admin } = await start(context, { brokers: 3, topics: [{ name: "users", configs: COMPACTED }] });
  const store = new MemoryStore();
  await cluster.produce("users", [{ key: "gone", value: "1" }]);
  await cluster.produce("users", [{ key: "stays", value: large(1)[0] }]);
  await createBackup(admin, store);
  await cluster.produce("users", [{ key: "gone", value: null }]);
  await cluster.advance({ days: 3 });
  await createBackup(admin, store);
  const restored = await restore(context, store);
  await restored.cluster.produce("users", [{ key: "new", value: "2" }]);
  await restored.cluster.stop();
  const again = await start(context, { dataDir: restored.dataDir, brokers: 3 });
  assert.deepEqual(await contents(again.cluster, "users"), ["0@1 stays=0", "0@3 new=2"]);
});

test("a restored topic is readable across the gaps of compaction, although it is no longer compacted", async (context) => {
  const { cluster, admin } = await start(context, { topics: [{ name: "users", configs: COMPACTED }] });
  for (const key of ["twice", "once", "twice", "thrice", "thrice", "thrice"])
    await cluster.produce("users", [{ key, value: key }]);
  await cluster.advance({ days: 1 });
  await alterConfigs(admin, { type: "topic", name: "users" }, [{ name: "cleanup.policy", value: "delete" }]);
  const store = new MemoryStore();
  await createBackup(admin, store);
  const expected = ["0@1 once=once", "0@2 twice=twice", "0@5 thrice=thrice"];
  const restored = await restore(context, store);
  assert.deepEqual(await contents(restored.cluster, "users"), expected);
  await restored.cluster.stop();
  assert.deepEqual(await contents((await start(context, { dataDir: restored.dataDir })).cluster, "users"), expected);
});

test("a key survives if compaction replaces it with a record beyond the cut", async (context) => {
  const { cluster, admin } = await start(context, { topics: [{ name: "users", partitions: 2, configs: COMPACTED }] });
  const store = new MemoryStore();
  for (const key of ["a", "b"])
    await cluster.produce(
      "users",
      [0, 1].map((partition) => ({ partition, key, value: "old" })),
    );
  store.interject(async () => {
    await cluster.produce("users", [{ partition: 1, key: "a", value: "new" }]);
    await cluster.advance({ hours: 1 });
  });
  await createBackup(admin, store);
  const restored = await restore(context, store);
  assert.deepEqual(await contents(restored.cluster, "users"), ["0@0 a=old", "0@1 b=old", "1@1 b=old", "1@2 a=new"]);
});

test("a key stays deleted if compaction removes its tombstone after the backup has read its value", async (context) => {
  const { cluster, admin } = await start(context, { topics: [{ name: "users", configs: COMPACTED }] });
  await cluster.produce("users", [{ key: "gone", value: "old" }]);
  // The backup stores its first 4 MiB when it has fetched at most 8 MiB.
  for (const value of large(90)) await cluster.produce("users", [{ key: "other", value }]);
  await cluster.produce("users", [{ key: "gone", value: null }]);
  const store = new MemoryStore();
  store.interject(() => cluster.advance({ days: 2 }));
  await createBackup(admin, store);
  assert.deepEqual(await contents((await restore(context, store)).cluster, "users"), ["0@90 other=89"]);
});

test("a backup follows retention and a recreated topic, and no position is beyond the records", async (context) => {
  const { cluster, admin } = await start(context, { topics: ["orders:2"] });
  const store = new MemoryStore();
  const fill = (value: string) =>
    cluster.produce(
      "orders",
      [0, 1].map((partition) => ({ partition, value })),
    );
  await fill("old");
  store.interject(() => cluster.advance({ days: 8 }));
  await createBackup(admin, store);
  await fill("old");
  store.interject(async () => {
    await deleteTopicAndWait(admin, "orders");
    await cluster.createTopic("orders:2");
    await fill("new");
    await commitOffsets(admin, "billing", [{ topic: "orders", partition: 0, before: null, after: 9 }]);
  });
  await createBackup(admin, store);
  const expired = await restore(context, store, 1);
  await expired.cluster.produce("orders", [{ partition: 1, value: "next" }]);
  assert.deepEqual(await contents(expired.cluster, "orders"), ["1@1 null=next"]);
  const recreated = await restore(context, store, 2);
  assert.deepEqual(await contents(recreated.cluster, "orders"), ["0@0 null=new", "1@0 null=new"]);
  assert.deepEqual([...(await committedOffsets(recreated.admin, "billing"))], [["orders-0", 1]]);
});

test("verify and restore name a damaged file, and a new backup replaces it", async (context) => {
  const { cluster, create } = await start(context, { topics: ["orders"] });
  const [directory, dataDir] = [newDirectory(), newDirectory()];
  await cluster.produce("orders", ["hello"]);
  await cli.out(...create(directory));
  const { manifest } = await Backup.open(new DirectoryStore(directory));
  const file = join(directory, "objects", manifest.logs.flatMap(({ chunks }) => chunks)[0].sha256);
  const verify = ["backup", "verify", directory];
  writeFileSync(file, readFileSync(file).reverse());
  await assertFails(verify, /orders-0: objects\/\w+ is damaged/);
  await assertFails(["backup", "restore", directory, "--data-dir", dataDir], /is damaged/);
  assert.deepEqual(readdirSync(dataDir), [".lock"]);
  await cli.out(...create(directory), "--full");
  await cli.out(...verify);
  for (const path of [file, join(directory, "repairs")]) rmSync(path, { recursive: true });
  await assertFails(verify, /is missing/);
  await cli.out(...create(directory));
  await cli.out(...verify);
  await assertFails([...verify, "--id", "9"], /has no backup 9/);
  writeFileSync(join(directory, "holdfast-backup.json"), '{"format":"holdfast-backup","version":3}');
  await assertFails(create(directory), /have format 3, but this release of Holdfast reads formats 1 and 2/);
});

test("a directory with other files, or with a running backup, is rejected", async (context) => {
  const { create } = await start(context, {});
  const directory = newDirectory();
  const unlock = await new DirectoryStore(directory).lock();
  await assertFails(create(directory), /Another backup is writing/).finally(unlock);
  const lease = join(directory, ".writer-elsewhere");
  writeFileSync(lease, "");
  await assertFails(create(directory), /another machine/);
  utimesSync(lease, 1, 1);
  await cli.out(...create(directory));
  await assertFails(create(cli.scratch), /is not a backup directory/);
});

test("an invalid address or variable for S3 is named before any request is sent", async () => {
  const cases: [string, Record<string, string>, RegExp][] = [
    ["gs://bucket/a", {}, /cannot be kept at gs:\/\/bucket\/a.*s3:\/\/BUCKET\/PREFIX/s],
    ["s3://", {}, /The bucket "" in s3:\/\/ is invalid/],
    ["s3://bucket/../other", {}, /The prefix "\.\.\/other" .* no part between slashes/],
    ["s3://bucket/a", { AWS_SECRET_ACCESS_KEY: "" }, /AWS_SECRET_ACCESS_KEY is not set/],
    ["s3://bucket/a", { AWS_REGION: "us east" }, /AWS_REGION=us east is invalid: it must be a region/],
    ["s3://bucket/a", { AWS_ENDPOINT_URL_S3: "127.0.0.1:1" }, /AWS_ENDPOINT_URL_S3=127.0.0.1:1 .* http\[s]/],
  ];
  const valid = {
    AWS_ENDPOINT_URL_S3: "http://127.0.0.1:1",
    AWS_ACCESS_KEY_ID: "key",
    AWS_SECRET_ACCESS_KEY: "secret",
  };
  for (const [place, changes, expected] of cases) {
    const { code, stderr } = await cli.run(["backup", "list", place], "", { ...valid, ...changes });
    assert.match(stderr, expected);
    assert.equal(code, 2);
  }
});

test("a cluster without ACLs does not hand its users' credentials to everyone", async (context) => {
  const { cluster, create } = await start(context, {});
  await cli.out("user", "create", "alice", "--password", "secret", "--bootstrap-server", cluster.bootstrapServers);
  const directory = newDirectory();
  await assertFails(create(directory), /lacks the SCRAM users.*--without-users/s);
  await cli.out(...create(directory), "--without-users");
  await assertFails(["backup", "restore", directory, "--data-dir", newDirectory()], /SCRAM users.*--allow-incomplete/s);
  assert.equal((await Backup.open(new DirectoryStore(directory))).image.scram.size, 0);
});

test("a full disk fails the backup, and leaves the previous one intact", async (context) => {
  const disk = await tinyDisk(5);
  if (disk === null) return context.skip("mounting a small file system needs root");
  context.after(() => disk.remove());
  const { cluster, create } = await start(context, { topics: ["orders"] });
  await cluster.produce("orders", ["hello"]);
  await cli.out(...create(disk.path));
  const before = readdirSync(disk.path, { recursive: true }).sort();
  await cluster.produce("orders", large(60));
  await assertFails([...create(disk.path), "--keep", "1"], /is full/);
  assert.deepEqual(readdirSync(disk.path, { recursive: true }).sort(), before);
  assert.match(await cli.out("backup", "verify", disk.path), /^Verified backup 1 /);
});

test("a restored cluster decodes its records, and skips the schema ids that the lost one may have issued", async (context) => {
  const { cluster, create } = await start(context, {});
  await registerSchema(cluster.registryUrl, "orders-value", { schema: ORDER_SCHEMA });
  await registerSchema(cluster.registryUrl, ":.team:a", { schema: ORDER_SCHEMA });
  await cluster.produce("orders", [{ value: { id: 7 } }], { schema: "orders-value" });
  const [directory, dataDir] = [newDirectory(), newDirectory()];
  await cli.out(...create(directory));
  await cli.out("backup", "restore", directory, "--data-dir", dataDir);
  const { cluster: restored } = await start(context, { dataDir });
  assert.deepEqual((await restored.records("orders"))[0].json(), { id: 7 });
  assert.equal(await registerSchema(restored.registryUrl, "orders-key", { schema: '"int"' }), 100_002);
  assert.equal(await registerSchema(restored.registryUrl, ":.team:b", { schema: '"int"' }), 100_002);
});

test("a restore spreads the leaders, keeps cordons, and ends moves with their throttles", async (context) => {
  const { cluster, admin } = await start(context, { brokers: 3 });
  const replicas = [
    [1, 2],
    [2, 1],
    [3, 1],
  ];
  const configs = { "min.insync.replicas": "1" };
  await createTopic(admin, { name: "orders", partitions: null, replicationFactor: null }, configs, false, replicas);
  await cluster.produce("orders", [{ partition: 0, value: "tea" }]);
  await startMoves(admin, [{ topic: "orders", partition: 0, before: [1, 2], after: [1, 3] }], 0);
  await setCordoned(admin, 2, true);
  const store = new MemoryStore();
  await createBackup(admin, store);
  const restored = await restore(context, store);
  await until("each partition has its preferred leader", 60_000, async () =>
    (await surveyBrokers(restored.admin)).partitions.every((each) => each.leader === each.replicas[0]),
  );
  assert.deepEqual(
    (await surveyBrokers(restored.admin)).brokers.map(({ state }) => state),
    ["running", "cordoned", "running"],
  );
  assert.deepEqual([...(await throttledTopics(restored.admin, null)), ...(await fetchRates(restored.admin))], []);
  assert.deepEqual(await contents(restored.cluster, "orders"), ["0@0 null=tea"]);
});

test("--at takes the time that list prints, and a folder that loses its volume takes no writes", async (context) => {
  const { create } = await start(context, { topics: ["a", "b", "c"] });
  const directory = newDirectory();
  await cli.out(...create(directory));
  assert.match(
    await cli.out("backup", "restore", directory, "--topic", "a", "--topic", "b", "--data-dir", newDirectory()),
    /2 topics/,
  );
  const [time] = /\d\S+Z/.exec(await cli.out("backup", "list", directory)) ?? assert.fail();
  const restoreAt = async (at: string) =>
    (await cli.run(["backup", "restore", directory, "--at", at, "--data-dir", newDirectory()])).stderr;
  assert.match(await restoreAt(time), /Restoring backup 1/);
  assert.match(await restoreAt("2999-01-01"), /in the future\.\nCheck its time zone/);
  const store = new DirectoryStore(directory);
  await store.list("objects");
  for (const name of readdirSync(directory)) rmSync(join(directory, name), { recursive: true });
  await assert.rejects(store.putNew("rounds/1", new Uint8Array(1)), /has disappeared from/);
});

test("backups without their stamp can be read, and only their own cluster stores it again", async (context) => {
  const [own, other] = [await start(context, { topics: ["a"] }), await start(context, { topics: ["b"] })];
  const directory = newDirectory();
  const stamp = join(directory, "holdfast-backup.json");
  await cli.out(...own.create(directory));
  rmSync(stamp);
  for (const command of [["list"], ["verify"], ["restore", "--data-dir", newDirectory()]]) {
    const { code, stderr } = await cli.run(["backup", ...command, directory]);
    assert.deepEqual([code, /holdfast-backup.json is missing/.test(stderr)], [0, true]);
  }
  await assertFails(other.create(directory), /holds backups of cluster/);
  assert.ok(!readdirSync(directory).includes("holdfast-backup.json"));
  assert.match(await cli.out(...own.create(directory)), /Created backup 2/);
  assert.equal((await cli.run(["backup", "list", directory])).stderr, "");
});

test("root leaves the files of a place to its owner", {
  skip: process.geteuid?.() !== 0 && "needs root",
}, async (context) => {
  const { create } = await start(context, { topics: ["a"] });
  const directory = newDirectory();
  const paths = (): string[] =>
    readdirSync(directory, { recursive: true }).map((name) => join(directory, String(name)));
  await cli.out(...create(directory));
  for (const path of paths()) chownSync(path, 1234, 1235);
  await cli.out(...create(directory));
  await cli.out("backup", "remove", directory, "--id", "1", "--yes");
  assert.deepEqual(
    paths().filter((path) => statSync(path).uid !== 1234 || statSync(path).gid !== 1235),
    [],
  );
});
