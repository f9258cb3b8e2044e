import assert from "node:assert/strict";
import type { Holdfast } from "../../../../src/index.ts";
import { type StoredState, visibleValues } from "../model.ts";
import { TOPIC, type World } from "../world.ts";
import { onlyIf, type StepKinds } from "./step.ts";

export async function readValues(cluster: Pick<Holdfast, "records">): Promise<string[]> {
  return (await cluster.records(TOPIC)).map((record) => record.text() ?? "");
}

/** Waits until the topic has exactly the records of `stored`. The markers of a transaction follow its commit. */
export function checkRecords(world: World, cluster: Pick<Holdfast, "records">, stored: StoredState): Promise<void> {
  const expired = new Set(stored.records.filter(({ isExpired }) => isExpired).map(({ value }) => value));
  return world.eventually(async () => {
    const unexpired = (await readValues(cluster)).filter((value) => !expired.has(value));
    assert.deepEqual(unexpired, visibleValues(stored));
  });
}

/** Returns the values that librdkafka may skip after a restore, because it caches the log start offset. */
async function belowEarlierLogStart({ cluster, expiredBelow }: World): Promise<(string | null)[]> {
  if (expiredBelow.every((offset) => offset === 0)) return [];
  const records = await cluster.records(TOPIC);
  return records.filter(({ partition, offset }) => offset < expiredBelow[partition]).map((record) => record.text());
}

async function checkConsumer(world: World, name: string): Promise<void> {
  const { model, problems } = world;
  const received = world.received.get(name) as Set<string>;
  const skippable = name.startsWith("librdkafka.") ? await belowEarlierLogStart(world) : [];
  await world.eventually(() => {
    const missing = model.owedValues().filter((value) => !received.has(value) && !skippable.includes(value));
    assert.ok(missing.length === 0, `${name} has not received ${missing}. Last error: ${problems.get(name) ?? "none"}`);
  });
  // kafkajs overlooks an aborted transaction that encloses another one, on Apache Kafka too.
  const isExcused = (value: string) => name.startsWith("kafkajs.") && model.enclosing.has(value);
  const uncommitted = [...received].filter((value) => !model.committed.has(value) && !isExcused(value));
  assert.ok(uncommitted.length === 0, `${name} received ${uncommitted}, which no producer committed.`);
}

/** Steps that compare the cluster and its consumers with the model. */
export const CHECK_STEPS: StepKinds = {
  check: {
    weight: 6,
    variants: ({ isServing }) => onlyIf(isServing),
    async run(world) {
      await checkRecords(world, world.cluster, world.model.stored);
      await checkRecords(world, world.connected, world.model.stored);
      for (const name of world.model.consumers) await checkConsumer(world, name);
    },
  },
};
