import assert from "node:assert/strict";
import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, statSync, watch } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { engine, makeTopic, startCluster, until, withAdmin } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { loseAndRecover, offsetsOf, type RecoveryReport, untilSaved } from "../support/lost-cluster.ts";
import { ScriptedShareConsumer } from "../support/scripted-share-consumer.ts";
import { EAGER_TIERS, LIMIT_MS } from "../support/tiered-storage.ts";
import { unlessAllVariants } from "../support/variants.ts";

const skip = engine === "kafka" && "Apache Kafka cannot be recovered from its store";
const ACCEPT = 1;
const cli = await CommandLine.open();
after(() => cli.close());

function newStore(name: string): string {
  mkdirSync(join(cli.scratch, name));
  return join(cli.scratch, name);
}

async function assertFails(args: readonly string[], code: number, expected: RegExp): Promise<void> {
  const outcome = await cli.run(["recover", ...args]);
  assert.match(outcome.stderr, expected);
  assert.equal(outcome.code, code);
}

test(
  "three secured nodes lose their disks, and come back from a directory",
  { skip: skip || unlessAllVariants },
  (context) => loseAndRecover(context, cli, { "rsm.config.dir": newStore("secured") }),
);

test("a cluster of `up` is recovered despite a missing segment and a killed attempt", { skip }, async (context) => {
  const store = newStore("store");
  const properties = {
    ...EAGER_TIERS,
    "rsm.config.dir": store,
    "offsets.topic.num.partitions": "1",
    "share.coordinator.state.topic.num.partitions": "1",
  };
  const start = async (dataDir: string, changes = {}) => {
    const cluster = await startCluster({ brokers: 1, dataDir, properties: { ...properties, ...changes } });
    context.after(() => cluster.stopNow());
    const run = (line: string): Promise<string> =>
      cli.out(...line.split(" "), "--bootstrap-server", cluster.bootstrapServers);
    return { cluster, run };
  };
  const [lostDir, dataDir] = ["lost", "recovered"].map((name) => join(cli.scratch, name));
  const fromStore = ["--from-bucket", "--set", `rsm.config.dir=${store}`];
  const lost = await start(lostDir);
  const { clusterId } = lost.cluster.plan;
  await assert.rejects(start(join(cli.scratch, "second")), (error: Error) => {
    assert.ok(error.message.includes(`${store} belongs to cluster ${clusterId}, but this broker belongs to cluster `));
    return true;
  });
  await makeTopic(lost.cluster, "orders:1:1", { "remote.storage.enable": "true", "internal.segment.bytes": "2100" });
  for (const value of "abcde") await lost.run(`produce orders ${value.padEnd(2000, "-")}`);
  await lost.run("group alter workers share.auto.offset.reset=earliest");
  await withAdmin(lost.cluster, async (admin) => {
    const worker = await ScriptedShareConsumer.join(admin, "workers", "orders", "first");
    for (let offset = 0; offset < 5;) {
      const accepted = (await worker.fetch()).map(() => ACCEPT);
      await worker.acknowledge(offset, accepted);
      offset += accepted.length;
    }
  });
  await until("the closed segments are uploaded", LIMIT_MS, async () => {
    await untilSaved([lost.cluster.brokers[0].plan.httpPort as number]);
    return /orders-0 +offsets 0 to 3 +offset 4 +not uploaded/.test(await cli.out("recover", ...fromStore, "--dry-run"));
  });
  await lost.cluster.brokers[0].kill();
  await lost.cluster.stopNow();
  const saved = join(store, "holdfast", clusterId, "metadata");
  if (process.platform !== "win32") assert.equal(statSync(join(saved, readdirSync(saved)[0])).mode & 0o077, 0);

  const segments = join(store, "kafka-tiered-storage");
  const folder = join(segments, readdirSync(segments)[0]);
  const second = readdirSync(folder)
    .filter((name) => name.endsWith(".log"))
    .sort()[1];
  cpSync(join(folder, second), join(cli.scratch, second));
  rmSync(join(folder, second));
  await assertFails([...fromStore, "--dry-run"], 1, /can be recovered, but some of its segments cannot be read/);
  await assertFails([...fromStore, "--data-dir", lostDir, "--yes"], 1, /is not empty/);
  await assertFails([...fromStore, "--data-dir", dataDir], 2, /^(?!.*Watching).*there is no terminal/s);
  mkdirSync(dataDir);
  const killed = cli.start(["recover", ...fromStore, "--data-dir", dataDir, "--yes"]);
  // The command is stopped once it writes, unless it is too fast for that.
  const watcher = watch(dataDir, (_, name) => name === "holdfast.restoring" && killed.child.kill("SIGKILL"));
  await killed.ended.finally(() => watcher.close());
  if (existsSync(join(dataDir, "broker-1")) || existsSync(join(dataDir, ".restored")))
    rmSync(dataDir, { recursive: true });
  const { code, stdout, stderr } = await cli.run(["recover", ...fromStore, "--data-dir", dataDir, "--yes", "--json"]);
  const report = JSON.parse(stdout) as RecoveryReport;
  assert.deepEqual([code, offsetsOf(report, "orders")], [1, ["0-4, unreadable 1-2, not-uploaded 4-5"]]);
  assert.match(stderr, /is recovered, but some of its segments cannot be read/);
  assert.match(report.problems.join(), /^orders-0: segment \S+ at offset 1 has missing or damaged records\.$/);

  cpSync(join(cli.scratch, second), join(folder, second));
  const withoutTiers = { "remote.log.storage.system.enable": "false" };
  cpSync(dataDir, `${dataDir}-copy`, { recursive: true });
  await assert.rejects(start(`${dataDir}-copy`, withoutTiers), /does not have tiered storage: orders/);
  const recovered = await start(dataDir);
  assert.equal(recovered.cluster.plan.clusterId, report.recoveredClusterId);
  await recovered.run("produce orders f");
  assert.equal((await recovered.run("consume orders --from-beginning")).replace(/[-\n]/g, ""), "abcdf");
  await withAdmin(recovered.cluster, async (admin) => {
    assert.deepEqual(await (await ScriptedShareConsumer.join(admin, "workers", "orders", "next")).fetch(), ["4#1"]);
  });
  await recovered.cluster.stopNow();

  const { configFile } = lost.cluster.brokers[0].plan;
  const returned = await cli.start(["serve", "--config", configFile]).ended;
  const refusal = `cluster ${report.recoveredClusterId}, which was recovered from it, but this broker belongs to cluster ${clusterId}`;
  assert.ok(returned.code === 1 && (returned.stdout + returned.stderr).includes(refusal), returned.stderr);
});

test("an empty or missing store is rejected by name", { skip: skip || unlessAllVariants }, async () => {
  const empty = ["--from-bucket", "--set", `rsm.config.dir=${newStore("empty")}`];
  await assertFails([...empty, "--dry-run"], 1, /empty has no saved cluster/);
  await assertFails([...empty.slice(0, 2), `${empty[2]}-not`, "--dry-run"], 1, /empty-not does not exist/);
});
