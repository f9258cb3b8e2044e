import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { CommandLine } from "../support/command-line.ts";
import { MAIN } from "../support/main-process.ts";
import { freePorts } from "../support/node-group.ts";
import { OLD_CLIENT_PROGRAM } from "../support/old-client.ts";

let cli: CommandLine;
before(async () => {
  cli = await CommandLine.open();
});
after(() => cli?.close());

/** A command for `exec` that prints the address of its cluster and keeps running. */
const WAITING = [process.execPath, "-e", "console.log(process.env.KAFKA_BROKERS); setInterval(() => {}, 1000);"];

test("commands within `exec --in-process` can skip time and restore a snapshot", async (context) => {
  const file = join(cli.scratch, "seeded.snapshot");
  const running = cli.start(["exec", "--in-process", "--topic", "orders", "--", ...WAITING]);
  context.after(() => {
    running.child.kill("SIGTERM");
    return running.ended;
  });
  const [address] = await running.lines(1);
  const within = async (...words: string[]): Promise<string> => {
    const { code, stdout, stderr } = await cli.run(words, "", { KAFKA_BROKERS: address });
    assert.equal(code, 0, stderr);
    return stdout;
  };
  await within("produce", "orders", "tea");
  assert.deepEqual(JSON.parse(await within("snapshot", "save", file, "--json")), { file, topics: ["orders"] });
  const { skippedMs, now } = JSON.parse(await within("time", "advance", "7d1h", "--json"));
  assert.equal(skippedMs, 169 * 3_600_000);
  await within("produce", "orders", "coffee");
  assert.equal(await within("consume", "orders", "--from-beginning"), "coffee\n");
  const restored = JSON.parse(await within("snapshot", "restore", file, "--json"));
  assert.equal(restored.file, file);
  assert.ok(now - restored.now > skippedMs / 2, "the brokers' clocks are back, too");
  assert.equal(await within("consume", "orders", "--from-beginning"), "tea\n");
});

test("without --in-process, `time advance` fails with an error that names the option", async () => {
  const advance = [process.execPath, MAIN, "time", "advance", "8d"];
  const { code, stderr } = await cli.run(["exec", "--brokers", "1", "--", ...advance]);
  assert.equal(code, 2, stderr);
  assert.match(stderr, /can skip time\.\n.*`holdfast exec --in-process -- COMMAND`/s);
});

test("commands outside `exec` find its cluster only if that cluster is specified explicitly", async () => {
  const running = cli.start(["exec", "--in-process", "--brokers", "1", "--", ...WAITING]);
  const [address] = await running.lines(1);
  const { code, stderr } = await cli.run(["topic", "list"]);
  assert.equal(code, 2);
  assert.match(stderr, /^holdfast: No running cluster matches:\n.*Choose one with --cluster ID/s);
  const stopped = JSON.parse(await cli.out("stop", "--bootstrap-server", address, "--json")) as { stopped: string };
  assert.match(stopped.stopped, /^[\w-]{22}$/);
  assert.notEqual((await running.ended).code, 0);
});

test("options that need separate processes are rejected with --in-process", async () => {
  for (const option of [
    ["--data-dir", cli.scratch],
    ["--secure"],
    ["--set", "remote.log.storage.system.enable=true", "--set", `rsm.config.dir=${cli.scratch}`],
    ["--advertise", "host.example", "--allow-plaintext"],
  ]) {
    const { code, stderr } = await cli.run(["exec", "--in-process", ...option, "--", "true"]);
    assert.equal(code, 2, stderr);
    assert.match(stderr, /^holdfast: --in-process and --.* cannot be combined\.$/m);
  }
});

test("`up --in-process` has a console, skips time and restores a snapshot", async (context) => {
  const file = join(cli.scratch, "up.snapshot");
  const running = cli.start(["up", "--in-process", "--any-port", "--topic", "orders", "--json"]);
  context.after(() => running.child.kill());
  const ready = JSON.parse((await running.lines(1))[0]);
  await cli.out("produce", "orders", "tea");
  await cli.out("snapshot", "save", file);
  await cli.out("time", "advance", "8d");
  assert.equal(await cli.out("consume", "orders", "--from-beginning"), "");
  await cli.out("snapshot", "restore", file);
  assert.equal(await cli.out("consume", "orders", "--from-beginning"), "tea\n");
  assert.match(await (await fetch(new URL("/api/topics", ready.console))).text(), /"orders"/);
  assert.deepEqual(await (await fetch(`${ready.registryUrl}/subjects`)).json(), []);
  assert.equal((await cli.stop(running)).code, 0);
});

