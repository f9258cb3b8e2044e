import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { BrokerReport } from "../../src/admin/reassignments/brokers.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { startCluster, until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";

// Tests `holdfast broker` and throttled reassignments. Each test continues where the previous one ended.

const VALUE = "x".repeat(200_000);
let cli: CommandLine;
let cluster: LocalCluster;

before(async () => {
  [cli, cluster] = await Promise.all([CommandLine.open(), startCluster({ brokers: 4 })]);
});
after(async () => {
  await cluster?.stop();
  await cli?.close();
});

const words = (line: string): string[] => [...line.split(" "), "--bootstrap-server", cluster.bootstrapServers];
const out = (line: string): Promise<string> => cli.out(...words(line));
const json = async (line: string) => JSON.parse(await out(`${line} --json`));
const fourth = async (): Promise<BrokerReport | undefined> => (await json("broker list"))[3];

test("a throttled move can be shown, repeated with another rate and freed", async () => {
  await out("topic create orders:1:2");
  await out("topic reassign orders --replicas 0=1,2");
  for (let i = 0; i < 3; i++) assert.equal((await cli.run(words("produce orders"), VALUE)).code, 0);
  await out("topic reassign orders --brokers 1,4 --throttle 1kB --no-wait");
  assert.match(await out("broker moves"), /^orders-0 +4 +2 +\d+ kB\n\nThrottled topics: orders\n.*\n +1 +1\.0 kB\/s/m);
  await out("topic reassign orders --cancel --dry-run");
  assert.deepEqual(await json("topic reassign orders --throttle 1kB"), { topic: "orders", throttle: 1024 });
  assert.deepEqual((await json("topic reassign orders --brokers 1,4 --throttle 10MB")).moved[0].after, [1, 4]);
  assert.deepEqual(await json("broker moves"), { moves: [], throttledTopics: [], rates: [] });
});

test("a dry run and a cancelled drain leave the broker as it was", async () => {
  assert.match(await out("broker drain 4 --dry-run"), /^orders-0: 1, 4 → 1, [23]$/m);
  assert.equal((await fourth())?.state, "running");
  assert.equal((await json("broker drain 4 --throttle 1kB --no-wait")).cordoned, true);
  await out("broker drain 4 --cancel");
  assert.equal((await fourth())?.state, "running");
  assert.deepEqual((await json("broker moves")).throttledTopics, []);
  assert.match((await cli.run(words("broker unregister 4"))).stderr, /Broker 4 still has \d+ replica/);
});

test("a drained broker gets no new replicas, and leaves without losing a record", async () => {
  assert.match(await out("broker drain 4 --throttle 10MB"), /^Broker 4 has no replicas/);
  await out("topic create later:8:3");
  await out("broker balance");
  assert.equal((await fourth())?.replicas, 0);
  await cluster.broker(4).stop();
  await until("broker 4 is down", 30_000, async () => (await fourth())?.state === "down");
  assert.match((await cli.run(words("broker balance"))).stderr, /Broker 4 does not respond.*\n.*Add --force/);
  assert.match(await out("broker unregister 4"), /^Unregistered broker 4/);
  assert.equal(await fourth(), undefined);
  assert.equal(await out("consume orders --from-beginning --max-messages 3"), `${VALUE}\n`.repeat(3));
});
