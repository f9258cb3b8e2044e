import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, beforeEach, test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import { securedRuntime } from "../../src/admin/client/client-security.ts";
import { Holdfast, type Snapshot } from "../../src/index.ts";
import { searchApply } from "../support/apply-search.ts";
import { CommandLine } from "../support/command-line.ts";
import { kafkaJsWith } from "../support/embedded-logins.ts";
import { sampleSize } from "../support/variants.ts";

// HOLDFAST_TEST_SEED chooses the first seed of the search.

const SHOP = `owns: [shop.]
topics:
  - name: shop.orders
    partitions: 2
    replicationFactor: 3
    configs: { retention.ms: -1, min.insync.replicas: 2 }
    records: [{ value: old, timestamp: 1000 }]
users:
  shop.billing: { env: BILLING_PASSWORD }
  deployer: secret
acls:
  - { user: shop.billing, operation: read, topic: shop.orders }
  - { user: deployer, operation: [describe, describe-configs], topic: shop., prefixed: true }
  - { user: deployer, operation: [describe, describe-configs], cluster: true }
quotas:
  - { user: shop.billing, limits: { consumer_byte_rate: 1048576 } }
`;
/** The file as it fits the cluster of these tests. */
const FITTING = SHOP.replace("Factor: 3", "Factor: 1").replace("replicas: 2", "replicas: 1");

const cli = await CommandLine.open();
const path = join(cli.scratch, "cluster.yaml");
let cluster: Holdfast;
let seeded: Snapshot;

before(async () => {
  writeFileSync(path, SHOP);
  process.env.BILLING_PASSWORD = "first";
  cluster = await Holdfast.start({ brokers: 1, secure: true, seedFile: path });
  delete process.env.BILLING_PASSWORD;
  seeded = await cluster.snapshot();
});
beforeEach(() => cluster.restore(seeded));
after(async () => {
  await cluster?.stop();
  await cli.close();
});

async function holdfast(line: string, { user = "admin", env = {} } = {}) {
  const file = join(cli.scratch, "client.properties");
  const settings = Object.entries((await cluster.login({ user })).java);
  writeFileSync(file, settings.map(([name, value]) => `${name}=${value.replaceAll("\n", "\\n")}\n`).join(""));
  const target = ["--bootstrap-server", cluster.bootstrapServers, "--command-config", file];
  const { code, stdout, stderr } = await cli.run([...line.split(" "), ...target], "", env);
  return { code, stdout, text: `${stdout}${stderr}`.replaceAll(path, "FILE") };
}

function apply(text: string, flags = "", options = {}) {
  writeFileSync(path, text);
  return holdfast(`apply ${path} ${flags}`.trim(), options);
}

function assertEnds({ code, text }: { code: number | null; text: string }, expected: number, ...patterns: RegExp[]) {
  assert.equal(code, expected, text);
  for (const pattern of patterns) assert.match(text, pattern);
}

const withTopic = (entry: string, file = FITTING) => file.replace("users:\n", `  - ${entry}\nusers:\n`);
const topics = async () => (await holdfast("topic list")).stdout.match(/^shop\S+/gm);

test("a plan has old and new values, a run makes it without the records, and a second run changes nothing", async () => {
  const file = withTopic("{ name: shop.refunds, protected: true, records: [sample] }")
    .replace("partitions: 2", "partitions: 3")
    .replace("retention.ms: -1", "retention.ms: -1, max.message.bytes: 2097152")
    .replace("1048576", "4096");
  const plan = `+ topic shop.refunds
    holdfast.protected: true
~ topic shop.orders
    partitions: 2 -> 3
    max.message.bytes: 1048588 (1.0 MB, default) -> 2097152 (2.0 MB)
~ quota user shop.billing
    consumer_byte_rate: 1048576 -> 4096

1 to create, 2 to update.
`;
  assert.equal((await apply(file, "--dry-run")).stdout, plan);
  assertEnds(await apply(file, "--check"), 1, /^\+ topic shop.refunds/, /differs from FILE/);
  assert.equal((await apply(file)).stdout, `${plan}Made 3 changes.\n`);
  assertEnds(await apply(file, "--check"), 0, /^The cluster matches FILE/);
  assert.deepEqual(await cluster.records("shop.refunds"), []);
  assertEnds(
    await apply(FITTING.replace("partitions: 2", "partitions: 3"), "--prune --yes"),
    1,
    /shop.refunds is protected/,
  );
});

