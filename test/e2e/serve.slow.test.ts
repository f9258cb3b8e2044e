import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, beforeEach, test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import { parseProperties } from "../../src/core/config/properties.ts";
import { engine, until } from "../support/cluster.ts";
import { type Outcome, startMain } from "../support/main-process.ts";
import { freePorts } from "../support/node-group.ts";
import { runMain } from "../support/run-main.ts";
import { EXIT_CODE_AFTER_SIGNAL, unlessOnWindows } from "../support/windows.ts";

// Tests `format` and `serve` on a single node as operators use them, including messages and exit
// codes.

const CLUSTER = "sij0PK74B-ZQMUpvg_bfvw";
const skip = engine === "kafka" ? "Apache Kafka has start scripts of its own" : false;
let scratch = "";
let directory = "";
let config = "";
let port = 0;
let count = 0;

before(async () => {
  scratch = await mkdtemp(join(tmpdir(), "holdfast-serve-"));
});
after(() => rm(scratch, { recursive: true, force: true, maxRetries: 5 }));
beforeEach(async () => {
  directory = join(scratch, `data-${++count}`);
  config = join(scratch, `${count}.properties`);
  const ports = await freePorts(1);
  const [client] = ports.brokers;
  const [controller] = ports.controllers;
  port = client;
  await writeFile(
    config,
    [
      "# Like Apache Kafka's own example",
      "process.roles=broker,controller",
      "node.id=1",
      `controller.quorum.voters=1@127.0.0.1:${controller}`,
      `listeners=PLAINTEXT://127.0.0.1:${client},CONTROLLER://127.0.0.1:${controller}`,
      "controller.listener.names=CONTROLLER",
      // Use forward slashes, because a backslash is an escape character in a properties file.
      `log.dirs=${directory.replaceAll("\\", "/")}`,
    ].join("\n"),
  );
});

function holdfast(args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<Outcome> {
  return runMain(args, env);
}

test("an invalid TLS setting is reported by name and value before the node starts listening", { skip }, async () => {
  const map = "PLAINTEXT:SSL,CONTROLLER:PLAINTEXT";
  const settings = [`listener.security.protocol.map=${map}`, "ssl.keystore.location=/nowhere/broker.pem"];
  const { code, stderr } = await holdfast([
    ...["serve", "--config", config, "--cluster-id", CLUSTER],
    ...settings.flatMap((setting) => ["--set", setting]),
  ]);
  assert.equal(code, 2);
  assert.match(stderr, /ssl\.keystore\.location=\/nowhere\/broker\.pem: the file does not exist/);
  assert.equal(existsSync(directory), false);
});

async function untilServing(): Promise<void> {
  await until("the node accepts records", 20_000, async () => {
    const admin = await Admin.connect(`127.0.0.1:${port}`);
    admin.close();
    return true;
  });
}

test("`format` rejects a formatted directory, unless it belongs to the same cluster and --ignore-formatted is set", {
  skip,
}, async () => {
  const format = (id: string, ...more: string[]) =>
    holdfast(["format", "--config", config, "--cluster-id", id, ...more]);
  const first = await format(CLUSTER);
  assert.equal(first.code, 0, first.stderr);
  assert.match(first.stdout, /^Formatted /);
  const meta = await readFile(join(directory, "meta.properties"), "utf8");
  assert.match(meta, new RegExp(`^cluster\\.id=${CLUSTER}$`, "m"));
  assert.match(meta, /^node\.id=1$/m);
  const again = await format(CLUSTER);
  assert.equal(again.code, 1);
  assert.match(again.stderr, /is already formatted/);
  const left = await format(CLUSTER, "--ignore-formatted");
  assert.equal(left.code, 0);
  assert.match(left.stdout, /is already formatted/);
  assert.equal(await readFile(join(directory, "meta.properties"), "utf8"), meta);
  const other = await format("AAAAAAAAAAAAAAAAAAAAAA", "--ignore-formatted");
  assert.equal(other.code, 1);
  assert.match(other.stderr, new RegExp(CLUSTER));
  const wrong = await format("");
  assert.equal(wrong.code, 2);
  assert.match(wrong.stderr, /cluster id is empty.*the same id for all nodes/);
});

test("`serve` formats an empty directory and locks it until SIGTERM stops the node cleanly", {
  skip: skip || unlessOnWindows("SIGTERM to a node"),
}, async () => {
  const serve = ["serve", "--config", config, "--cluster-id", CLUSTER];
  const { child, ended } = startMain(serve);
  await untilServing();
  assert.ok(existsSync(join(directory, "meta.properties")));
  assert.equal(readFileSync(join(directory, ".lock"), "utf8").trim(), String(child.pid));
  const {
    brokers: [other],
  } = await freePorts(1);
  const second = await holdfast([
    ...serve,
    "--set",
    `listeners=PLAINTEXT://127.0.0.1:${other},CONTROLLER://127.0.0.1:0`,
  ]);
  assert.equal(second.code, 1, second.stderr);
  assert.match(second.stderr, new RegExp(`${directory}.*in use`));
  child.kill("SIGTERM");
  const { code, stdout, stderr } = await ended;
  assert.equal(code, 0, stderr);
  assert.equal(stdout, "");
  const lines = stderr
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as { message: string; broker: number });
  assert.ok(lines.every(({ broker }) => broker === 1));
  assert.equal(lines.at(-1)?.message, "The node stopped.");
  assert.equal(new Set(stderr.trim().split("\n")).size, lines.length, "no line is repeated");
});

