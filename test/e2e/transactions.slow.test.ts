import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { after, before, test } from "node:test";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { writeBatch } from "../../src/sim/workload/records.ts";
import { makeTopic, startCluster, until, withAdmin } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { kafkaJs } from "../support/kafkajs.ts";
import { MAIN } from "../support/main-process.ts";

// Tests the transaction commands.

let cli: CommandLine;
let cluster: LocalCluster;

before(async () => {
  cli = await CommandLine.open();
  // The broker must accept a batch from a transaction that is unknown to the coordinator.
  cluster = await startCluster({ properties: { "transaction.partition.verification.enable": "false" } });
});
after(async () => {
  await cluster?.stop();
  await cli?.close();
});

function run(...args: string[]) {
  return cli.run([...args, "--bootstrap-server", cluster.bootstrapServers]);
}

async function out(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(...args);
  assert.equal(code, 0, `holdfast ${args.join(" ")}: ${stderr}`);
  return stdout;
}

async function json<T>(...args: string[]): Promise<T> {
  return JSON.parse(await out(...args, "--json")) as T;
}

interface Listed {
  readonly transactions: { transactionalId: string; state: string }[];
  readonly hanging: { topic: string; partition: number; startOffset: number; producerId: number }[];
  readonly unreportedPartitions: string[];
}

interface Described {
  readonly state: string;
  readonly partitions: unknown[];
}

/** Waits until all partitions have the transaction's marker. */
function untilEnded(id: string): Promise<void> {
  return until(`${id} has ended`, 30_000, async () => {
    const [{ state }] = await json<Described[]>("transaction", "describe", id);
    return state.startsWith("Complete");
  });
}

async function openTransaction(id: string, topic: string) {
  const producer = kafkaJs(cluster.bootstrapServers).producer({
    transactionalId: id,
    maxInFlightRequests: 1,
    idempotent: true,
  });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic, messages: [{ partition: 0, value: "x" }] });
  return { producer, transaction };
}

test("a regular transaction can be listed and described, whether open or ended, but cannot be aborted as a hanging one", async () => {
  await makeTopic(cluster, "orders:1:3");
  const { producer, transaction } = await openTransaction("billing", "orders");
  const listed = await json<Listed>("transaction", "list");
  assert.deepEqual(
    listed.transactions.map(({ transactionalId, state }) => [transactionalId, state]),
    [["billing", "Ongoing"]],
  );
  assert.deepEqual([listed.hanging, listed.unreportedPartitions], [[], []]);
  const [open] = await json<Described[]>("transaction", "describe", "billing");
  assert.deepEqual(open.partitions, [{ topic: "orders", partition: 0, startOffset: 0 }]);
  assert.match(await out("transaction", "describe", "billing"), /^billing: Ongoing, coordinator \d/);

  const rejected = await run("transaction", "abort", "orders:0@0");
  assert.equal(rejected.code, 1);
  assert.match(rejected.stderr, /orders:0@0 is not hanging: broker \d coordinates it for billing \(Ongoing\)/);
  await transaction.commit();
  await producer.disconnect();
  await untilEnded("billing");
  assert.deepEqual((await json<Described[]>("transaction", "describe", "billing"))[0].partitions, []);
  assert.match(await out("transaction", "list"), /^billing +CompleteCommit /m);
  const unknown = await run("transaction", "describe", "nobody");
  assert.equal(unknown.code, 1);
  assert.match(unknown.stderr, /No coordinator knows the transactional id nobody/);
});

test("`consume` skips aborted records and does not read past an open transaction", async () => {
  await makeTopic(cluster, "payments:1:3");
  const producers = ["a", "b"].map((id) =>
    kafkaJs(cluster.bootstrapServers).producer({ transactionalId: id, maxInFlightRequests: 1, idempotent: true }),
  );
  for (const producer of producers) await producer.connect();
  const send = (sender: Pick<(typeof producers)[0], "send">, value: string) =>
    sender.send({ topic: "payments", messages: [{ partition: 0, value }] });
  // Run two transactions at a time, so that aborted records are interleaved with committed ones.
  for (const round of ["1", "2"]) {
    const [kept, dropped] = [await producers[0].transaction(), await producers[1].transaction()];
    for (const part of ["first", "second"]) {
      await send(kept, `kept ${round} ${part}`);
      await send(dropped, `dropped ${round} ${part}`);
    }
    await dropped.abort();
    await kept.commit();
  }
  const last = await producers[1].transaction();
  await send(last, "kept by the producer that aborted before");
  await last.commit();
  await untilEnded("b");
  const open = await producers[0].transaction();
  await send(open, "open");
  await out("produce", "payments", "after it");

  const committed = [
    "kept 1 first",
    "kept 1 second",
    "kept 2 first",
    "kept 2 second",
    "kept by the producer that aborted before",
  ];
  const read = async (...args: string[]) => (await out("consume", "payments", ...args)).split("\n").slice(0, -1);
  assert.deepEqual(await read("--from-beginning"), committed);
  assert.deepEqual(await read("--from-beginning", "--group", "g"), committed);
  assert.deepEqual(await read("--last", "2"), committed.slice(-2));
  assert.deepEqual(await read("--from-beginning", "--contains", "e"), committed);
  assert.deepEqual(await read("--partition", "0", "--offset", "3"), committed.slice(2), "from within a transaction");
  assert.equal((await read("--from-beginning", "--isolation", "read_uncommitted")).length, 11, "all written records");
  await open.commit();
  await untilEnded("a");
  assert.deepEqual(await read("--from-beginning", "--group", "g"), ["open", "after it"]);
  for (const producer of producers) await producer.disconnect();
});