test("what is impossible stops the run before its first change, and names its line", async () => {
  const file = withTopic("{ name: shop.good }\n  - { name: shop.bad, configs: { retention.msec: 1 } }")
    .replace("partitions: 2", "partitions: 1")
    .replace("  deployer:", "  shop.new: { env: NEW_PASSWORD }\n  deployer:")
    .replace("topic: shop.orders", "topic: shop.*");
  const expected = [
    /FILE, line 3: .* cannot go down to 1/,
    /line 9: .*retention\.msec/,
    /line 12: .* NEW_PASSWORD, which is not set/,
    /line 15: .*\* is no wildcard/,
  ];
  assertEnds(await apply(file), 1, ...expected, /Nothing was changed/);
  assertEnds(await apply(SHOP), 1, /replication factor 1, not 3/);
  assert.deepEqual(await topics(), ["shop.orders"]);
});

test("deletions and a shorter retention show what would go, and need --yes", async () => {
  assertEnds(await apply(FITTING.replace("ms: -1", "ms: 60000")), 2, /! shop.orders: .* deletes .*1 record/, /--yes/);
  const empty = "owns: [shop.]\ntopics: []\n";
  assertEnds(await apply(empty), 0, /has everything in FILE/);
  assertEnds(await apply(empty, "--check"), 1, /^- topic shop.orders/, /apply --prune` makes/);
  assertEnds(await apply("topics: []", "--prune"), 2, /--prune needs `owns`/);
  assertEnds(
    await apply(empty, "--prune"),
    2,
    /^- topic shop.orders\n +! This deletes up to 1 record\.\n\n1 to delete/,
    /--yes/,
  );
  for (const name of ["shop.app-changelog", "shopping"]) await cluster.createTopic(name);
  assertEnds(await apply(empty, "--prune --yes"), 0, /Made 1 change/);
  assert.deepEqual(await topics(), ["shop.app-changelog", "shopping"]);
});

test("a failed run says what it has done, and the next one does the rest", async () => {
  const file = withTopic("shop.refunds")
    .replace("1048576", "4096")
    .replace("operation: read", "operation: [read, write]");
  const fault = await cluster.fault({
    type: "error",
    api: "CreateAcls",
    error: "UNKNOWN_SERVER_ERROR",
    clientId: "holdfast-cli",
  });
  const failed = await apply(file, "--json");
  await fault.heal();
  assertEnds(failed, 1, /Run the command again/);
  assert.deepEqual(
    JSON.parse(failed.stdout).changes.map(({ status }: { status: string }) => status),
    ["done", "done", "unconfirmed"],
  );
  assertEnds(
    await apply(file),
    0,
    /^\+ acl allow User:shop.billing write on topic shop.orders\n\n1 to create\.\nMade 1 change/,
  );
});

test("a user who may only read can check, export and see a plan, but changes nothing", async () => {
  const deployer = { user: "deployer" };
  assertEnds(await apply(FITTING, "--check", deployer), 0, /matches/);
  const { stdout } = await holdfast("export --prefix shop.", deployer);
  assert.match(stdout, /shop.billing: \{ env: SHOP_BILLING_PASSWORD \}/);
  assertEnds(await apply(stdout, "--prune", deployer), 0, /matches/);
  const file = withTopic("shop.refunds");
  assertEnds(await apply(file, "--dry-run", deployer), 0, /^\+ topic shop.refunds/, /may not make all changes/);
  assertEnds(await apply(file, "", deployer), 1, /lacks Create on topic shop.refunds/, /Nothing was changed/);
  assertEnds(await apply("topics: [hidden]", "--check", deployer), 1, /lacks Describe on topic hidden/);
});

test("a run does not lock its own user out", async () => {
  const granted = FITTING.replaceAll("[describe, describe-configs]", "all");
  assertEnds(await apply(granted), 0);
  const deployer = { user: "deployer" };
  const denying = granted.replace("quotas:", '  - { user: "*", operation: alter, cluster: true, deny: true }\nquotas:');
  assertEnds(await apply(denying, "", deployer), 1, /take Alter on the cluster from User:deployer/);
  assertEnds(await apply(FITTING, "--prune --yes", deployer), 1, /take Alter on topic shop.orders from User:deployer/);
  assertEnds(await apply("owns: [dep]\nusers: {}", "--prune --yes", deployer), 1, /would lock itself out/);
  assertEnds(await apply(granted, "--prune --yes", deployer), 0, /2 to delete/);
});

test("a password changes only with --set-passwords, and is never printed", async () => {
  const env = { BILLING_PASSWORD: "canary" };
  const logIn = async (password: string) => {
    const { java } = await cluster.login({ user: "shop.billing" });
    const settings = { ...java, "sasl.jaas.config": java["sasl.jaas.config"].replace("first", password) };
    (
      await Admin.connect(
        cluster.bootstrapServers,
        undefined,
        undefined,
        securedRuntime(new Map(Object.entries(settings)), "test"),
      )
    ).close();
  };
  assertEnds(await apply(FITTING, "", { env }), 0, /passwords of existing users .* stay as they are/);
  const placeholder = FITTING.replace("{ env: BILLING_PASSWORD }", "$" + "{BILLING_PASSWORD}");
  assertEnds(await apply(placeholder, "--set-passwords", { env }), 2, /line 9: .* looks like a variable/);
  await logIn("first");
  assertEnds(await apply(FITTING, "--set-passwords", { env }), 0, /^(?!.*canary).*password: from \$BILLING_PASSWORD/s);
  await logIn("canary");
});

test("a plan points out entries that can hardly be meant", async () => {
  const file = FITTING.replace("topic: shop.orders", "topic: shop.order")
    .replace("replicas: 1", "replicas: 2")
    .replace("user: shop.billing, limits", "user: shop.biling, limits");
  assertEnds(
    await apply(file, "--dry-run"),
    0,
    /no topic shop.order\./,
    /no user shop.biling/,
    /min.insync.replicas of shop.orders is 2/,
  );
  assertEnds(
    await apply(FITTING.replace("read, topic", "write, group"), "--dry-run"),
    1,
    /No request needs write on a group/,
  );
  assertEnds(await apply(FITTING.replace("partitions", "partitons")), 2, /line 4: .* Did you mean `partitions`/);
});

test("a test that starts from the file is told which right its client lacks", async () => {
  const producer = kafkaJsWith(await cluster.login({ user: "shop.billing" })).producer();
  await producer.connect();
  await assert.rejects(producer.send({ topic: "shop.orders", messages: [{ value: "new" }] }));
  await producer.disconnect();
  const message = /User shop.billing lacks the right Write on topic shop.orders/;
  await assert.rejects(cluster.waitFor("records", { topic: "shop.orders", count: 2 }, 100), { message });
});

test("schemas are registered in order, and an incompatible one stops the run", async () => {
  const money = `{ subject: money, schema: 'syntax = "proto3"; message Money { int64 cents = 1; }' }`;
  const bill = `{ subject: bill, compatibility: FULL, references: { money.proto: money@1 }, schema: 'syntax = "proto3"; import "money.proto"; message Bill { Money net = 1; }' }`;
  const file = `schemas:\n  - ${money}\n  - ${bill}\n`;
  await using plain = await Holdfast.start({ brokers: 1 });
  const run = async (text: string) => {
    writeFileSync(path, text);
    const target = ["--bootstrap-server", plain.bootstrapServers, "--schema-registry", plain.registryUrl as string];
    const { code, stdout, stderr } = await cli.run(["apply", path, ...target]);
    return { code, text: stdout + stderr };
  };
  assertEnds(await run(file), 0, /^\+ schema money\n\+ schema bill\n~ schema bill\n +compatibility: BACKWARD -> FULL/);
  assertEnds(await run(file), 0, /matches/);
  assertEnds(await run(file.replace("int64", "string")), 1, /line 2: The schema is not compatible/);
});

test("random files converge despite interruptions, touch nothing else, and equal their export", async (t) => {
  const runtime = securedRuntime(new Map(Object.entries({ ...cluster.clientSettings?.java })), "test");
  const admin = await Admin.connect(cluster.bootstrapServers, undefined, undefined, runtime);
  t.after(() => admin.close());
  const first = Number(process.env.HOLDFAST_TEST_SEED ?? 1);
  let interruptions = 0;
  for (let seed = first; seed < first + sampleSize(5, 40); seed++) interruptions += await searchApply(admin, seed);
  assert.ok(interruptions > 0);
});