test("`serve` can be configured entirely through KAFKA_ (as in the apache/kafka image) or KAFKA_CFG_ environment variables", {
  skip,
}, async () => {
  const text = await readFile(config, "utf8");
  const variables = [...parseProperties(text)].map(([name, { value }], index) => {
    const variable = name.toUpperCase().replaceAll(".", "_");
    return [`${index % 2 === 0 ? "KAFKA_" : "KAFKA_CFG_"}${variable}`, value];
  });
  const environment = { ...Object.fromEntries(variables), CLUSTER_ID: "my cluster=München" };
  Object.assign(environment, { KAFKA_NUM_IO_THREADS: "8", KAFKA_NUM_NETWORK_THREADS: "3", KAFKA_NUM_PARTITIONS: "2" });
  const { child, ended } = startMain(["serve"], environment);
  await untilServing();
  child.kill("SIGTERM");
  const { code, stderr } = await ended;
  assert.equal(code, EXIT_CODE_AFTER_SIGNAL, stderr);
  const ignored = stderr.split("\n").filter((line) => line.includes("compatibility but ignored"));
  assert.equal(ignored.length, 1);
  assert.match(ignored[0], /but ignored: num\.io\.threads, num\.network\.threads\./);
  assert.match(await readFile(join(directory, "meta.properties"), "utf8"), /^cluster\.id=my cluster=M\\u00fcnchen$/m);
  const nothing = await holdfast(["serve"]);
  assert.equal(nothing.code, 2);
  assert.match(nothing.stderr, /The node has no configuration: use --config FILE/);
});

test("`serve` accepts an Apache Kafka data directory whose cluster id is not a UUID", {
  skip,
}, async () => {
  await mkdir(directory);
  const meta = "#\n#Thu Dec 10 09:00:00 UTC 2026\nnode.id=1\ndirectory.id=tJPNDnbIx8j6sB4_b0HneQ\nversion=1\n";
  await writeFile(join(directory, "meta.properties"), `${meta}cluster.id=MkU3OEVBNkI4OUIxNDM2Mg\\=\\=\n`);
  const { child, ended } = startMain(["serve", "--config", config]);
  await untilServing();
  const status = await holdfast(["status", "--bootstrap-server", `127.0.0.1:${port}`, "--json"]);
  assert.equal((JSON.parse(status.stdout) as { clusterId: string }).clusterId, "MkU3OEVBNkI4OUIxNDM2Mg==");
  child.kill("SIGTERM");
  assert.equal((await ended).code, EXIT_CODE_AFTER_SIGNAL);
});

