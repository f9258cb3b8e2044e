import assert from "node:assert/strict";
import { test } from "node:test";
import { alterConfigs } from "../../src/admin/configs.ts";
import { KeyPlacement, type PlacedRecord } from "../../src/admin/records/key-placement.ts";
import { PARTITIONER_NAMES, PARTITIONERS, type Partitioner } from "../../src/admin/records/partitioners.ts";
import { addPartitions } from "../../src/admin/topics/topics.ts";
import { produceRecords } from "../../src/embedded/records.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";
import { deny, WITH_AUTHORIZER } from "../support/simulated-rights.ts";

// Tests where keyed records go, whichever client wrote the topic.

const simulated = await SimulatedConsole.start(WITH_AUTHORIZER);
const KEYS = Array.from({ length: 24 }, (_, n) => `account-${n}`);
const hash = (name: Partitioner, key: string, count = 5): number => PARTITIONERS[name](Buffer.from(key), count);

async function create(topic: string, policy: string, partitionOf: (key: string) => number, keys = KEYS): Promise<void> {
  await simulated.route("/api/topics", { name: topic, partitions: 5, replicas: 3 });
  await simulated.pass(500);
  await simulated.admin((admin) =>
    alterConfigs(admin, { type: "topic", name: topic }, [{ name: "cleanup.policy", value: policy }]),
  );
  await write(topic, partitionOf, keys);
}

async function write(topic: string, partitionOf: (key: string) => number, keys: readonly string[]): Promise<void> {
  const records = keys.map((key) => ({ key, value: "old", partition: partitionOf(key) }));
  await simulated.admin((admin) => produceRecords(admin, topic, records, {}));
  await simulated.pass(500);
}

/** Returns the partitions of each key, which are placed one call after the other. */
function place(topic: string, keys: readonly string[], value: string | null, count = 5): Promise<unknown[][]> {
  return simulated.admin(async (admin) => {
    const placement = new KeyPlacement(admin, topic, { mustDelete: true });
    const found: unknown[][] = [];
    for (const key of keys) {
      const record: PlacedRecord = { key: Buffer.from(key), value: value === null ? null : Buffer.from(value) };
      found.push((await placement.place([record], count)).map(({ partition }) => partition).sort());
    }
    return found;
  });
}

test("the hashes are those of librdkafka and sarama", () => {
  // The check values of CRC-32 and FNV-1a are 0xcbf43926 and 0xbf9cf968. sarama takes the latter as negative.
  assert.equal(hash("crc32", "123456789", 1_000_000), 0xcbf4_3926 % 1_000_000);
  assert.equal(hash("fnv1a", "foobar", 1_000_000), (2 ** 32 - 0xbf9c_f968) % 1_000_000);
});

test("known and new keys go where the topic's own partitioner sends them", async () => {
  for (const name of PARTITIONER_NAMES) {
    await create(name, "delete", (key) => hash(name, key));
    const keys = [...KEYS, "new", "newer", "newest"];
    assert.deepEqual(
      await place(name, keys, "new"),
      keys.map((key) => [hash(name, key)]),
      name,
    );
  }
});

test("a key that no partitioner explains is looked up, and a compacted topic rejects a new one", async () => {
  const byLength = (key: string): number => key.length % 5;
  for (const policy of ["compact", "delete"]) {
    await create(`custom-${policy}`, policy, byLength);
    assert.deepEqual(
      await place(`custom-${policy}`, KEYS, "new"),
      KEYS.map((key) => [byLength(key)]),
    );
  }
  await assert.rejects(place("custom-compact", ["new"], "new"), /no common partitioner explains/);
  assert.deepEqual(await place("custom-delete", ["new"], "new"), [[hash("murmur2", "new")]]);
});

test("after partitions were added, a tombstone goes to each partition that has its key", async () => {
  await create("grown", "compact", (key) => hash("crc32", key));
  await simulated.admin((admin) => addPartitions(admin, "grown", 7));
  await simulated.pass(1000);
  await write("grown", (key) => hash("crc32", key, 7), KEYS);
  const both = KEYS.map((key) => [...new Set([hash("crc32", key), hash("crc32", key, 7)])].sort());
  assert.deepEqual(await place("grown", KEYS, null, 7), both);
  const keys = [...KEYS, "new"];
  assert.deepEqual(
    await place("grown", keys, "new", 7),
    keys.map((key) => [hash("crc32", key, 7)]),
  );
});

test("a tombstone finds a value that is older than the sampled records", async () => {
  const stray = (hash("murmur2", "stray") + 1) % 5;
  await create("deep", "compact", () => stray, ["stray"]);
  await write(
    "deep",
    (key) => hash("murmur2", key),
    Array.from({ length: 2000 }, (_, n) => `later-${n}`),
  );
  assert.deepEqual(await place("deep", ["stray"], null), [[stray]]);
  await assert.rejects(place("deep", ["strai"], null), /No record in deep has the key "strai"/);
});

test("without Read, a compacted topic takes no keys, and another topic takes them by Java's hash", async () => {
  for (const policy of ["compact", "delete"]) {
    await create(`closed-${policy}`, policy, (key) => hash("crc32", key));
    await deny(simulated, "read", "topic", `closed-${policy}`);
  }
  for (const value of ["new", null]) await assert.rejects(place("closed-compact", KEYS, value), /needs Read/);
  assert.deepEqual(await place("closed-delete", ["k"], "new"), [[hash("murmur2", "k")]]);
});

test("the console sends and resends a key to its partition", async () => {
  await create("accounts", "compact", (key) => hash("crc32", key));
  const sent = async (path: string, body: object): Promise<number> =>
    (await simulated.route<{ partition: number }>(`/api/messages/${path}`, body)).partition;
  for (const key of KEYS.slice(0, 5))
    for (const value of ["new", null])
      assert.equal(await sent("send", { topic: "accounts", key, value }), hash("crc32", key));
  await create("drafts", "delete", () => 0, KEYS.slice(5, 10));
  for (const [offset, key] of KEYS.slice(5, 10).entries()) {
    const from = { topic: "drafts", partition: 0, offset };
    assert.equal(await sent("resend", { from, to: { topic: "accounts" } }), hash("crc32", key));
  }
});

test("the embedded API deletes a key where it is", async () => {
  await create("embedded", "compact", (key) => hash("crc32", key));
  const tombstones = KEYS.map((key) => ({ key, value: null }));
  const sent = await simulated.admin((admin) => produceRecords(admin, "embedded", tombstones, {}));
  assert.deepEqual(
    sent.map(({ partition }) => partition),
    KEYS.map((key) => hash("crc32", key)),
  );
});
