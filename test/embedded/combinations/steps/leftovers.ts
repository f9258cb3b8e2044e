import assert from "node:assert/strict";
import { CLIENT_KINDS, type ClientKind } from "../clients/library.ts";
import { PARTITIONS } from "../model.ts";
import { LEFTOVER_TOPIC, type World } from "../world.ts";
import { checkTopics } from "./namespaces.ts";
import { onlyIf, type StepKinds } from "./step.ts";

/** Makes even a client without records ask for its topic soon after the topic was removed. */
const EAGER = { "metadata.max.age.ms": "300" };
const KINDS: Readonly<Record<string, ClientKind>> = {
  "leftover-producer": { ...CLIENT_KINDS.idempotent, config: () => ({ ...EAGER, "enable.idempotence": "false" }) },
  "leftover-consumer": {
    ...CLIENT_KINDS.classic,
    config: (name) => ({ ...CLIENT_KINDS.classic.config(name), ...EAGER, "allow.auto.create.topics": "true" }),
  },
};
const NAMES = Object.entries(KINDS).flatMap(([kind, { libraries }]) => libraries.map((each) => `${each}.${kind}`));

/** Creates the topic, as each test would, and uses it with a client that is never closed. */
async function leaveClient(world: World, name: string): Promise<void> {
  const { namespace, model } = world;
  const kind = KINDS[name.split(".")[1]];
  const topic = await namespace.createTopic({ name: LEFTOVER_TOPIC, partitions: PARTITIONS });
  model.stored.hasLeftoverTopic = true;
  assert.deepEqual(await namespace.records(topic), []);
  const isNew = !world.isConnected(name);
  if (isNew) await world.connect(name, kind, topic);
  if (kind.role === "consumer") {
    // A consumer connects in the background. One that first arrives after a reset is not left over.
    if (isNew)
      await world.eventually(async () => void (await world.cluster.waitFor("group", { group: name, members: 1 })));
    return;
  }
  const values = Array.from({ length: PARTITIONS }, (_, partition) => `left-${partition}`);
  await world.client(name).send(values);
  // A producer that is not idempotent may write a record twice.
  assert.deepEqual([...new Set((await namespace.records(topic)).map((record) => record.text()))], values);
}

/** Steps in which a test leaves a client running, and a later test must find the client's topic gone. */
export const LEFTOVER_STEPS: StepKinds = {
  leftover: {
    weight: 12,
    variants: ({ outage, stored }) => onlyIf(outage === null, stored.hasLeftoverTopic ? ["reset"] : NAMES),
    async run(world, variant) {
      const { namespace, model } = world;
      await checkTopics(world);
      if (variant === "reset") {
        await namespace.reset();
        Object.assign(model.stored, { namespaceTopics: [], hasLeftoverTopic: false });
      } else await leaveClient(world, variant);
      await checkTopics(world);
    },
  },
};
