import assert from "node:assert/strict";
import { TRANSACTION_TIMEOUT_MINUTES } from "../clients/library.ts";
import { TOPIC } from "../world.ts";
import { readValues } from "./checks.ts";
import { onlyIf, type StepKinds } from "./step.ts";

const MINUTES = { minutes: 2 * TRANSACTION_TIMEOUT_MINUTES, days: 8 * 24 * 60 };
const VARIANTS = ["minutes alive", "minutes silent", "days alive", "days silent"];

/** Steps that skip time: enough minutes for transactions to time out, or enough days for records to expire. */
export const TIME_STEPS: StepKinds = {
  advance: {
    weight: 5,
    // A paused coordinator ends transactions only some time after it resumes.
    variants: ({ outage, stored }) =>
      onlyIf(outage?.kind !== "paused" || stored.records.every(({ openIn }) => openIn === null), VARIANTS),
    async run({ cluster, model, expiredBelow }, span, clients) {
      const minutes = MINUTES[span as keyof typeof MINUTES];
      const before = cluster.now();
      await cluster.advance({ minutes, clients: clients as "alive" | "silent" });
      assert.ok(cluster.now() >= before + minutes * 60_000, "The clocks were not advanced.");
      model.timeOutTransactions();
      if (span !== "days") return;
      model.expire();
      for (const [partition, before] of expiredBelow.entries()) {
        const { hw } = await cluster.waitFor("hw", { topic: TOPIC, partition, hw: 0 }, Number.POSITIVE_INFINITY);
        expiredBelow[partition] = Math.max(before, hw);
      }
      if (model.isServing) assert.deepEqual(await readValues(cluster), [], "Records outlived their retention.");
    },
  },
};
