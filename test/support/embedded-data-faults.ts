import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { type Damage, Holdfast } from "../../src/index.ts";

const BROKERS = [1, 2, 3];
const topic = "orders";

export function restartAll(cluster: Holdfast): Promise<unknown> {
  return Promise.all(BROKERS.map((id) => cluster.broker(id).restart()));
}

export async function valuesOf(cluster: Holdfast, name = topic): Promise<(string | null)[]> {
  await cluster.waitFor("isr", { topic: name }, 30_000);
  return (await cluster.records(name)).map((record) => record.text());
}

/** Produces each value in its own batch. */
export async function produceEach(cluster: Holdfast, values: readonly string[], name = topic): Promise<void> {
  for (const value of values) await cluster.produce(name, [value]);
}

/** Declares the tests of `corrupt` and `powerLoss` that must pass in both modes. */
export function dataFaultTests(mode: "in-process" | "processes"): void {
  describe(`faults that damage data (${mode})`, () => {
    test("with fsync, no acknowledged record is lost when all brokers lose power during writes", async () => {
      const properties = { "holdfast.ack.after": "fsync" };
      await using cluster = await Holdfast.start({ mode, topics: ["orders:1:3"], properties });
      const acknowledged = Array.from({ length: 20 }, (_, index) => `record ${index}`);
      await produceEach(cluster, acknowledged);
      const inFlight = cluster.produce(topic, ["in flight"]).then(
        () => acknowledged.push("in flight"),
        () => undefined,
      );
      const losses = await cluster.powerLoss();
      assert.deepEqual(
        losses.map(({ broker }) => [broker, cluster.broker(broker).isUp]),
        BROKERS.map((id) => [id, false]),
      );
      await restartAll(cluster);
      await inFlight;
      assert.deepEqual((await valuesOf(cluster)).slice(0, acknowledged.length), acknowledged);
    });

    test("without fsync, acknowledged records survive the power loss of one broker, but not of all", async () => {
      await using cluster = await Holdfast.start({ mode, topics: ["orders:1:3"] });
      const large = "x".repeat(10_000);
      await produceEach(cluster, ["first", large]);
      const leader = await cluster.leader(topic);
      await leader.pause();
      assert.ok((await leader.powerLoss()).discardedBytes > large.length);
      await assert.rejects(cluster.snapshot(), { code: "NOT_READY", message: /is down after a power loss/ });
      assert.deepEqual(await leader.powerLoss(), { broker: leader.id, discardedFiles: 0, discardedBytes: 0 });
      await leader.restart();
      assert.deepEqual(await valuesOf(cluster), ["first", large]);

      await produceEach(cluster, ["last"]);
      await cluster.powerLoss();
      await restartAll(cluster);
      assert.ok(!(await valuesOf(cluster)).includes("last"));
    });

    test("each kind of damage is reported exactly, and costs no record", async () => {
      const expected: Record<Damage, [offsets: [number, number] | null, description: RegExp]> = {
        "flip-bit": [[1, 1], /^Flipped the lowest bit of byte \d+ of .*0\.log, in the batch with offset 1\.$/],
        "cut-segment": [[1, 2], /^Cut .*0\.log from \d+ to \d+ bytes, which removed offsets 1 to 2\.$/],
        "remove-segment": [[0, 2], /^Removed .*\/remove-segment-0\/0+\.log, with offsets 0 to 2\.$/],
        "remove-folder": [[0, 2], /^Removed the folder .*\/remove-folder-0, with offsets 0 to 2\.$/],
        "garble-index": [null, /^Overwrote .*0\.index with \d+ bytes of garbage\.$/],
      };
      const damages = Object.keys(expected) as Damage[];
      await using cluster = await Holdfast.start({ mode, topics: damages.map((name) => `${name}:1:3`) });
      for (const damage of damages) await produceEach(cluster, ["a", "b", "c"], damage);
      const broker = cluster.broker(1);
      await assert.rejects(broker.corrupt({ damage: "flip-bit", topic: "flip-bit", offset: 3 }), {
        code: "INVALID_ARGUMENT",
        message:
          "Broker 1's replica of flip-bit-0 has no batch with offset 3. Its first offset is 0, and its last is 2.",
      });
      await assert.rejects(broker.corrupt({ damage: "flip-bit", topic: "flip-bit", partition: 1 }), {
        code: "INVALID_ARGUMENT",
        message: /^Broker 1 has no replica of flip-bit-1 on its disk\. It has cut-segment-0, /,
      });
      await assert.rejects(broker.corrupt({ damage: "melt" as Damage, topic }), {
        code: "INVALID_ARGUMENT",
        message: /`damage` is "melt", but must be one of "flip-bit", /,
      });
      for (const damage of damages) {
        // The first damage hits a running broker.
        if (damage !== "flip-bit") await broker.stop();
        const offset = damage === "remove-folder" ? {} : { offset: 1 };
        const { offsets, description } = await broker.corrupt({ damage, topic: damage, ...offset });
        assert.deepEqual(offsets && [offsets.first, offsets.last], expected[damage][0], damage);
        assert.match(description, expected[damage][1]);
      }
      await broker.corrupt({ damage: "flip-bit", topic: "__cluster_metadata" });
      await broker.restart();
      for (const damage of damages) assert.deepEqual(await valuesOf(cluster, damage), ["a", "b", "c"], damage);
    });
  });
}
