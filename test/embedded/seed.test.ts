import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { deleteAcls, describeAcls, EVERY_ACL } from "../../src/admin/access/acls.ts";
import { ineffectiveAclNotes } from "../../src/admin/access/configured-access.ts";
import { deleteUser, describeUsers, replacePassword } from "../../src/admin/access/users.ts";
import { Admin } from "../../src/admin/admin.ts";
import { securedRuntime } from "../../src/admin/client/client-security.ts";
import { awakeRuntime } from "../../src/cluster/awake-runtime.ts";
import { RemoteAccess } from "../../src/embedded/remote-access.ts";
import { applySeed } from "../../src/embedded/seed/apply-seed.ts";
import { readSeedFile } from "../../src/embedded/seed/seed-file.ts";
import { unappliedAccess } from "../../src/embedded/seed/seeded-access.ts";
import { type ClusterOptions, Holdfast } from "../../src/index.ts";
import { kafkaJsWith, topicsOf } from "../support/embedded-logins.ts";
import { askRegistry, registerSchema } from "../support/registry-requests.ts";

const folder = mkdtempSync(join(tmpdir(), "holdfast-seed-"));
after(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));

const ORDERS = { name: "orders", partitions: 2, records: ["Zoë", { partition: 1, value: { id: 1 } }] };
const SEEDED = ["Zoë", '{"id":1}'];

/** Writes a seed file in the encoding of Windows PowerShell. */
function fileWith(seed: object): string {
  const path = join(folder, "seed.json");
  writeFileSync(path, `\ufeff${JSON.stringify(seed)}\r\n`, "utf16le");
  return path;
}

async function withCluster(options: ClusterOptions, work: (cluster: Holdfast) => Promise<unknown>): Promise<void> {
  const cluster = await Holdfast.start({ brokers: 1, ...options });
  await work(cluster).finally(() => cluster.stop());
}

async function valuesOf(cluster: Holdfast, topic = "orders"): Promise<(string | null)[]> {
  return (await cluster.records(topic)).map((record) => record.text());
}

test("a restart on existing data seeds only the new topics", async () => {
  const dataDir = join(folder, "data");
  await withCluster({ dataDir, seedFile: fileWith({ topics: [ORDERS] }) }, (cluster) =>
    cluster.produce("orders", [{ partition: 1, value: "later" }]),
  );
  const seedFile = fileWith({ topics: [ORDERS, { name: "new", records: ["first"] }] });
  await withCluster({ dataDir, seedFile }, async (cluster) => {
    assert.deepEqual(await valuesOf(cluster), [...SEEDED, "later"]);
    assert.deepEqual(await valuesOf(cluster, "new"), ["first"]);
  });
});

test("seeded records survive a namespace's reset and a restore, but do not return once they expired", async () => {
  const seedFile = fileWith({ topics: [ORDERS] });
  await withCluster({ seedFile }, async (cluster) => {
    const start = await cluster.snapshot();
    await cluster.produce("orders", ["later"]);
    await cluster.restore(start);
    await (await cluster.namespace()).reset();
    assert.deepEqual(await valuesOf(cluster), SEEDED);
    await cluster.advance({ days: 8 });
    await withCluster({ seedFile, from: await cluster.snapshot() }, async (copy) =>
      assert.deepEqual(await valuesOf(copy), []),
    );
  });
});

test("a seed says how an existing topic differs from it", async () => {
  const topics = [{ name: "orders", partitions: 3, configs: { "retention.ms": "-1", "cleanup.policy": "delete" } }];
  const seed = await readSeedFile("Seed file", fileWith({ topics }));
  await withCluster({ topics: [{ name: "orders", partitions: 2 }] }, async (cluster) => {
    const access = await RemoteAccess.open(cluster.bootstrapServers, awakeRuntime());
    const accessControl = { createUser: () => assert.fail(), createAcl: () => assert.fail() };
    const warnings: string[] = [];
    const target = { access, accessControl, now: 0, timeoutMs: 30_000, warn: (text: string) => warnings.push(text) };
    await applySeed(seed, target).finally(() => access.close());
    assert.match(warnings.join("\n"), /^.*partitions: 2 instead of 3.*\n.*retention\.ms: \d+ instead of -1.*$/);
  });
});

