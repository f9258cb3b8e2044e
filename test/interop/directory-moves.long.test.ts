import assert from "node:assert/strict";
import { mkdtemp, readdir, readFile, realpath, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { alterConfigs } from "../../src/admin/configs.ts";
import { setDirectoryMoveRate, startDirectoryMoves } from "../../src/admin/directory-moves.ts";
import { describeLogDirectories } from "../../src/admin/log-directories.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import type { EngineName } from "../../src/cluster/engine.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { engine, makeTopic, startCluster, until, withAdmin } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { KafkaTools } from "../support/java.ts";
import { allRecords } from "../support/records.ts";
import { repositoryRoot } from "../support/repository.ts";

// directory-moves.txt has Apache Kafka's answers. To record them again:
// HOLDFAST_RECORD=true npm test -- test/interop/directory-moves.long.test.ts --engine kafka

const RECORDED = join(repositoryRoot(), "test", "interop", "directory-moves.txt");
const LIMIT_MS = 120_000;
const VALUES = Array.from({ length: 40 }, (_, index) => `${index} `.padEnd(100_000, "x"));

/** One broker with three log directories, which can change its engine. */
class Broker {
  cluster!: LocalCluster;
  readonly root: string;
  readonly paths: readonly string[];

  private constructor(root: string) {
    this.root = root;
    this.paths = ["broker-1", "second", "third"].map((name) => join(root, name));
  }

  static async open(context: TestContext, on: EngineName): Promise<Broker> {
    const broker = new Broker(await realpath(await mkdtemp(join(tmpdir(), "holdfast-directories-"))));
    context.after(async () => {
      await broker.cluster?.stopNow();
      await rm(broker.root, { recursive: true, force: true, maxRetries: 5 });
    });
    await broker.start(on);
    return broker;
  }

  async start(on: EngineName): Promise<void> {
    const properties = { "log.dirs": this.paths.join(), "replica.fetch.max.bytes": "200000" };
    this.cluster = await startCluster({ engine: on, brokers: 1, dataDir: this.root, properties });
  }

  async restartWith(engine: EngineName): Promise<void> {
    await this.cluster.stop();
    const path = join(this.root, "cluster.json");
    await writeFile(path, JSON.stringify({ ...JSON.parse(await readFile(path, "utf8")), engine }));
    await this.start(engine);
  }

  async createOrders(): Promise<void> {
    await makeTopic(this.cluster, "orders:1:1", { "segment.bytes": "1048576" });
    await withAdmin(this.cluster, async (admin) => {
      const sender = new RecordSender(admin, "orders", await recordPorts(), 0);
      await sender.open();
      for (const value of VALUES) await sender.sendTo(0, [{ key: null, value: Buffer.from(value) }]);
    });
  }

  /** Returns the logs of `orders`, with the current one first. */
  async logs(): Promise<{ path: string; bytes: number }[]> {
    const directories = await withAdmin(this.cluster, async (admin) => describeLogDirectories(await admin.broker(1)));
    return directories
      .flatMap(({ path, logs }) => logs.filter(({ topic }) => topic === "orders").map((log) => ({ ...log, path })))
      .sort((a, b) => Number(a.isFuture) - Number(b.isFuture));
  }

  untilOnlyIn(path: string): Promise<void> {
    return until(
      `orders is only in ${path}`,
      LIMIT_MS,
      async () => (await this.logs()).map((log) => log.path).join() === path,
    );
  }

  async assertIntact(): Promise<void> {
    const values = (await allRecords(this.cluster, "orders")).map(({ value }) => value);
    assert.ok(values.join() === VALUES.join(), `${values.length} records differ from those that were written`);
  }
}

test("Java's Admin client and kafka-reassign-partitions get Apache Kafka's answers", async (context) => {
  const [broker, tools] = await Promise.all([Broker.open(context, engine), KafkaTools.start()]);
  context.after(() => tools.stop());
  const { cluster, root } = broker;
  const [first, second, third] = broker.paths;
  const lines: string[] = [];
  const show = (what: string, output: string): void => {
    lines.push(`# ${what}`, output.replaceAll(root, "ROOT").replaceAll("\\", "/").trim(), "");
  };
  const java = async (what: string, ...args: string[]): Promise<void> =>
    show(what, await tools.run("LogDirs", [cluster.bootstrapServers, ...args]));
  const reassign = async (what: string, path: string, ...args: string[]): Promise<void> => {
    const plan = join(root, "plan.json");
    const partitions = [{ topic: "orders", partition: 0, replicas: [1], log_dirs: [path] }];
    await writeFile(plan, JSON.stringify({ version: 1, partitions }));
    const all = ["--bootstrap-server", cluster.bootstrapServers, "--reassignment-json-file", plan, ...args];
    show(what, await tools.run("org.apache.kafka.tools.reassign.ReassignPartitionsCommand", all));
  };

  await java("a topic that does not exist yet", "orders", second);
  await broker.createOrders();
  await java("the directory was remembered", "orders");
  await java("an unknown directory", "orders", join(root, "none"));
  await java("the longest name", "x".repeat(213), second);
  await java("a name that is too long", "x".repeat(214), join(root, "none"));
  await java("the current directory", "orders", second);

  await withAdmin(cluster, (admin) => setDirectoryMoveRate(admin, 1, 1));
  await reassign("a throttled move", third, "--execute", "--replica-alter-log-dirs-throttle", "1");
  await java("the running move", "orders");
  await reassign("verifying the running move", third, "--verify");
  const folders = (await readdir(third)).filter((name) => name.startsWith("orders"));
  show("its folder", folders.join().replace(/[0-9a-f]{32}/, "ID"));
  await java("another directory", "orders", first);
  await java("the redirected move", "orders");
  await reassign("cancelling", first, "--cancel", "--preserve-throttles");
  await java("the cancelled move", "orders");

  await reassign("a fast move", third, "--execute", "--replica-alter-log-dirs-throttle", "100000000");
  await broker.untilOnlyIn(third);
  await reassign("verifying the finished move", third, "--verify");
  await java("the finished move", "orders");
  await broker.assertIntact();

  const cordon = [{ name: "cordoned.log.dirs", value: [second, third].join() }];
  await withAdmin(cluster, (admin) => alterConfigs(admin, { type: "broker", name: "1" }, cordon));
  await until("the directories are cordoned", LIMIT_MS, () =>
    withAdmin(cluster, async (admin) =>
      (await describeLogDirectories(await admin.broker(1))).some((each) => each.isCordoned),
    ),
  );
  await java("a cordoned directory", "orders", second);
  await java("the current directory, which is cordoned", "orders", third);

  if (engine === "kafka" && process.env.HOLDFAST_RECORD === "true") await writeFile(RECORDED, lines.join("\n"));
  assert.equal(lines.join("\n"), await readFile(RECORDED, "utf8"));
});

test("topic reassign starts, throttles, cancels and completes moves between log directories", async (context) => {
  const [broker, cli] = await Promise.all([Broker.open(context, engine), CommandLine.open()]);
  context.after(() => cli.close());
  await broker.createOrders();
  const [{ path: before }] = await broker.logs();
  const after = broker.paths.find((path) => path !== before) as string;
  const words = (...args: string[]) => [
    "topic",
    "reassign",
    "orders",
    ...args,
    "--bootstrap-server",
    broker.cluster.bootstrapServers,
  ];
  const json = async (...args: string[]) => JSON.parse(await cli.out(...words(...args, "--json")));
  const move = ["--log-dir", `1=${after}`];

  assert.match((await cli.run(words("--log-dir", "1=/none"))).stderr, /has no log directory \/none\.\s+Use one of: /);
  assert.match((await cli.run(words(...move, "--partitions", "1"))).stderr, /has no online replica of orders-1/);
  assert.deepEqual((await json(...move, "--dry-run")).moved, [{ partition: 0, broker: 1, before, after }]);
  assert.equal((await broker.logs()).length, 1);
  await json(...move, "--throttle", "1kB", "--no-wait");
  assert.equal((await broker.logs()).length, 2);
  const rate = async (): Promise<string | undefined> => {
    const args = ["config", "describe", "broker/1", "--bootstrap-server", broker.cluster.bootstrapServers];
    return /replica\.alter\.log\.dirs\S+\s+(\d+)/.exec(await cli.out(...args))?.[1];
  };
  await json("--throttle", "2kB");
  await until("the rate has changed", LIMIT_MS, async () => (await rate()) === "2048");
  assert.equal((await json("--cancel")).cancelled, 1);
  await broker.untilOnlyIn(before);
  await until("the throttle is gone", LIMIT_MS, async () => (await rate()) === undefined);
  const { stdout, stderr } = await cli.run(words(...move, "--throttle", "100MB"));
  assert.match(stdout + stderr, /^Moved orders.*Removed the throttle of broker 1/s);
  await broker.untilOnlyIn(after);
  await broker.assertIntact();
});

const skip = engine === "kafka" && "it starts both engines itself";

test("each engine completes a move that the other has begun", { skip }, async (context) => {
  const broker = await Broker.open(context, "holdfast");
  await broker.createOrders();
  const setRate = (rate: number | null) => withAdmin(broker.cluster, (admin) => setDirectoryMoveRate(admin, 1, rate));
  for (const next of ["kafka", "holdfast"] as const) {
    const [{ path: before, bytes }] = await broker.logs();
    const after = broker.paths.find((path) => path !== before) as string;
    const move = { topic: "orders", partition: 0, broker: 1, before, after };
    await setRate(120_000);
    await withAdmin(broker.cluster, (admin) => startDirectoryMoves(admin, [move]));
    await until("a segment is copied", LIMIT_MS, async () => (await broker.logs())[1].bytes > 1_200_000);
    await setRate(1);
    assert.ok((await broker.logs())[1].bytes < bytes);
    await broker.restartWith(next);
    await setRate(null);
    await broker.untilOnlyIn(after);
    await broker.assertIntact();
  }
});
