// Follows docs/guide/from-apache-kafka.md, there and back.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cp, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { committedOffsets } from "../../src/admin/groups/groups.ts";
import { fetchAnswers } from "../../src/admin/kafka-answers.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { withAdmin } from "../support/cluster.ts";
import { mavenClassPath } from "../support/java-programs.ts";
import { JVM_FLAGS } from "../support/kafka-jvm.ts";
import { startMain } from "../support/main-process.ts";
import { PREVIOUS_KAFKA_VERSION } from "../support/previous-kafka.ts";
import { allRecords } from "../support/records.ts";
import { unlessAllVariants } from "../support/variants.ts";
import { KafkaNode, kafkaSkipReason, type Release } from "./kafka-node.ts";
import { Deployment, eventually, loginOf } from "./moving-in/deployment.ts";
import { blocksOf, follow } from "./moving-in/guide.ts";
import { saveRecording } from "./moving-in/recording.ts";
import { Shop } from "./moving-in/shop.ts";

const skip = kafkaSkipReason();
// Some variants run the earliest releases.
const variant = { skip: kafkaSkipReason("2.8") || unlessAllVariants };

async function openShop(context: TestContext, release: Release, size: number): Promise<Shop> {
  const shop = new Shop(await Deployment.start(context, release, size));
  await shop.open();
  assert.match((await follow(shop.deployment, blocksOf("Check first")[0]))[0], /^go: /m);
  return shop;
}

async function finish(deployment: Deployment): Promise<void> {
  await eventually("fsync and the undo are on", async () => {
    assert.equal(JSON.parse(await deployment.run("status --json")).ackAfter, "fsync");
    assert.match(await deployment.run("undo --json"), /86400000/);
  });
  await follow(deployment, blocksOf("After the move")[0]);
}

async function moveContainer(context: TestContext, release: Release): Promise<void> {
  const shop = await openShop(context, release, 1);
  const { deployment } = shop;
  const { group } = deployment;
  await cp(group.node(1).plan.configFile, join(group.directory, "bitnami/kafka/config/server.properties"));
  const compose = (start: () => Promise<void>) => ({
    "docker compose stop --timeout 120 kafka": () => deployment.stop(1),
    "docker compose up --detach --wait kafka": () => start().then(() => deployment.untilServing()),
  });
  const [check, start, back] = blocksOf("One container");
  const [, status] = await follow(
    deployment,
    `${check}\n${start}`,
    compose(() => deployment.startHoldfast(1, ["--container"])),
  );
  assert.doesNotMatch(status, /Retention is held/);
  await shop.assertIntact();
  await finish(deployment);
  await shop.work();
  await follow(
    deployment,
    back,
    compose(() => deployment.startKafka(1)),
  );
  await shop.assertIntact();
}

async function moveNodes(context: TestContext, release: Release): Promise<void> {
  const shop = await openShop(context, release, 3);
  const { deployment } = shop;
  const [there, back] = blocksOf("Three nodes");
  const roll = (block: string): Promise<void> =>
    shop.underLoad(async () => {
      for (const { id, configFile } of deployment.group.nodes.map(({ plan }) => plan)) {
        await follow(deployment, block.replace("/etc/holdfast/server.properties", configFile), {
          "sudo systemctl disable --now kafka": () => deployment.stop(id),
          "sudo systemctl disable --now holdfast": () => deployment.stop(id),
          "sudo systemctl enable --now kafka": () => deployment.startKafka(id),
          "sudo systemctl enable --now holdfast": () => deployment.startHoldfast(id),
        });
        if (block === there) await shop.work();
        if (block === there && id < 3) await assertToolsWork(deployment);
      }
      await deployment.untilServing();
    });
  await roll(there);
  await shop.assertIntact();
  await finish(deployment);
  await roll(back);
  await shop.work();
  await shop.assertIntact();
}

async function assertToolsWork(deployment: Deployment): Promise<void> {
  for (const line of ["topic describe orders", "group describe billing"])
    assert.match(await deployment.run(line), /orders/);
  assert.match(await deployment.run("transaction list"), /checkout/);
  const running = startMain(["console", "--port", "0"], deployment.environment);
  try {
    const url = new URL((await running.lines(1))[0].replace("Console ", ""));
    const headers = { Authorization: `Bearer ${url.searchParams.get("token")}` };
    const pages = {
      status: /127\.0\.0\.1/,
      brokers: /127\.0\.0\.1/,
      topics: /prices/,
      "groups/billing": /orders/,
      users: /clerk1/,
      acls: /clerk1/,
    };
    for (const [page, expected] of Object.entries(pages)) {
      const response = await fetch(new URL(`/api/${page}`, url), { headers });
      assert.match(await response.text(), expected);
      assert.equal(response.status, 200, page);
    }
  } finally {
    running.child.kill();
    await running.ended;
  }
}