test("nodes that apply the same seed at once write each record once, in order", async () => {
  const records = Array.from({ length: 200 }, (_, index) => `record ${index}`);
  const topic = { name: "orders", configs: { "max.message.bytes": "300" } };
  const seed = await readSeedFile("Seed file", fileWith({ topics: [{ ...topic, records }] }));
  await withCluster({ topics: [topic] }, async (cluster) => {
    const accessControl = { createUser: () => assert.fail(), createAcl: () => assert.fail() };
    const apply = async (now: number): Promise<void> => {
      const access = await RemoteAccess.open(cluster.bootstrapServers, awakeRuntime());
      const target = { access, accessControl, now, timeoutMs: 30_000, warn: () => undefined };
      await applySeed(seed, target).finally(() => access.close());
    };
    await Promise.all([0, 1, 2].map((ms) => apply(Date.now() + ms)));
    assert.deepEqual(await valuesOf(cluster), records);
  });
});

test("a seeded user logs in and has only the seeded rights", async () => {
  const acls = [{ user: "shop", operation: "read", topic: "orders" }];
  const seedFile = fileWith({ topics: [ORDERS, "secrets"], users: { shop: "secret" }, acls });
  await withCluster({ seedFile, secure: true }, async (cluster) =>
    assert.deepEqual(await topicsOf(kafkaJsWith(await cluster.login({ user: "shop" }))), ["orders"]),
  );
});

test("a start sets no password that looks like a variable, but a cluster that has one still starts", async () => {
  const users = { shop: "$" + "{SHOP_PASSWORD}" };
  const options = { secure: true, dataDir: join(folder, "placeholder") };
  const seedFile = fileWith({ users });
  await assert.rejects(
    withCluster({ ...options, seedFile }, async () => undefined),
    /seed.json: the password of shop looks like a variable/,
  );
  await withCluster({ ...options, secure: { users } }, async () => undefined);
  await withCluster({ ...options, seedFile }, async (cluster) =>
    assert.deepEqual(await topicsOf(kafkaJsWith(await cluster.login({ user: "shop" }))), []),
  );
});

test("a restart seeds new access, brings back none that was deleted, and names what differs from the seed", async () => {
  const start = (topics: string[], work: (admin: Admin, seedFile: string) => Promise<unknown>): Promise<void> => {
    const acls = topics.map((topic) => ({ user: "shop", operation: "read", topic }));
    const seedFile = fileWith({ users: { shop: "secret", former: "secret" }, acls });
    return withCluster({ dataDir: join(folder, "access"), seedFile, secure: true }, async (cluster) => {
      const runtime = securedRuntime(new Map(Object.entries({ ...cluster.clientSettings?.java })), "test");
      const admin = await Admin.connect(cluster.bootstrapServers, undefined, undefined, runtime, () => true);
      await work(admin, seedFile).finally(() => admin.close());
    });
  };
  await start(["deleted", "dropped"], async (admin) => {
    await deleteUser(admin, "former");
    assert.match(String(await replacePassword(admin, "shop", "new", "SCRAM-SHA-512")), /^User shop comes from a seed/);
    await deleteAcls(admin, { ...EVERY_ACL, resourceName: "deleted" });
    assert.match(
      String(await ineffectiveAclNotes(admin, ["User:shop", "Group:a"])),
      /^ACLs for Group:a allow and deny nothing/,
    );
  });
  await start(["deleted", "new"], async (admin, seedFile) => {
    assert.deepEqual(
      (await describeUsers(admin)).map(({ user }) => user),
      ["admin", "shop"],
    );
    assert.deepEqual((await describeAcls(admin, EVERY_ACL)).map((each) => each.resourceName).sort(), [
      "dropped",
      "new",
    ]);
    const warnings: string[] = [];
    await unappliedAccess(admin, await readSeedFile("Seed file", seedFile), (text) => warnings.push(text));
    assert.match(
      warnings.join("\n"),
      /^User former was deleted.*\n.*deleted" was deleted.*\n.*dropped" is no longer in the seed.*$/,
    );
  });
});

