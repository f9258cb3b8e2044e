import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { GroupReader } from "../../src/admin/groups/group-reader.ts";
import { coordinatorOf } from "../../src/admin/groups/groups.ts";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { ASSIGNORS } from "../../src/core/client/assignors.ts";
import { until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import type { Running } from "../support/main-process.ts";
import { WAIT_MS } from "../support/records.ts";
import { EXIT_CODE_AFTER_SIGNAL } from "../support/windows.ts";

// Tests the offsets and lags that commands report, and the changes that they notice while running:
// transactions, new partitions and recreated topics.

let cli: CommandLine;
let cluster: Running;
let servers = "";
let admin: Admin;

before(async () => {
  cli = await CommandLine.open();
  cluster = cli.start(["up", "--any-port", "--no-console", "--json"]);
  const [ready] = await cluster.lines(1);
  servers = (JSON.parse(ready) as { bootstrapServers: string }).bootstrapServers;
  admin = await Admin.connect(servers);
});
after(async () => {
  admin?.close();
  cluster?.child.kill("SIGTERM");
  await cluster?.ended;
  await cli?.close();
});

/** Writes each value in its own transaction. A transaction marker follows each record. */
async function transact(topic: string, partition: number, values: readonly string[], committed = true): Promise<void> {
  const ports = await recordPorts();
  for (const value of values) {
    const transaction = new ProducerTransaction(admin, `writer-of-${topic}`);
    const sender = new RecordSender(admin, topic, ports, 0, { transaction });
    await sender.open();
    await sender.sendTo(partition, [{ key: null, value: new TextEncoder().encode(value) }]);
    await transaction.end(committed);
  }
}

interface DescribedGroup {
  readonly offsets: readonly {
    readonly committed: number | null;
    readonly end: number;
    readonly lag: number | null;
    readonly memberIds: readonly string[];
  }[];
}

async function describe(group: string): Promise<DescribedGroup> {
  const [described] = JSON.parse(await cli.out("group", "describe", group, "--json")) as DescribedGroup[];
  return described;
}

function numberedValues(name: string, from: number, to: number): string[] {
  return Array.from({ length: to - from }, (_, index) => `${name} ${from + index}`);
}

test("`consume --last` prints the newest records, even if transaction markers and aborted records occupy many offsets", async () => {
  await cli.out("topic", "create", "sales:2:3");
  await cli.out("produce", "sales", "--partition", "0", ...numberedValues("old", 0, 12));
  await transact("sales", 1, numberedValues("new", 0, 8));
  assert.equal(await cli.out("consume", "sales", "--last", "6"), `${numberedValues("new", 2, 8).join("\n")}\n`);
  await transact("sales", 1, numberedValues("aborted", 0, 8), false);
  const committed = ["consume", "sales", "--isolation", "read_committed", "--last"];
  assert.equal(await cli.out(...committed, "6"), `${numberedValues("new", 2, 8).join("\n")}\n`);
  const all = [...numberedValues("old", 0, 12), ...numberedValues("new", 0, 8)];
  assert.equal(await cli.out(...committed, "50"), `${all.join("\n")}\n`);
});

test("a group that has read everything has no lag, even if the partition ends with a transaction marker", async () => {
  await cli.out("topic", "create", "stock:1:3");
  await transact("stock", 0, ["a", "b"]);
  for (const isolation of ["read_uncommitted", "read_committed"]) {
    const read = ["consume", "stock", "--group", isolation, "--from-beginning", "--isolation", isolation];
    assert.equal(await cli.out(...read, "--max-messages", "1"), "a\n");
    assert.equal((await describe(isolation)).offsets[0].committed, 2, "after the marker of the record that it read");
    assert.equal(await cli.out(...read), "b\n");
    const [{ committed, end, lag }] = (await describe(isolation)).offsets;
    assert.deepEqual([committed, end, lag], [4, 4, 0]);
  }
});

test("partitions added to a topic later are read from their first record, with and without a group", async () => {
  await cli.out("topic", "create", "growing:1:3");
  const readers = [cli.start(["consume", "growing", "-f"]), cli.start(["consume", "growing", "--group", "growers"])];
  let isReading = false;
  const reading = Promise.all(readers.map((each) => each.lines(1))).then(() => {
    isReading = true;
  });
  while (!isReading) await cli.out("produce", "growing", "first");
  await reading;
  await cli.out("topic", "alter", "growing", "--partitions", "3");
  await cli.out("produce", "growing", "--partition", "1", "in the second");
  await cli.out("produce", "growing", "--partition", "2", "in the third");
  for (const reader of readers) {
    let found: string[] = [];
    while (!(found.includes("in the second") && found.includes("in the third")))
      found = await reader.lines(found.length + 1);
    reader.child.kill("SIGTERM");
  }
  await Promise.all(readers.map(({ ended }) => ended));
});

test("a running producer uses partitions that are added to its topic", async () => {
  await cli.out("topic", "create", "wider:1:3");
  const sender = new RecordSender(admin, "wider", await recordPorts(), 0, { metadataRefreshMs: 0 });
  await sender.open();
  assert.equal(sender.partitionCount, 1);
  await cli.out("topic", "alter", "wider", "--partitions", "2");
  await until("a record is written to the new partition", WAIT_MS, async () => {
    const sent = await sender.send([{ key: null, value: Uint8Array.of(65) }]);
    return sent.some(({ partition }) => partition === 1);
  });
});

test("members of a group keep reading after their coordinator is killed, even if the group must rebalance", async () => {
  await cli.out("topic", "create", "moved:2:3");
  const member = ["consume", "moved", "--group", "movers", "--from-beginning", "-f"];
  const first = cli.start(member);
  await cli.out("produce", "moved", "--partition", "0", "before");
  await first.lines(1);
  const { id } = await coordinatorOf(admin, "movers");
  await cli.out("fault", "kill", String(id));
  const second = cli.start(member);
  await until("both members have a partition", WAIT_MS, async () => {
    const { offsets } = await describe("movers");
    return new Set(offsets.flatMap(({ memberIds }) => memberIds)).size === 2;
  });
  await cli.out("produce", "moved", "--partition", "0", "after");
  await cli.out("produce", "moved", "--partition", "1", "after");
  const found = await Promise.all([first.lines(2), second.lines(1)]);
  assert.deepEqual(found, [["before", "after"], ["after"]]);
  for (const { child } of [first, second]) child.kill("SIGTERM");
  const ended = await Promise.all([first.ended, second.ended]);
  assert.deepEqual(
    ended.map(({ code }) => code),
    [EXIT_CODE_AFTER_SIGNAL, EXIT_CODE_AFTER_SIGNAL],
  );
  await cli.out("fault", "restart", String(id));
});

test("a deleted and recreated topic is read from its first record", async () => {
  await cli.out("topic", "create", "again:1:3");
  await cli.out("produce", "again", "old 1", "old 2");
  const reader = cli.start(["consume", "again", "--partition", "0", "--offset", "0", "-f"]);
  assert.deepEqual(await reader.lines(2), ["old 1", "old 2"]);
  await cli.out("topic", "delete", "again");
  await cli.out("topic", "create", "again:1:3");
  await cli.out("produce", "again", "new 1", "new 2", "new 3");
  assert.deepEqual((await reader.lines(5)).slice(2), ["new 1", "new 2", "new 3"]);
  reader.child.kill("SIGTERM");
  await reader.ended;
});

test("`group describe` names the client that reads a partition, even if the client id contains commas", async () => {
  await cli.out("topic", "create", "plans:1:3");
  const planner = await Admin.connect(servers, "planner,eu,1");
  const options = { fromBeginning: true, follow: true, assignors: ASSIGNORS };
  const reader = new GroupReader(planner, "planners", "plans", await recordPorts(), options);
  const reading = reader.read(() => true);
  try {
    await until("the partition has a reader", WAIT_MS, async () => {
      return (await describe("planners")).offsets.some(({ memberIds }) => memberIds.length === 1);
    });
    assert.match(await cli.out("group", "describe", "planners"), /^plans +0 .* planner,eu,1 \S*127\.0\.0\.1$/m);
  } finally {
    reader.stop();
    await reading;
    planner.close();
  }
});
