import assert from "node:assert/strict";
import { CLIENT_KINDS, parseClientName } from "../clients/library.ts";
import { isTransactional, type Model, type ProducerState } from "../model.ts";
import { TOPIC } from "../world.ts";
import { onlyIf, type StepKinds } from "./step.ts";

const CLIENT_NAMES: readonly string[] = Object.entries(CLIENT_KINDS).flatMap(([kind, { libraries }]) =>
  libraries.map((library) => `${library}.${kind}`),
);

/** Returns the names of the producers that are in one of these states. */
export function producersIn(model: Model, ...states: ProducerState[]): string[] {
  return [...model.producers].filter(([, state]) => states.includes(state)).map(([name]) => name);
}

function mayConnect({ outage, isServing }: Model, name: string): boolean {
  // kafkajs gives up if the broker that it asks for a producer id is down.
  return parseClientName(name).library === "kafkajs" ? outage === null : isServing;
}

/** Steps that connect clients and write records. */
export const CLIENT_STEPS: StepKinds = {
  connect: {
    // Each sequence connects its clients at the start.
    weight: 0,
    variants: (model) =>
      CLIENT_NAMES.filter(
        (name) => mayConnect(model, name) && !model.producers.has(name) && !model.consumers.has(name),
      ),
    async run(world, name) {
      await world.connect(name);
      if (CLIENT_KINDS[parseClientName(name).kind].role === "producer") world.model.producers.set(name, "idle");
      else world.model.consumers.add(name);
    },
  },
  replace: {
    weight: 3,
    variants: (model) =>
      [...model.producers.keys(), ...model.consumers].filter(
        // A static member of the consumer protocol is rejected if its predecessor failed to leave.
        (name) => mayConnect(model, name) && !name.endsWith(".kip848-static"),
      ),
    async run(world, name) {
      await world.connect(name);
      if (!world.model.producers.has(name)) return;
      world.model.endTransaction(name, false);
      world.model.producers.set(name, "idle");
    },
  },
  write: {
    weight: 10,
    variants: (model) => onlyIf(model.isServing, producersIn(model, "idle")),
    async run(world, name) {
      const client = world.client(name);
      if (isTransactional(name)) await client.transact("begin");
      await client.send(world.model.write(name, "committed"));
      if (isTransactional(name)) await client.transact("commit");
    },
  },
  begin: {
    weight: 3,
    variants: (model) => onlyIf(model.isServing, producersIn(model, "idle").filter(isTransactional)),
    async run(world, name) {
      await world.client(name).transact("begin");
      await world.client(name).send(world.model.write(name, "open"));
      world.model.producers.set(name, "open");
    },
  },
  commit: {
    weight: 4,
    variants: (model) => onlyIf(model.isServing, producersIn(model, "open", "interrupted")),
    async run(world, name) {
      const { model } = world;
      if (model.producers.get(name) === "interrupted") {
        await assert.rejects(world.client(name).transact("commit"), "An aborted transaction was committed.");
        model.producers.set(name, "spent");
        return;
      }
      model.endTransaction(name, true);
      await world.client(name).transact("commit");
      model.producers.set(name, "idle");
    },
  },
  abort: {
    weight: 2,
    variants: (model) => onlyIf(model.isServing, producersIn(model, "open")),
    async run(world, name) {
      await world.client(name).transact("abort");
      world.model.endTransaction(name, false);
      world.model.producers.set(name, "idle");
    },
  },
  produce: {
    weight: 3,
    variants: ({ isServing }) => onlyIf(isServing, ["", "commit", "abort", "connected"]),
    async run({ cluster, connected, model }, ending) {
      const values = model.write("api", ending === "abort" ? "aborted" : "committed");
      const records = values.map((value, partition) => ({ value, partition }));
      const options = ending === "commit" || ending === "abort" ? ({ transaction: ending } as const) : {};
      await (ending === "connected" ? connected : cluster).produce(TOPIC, records, options);
    },
  },
};
