import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { writeBatch } from "../../src/sim/workload/records.ts";
import { makeTopic, startCluster, until, untilCoordinated, withAdmin } from "../support/cluster.ts";
import { KafkaTools } from "../support/java.ts";
import { kafkaJs } from "../support/kafkajs.ts";

// Tests every command of kafka-transactions.sh.

let cluster: LocalCluster;
let tools: KafkaTools;

before(async () => {
  tools = await KafkaTools.start();
  cluster = await startCluster({ properties: { "transaction.partition.verification.enable": "false" } });
});
after(async () => {
  tools.stop();
  await cluster.stop();
});

/** Runs the tool. Returns the rows of its table as lists of words. */
async function run(...args: string[]): Promise<string[][]> {
  const all = ["--bootstrap-server", cluster.bootstrapServers, ...args];
  const output = await tools.run("org.apache.kafka.tools.TransactionsCommand", all);
  const lines = output.split("\n").filter((line) => line.trim() !== "");
  return lines.map((line) => line.trim().split(/\s+/));
}

test("`list`, `describe` and `describe-producers` show an open transaction until `forceTerminateTransaction` ends it", async () => {
  await makeTopic(cluster, "orders:2:3");
  await withAdmin(cluster, (admin) => untilCoordinated(admin, "open"));
  const producer = kafkaJs(cluster.bootstrapServers).producer({
    transactionalId: "open",
    maxInFlightRequests: 1,
    idempotent: true,
  });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: "orders", messages: [{ partition: 1, value: "x" }] });

  const listed = (await run("list")).find(([id]) => id === "open");
  assert.equal(listed?.[3], "Ongoing");
  assert.equal(
    (await run("list", "--transactional-id-pattern", "op.n")).some(([id]) => id === "open"),
    true,
  );
  assert.equal(
    (await run("list", "--transactional-id-pattern", "o")).some(([id]) => id === "open"),
    false,
  );
  assert.equal(
    (await run("list", "--duration-filter", "3600000")).some(([id]) => id === "open"),
    false,
  );

  const [, described] = await run("describe", "--transactional-id", "open");
  assert.deepEqual([described[1], described[4], described.at(-1)], ["open", "Ongoing", "orders-1"]);
  const [, active] = await run("describe-producers", "--topic", "orders", "--partition", "1");
  assert.deepEqual([active[0], active.at(-1)], [described[2], "0"], "its first record is at offset 0");

  await run("forceTerminateTransaction", "--transactionalId", "open");
  await until(
    "the transaction is aborted",
    30_000,
    async () => (await run("describe", "--transactional-id", "open"))[1][4] !== "Ongoing",
  );
  await producer.disconnect();
});

test("`find-hanging` finds a transaction unknown to its coordinator, and `abort` ends it", async () => {
  await makeTopic(cluster, "hanging:1:3");
  await withAdmin(cluster, async (admin) => {
    const { topics } = await admin.metadata(["hanging"]);
    const leader = topics[0].partitions[0].leaderId;
    const link = await admin.broker(leader);
    const batch = {
      producerId: 4711,
      producerEpoch: 3,
      baseSequence: 0,
      timestamp: Date.now() - 3_600_000,
      values: ["x"],
    };
    const records = writeBatch({ ...batch, isTransactional: true });
    const topicData = [{ name: "hanging", partitionData: [{ index: 0, records }] }];
    const request = { transactionalId: "nobody", acks: -1, timeoutMs: 5_000, topicData };
    const { responses } = await link.call(Apis.Produce, request, 10_000, 11);
    assert.equal(responses[0].partitionResponses[0].errorCode, 0);
    const found = await run("find-hanging", "--broker-id", String(leader), "--max-transaction-timeout", "1");
    assert.deepEqual(found[1].slice(0, 4), ["hanging", "0", "4711", "3"]);
    await run("abort", "--topic", "hanging", "--partition", "0", "--start-offset", "0");
    const after = await run("describe-producers", "--topic", "hanging", "--partition", "0");
    assert.equal(after[1].at(-1), "None");
  });
});