/** Copies the shop's data to a single node, and switches the shop over. */
async function mirror(shop: Shop, target: Deployment, isHoldfast: boolean): Promise<void> {
  const source = shop.deployment;
  const addressed = (text: string): string =>
    text
      .replaceAll("admin.properties", target.environment.HOLDFAST_COMMAND_CONFIG)
      .replaceAll("kafka:9092", source.group.bootstrapServers)
      .replaceAll("holdfast:9092", target.group.bootstrapServers);
  const [start, compare] = blocksOf("MirrorMaker 2").map(addressed);
  const [hold, command] = start.split("\n");
  const properties = [
    addressed(blocksOf("MirrorMaker 2", "properties")[0]).replaceAll("factor=3", "factor=1"),
    ...Object.entries(loginOf("admin")).flatMap(([name, value]) => [`old.${name}=${value}`, `new.${name}=${value}`]),
    ...["offset.storage.partitions=1", "status.storage.partitions=1", "plugin.discovery=service_load"],
  ];
  const cwd = target.group.directory;
  await writeFile(join(cwd, "mirror.properties"), properties.join("\n"));
  const topics = await source.run("topic list");
  if (isHoldfast) await follow(target, hold);
  const artifacts = ["mirror", "runtime"].map((name) => `org.apache.kafka:connect-${name}:${PREVIOUS_KAFKA_VERSION}`);
  const java = [...JVM_FLAGS, "-cp", await mavenClassPath(...artifacts), "org.apache.kafka.connect.mirror.MirrorMaker"];
  const child = spawn("java", [...java, ...command.split(" ").slice(1)], {
    cwd,
    stdio: ["ignore", "inherit", "inherit"],
  });
  const ended = once(child, "exit");
  try {
    shop.deployment = target;
    await shop.assertRecords(false);
    const records = await allRecords(target.group, "orders");
    const ends = new Map(records.map(({ partition, offset }) => [`orders-${partition}`, offset + 1]));
    await eventually("the group is at the end", async () =>
      assert.deepEqual(await withAdmin(target.group, (admin) => committedOffsets(admin, "billing")), ends),
    );
    assert.deepEqual((await follow(target, compare)).slice(0, 2).map(Number), [records.length, records.length]);
    assert.match(await target.run("config describe topic/prices"), /cleanup\.policy\W+compact/);
    assert.equal(await source.run("topic list"), topics);
  } finally {
    child.kill("SIGKILL");
    await ended;
  }
  await source.stop(1);
}

async function moveByMirror(context: TestContext, release: Release): Promise<void> {
  const shop = await openShop(context, release, 1);
  if (release !== "4.4")
    await shop.deployment.run("config alter topic/orders segment.bytes=100000 message.downconversion.enable=false");
  await shop.work();
  await mirror(shop, await Deployment.start(context, null, 1), true);
  await follow(shop.deployment, blocksOf("If retention is held")[0]);
  await shop.work();
  await mirror(shop, await Deployment.start(context, release, 1), false);
}

for (const release of ["3.9", "3.7", "4.4"] as const) {
  test(
    `one container of Apache Kafka ${release} moves in place and back`,
    release === "3.9" ? { skip } : variant,
    (context) => moveContainer(context, release),
  );
  test(`three nodes of Apache Kafka ${release} move one by one under load, and back`, variant, (context) =>
    moveNodes(context, release),
  );
  test(
    `MirrorMaker 2 moves the committed records and a group from Apache Kafka ${release}, and back`,
    variant,
    (context) => moveByMirror(context, release),
  );
}

test("a dynamic access config stops the start, and a forgotten limit holds retention", variant, async (context) => {
  const deployment = await Deployment.start(context, "3.9", 1, {
    "log.retention.hours": "-1",
    "log.retention.check.interval.ms": "500",
    "log.message.timestamp.difference.max.ms": "9000000000000",
    "num.io.threads": "4",
    "config.providers": "env",
    "config.providers.env.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider",
  });
  const { group } = deployment;
  const { configFile, dataDir } = group.node(1).plan;
  const dynamic = "listener.name.clients.ssl.client.auth";
  await deployment.run(
    "topic create archive --partitions 1 --config segment.bytes=50000 --config message.format.version=0.10.2",
  );
  await withAdmin(group, async (admin) => {
    const sender = new RecordSender(admin, "archive", await recordPorts(), 0);
    await sender.open();
    await sender.send([{ key: null, value: Buffer.from("old"), timestamp: Date.UTC(2020, 0) }]);
  });
  await deployment.run(
    `config alter broker/1 ${dynamic}=required listener.name.secure.ssl.truststore.location=missing.pem --force`,
  );
  await eventually("doctor says no-go", async () =>
    assert.match(await deployment.run("doctor --from-kafka", 1), /^no .*client\.auth/m),
  );
  const answers = await withAdmin(group, fetchAnswers);
  await deployment.stop(1);
  if (process.env.HOLDFAST_RECORD === "true") saveRecording(answers, dataDir);

  await deployment.startHoldfast(1);
  await assert.rejects(deployment.untilServing(), /has died/);
  assert.match(await group.logOf(1), /cannot apply these dynamic configs.*client\.auth/);
  await deployment.startKafka(1);
  await deployment.untilServing();
  await deployment.run(`config delete broker/1 ${dynamic}`);
  await deployment.stop(1);

  await writeFile(configFile, (await readFile(configFile, "utf8")).replace(/^log\.retention\.hours.*/m, ""));
  assert.match(await deployment.run(`doctor --config ${configFile}`), /^warn +retention \(topic archive\)/m);
  await deployment.startHoldfast(1);
  await deployment.untilServing();
  await eventually("status shows the hold", async () =>
    assert.match(await deployment.run("status"), /Retention is held/),
  );
  assert.match((await follow(deployment, blocksOf("If retention is held")[0]))[0], /archive/);
  assert.deepEqual(
    (await allRecords(group, "archive")).map(({ value }) => value),
    ["old"],
  );
});

test("doctor says no-go for a running cluster with ZooKeeper, and for its files", variant, async (context) => {
  const node = new KafkaNode();
  context.after(() => node.stop());
  await node.start("2.8", false);
  const file = join(node.target.options.directory, "server.properties");
  for (const { code, stdout, stderr } of [
    await node.target.run("doctor --from-kafka"),
    await startMain(["doctor", "--config", file]).ended,
  ]) {
    assert.match(stdout + stderr, /^no +ZooKeeper mode.*\n.*MirrorMaker 2/m);
    assert.equal(code, 1);
  }
});
