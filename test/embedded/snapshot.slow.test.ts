import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import { retry } from "../../src/admin/groups/groups.ts";
import { writeSnapshotFile } from "../../src/cluster/snapshots/snapshot-file.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { unwrapSnapshot } from "../../src/embedded/snapshot.ts";
import { Holdfast, type Snapshot } from "../../src/index.ts";
import { consume, produce } from "../support/embedded-cluster.ts";
import { kafkaJs } from "../support/kafkajs.ts";
import { unlessOnWindows } from "../support/windows.ts";

const MONTH_MS = 30 * 86_400_000;

describe("snapshots", () => {
  let cluster: Holdfast;
  let seeded: Snapshot;
  let kafka: ReturnType<typeof kafkaJs>;

  before(async () => {
    cluster = await Holdfast.start({ topics: ["orders:1:3"] });
    kafka = kafkaJs(cluster.bootstrapServers);
    await produce(kafka, "orders", ["seed 1", "seed 2"]);
    seeded = await cluster.snapshot();
  });
  after(() => cluster?.stop());

  async function valuesOf(of = cluster): Promise<(string | null)[]> {
    return (await of.records("orders")).map((record) => record.text());
  }

  test("each restore brings back the same records, even if records were added or time was skipped", async () => {
    for (let round = 0; round < 3; round++) {
      await produce(kafka, "orders", [`round ${round}`]);
      await cluster.createTopic("later");
      await (await cluster.leader("orders")).kill();
      await cluster.restore(seeded);
      assert.deepEqual(await valuesOf(), ["seed 1", "seed 2"]);
      const { isr } = await cluster.waitFor("isr", { topic: "orders" });
      assert.equal(isr.length, 3);
      await cluster.advance({ days: 8 });
      assert.deepEqual(await valuesOf(), []);
      await cluster.restore(seeded);
      assert.deepEqual(await valuesOf(), ["seed 1", "seed 2"]);
    }
  });

  test("connected clients keep working across a restore without losing acknowledged records", async () => {
    const received: string[] = [];
    const listeners = new Set<() => void>();
    const untilReceived = (value: string) =>
      new Promise<void>((resolve) => {
        const check = () => {
          if (received.includes(value)) resolve();
        };
        listeners.add(check);
        check();
      });
    const producer = kafka.producer({ idempotent: true });
    const consumer = kafka.consumer({ groupId: "readers", maxWaitTimeInMs: 50 });
    await Promise.all([producer.connect(), consumer.connect()]);
    try {
      await consumer.subscribe({ topic: "orders", fromBeginning: true });
      await consumer.run({
        eachMessage: async ({ message }) => {
          received.push(String(message.value));
          for (const listener of listeners) listener();
        },
      });
      for (let round = 0; round < 3; round++) {
        for (const value of [`early ${round}`, `before ${round}`]) {
          await producer.send({ topic: "orders", messages: [{ value }] });
        }
        await untilReceived(`before ${round}`);
        // This election raises the leader epoch known to clients above the snapshot's leader epoch.
        const leader = await cluster.leader("orders");
        await leader.kill();
        await cluster.waitFor("leader", { topic: "orders", not: leader.id });
        await cluster.restore(seeded);
        await producer.send({ topic: "orders", messages: [{ value: `after ${round}` }] });
        assert.deepEqual(await valuesOf(), ["seed 1", "seed 2", `after ${round}`]);
        await untilReceived(`after ${round}`);
      }
    } finally {
      await Promise.all([producer.disconnect(), consumer.disconnect()]);
    }
  });

  test("a producer that starts after a restore never gets the id of an earlier producer", async () => {
    // Each broker allocates producer ids from its own block.
    const allocateIds = async () => {
      const admin = await Admin.connect(cluster.bootstrapServers);
      try {
        const request = { transactionalId: null, transactionTimeoutMs: 60_000 };
        const allocate = (id: number) =>
          retry(admin, "InitProducerId", async () => {
            const { errorCode, producerId } = await (await admin.broker(id)).call(Apis.InitProducerId, request);
            return { errorCode, result: producerId };
          });
        return await Promise.all([1, 2, 3].map(allocate));
      } finally {
        admin.close();
      }
    };
    await cluster.restore(seeded);
    const before = await allocateIds();
    await cluster.restore(seeded);
    const after = await allocateIds();
    assert.ok(Math.min(...after) > Math.max(...before), `ids ${before} were followed by ${after}`);
  });

  test("a cluster started from a month-old snapshot keeps its records and retains new ones for retention.ms", async () => {
    const folder = await mkdtemp(join(tmpdir(), "holdfast-old-snapshot-"));
    try {
      await cluster.restore(seeded);
      await cluster.createTopic("reports");
      await cluster.produce("reports", [{ value: "old", timestamp: Date.now() - MONTH_MS }]);
      const state = unwrapSnapshot(await cluster.snapshot());
      assert.ok(state !== null);
      const file = join(folder, "old.snapshot");
      await writeSnapshotFile({ ...state, takenAt: state.takenAt - MONTH_MS }, file);
      await using copy = await Holdfast.start({ from: file });
      const texts = async () => (await copy.records("reports")).map((record) => record.text());
      await copy.advance({ days: 1 });
      assert.deepEqual(await texts(), ["old"]);
      await produce(kafkaJs(copy.bootstrapServers), "reports", ["by the client's clock"]);
      await copy.produce("reports", [{ value: "by the brokers' clocks", timestamp: copy.now() }]);
      await assert.rejects(
        copy.produce("reports", [{ value: "", timestamp: Date.now() + MONTH_MS }]),
        /INVALID_TIMESTAMP/,
      );
      await copy.advance({ days: 6 });
      assert.equal((await texts()).length, 3);
      await copy.advance({ days: 2 });
      assert.deepEqual(await texts(), []);
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  });

  test("a snapshot taken under load contains all previously acknowledged records, even if a partition has no leader", async () => {
    await cluster.restore(seeded);
    const producer = kafka.producer({ idempotent: true });
    await producer.connect();
    let acknowledged = 0;
    let isOver = false;
    const load = (async () => {
      for (; !isOver; acknowledged++)
        await producer.send({ topic: "orders", messages: [{ value: `load ${acknowledged}` }] });
    })();
    const taken: { readonly expected: string[]; readonly snapshot: Snapshot; readonly sent: number }[] = [];
    for (let round = 0; round < 4; round++) {
      const next = `load ${acknowledged + 10}`;
      await cluster.waitFor("record", { topic: "orders", where: (record) => record.text() === next });
      const leader = await cluster.leader("orders");
      if (round % 2 === 1) await leader.kill();
      const expected = Array.from({ length: acknowledged }, (_, i) => `load ${i}`);
      taken.push({ expected, snapshot: await cluster.snapshot(), sent: acknowledged + 1 });
      if (!leader.isUp) await leader.restart();
    }
    isOver = true;
    await load;
    await producer.disconnect();
    for (const { expected, snapshot, sent } of taken) {
      await cluster.restore(snapshot);
      const values = (await valuesOf()).slice(2);
      assert.deepEqual(values.slice(0, expected.length), expected);
      assert.ok(values.length <= sent, "no record was sent after the snapshot");
    }
  });

  test("a restore does not bring back group members that left after the snapshot was taken", async () => {
    await cluster.restore(seeded);
    const old = kafka.consumer({ groupId: "workers", maxWaitTimeInMs: 50 });
    await old.connect();
    await old.subscribe({ topic: "orders" });
    await old.run({ eachMessage: async () => {} });
    await cluster.waitFor("group", { group: "workers", state: "Stable", members: 1 });
    const snapshot = await cluster.snapshot();
    await old.disconnect();
    await cluster.restore(snapshot);
    await cluster.waitFor("group", { group: "workers", state: "Empty", members: 0 });
  });

  test("a cluster that starts from a snapshot is independent of the original", async () => {
    await cluster.restore(seeded);
    await using copy = await Holdfast.start({ from: seeded });
    assert.notEqual(copy.bootstrapServers, cluster.bootstrapServers);
    await produce(kafkaJs(copy.bootstrapServers), "orders", ["copy"]);
    await produce(kafka, "orders", ["original"]);
    assert.deepEqual(await valuesOf(copy), ["seed 1", "seed 2", "copy"]);
    assert.deepEqual(await valuesOf(), ["seed 1", "seed 2", "original"]);
    assert.deepEqual(await consume(kafkaJs(copy.bootstrapServers), "orders", "copy", 3), ["seed 1", "seed 2", "copy"]);
    await cluster.restore(await copy.snapshot());
    assert.deepEqual(await valuesOf(), ["seed 1", "seed 2", "copy"]);
  });

  test("a secured cluster keeps its credentials when it is restored or copied", async () => {
    await using secured = await Holdfast.start({ secure: true, topics: ["orders:1:3"] });
    await secured.produce("orders", ["secret"]);
    const snapshot = await secured.snapshot();
    await secured.restore(snapshot);
    await using copy = await Holdfast.start({ from: snapshot });
    assert.deepEqual(await valuesOf(secured), ["secret"]);
    assert.deepEqual(await valuesOf(copy), ["secret"]);
    assert.deepEqual(copy.clientSettings?.kafkajs, secured.clientSettings?.kafkajs);
  });

  test("invalid snapshots and unsupported clusters are rejected", async () => {
    const code = "INVALID_ARGUMENT";
    await assert.rejects(cluster.restore({ takenAt: 1 } as Snapshot), {
      code,
      message: /^The snapshot is \{"takenAt":1\}, but/,
    });
    await using other = await Holdfast.start({ brokers: 1 });
    await assert.rejects(other.restore(seeded), { code, message: /Start another cluster with the `from` option/ });
    await assert.rejects(Holdfast.start({ from: "missing.snapshot" }), {
      code: "INVALID_OPTION",
      message:
        /^The option `from` must be a snapshot or its file\. The snapshot file .*missing\.snapshot cannot be read: ENOENT/,
    });
    await assert.rejects(Holdfast.start({ from: seeded, brokers: 1 }), {
      code: "INVALID_OPTION",
      message: /must be 3/,
    });
  });
});

test("clusters with separate processes can be copied, but do not support `restore` or `advance`", {
  skip: unlessOnWindows("snapshot of running processes"),
}, async () => {
  await using cluster = await Holdfast.start({ mode: "processes", brokers: 1, topics: ["orders"] });
  await cluster.produce("orders", ["tea"]);
  const snapshot = await cluster.snapshot();
  await cluster.produce("orders", ["coffee"]);
  await using copy = await Holdfast.start({ from: snapshot });
  assert.equal((await copy.records("orders")).length, 1);
  for (const [name, call] of [
    ["advance", cluster.advance({ days: 1 })],
    ["restore", cluster.restore(snapshot)],
  ] as const) {
    const message = new RegExp(`^\`${name}\\(\\)\` does not work with \`mode: "processes"\``);
    await assert.rejects(call, { code: "UNSUPPORTED", message });
  }
});
