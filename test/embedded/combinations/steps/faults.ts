import type { Damage } from "../../../../src/cluster/faults/corruption.ts";
import type { BrokerHandle, Fault, FaultSpec, Holdfast } from "../../../../src/index.ts";
import { BROKERS, type Outage, PARTITIONS, visibleValues } from "../model.ts";
import { TOPIC, type World } from "../world.ts";
import { checkRecords } from "./checks.ts";
import { onlyIf, type StepKind, type StepKinds } from "./step.ts";

/** The only broker whose logs are damaged, so that one intact replica remains even during an outage. */
const DAMAGED_BROKER = 3;

/** Faults that clients must get through by retrying or waiting. */
const DISTURBANCES: Readonly<Record<string, FaultSpec>> = {
  errors: { type: "error", api: ["Produce", "Fetch"], error: "NOT_LEADER_OR_FOLLOWER", times: 2 },
  "topic-errors": { type: "error", api: ["Produce", "Fetch"], topic: TOPIC, error: "NOT_LEADER_OR_FOLLOWER", times: 2 },
  "topic-delays": { type: "delay", api: ["Produce", "Fetch", "OffsetCommit"], topic: TOPIC, ms: 30 },
  resets: { type: "reset", api: ["Produce", "Fetch", "EndTxn", "Heartbeat", "ConsumerGroupHeartbeat"], times: 1 },
  delays: { type: "delay", api: ["Produce", "JoinGroup", "OffsetCommit", "EndTxn"], ms: 30 },
};

/** Returns a step that takes one broker out of the cluster. */
function outage(
  weight: number,
  kind: Outage["kind"],
  begin: (broker: BrokerHandle, cluster: Holdfast) => Promise<unknown>,
): StepKind {
  return {
    weight,
    variants: (model) => onlyIf(model.outage === null, BROKERS),
    async run({ cluster, model, faults }, id) {
      const fault = await begin(cluster.broker(Number(id)), cluster);
      if (kind === "paused" || kind === "isolated") faults.push(fault as Fault);
      model.outage = { kind, broker: Number(id) };
    },
  };
}

/** Kills a broker. If it is the groups' coordinator, it first becomes a leader too. */
async function kill(broker: BrokerHandle, cluster: Holdfast): Promise<unknown> {
  const group = "any";
  if (broker !== (await cluster.coordinator({ group }))) return broker.kill();
  return cluster.killLeader(TOPIC, { coordinator: "kill", group });
}

async function waitUntilInSync({ cluster }: World): Promise<void> {
  for (let partition = 0; partition < PARTITIONS; partition++)
    await cluster.waitFor("isr", { topic: TOPIC, partition }, Number.POSITIVE_INFINITY);
}

/** Disturbances that are over when their step ends. Each is repeated until the group has a member. */
const INTERVENTIONS: Readonly<Record<string, (cluster: Holdfast, consumer: string) => Promise<unknown>>> = {
  rebalance: (cluster, consumer) => cluster.rebalance(consumer),
  expire: (cluster, consumer) => cluster.expireMember(consumer, consumer),
  async drop(cluster, consumer) {
    await using hold = await cluster.hold({ api: ["Heartbeat", "ConsumerGroupHeartbeat"], clientId: consumer });
    await (await hold.next()).drop();
  },
};

/** Steps that inject and heal faults. */
export const FAULT_STEPS: StepKinds = {
  kill: outage(3, "down", kill),
  stop: outage(1, "down", (broker) => broker.stop()),
  wipe: outage(1, "down", (broker) => broker.wipe()),
  "power-loss": outage(1, "powerless", (broker) => broker.powerLoss()),
  pause: outage(1, "paused", (broker) => broker.pause()),
  isolate: outage(2, "isolated", ({ id }, cluster) =>
    cluster.partition(
      [id],
      BROKERS.filter((other) => other !== id),
    ),
  ),
  restart: {
    weight: 1,
    variants: (model) => onlyIf(model.outage === null, BROKERS),
    async run(world, id) {
      await world.cluster.broker(Number(id)).restart();
      await waitUntilInSync(world);
    },
  },
  disturb: {
    weight: 2,
    variants: ({ isDisturbed, outage, consumers }) =>
      onlyIf(!isDisturbed, [
        ...Object.keys(DISTURBANCES),
        "slow-disk",
        ...onlyIf(outage === null && consumers.size > 0, Object.keys(INTERVENTIONS)),
      ]),
    async run(world, name) {
      const { cluster, model, faults } = world;
      if (name in INTERVENTIONS) {
        for (const consumer of model.consumers)
          await world.eventually(async () => void (await INTERVENTIONS[name](cluster, consumer)));
      } else if (name in DISTURBANCES) faults.push(await cluster.fault(DISTURBANCES[name]));
      else faults.push(await cluster.broker(1).slowDisk({ msPerWrite: 2 }));
      model.isDisturbed = true;
    },
  },
  corrupt: {
    weight: 1,
    variants: ({ outage, stored }) =>
      onlyIf(outage === null && visibleValues(stored).length > 0, ["flip-bit", "garble-index"]),
    async run(world, damage) {
      await waitUntilInSync(world);
      await checkRecords(world, world.cluster, world.model.stored);
      await world.cluster.broker(DAMAGED_BROKER).corrupt({ damage: damage as Damage, topic: TOPIC });
    },
  },
  heal: {
    weight: 8,
    variants: ({ outage, isDisturbed }) => onlyIf(outage !== null || isDisturbed, ["", "all"]),
    async run(world, way) {
      const { cluster, model, faults } = world;
      const active = faults.splice(0);
      if (way === "all") await cluster.healAll();
      else {
        for (const fault of active) await fault.heal();
        for (const id of BROKERS) if (!cluster.broker(id).isUp) await cluster.broker(id).restart();
        await waitUntilInSync(world);
      }
      model.outage = null;
      model.isDisturbed = false;
    },
  },
};
