import assert from "node:assert/strict";
import { test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import { encodeManifest, parseManifest } from "../../src/admin/backup/manifest.ts";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { parseTopicSpec } from "../../src/admin/topics/topic-spec.ts";
import { createTopic } from "../../src/admin/topics/topics.ts";
import { Backup } from "../../src/backup/backup.ts";
import { createBackup } from "../../src/backup/create.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { isControl, isTransactional, producerId } from "../../src/core/protocol/records/batch.ts";
import { ControlType, parseControlType } from "../../src/core/protocol/records/control.ts";
import { RecordCursor } from "../../src/core/protocol/records/cursor.ts";
import { MemoryStore } from "../support/memory-store.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";
import { sample } from "../support/variants.ts";

const ports = await recordPorts();
const KEYS = [..."abcdefgh"];

async function startWith(
  spec: string,
  configs: Record<string, string> = {},
  replicas: number[][] = [],
): Promise<SimulatedConsole> {
  const simulated = await SimulatedConsole.start();
  const topic = { ...parseTopicSpec(spec), ...(replicas.length > 0 && { partitions: -1, replicationFactor: -1 }) };
  await simulated.admin((admin) => createTopic(admin, topic, configs, false, replicas));
  return simulated;
}

/** Writes `value` once for each key, and so to all partitions. */
async function write(admin: Admin, value: string, transaction?: ProducerTransaction): Promise<void> {
  const sender = new RecordSender(admin, "orders", ports, 0, { transaction });
  await sender.open();
  await sender.send(KEYS.map((key) => ({ key: Buffer.from(key), value: Buffer.from(value) })));
}

/** Returns the values that a `read_committed` consumer would get after a restore. Asserts that each is complete. */
async function restoredValues(store: MemoryStore, id?: number): Promise<string[]> {
  const backup = await Backup.open(store, id);
  const cursor = new RecordCursor(ports.compression);
  const values: string[] = [];
  for (const log of backup.manifest.logs.filter(({ topic }) => topic === "orders")) {
    const open = new Map<number, string[]>();
    await backup.readRestored(log, (batch) => {
      const producer = producerId(batch, 0);
      for (cursor.reset(batch, 0); cursor.next();) {
        const value = Buffer.from(cursor.value ?? []).toString();
        const pending = open.get(producer) ?? [];
        if (isControl(batch, 0)) {
          if (parseControlType(cursor.key) === ControlType.COMMIT) values.push(...pending);
          open.delete(producer);
        } else if (isTransactional(batch, 0)) open.set(producer, [...pending, value]);
        else values.push(value);
      }
    });
    assert.equal(open.size, 0, "a transaction stays open");
  }
  const distinct = [...new Set(values)];
  for (const value of distinct)
    assert.equal(values.filter((each) => each === value).length, KEYS.length, `${value} is torn in backup ${id}`);
  return distinct;
}

for (const networkUs of sample([3_000, 200, 1_000, 7_000, 20_000])) {
  test(`backups hold whole transactions and all acknowledged ones while brokers die (delay ${networkUs} µs)`, async () => {
    const simulated = await startWith("orders:3:3");
    simulated.cluster.setDelays(networkUs, 500);
    const store = new MemoryStore();
    const acknowledged: string[] = [];
    const required: string[][] = [];
    await simulated.admin(async (admin) => {
      const { runtime } = admin;
      const servers = (await admin.metadata([])).brokers.map(({ host, port }) => `${host}:${port}`).join();
      let isRunning = true;
      const writers = ["x", "y", "z"].map(async (name) => {
        const own = await Admin.connect(servers, name, undefined, runtime);
        for (let number = 1; isRunning; number++) {
          const transaction = new ProducerTransaction(own, name);
          const isCommit = number % 5 !== 0;
          const value = `${isCommit ? name : "aborted-"}${name}${number}`;
          await write(own, value, transaction);
          await transaction.end(isCommit);
          if (isCommit) acknowledged.push(value);
        }
        own.close();
      });
      while (acknowledged.length < 3) await runtime.pause(10);
      for (let round = 1; round <= 30; round++) {
        const victim = round % 10 === 0 ? simulated.cluster.broker(round / 10) : null;
        if (victim !== null) runtime.later((runtime.below(20) * networkUs) / 1000, () => victim.kill());
        required.push([...acknowledged]);
        await createBackup(admin, store);
        if (victim === null) continue;
        while (victim.isUp) await runtime.pause(1);
        victim.start();
        await runtime.pause(500);
      }
      isRunning = false;
      await Promise.all(writers);
    });
    for (const [index, expected] of required.entries()) {
      const values = await restoredValues(store, index + 1);
      assert.deepEqual(
        expected.filter((value) => !values.includes(value)),
        [],
      );
      assert.deepEqual(
        values.filter((value) => !acknowledged.includes(value)),
        [],
      );
    }
  });
}

test("commits continue if a backup dies while it delays them", async () => {
  const simulated = await startWith("orders:1:3");
  const store = new MemoryStore();
  await simulated.admin(async (admin) => {
    const transaction = new ProducerTransaction(admin, "payer");
    await write(admin, "paid", transaction);
    for (const id of [1, 2, 3])
      await (await admin.broker(id)).call(Apis.DescribeCluster, { backup: { holdCommits: true } });
    await transaction.end(true);
    await createBackup(admin, store);
  });
  assert.deepEqual(await restoredValues(store), ["paid"]);
});

test("a backup continues from the new leader if a leader hangs during the copy", async () => {
  const simulated = await startWith("orders:3:3", {}, [
    [1, 2, 3],
    [2, 3, 1],
    [2, 1, 3],
  ]);
  const store = new MemoryStore();
  await simulated.admin((admin) => write(admin, "first"));
  store.interject(() => void simulated.cluster.broker(2).pause());
  await simulated.admin((admin) => createBackup(admin, store));
  assert.deepEqual(await restoredValues(store), ["first"]);
});

test("a lost quorum fails a backup, and after an unclean election the next one follows the new log", async () => {
  const configs = { "min.insync.replicas": "1", "unclean.leader.election.enable": "true" };
  const simulated = await startWith("orders:1:2", configs, [[1, 2]]);
  const [first, second] = simulated.cluster.brokers;
  const store = new MemoryStore();
  await simulated.admin((admin) => write(admin, "common"));
  second.kill();
  await simulated.admin((admin) => write(admin, "lost"));
  await simulated.admin((admin) => createBackup(admin, store));
  first.kill();
  await assert.rejects(
    simulated.admin((admin) => createBackup(admin, store)),
    /cannot be backed up now/,
  );
  second.start();
  await simulated.pass(15_000);
  await simulated.admin((admin) => write(admin, "next"));
  await simulated.admin((admin) => createBackup(admin, store));
  assert.deepEqual(await restoredValues(store, 1), ["common", "lost"]);
  assert.deepEqual(await restoredValues(store, 2), ["common", "next"]);
});

test("the previous backup is intact at each write of the next, and a failed write leaves nothing behind", async () => {
  const simulated = await startWith("orders:3:3");
  const store = new MemoryStore();
  await simulated.admin((admin) => write(admin, "first"));
  await simulated.admin((admin) => createBackup(admin, store));
  await simulated.admin((admin) => write(admin, "second"));
  const before = new Map(store.objects);
  // A backup writes its name, three chunks and the manifest. The metadata is unchanged.
  for (let failing = 1; failing <= 5; failing++) {
    let count = 0;
    store.beforePut = () => {
      for (const [name, bytes] of before) assert.deepEqual(store.objects.get(name), bytes);
      if (++count === failing) throw new Error("no space");
    };
    await assert.rejects(
      simulated.admin((admin) => createBackup(admin, store, { keep: 1 })),
      /no space/,
    );
    assert.deepEqual(store.objects, before);
  }
});

test("a manifest is rejected with any flipped bit, any lost end, or a name that leaves its directory", async () => {
  const simulated = await startWith("orders:1:3");
  await simulated.admin((admin) => write(admin, "first"));
  const { manifest } = await simulated.admin((admin) => createBackup(admin, new MemoryStore()));
  const bytes = encodeManifest(manifest);
  assert.deepEqual(parseManifest(bytes), manifest);
  for (let at = 0; at < bytes.length - 1; at++) {
    assert.equal(parseManifest(bytes.subarray(0, at)), null);
    for (let bit = 1; bit < 256; bit *= 2)
      assert.equal(parseManifest(bytes.map((byte, index) => (index === at ? byte ^ bit : byte))), null);
  }
  assert.equal(parseManifest(encodeManifest({ ...manifest, logs: [{ ...manifest.logs[0], topic: "../x" }] })), null);
  assert.equal(parseManifest(encodeManifest({ ...manifest, metadata: { sha256: "../x", bytes: 1 } })), null);
});

test("a cluster whose metadata is too large to restore is not backed up", async () => {
  const simulated = await SimulatedConsole.start();
  const store = new MemoryStore();
  const addQuotas = (from: number, count: number): Promise<unknown> =>
    simulated.admin(async (admin) => {
      const entries = Array.from({ length: count }, (_, at) => ({
        entity: [{ entityType: "client-id", entityName: String(from + at).padEnd(32_000) }],
        ops: [{ key: "producer_byte_rate", value: 1000, remove: false }],
      }));
      return (await admin.anyWithController()).call(Apis.AlterClientQuotas, { entries });
    });
  await addQuotas(0, 260);
  await simulated.admin((admin) => createBackup(admin, store));
  await addQuotas(260, 3);
  await assert.rejects(
    simulated.admin((admin) => createBackup(admin, store)),
    /metadata takes 8,4\d\d,\d+ bytes, but a restore can write at most 8,3\d\d,\d+/,
  );
  assert.equal((await Backup.open(store)).manifest.id, 1);
});