for (const flags of [[], ["--in-process"]]) {
  test(`\`${["exec", ...flags].join(" ")} --compose\` starts the file's brokers, topics and registry`, async () => {
    const [first, registry, second] = (await freePorts(3)).brokers;
    const [file, portsFile] = ["compose.yaml", "ports.json"].map((name) => join(cli.scratch, name));
    const broker = (id: number, port: number) => ({
      ports: [`${port}:9092`],
      environment: {
        KAFKA_NODE_ID: id,
        KAFKA_BROKER_RACK: `rack-${id}`,
        KAFKA_ADVERTISED_LISTENERS: `HOST://localhost:${port}`,
        KAFKA_LOG_RETENTION_MS: 123456,
      },
    });
    const services = {
      a: broker(0, first),
      b: broker(101, second),
      registry: { image: "confluentinc/cp-schema-registry", ports: [`${registry}:8081`] },
      init: { command: "kafka-topics --create --topic orders --partitions 3 --replication-factor 2" },
      db: { image: "postgres" },
    };
    writeFileSync(file, JSON.stringify({ services }));
    const program = `const ready = require(process.argv[1]);
      console.log(ready.brokers.map(({ id, port }) => id + "@" + port).join());
      child_process.execSync("holdfast config describe topic/orders --all && holdfast config describe broker/101 --all", { stdio: "inherit" });
      Promise.all([fetch("http://127.0.0.1:${registry}/subjects"), fetch(ready.console)])
        .then((responses) => console.log(responses.map(({ status }) => status).join()));`;
    const options = ["--compose", file, "--console", "--ports-file", portsFile, ...flags];
    const { code, stdout, stderr } = await cli.start([
      "exec",
      ...options,
      "--",
      process.execPath,
      "-e",
      program,
      portsFile,
    ]).ended;
    assert.equal(code, 0, stderr);
    assert.match(
      stdout,
      new RegExp(`^0@${first},101@${second}\\n.*retention.ms +123456.*rack-101.*\\n200,200\\n$`, "s"),
    );
    assert.match(stderr, /Not started: init, db\./);
    assert.match(
      stderr,
      new RegExp(`Brokers: a \\(id 0\\) on port ${first}; b .*\\nTopics: orders \\(3 partitions\\)`),
    );
  });
}

test("`exec --compose` keeps clusters apart, and applies logins and ACLs", async () => {
  const file = join(cli.scratch, "mirror.yaml");
  const broker = (environment: object) => ({ image: "bitnami/kafka:3.5", ports: ["9092"], environment });
  const guarded = {
    KAFKA_ZOOKEEPER_CONNECT: "zk:2181",
    KAFKA_AUTHORIZER_CLASS_NAME: "kafka.security.authorizer.AclAuthorizer",
  };
  const script = `kafka-topics --bootstrap-server a:9092 --create --topic orders --replication-factor 2
    kafka-topics --bootstrap-server a:9092 --create --topic salaries
    kafka-acls --bootstrap-server b:9092 --add --allow-principal User:ANONYMOUS --producer --topic orders`;
  const services = {
    login: broker({ KAFKA_CFG_LISTENERS: "SASL_PLAINTEXT://:9092", KAFKA_CREATE_TOPICS: "copies" }),
    a: broker(guarded),
    b: broker(guarded),
  };
  const second = join(cli.scratch, "init.yaml");
  writeFileSync(second, JSON.stringify({ services: { init: { command: ["sh", "-c", script] } } }));
  writeFileSync(file, JSON.stringify({ services }));
  const program = `const { Kafka } = require(process.argv[1]);
    const topics = (address, password) => {
      const sasl = password && { mechanism: "scram-sha-256", username: "user", password };
      const admin = new Kafka({ brokers: [address], sasl, logLevel: 0, connectionTimeout: 30000, retry: { retries: 0 } }).admin();
      return admin.connect().then(() => admin.listTopics()).catch(({ message }) => /authentication/i.test(message) ? "denied" : message).finally(() => admin.disconnect());
    };
    const { KAFKA_BROKERS, HOLDFAST_SERVICE_B } = process.env;
    child_process.execSync("holdfast topic list && holdfast produce orders tea --bootstrap-server " + HOLDFAST_SERVICE_B, { stdio: "inherit" });
    Promise.all([topics(KAFKA_BROKERS, "bitnami"), topics(KAFKA_BROKERS, "wrong"), topics(HOLDFAST_SERVICE_B)])
      .then((results) => console.log(results.join(" ")));`;
  const command = [process.execPath, "-e", program, createRequire(import.meta.url).resolve("kafkajs")];
  const { code, stdout, stderr } = await cli.start(["exec", "--compose", file, "--compose", second, "--", ...command])
    .ended;
  assert.equal(code, 0, stderr);
  assert.match(stdout, /^copies .*\ncopies denied orders\n$/ms);
});

test("`exec` and `status` name a client that is too old, its request and the way out", async () => {
  const program = `child_process.execFileSync(process.execPath, [process.argv[1], "19", "0"]);
    child_process.execSync("holdfast status", { stdio: "inherit" });`;
  const command = [process.execPath, "-e", program, OLD_CLIENT_PROGRAM];
  const { code, stdout, stderr } = await cli.start(["exec", "--brokers", "1", "--", ...command]).ended;
  assert.equal(code, 0, stderr);
  for (const text of [stdout, stderr])
    assert.match(text.replace(/\s+/g, " "), /ruby-kafka.* version 0 of CreateTopics.*Upgrade the client/);
});
