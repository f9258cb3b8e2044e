// Tests the commands that have records processed again. Real frameworks write dead letters, and keep rejecting
// the resent records. HOLDFAST_RECORD=true saves their headers for test/unit/dead-letter-headers.test.ts.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { after, before, type TestContext, test } from "node:test";
import { RecordReader } from "../../src/admin/records/record-reader.ts";
import { kafkaJars } from "../../src/cluster/engines/kafka.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { formatProperties } from "../../src/core/config/properties.ts";
import { makeTopic, startCluster, withAdmin } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { DeadLetterTopic } from "../support/dead-letters.ts";
import { frameworkJars, frameworkProgram } from "../support/java.ts";
import { javaCommand, mavenClassPath } from "../support/java-programs.ts";
import { freePorts } from "../support/node-group.ts";
import { WAIT_MS } from "../support/records.ts";
import { repositoryRoot } from "../support/repository.ts";
import { unlessAllVariants } from "../support/variants.ts";

const FOLDER = join(repositoryRoot(), "test", "interop", "dead-letters");
const skip = unlessAllVariants || (process.platform !== "linux" && "the kill hooks into socket writes on Linux");
const COUNT = 20;
const NO_CUSTOMER = /^IllegalStateException: No customer #$/;
let cluster: LocalCluster;
let cli: CommandLine;

interface Printed {
  readonly partition: number;
  readonly key: unknown;
  readonly value: unknown;
  readonly headers: readonly { readonly key: string; readonly value: unknown }[];
}

before(async () => {
  cli = await CommandLine.open();
  cluster = await startCluster({ brokers: 1 });
});
after(async () => {
  await cluster?.stop();
  await cli?.close();
});

test("`dlq` lists, shows, previews, resends and corrects dead letters", () =>
  withAdmin(cluster, async (admin) => {
    const topic = await DeadLetterTopic.create(admin, "orders", 1);
    await topic.add(["timeout 1", "no total", "timeout 2"].map((error, index) => ({ value: `v${index}`, error })));
    const dlq = (action: string, ...rest: string[]): Promise<string> =>
      cli.out("dlq", action, "orders-dlt", ...rest, "--bootstrap-server", cluster.bootstrapServers);
    assert.match(await dlq("resend", "--error", "timeout", "--dry-run"), /^Would send 2 dead letters to orders/);
    assert.equal(await dlq("resend", "--error", "timeout"), "Sent 2 dead letters to orders.\n");
    assert.match(
      await dlq("list"),
      /0 +2 +orders [-\d: ]+DataException: timeout #\n +1 +0 +orders [-\d: ]+DataException: no total/,
    );
    assert.match(await dlq("show", "--contains", "v1"), /^0@1: waiting\n +origin +orders:0@9999 .*no total.*v1\n$/s);
    await dlq("resend", "--record", "0@1", "--value", "fixed");
    const { state, value, headers } = JSON.parse(await dlq("show", "--record", "0@1", "--json"));
    assert.deepEqual([state, value, headers], ["sent", "v1", []]);
    assert.equal(await dlq("resend", "--all"), "Already sent: 3 dead letters.\n");
    assert.deepEqual(await topic.arrived(), ["v0 v2 fixed", ""]);
  }));

test("`group reset` restores exported offsets, and copies another group's", async () => {
  const topic = await makeTopic(cluster, "bills:2:1");
  const run = (...words: string[]): Promise<string> =>
    cli.out(...words, "--bootstrap-server", cluster.bootstrapServers);
  const file = join(cli.scratch, "offsets.csv");
  await run("produce", topic, "paid", "--partition", "1");
  await run("group", "create", "audit", "--topic", topic);
  await writeFile(file, await run("group", "export", "audit"));
  await run("group", "reset", "audit", "--all-topics", "--to-earliest");
  assert.match(await run("group", "reset", "audit", "--from-file", file), /^bills +1 +0 +1$/m);
  await run("group", "reset", "copy", "--from-group", "audit", "--topic", "bills:1", "--create");
  assert.equal(await run("group", "export", "copy"), "bills,1,1\n");
  const piped = [
    "group",
    "reset",
    "piped",
    "--create",
    "--from-file",
    "-",
    "--bootstrap-server",
    cluster.bootstrapServers,
  ];
  assert.match((await cli.run(piped, "\ufeffbills,1,1\r\n")).stdout, /^bills +1 +- +1$/m);
  assert.match((await cli.run([...piped, "--topic", "bill"], "bills,1,1")).stderr, /no saved offset for bill\./);
  const partial = ["group", "reset", "audit", "--from-group", "copy", "--bootstrap-server", cluster.bootstrapServers];
  assert.match((await cli.run(partial)).stderr, /lacks bills-0, where the group keeps its offsets.*\n.*--force/);
});

test("Spring Kafka's dead letters go back once, also from behind a retry topic", {
  skip,
}, async (context) => {
  await makeTopics("spring", "retried");
  const jars = await mavenClassPath(
    "org.slf4j:slf4j-api:2.0.20",
    "org.springframework.boot:spring-boot-starter:4.2.1",
    "org.springframework.boot:spring-boot-starter-kafka:4.2.1",
  );
  start(context, await javaCommand(join(FOLDER, "FailingSpring.java"), "failing.FailingSpring", jars));
  await checkResend("spring", NO_CUSTOMER);
  await checkResend("retried", NO_CUSTOMER);
});

