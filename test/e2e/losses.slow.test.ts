import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import type { Running } from "../support/main-process.ts";

// Tests the operations that may lose acknowledged records. Either the command must warn beforehand,
// or the cluster's health must report the loss afterwards.

let cli: CommandLine;
let cluster: Running;

before(async () => {
  cli = await CommandLine.open();
  cluster = cli.start(["up", "--any-port", "--no-console", "--json"]);
  await cluster.lines(1);
});
after(async () => {
  cluster?.child.kill("SIGTERM");
  await cluster?.ended;
  await cli?.close();
});

interface Partition {
  readonly leader: number | null;
  readonly replicas: readonly [number, number];
  readonly isr: readonly number[];
  readonly offlineReplicas: readonly number[];
}

async function partition(): Promise<Partition> {
  const [topic] = JSON.parse(await cli.out("topic", "describe", "late", "--json")) as { partitions: Partition[] }[];
  return topic.partitions[0];
}

test("electing an out-of-sync replica requires confirmation and does not prevent a later preferred leader election", async () => {
  const elect = ["topic", "elect", "late"];
  await cli.out("topic", "create", "late:1:2", "--config", "min.insync.replicas=1");
  const [first, second] = (await partition()).replicas;
  assert.match(
    (await cli.run(elect)).stderr,
    /^Nothing to elect: all partitions of late have their preferred leader\.$/m,
  );
  await cli.run(["produce", "late"], "both have this\n");
  const third = 6 - first - second;
  await cli.out("topic", "create", "split:2:1");
  for (const lists of [[`0=${second},${first}`, `1=${first}`], [`1=${third},${first}`]])
    await cli.out("topic", "reassign", "split", ...lists.flatMap((each) => ["--replicas", each]));
  await cli.out("fault", "kill", String(second));
  await until("the second replica is out of sync", 60_000, async () => (await partition()).isr.length === 1);
  await until("the broker is fenced", 60_000, async () => /down/.test(await cli.out("broker", "list")));
  assert.match((await cli.run(["topic", "elect", "split"])).stderr, /elected for split-0\.\nNothing was changed/);
  assert.equal(await cli.out("topic", "elect", "split", "--force"), `Broker ${third} leads split-1.\n`);
  await cli.out("topic", "delete", "split");
  await cli.run(["produce", "late"], "one has this\n");
  await cli.out("fault", "kill", String(first));
  await cli.out("fault", "restart", String(second));
  await until("the second replica is back, and there is no leader", 60_000, async () => {
    const { leader, offlineReplicas } = await partition();
    return leader === null && !offlineReplicas.includes(second);
  });

  const preferred = await cli.run(elect);
  assert.equal(preferred.code, 1);
  assert.match(preferred.stderr, /the first replica, cannot lead: the partition has no leader/);
  const unconfirmed = await cli.run([...elect, "--unclean"]);
  assert.equal(unconfirmed.code, 2);
  const loss = `late-0: Broker ${second} becomes leader; its log ends at 1. Later records that only broker ${first} has are lost permanently`;
  assert.ok(unconfirmed.stderr.includes(loss), unconfirmed.stderr);
  assert.match(unconfirmed.stderr, /Use --yes/);
  assert.equal((await partition()).leader, null);

  const forced = JSON.parse(await cli.out(...elect, "--unclean", "--yes", "--json")) as unknown;
  assert.deepEqual(forced, [{ topic: "late", partition: 0, leader: second, election: "unclean" }]);
  await cli.out("fault", "restart", String(first));
  await until("both replicas are in sync", 60_000, async () => (await partition()).isr.length === 2);
  assert.equal(await cli.out(...elect), `Broker ${first} leads late-0.\n`);
  assert.equal(await cli.out("consume", "late", "--from-beginning", "--max-messages", "1"), "both have this\n");
  assert.equal((await cli.run([...elect, "--partition", "7"])).code, 1);
});

interface Health {
  readonly health: string;
  readonly healthy: boolean;
  readonly lost: readonly string[];
  readonly missingBrokers: readonly unknown[];
}

test("after the disk with the only replica is wiped, the cluster is unhealthy until the topic is deleted", async () => {
  const health = async (): Promise<Health> => JSON.parse(await cli.out("status", "--json")) as Health;
  await cli.out("topic", "create", "alone:1:1");
  await cli.out("topic", "create", "unused:1:1");
  await cli.run(["produce", "alone"], "my only copy\n");
  const [{ partitions }] = JSON.parse(await cli.out("topic", "describe", "alone", "--json")) as {
    partitions: Partition[];
  }[];
  await cli.out("fault", "wipe", String(partitions[0].leader));
  await cli.out("fault", "restart", String(partitions[0].leader));
  await until("the broker is back", 60_000, async () => (await health()).missingBrokers.length === 0);
  // The broker's empty replicas can become leaders only in an unclean election, after the broker
  // has reported their directories.
  for (const topic of ["alone", "unused"])
    await until(`${topic} has a leader`, 60_000, async () => {
      return (await cli.run(["topic", "elect", topic, "--unclean", "--yes"])).code === 0;
    });
  await until("all brokers are up and all partitions have leaders", 60_000, async () =>
    /All 3 brokers are up/.test((await health()).health),
  );
  const { health: text, healthy, lost } = await health();
  assert.match(
    text,
    /^Acknowledged records of alone-0 are lost: the disk holding the only complete replica was wiped\./,
  );
  assert.deepEqual([healthy, lost], [false, ["alone-0"]]);
  await cli.out("topic", "delete", "alone");
  assert.deepEqual((await health()).lost, []);
});
