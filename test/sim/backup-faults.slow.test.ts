import assert from "node:assert/strict";
import { test } from "node:test";
import { reportBackup } from "../../src/admin/backup/backup-report.ts";
import { Cutter } from "../../src/admin/backup/cut.ts";
import { KafkaSource } from "../../src/admin/backup/kafka-source.ts";
import { alterConfigs, parseResource } from "../../src/admin/configs.ts";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { clusterStatus } from "../../src/admin/status.ts";
import { Backup } from "../../src/backup/backup.ts";
import { createBackup } from "../../src/backup/create.ts";
import { objectName } from "../../src/backup/object-files.ts";
import { GRACE_MS, RepositoryWriter } from "../../src/backup/repository-writer.ts";
import { restoredRecords } from "../../src/backup/restored-records.ts";
import { Failure } from "../../src/runtime/failure.ts";
import { Scene } from "./backup-scene.ts";

test("status shows the age of the last backup and reports an overdue one, and a restore drops the time", async () => {
  const scene = await Scene.start();
  const { simulated } = scene;
  const look = async (): Promise<[number | null, number]> => {
    await simulated.pass(500);
    const { backupAgeMs: ms, findings } = await simulated.admin(clusterStatus);
    return [ms && Math.round(ms / 60_000), findings.filter(({ cause }) => cause === "backup-old").length];
  };
  const report = (minutes: number, intervalMs?: number) =>
    simulated.admin((admin) =>
      reportBackup(admin, {
        location: "here",
        takenAt: Math.round(admin.runtime.wallMs()) - minutes * 60_000,
        ...(intervalMs && { intervalMs }),
      }),
    );
  const limit = (value: string | null) =>
    simulated.admin((admin) =>
      alterConfigs(admin, parseResource("broker"), [{ name: "holdfast.backup.max.age.ms", value }]),
    );
  assert.deepEqual(await look(), [null, 0]);
  assert.deepEqual(await limit("60000").then(look), [null, 1]);
  await limit(null);
  assert.deepEqual(await report(1500).then(look), [1500, 0]);
  assert.deepEqual(await report(1600).then(look), [1600, 1]);
  assert.deepEqual(await report(1).then(look), [1, 0]);
  assert.deepEqual(await report(4, 5000).then(look), [4, 0]);
  assert.deepEqual(await report(6, 5000).then(look), [6, 1]);
  assert.deepEqual(await limit("0").then(look), [6, 0]);
  await scene.backUp();
  assert.doesNotMatch(
    JSON.stringify([...restoredRecords((await Backup.open(scene.store)).image)]),
    /backup\.(time|place)/,
  );
});

test("a partition without a leader keeps its last copy, in an incomplete backup that replaces no other", async () => {
  const scene = await Scene.start();
  await scene.create("healthy", undefined, [2]);
  await scene.backUp();
  await scene.send("healthy", 2);
  scene.simulated.cluster.broker(1).kill();
  const { manifest, kept } = await scene.backUp({ keep: 1, full: true });
  assert.deepEqual(
    manifest.logs.map(({ topic, end }) => `${topic} ${end}`),
    ["healthy 2", "orders 3"],
  );
  assert.deepEqual([manifest.flaw, kept], ["orders-0 had no leader", ["1 not-replaced"]]);
  assert.deepEqual(await scene.intact(), [1, 2]);
});

test("a log that is compacted every few seconds does not starve a backup of many slow ones", async () => {
  const scene = await Scene.start({ "log.cleaner.backoff.ms": "100" });
  const slow = ["a", "b", "c", "d", "e", "f"];
  for (const name of slow) await scene.create(name);
  await scene.create("state", { "cleanup.policy": "compact", "segment.ms": "100", "min.insync.replicas": "1" });
  await scene.simulated.admin(async (admin) => {
    const writeAll = async (): Promise<void> => {
      for (const topic of [...slow, "state"]) await scene.write(admin, topic, "key", `record of ${topic}`);
    };
    await writeAll();
    let copies = 0;
    scene.store.beforePut = async (_, bytes) => {
      if (!slow.some((topic) => Buffer.from(bytes).includes(`record of ${topic}`))) return;
      assert.ok(++copies <= slow.length, "the slow logs are copied again");
      await admin.runtime.pause(2000);
      await writeAll();
    };
    await createBackup(admin, scene.store);
  });
  assert.deepEqual(await scene.intact(), [1]);
});