test("Kafka Connect's dead letters go back once", { skip }, async (context) => {
  await makeTopics("connect");
  const worker = {
    "bootstrap.servers": cluster.bootstrapServers,
    listeners: `http://127.0.0.1:${(await freePorts(1)).http[0]}`,
    "key.converter": "org.apache.kafka.connect.storage.StringConverter",
    "value.converter": "org.apache.kafka.connect.converters.IntegerConverter",
    "offset.storage.file.filename": join(cli.scratch, "offsets"),
    "plugin.discovery": "service_load",
  };
  const sink = {
    name: "archive",
    "connector.class": "FileStreamSink",
    topics: "connect",
    file: join(cli.scratch, "archive.txt"),
    "errors.tolerance": "all",
    "errors.deadletterqueue.topic.name": "connect-dlt",
    "errors.deadletterqueue.context.headers.enable": "true",
  };
  const files = ["worker", "sink"].map((name) => join(cli.scratch, `${name}.properties`));
  await Promise.all([worker, sink].map((each, index) => writeFile(files[index], formatProperties(each))));
  const connect = await frameworkProgram("Attached", ["org.apache.kafka.connect.cli.ConnectStandalone", ...files]);
  context.after(() => connect.stop());
  await checkResend("connect", /^SerializationException: Size of data/);
});

test("Kafka Streams' dead letters go back once", { skip }, async (context) => {
  await makeTopics("streams");
  const jars = [`${await kafkaJars()}/*`, ...(await frameworkJars())].join(delimiter);
  start(context, await javaCommand(join(FOLDER, "FailingStreams.java"), "FailingStreams", jars));
  await checkResend("streams", NO_CUSTOMER);
});

async function makeTopics(...names: string[]): Promise<void> {
  for (const name of names) for (const topic of [name, `${name}-dlt`]) await makeTopic(cluster, `${topic}:2:1`);
}

function start(context: TestContext, [program, ...args]: readonly string[]): void {
  const child = spawn(program, [...args, cluster.bootstrapServers, cli.scratch], {
    stdio: ["pipe", "inherit", "inherit"],
  });
  context.after(() => child.kill("SIGKILL"));
}

async function checkResend(topic: string, error: RegExp): Promise<void> {
  const dlt = `${topic}-dlt`;
  const options = ["--bootstrap-server", cluster.bootstrapServers, "--json"];
  const read = async (name: string): Promise<Printed[]> =>
    (await cli.out("consume", name, "--from-beginning", ...options))
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line));
  const contents = async (): Promise<unknown[][]> => {
    const records = await read(topic);
    return [0, 1].map((wanted) =>
      records.flatMap(({ partition, key, value, headers }) => (partition === wanted ? { key, value, headers } : [])),
    );
  };
  const untilDead = (count: number): Promise<void> =>
    withAdmin(cluster, async (admin) => {
      const deadline = Date.now() + WAIT_MS;
      const following = { partitions: null, fromBeginning: true, follow: true, stop: () => Date.now() > deadline };
      let found = 0;
      await new RecordReader(admin, dlt, await admin.runtime.recordPorts(), following).read(() => ++found < count);
      assert.equal(found, count, `records in ${dlt}`);
    });
  const input = Array.from({ length: COUNT }, (_, index) => ({
    key: String(index),
    value: { base64: Buffer.from(`parcel\xff\0${index}`, "latin1").toString("base64") },
    headers: { trace: `t${index}` },
  }));
  assert.equal((await cli.run(["produce", topic, "--input", "json", ...options], JSON.stringify(input))).code, 0);
  const originals = await contents();
  await untilDead(COUNT);
  if (process.env.HOLDFAST_RECORD === "true") await record(topic, await read(dlt));

  const resend = ["dlq", "resend", dlt, "--all", ...options];
  await cli.run(resend, "", {
    NODE_OPTIONS: `--import ${new URL("dead-letters/kill-after-batch.ts", import.meta.url)}`,
  });
  await untilDead(COUNT + 1);
  assert.ok((await read(topic)).length < 2 * COUNT, "the command was killed halfway");
  await cli.out(...resend);
  await untilDead(2 * COUNT);
  assert.equal(JSON.parse(await cli.out(...resend)).sent, 0);

  assert.deepEqual(
    await contents(),
    originals.map((each) => [...each, ...each]),
  );
  const [{ error: name, firstTimestamp, lastTimestamp, ...counts }] = JSON.parse(
    await cli.out("dlq", "list", dlt, ...options),
  );
  assert.match(name, error);
  assert.ok(firstTimestamp < lastTimestamp);
  assert.deepEqual(counts, { origins: [topic], waiting: 0, sent: COUNT, unconfirmed: 0, failedAgain: COUNT });
}

/** Saves the headers of one dead letter, with only the first frame of each exception. */
async function record(name: string, letters: readonly Printed[]): Promise<void> {
  const lines = letters
    .find(({ key }) => key === "7")
    ?.headers.map(({ key, value }) => {
      const short = typeof value === "string" ? value.replace(/(\n\tat .*)(\n\t.*)+/g, "$1") : value;
      return `${JSON.stringify([key, short])}\n`;
    });
  await writeFile(join(FOLDER, `${name}-headers.txt`), lines?.join("") ?? "");
}
