import assert from "node:assert/strict";
import { test } from "node:test";
import { Holdfast } from "../../src/index.ts";
import { isStrict, until } from "../support/cluster.ts";
import { javaClients } from "../support/java.ts";

// Only Holdfast can be restored, so this test always uses Holdfast, regardless of the suite's
// engine.

/** Timeout for starting a JVM on a busy machine, in ms. */
const WAIT_MS = 90_000;

test("Java clients keep working across a restore without losing acknowledged records", async () => {
  const start = await javaClients();
  await using cluster = await Holdfast.start({ topics: ["orders:1:3"], strict: isStrict });
  const empty = await cluster.snapshot();
  // The producer sends 100 records per second until it is stopped.
  const producer = start(["produce", cluster.bootstrapServers, "orders", "1", "1000000", "20", "none", "100"]);
  const consumer = start(["group", cluster.bootstrapServers, "orders", "readers"]);

  /**
   * Checks that both clients make progress, and that the log contains every acknowledged record
   * from the start of the log onwards.
   */
  async function assertProgress(): Promise<void> {
    const first = Number.parseInt((await cluster.waitFor("record", { topic: "orders" }, WAIT_MS)).text() ?? "", 10);
    const hasPassed = (records: readonly { sequence: number }[]) =>
      records.some(({ sequence }) => sequence > first + 10);
    await until(
      "both clients continue",
      WAIT_MS,
      async () => hasPassed(producer.acknowledged) && hasPassed(consumer.read),
    );
    const acknowledged = producer.acknowledged.map(({ sequence }) => sequence).filter((sequence) => sequence >= first);
    const stored = (await cluster.records("orders")).map((record) => Number.parseInt(record.text() ?? "", 10));
    assert.deepEqual(stored.slice(0, acknowledged.length), acknowledged);
  }

  try {
    await assertProgress();
    for (let round = 0; round < 2; round++) {
      // This election raises the leader epoch known to the clients above the snapshot's leader
      // epoch.
      await (await cluster.leader("orders")).kill();
      const { offset } = (await cluster.produce("orders", ["0 after the election"]))[0];
      await until(
        "the consumer reads from the new leader",
        WAIT_MS,
        async () => (consumer.read.at(-1)?.offset ?? 0) > offset,
      );
      await cluster.restore(empty);
      await assertProgress();
    }
    assert.deepEqual([...producer.complaints, ...consumer.complaints], []);
  } finally {
    producer.stop();
    consumer.stop();
  }
});