test("a killed process leaves no stale lock behind", { skip }, async () => {
  const serve = ["serve", "--config", config, "--cluster-id", CLUSTER];
  const first = startMain(serve);
  await untilServing();
  first.child.kill("SIGKILL");
  await first.ended;
  const second = startMain(serve);
  await untilServing();
  second.child.kill("SIGINT");
  assert.equal((await second.ended).code, EXIT_CODE_AFTER_SIGNAL);
});

test("without a cluster id, `serve` on an empty directory exits with code 1 and suggests a remedy", {
  skip,
}, async () => {
  const { code, stderr } = await holdfast(["serve", "--config", config]);
  assert.equal(code, 1);
  assert.match(stderr, /is not formatted.*holdfast format/);
  assert.ok(!existsSync(directory), "no directory is created");
});

test("`serve` reports invalid properties by name, value and line, after applying overrides from the environment and --set", {
  skip,
}, async () => {
  const text = await readFile(config, "utf8");
  await writeFile(config, `${text}\nnum.partitions=many\nlog.cleanup.policy=shred\n`);
  const serve = ["serve", "--config", config, "--cluster-id", CLUSTER];
  const both = await holdfast(serve);
  assert.equal(both.code, 2);
  assert.match(both.stderr, /num\.partitions=many \(line 8\)/);
  assert.match(both.stderr, /log\.cleanup\.policy=shred \(line 9\)/);
  const one = await holdfast([...serve, "--set", "num.partitions=3"], { KAFKA_LOG_CLEANUP_POLICY: "torn" });
  assert.equal(one.code, 2);
  assert.doesNotMatch(one.stderr, /num\.partitions/);
  assert.match(one.stderr, /environment variable KAFKA_LOG_CLEANUP_POLICY: log\.cleanup\.policy=torn/);
  const level = await holdfast([...serve, "--set", "num.partitions=3", "--set", "log.cleanup.policy=delete"], {
    HOLDFAST_LOG_LEVEL: "loud",
  });
  assert.equal(level.code, 2);
  assert.match(level.stderr, /HOLDFAST_LOG_LEVEL: unknown log level "loud".*debug, info, warn, error/);
});

test("`serve` exits with code 2 if the configuration file is missing, and with code 4 if a port is taken", {
  skip,
}, async () => {
  const missing = await holdfast(["serve", "--config", join(scratch, "nowhere.properties")]);
  assert.equal(missing.code, 2);
  assert.match(missing.stderr, /nowhere\.properties cannot be read/);
  const otherServer = createServer();
  await new Promise<void>((resolve) => otherServer.listen(port, "127.0.0.1", resolve));
  const taken = await holdfast(["serve", "--config", config, "--cluster-id", CLUSTER]);
  otherServer.close();
  assert.equal(taken.code, 4, taken.stderr);
  assert.match(taken.stderr, new RegExp(`:${port} \\(EADDRINUSE\\)`));
});

test("a node that syncs gets 64 threads for its disk, unless the user sets their number", {
  skip: skip || (process.platform !== "linux" && "threads are counted in /proc"),
}, async () => {
  const threadsWith = async (args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<number> => {
    const serve = ["serve", `--config=${config}`, "--cluster-id", CLUSTER, ...args];
    const { child, ended } = startMain(serve, { UV_THREADPOOL_SIZE: undefined, ...env });
    try {
      await untilServing();
      return readdirSync(`/proc/${child.pid}/task`).length;
    } finally {
      child.kill("SIGKILL");
      await ended;
    }
  };
  // Node has about ten other threads.
  assert.ok((await threadsWith([])) > 64);
  assert.ok((await threadsWith([], { UV_THREADPOOL_SIZE: "2" })) < 32);
  assert.ok((await threadsWith([], { KAFKA_HOLDFAST_SYNC: "false" })) < 32);
  await writeFile(config, "\nholdfast.sync = false\n", { flag: "a" });
  assert.ok((await threadsWith([])) < 32);
  assert.ok((await threadsWith(["--set", "holdfast.ack.after=fsync"])) > 64);
});