test("cuts that keep failing delay commits for a twentieth of the time", async (context) => {
  const { simulated } = await Scene.start();
  let heldMs = 0;
  await simulated.admin(async (admin) => {
    const link = await admin.broker(1);
    const call = link.call.bind(link) as (...args: unknown[]) => Promise<{ backup?: object }>;
    let since: number | null = null;
    context.mock.method(link, "call", async (api: unknown, request: { backup?: { holdCommits?: boolean } }) => {
      const nowMs = admin.runtime.wallMs();
      if (request.backup?.holdCommits) since ??= nowMs;
      else [heldMs, since] = [heldMs + Math.min(2000, nowMs - (since ?? nowMs)), null];
      const response = await call(api, request);
      return { ...response, backup: { ...response.backup, isCommitting: true } };
    });
    assert.equal((await new Cutter(admin, 100_000).take()).flaw, "a transaction was being committed");
  });
  // The first three delays are free.
  assert.ok(heldMs >= 6000 && heldMs <= 6000 + 5000, `${heldMs}`);
});

test("a backup that is rotated out while it is read keeps its objects for a day", async () => {
  const scene = await Scene.start();
  const { store } = scene;
  await scene.backUp();
  const reading = await Backup.open(store);
  await scene.send("orders", 1);
  const { clusterId, takenAt } = (await scene.backUp()).manifest;
  const cleanAt = (nowMs: number) =>
    RepositoryWriter.use(store, clusterId, (writer) => writer.remove({ kind: "unused", nowMs }));
  await cleanAt(takenAt + GRACE_MS - 60_000);
  assert.deepEqual(await reading.verify(), []);
  assert.equal((await cleanAt(takenAt + GRACE_MS + 60_000)).objects, 1);
  assert.deepEqual([await scene.intact(), (await store.list("backups")).size], [[2], 1]);
});

test("frequent backups merge their small chunks", async () => {
  const scene = await Scene.start();
  for (let count = 0; count < 12; count++) {
    await scene.simulated.admin((admin) => scene.write(admin, "orders", "key", "x".repeat(70_000)));
    assert.ok((await scene.backUp()).manifest.logs[0].chunks.length <= 8);
  }
  assert.deepEqual(await scene.intact(), [12]);
});

test("through public APIs, a cut is complete only while nothing is open or written, and producer ids continue", async (context) => {
  const scene = await Scene.start();
  await scene.simulated.admin(async (admin) => {
    const source = new KafkaSource(admin, [7]);
    const transaction = new ProducerTransaction(admin, "payer");
    await scene.write(admin, "orders", "k", "v", transaction);
    assert.match((await source.take()).flaw ?? "", /a transaction was open/);
    await transaction.end(true);
    await admin.runtime.pause(500);
    const { manifest } = await createBackup(admin, scene.store, { source });
    assert.equal(manifest.flaw, undefined);
    const link = await admin.broker(1);
    const call = link.call.bind(link) as (...args: unknown[]) => Promise<unknown>;
    context.mock.method(
      link,
      "call",
      async (api: unknown, request: { isolationLevel?: number }, ...rest: unknown[]) => {
        const response = await call(api, request, ...rest);
        if (request.isolationLevel === 1) await scene.write(admin, "orders", "k", "v");
        return response;
      },
    );
    assert.match((await source.take()).flaw ?? "", /clients were writing/);
  });
  const { image } = await Backup.open(scene.store);
  assert.deepEqual(image.topics.byName.get("orders")?.partitions[0].replicas, [7]);
  assert.ok(image.producerIds.nextProducerId > 0);
});

test("one partition uses several lanes of a slow store, and a failed upload leaves nothing behind", async () => {
  const scene = await Scene.start();
  const { simulated } = scene;
  const store = Object.assign(scene.store, { lanes: 4 });
  await simulated.admin(async (admin) => {
    for (let at = 0; at < 9; at++) await scene.write(admin, "orders", "k", String(at).repeat(1_000_000));
    let [running, most] = [0, 0];
    const slowly = async (name: string): Promise<void> => {
      if (!name.startsWith("objects/")) return;
      most = Math.max(most, ++running);
      await admin.runtime.pause(2000);
      running--;
    };
    store.beforePut = (name, bytes) => {
      if (bytes.length > 1_000_000 && bytes.length < 2_000_000) throw new Failure("The last chunk is refused.");
      return slowly(name);
    };
    await assert.rejects(createBackup(admin, store), /The last chunk is refused/);
    assert.deepEqual([running, (await store.list("objects")).size], [0, 0]);

    [store.beforePut, most] = [slowly, 0];
    await createBackup(admin, store);
    assert.equal(most, 3);

    const get = store.get.bind(store);
    [store.get, most] = [(name) => slowly(name).then(() => get(name)), 0];
    assert.deepEqual(await (await Backup.open(store)).verify(), []);
    assert.equal(most, 3);

    const [{ chunks }] = (await Backup.open(store)).manifest.logs.filter((log) => log.chunks.length === 3);
    const [, second, third] = chunks.map(objectName);
    store.objects.delete(second);
    store.objects.delete(third);
    store.get = (name) => (name === second ? slowly(name).then(() => get(name)) : get(name));
    const problems = await (await Backup.open(store)).verify();
    assert.match(problems.join(), new RegExp(`^orders-\\d: ${second} is missing\\.$`), "the first problem in the log");
  });
});