test("`produce --transactional-id` commits either all records of a run or none", async () => {
  await makeTopic(cluster, "ledger:3:3");
  const bootstrap = ["--bootstrap-server", cluster.bootstrapServers];
  const produce = ["produce", "ledger", "--transactional-id", "ledger", ...bootstrap];
  const read = async () => {
    await untilEnded("ledger");
    const isolated = ["--from-beginning", "--isolation", "read_committed"];
    return (await out("consume", "ledger", ...isolated)).split("\n").slice(0, -1).sort();
  };
  const whole = await cli.run([...produce, "--key-separator", ":"], "a:1\nb:2\nc:3\nd:4\n");
  assert.equal(whole.code, 0, whole.stderr);
  assert.match(whole.stderr, /4 records committed to ledger/);
  assert.deepEqual(await read(), ["1", "2", "3", "4"]);

  const rejected = await cli.run([...produce, "--input", "json"], '{"value":"half"}\n{"value":\n');
  assert.equal(rejected.code, 1);
  assert.match(
    rejected.stderr,
    /line 2: .*\n.*Transaction ledger was aborted, so read_committed consumers will skip all records from this run/,
  );
  assert.deepEqual(await read(), ["1", "2", "3", "4"]);

  const empty = await cli.run(produce);
  assert.equal(empty.code, 0, empty.stderr);

  // Windows has no signals.
  if (process.platform === "win32") return;
  // Standard input stays open, so only the signal ends the command.
  const child = spawn(process.execPath, [MAIN, ...produce, "--json"]);
  const ended = once(child, "close");
  let printed = "";
  child.stderr.on("data", (text: Buffer) => {
    printed += text.toString();
  });
  child.stdin.write("half\n");
  await once(child.stdout, "data");
  child.kill("SIGTERM");
  assert.deepEqual(await ended, [1, null], printed);
  assert.match(printed, /Stopped by SIGTERM\.\n.*Transaction ledger was aborted/);
  assert.deepEqual(await read(), ["1", "2", "3", "4"]);
  assert.equal(
    (await out("consume", "ledger", "--from-beginning", "--isolation", "read_uncommitted")).match(/half/g)?.length,
    2,
    "both were written",
  );
});

test("a transaction unknown to its coordinator is listed as hanging and can be aborted", async () => {
  await makeTopic(cluster, "hanging:1:3");
  await withAdmin(cluster, async (admin) => {
    const { topics } = await admin.metadata(["hanging"]);
    const link = await admin.broker(topics[0].partitions[0].leaderId);
    const producer = { producerId: 4711, producerEpoch: 3, baseSequence: 0, isTransactional: true };
    const records = writeBatch({ ...producer, timestamp: Date.now() - 3_600_000, values: ["x"] });
    const topicData = [{ name: "hanging", partitionData: [{ index: 0, records }] }];
    const request = { transactionalId: "nobody", acks: -1, timeoutMs: 5_000, topicData };
    const { responses } = await link.call(Apis.Produce, request, 10_000, 11);
    assert.equal(responses[0].partitionResponses[0].errorCode, 0);
  });
  const { hanging } = await json<Listed>("transaction", "list");
  assert.deepEqual(
    hanging.map(({ topic, partition, startOffset, producerId }) => [topic, partition, startOffset, producerId]),
    [["hanging", 0, 0, 4711]],
  );
  assert.match(await out("transaction", "list"), /^hanging:0@0 +4711 /m);
  assert.match(await out("transaction", "abort", "hanging:0@0"), /Aborted the transaction of producer 4711/);
  assert.deepEqual((await json<Listed>("transaction", "list")).hanging, []);
  for (const [place, message] of [
    ["hanging:0@0", /No open transaction starts at hanging:0@0/],
    ["hanging:7@0", /hanging has no partition 7; its last partition is 0/],
    ["nothing:0@0", /Topic nothing does not exist/],
  ] as const) {
    const { code, stderr } = await run("transaction", "abort", place);
    assert.equal(code, 1);
    assert.match(stderr, message);
  }
});

test("a transaction still commits after `fault kill --coordinator-of` kills its coordinator", async () => {
  const up = cli.start(["up", "--any-port", "--no-console", "--json", "--topic", "payments:1:3"]);
  try {
    const [ready] = await up.lines(1);
    const servers = (JSON.parse(ready) as { bootstrapServers: string }).bootstrapServers;
    const produce = ["produce", "payments", "--transactional-id", "billing", "--json", "--bootstrap-server", servers];
    const child = spawn(process.execPath, [MAIN, ...produce], { stdio: ["pipe", "pipe", "inherit"] });
    const ended = once(child, "close");
    child.stdin.write("first\n");
    await once(child.stdout, "data");
    const [{ coordinator }] = JSON.parse(await cli.out("transaction", "describe", "billing", "--json"));
    const killed = JSON.parse(await cli.out("fault", "kill", "--coordinator-of", "billing", "--json"));
    assert.deepEqual([killed.broker, killed.state], [coordinator, "killed"]);
    child.stdin.end("second\n");
    assert.deepEqual(await ended, [0, null]);
    await until("both records are committed", 30_000, async () => {
      const read = await cli.out("consume", "payments", "--from-beginning", "--isolation", "read_committed");
      return read === "first\nsecond\n";
    });
  } finally {
    up.child.kill("SIGTERM");
    await up.ended;
  }
});