test("a seed that does not fit the cluster fails the start", async () => {
  const invalid: readonly [object, RegExp][] = [
    [{ topics: ["given"] }, /seed.json: the topic given is also given as an option/],
    [{ users: { shop: "secret" } }, /seed.json: users and ACLs require a secured cluster/],
    [{ users: { shop: { env: "UNSET_PASSWORD" } } }, /seed.json, line 1: the password of shop is in UNSET_PASSWORD/],
    [{ topics: [{ name: "a", records: [{ value: "", partition: 1 }] }] }, /seed.json: Topic a has no partition 1/],
  ];
  for (const [seed, message] of invalid) {
    const start = Holdfast.start({ brokers: 1, topics: ["given"], seedFile: fileWith(seed) });
    await assert.rejects(start, { name: "HoldfastError", message });
  }
  const missing = { code: "INVALID_OPTION", message: /none: the file cannot be read/ };
  await assert.rejects(Holdfast.start({ seedFile: join(folder, "none") }), missing);
});

test("seeded schemas encode the seeded records, and are registered once", async () => {
  writeFileSync(join(folder, "money.proto"), 'syntax = "proto3"; message Money { int64 cents = 1; }');
  const bill = 'syntax = "proto3"; import "money.proto"; message Bill { Money net = 1; }';
  const schemas = [
    { subject: "money", file: "money.proto", compatibility: "FULL" },
    { subject: "bills-value", schema: bill, references: { "money.proto": "money" } },
    { subject: "bills-key", schema: { type: "long" }, type: "avro" },
  ];
  const records = [{ key: 7, value: { net: { cents: 5 } } }];
  const seedFile = fileWith({
    schemas,
    topics: [{ name: "bills", schema: "bills-value", keySchema: "bills-key", records }],
  });
  for (let start = 0; start < 2; start++)
    await withCluster({ dataDir: join(folder, "with-schemas"), seedFile }, async (cluster) => {
      const [record] = await cluster.records("bills");
      assert.deepEqual([[...(record.key ?? [])], record.json()], [[0, 0, 0, 0, 3, 14], records[0].value]);
      assert.equal((await cluster.records("_schemas")).length, 4);
    });
  await assert.rejects(
    Holdfast.start({ seedFile: fileWith({ schemas: [{ subject: "s", file: "gone.avsc" }] }) }),
    /schemas\[0\].file .+ cannot be read/,
  );
});

test("a restart brings back neither a seeded schema that was deleted nor its compatibility level", async () => {
  const seedFile = fileWith({ schemas: [{ subject: "s", schema: '"int"', type: "avro", compatibility: "FULL" }] });
  const options = { dataDir: join(folder, "changed-schemas"), seedFile };
  await withCluster(options, async ({ registryUrl }) => {
    await askRegistry(registryUrl, "PUT /config/s", { compatibility: "NONE" });
    await registerSchema(registryUrl, "s", { schema: '"string"' });
    await askRegistry(registryUrl, "DELETE /subjects/s/versions/1");
  });
  await withCluster(options, async ({ registryUrl }) => {
    assert.deepEqual((await askRegistry(registryUrl, "GET /subjects/s/versions")).json, [2]);
    assert.deepEqual((await askRegistry(registryUrl, "GET /config/s")).json, { compatibilityLevel: "NONE" });
  });
});
