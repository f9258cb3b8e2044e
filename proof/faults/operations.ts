import { join } from "node:path";
import { BrokerProcess } from "../../src/cluster/broker-process.ts";
import { ledBy, placeReplicas, spreadLeaders, untilInSync } from "../replicas.ts";
import { untilProgress } from "../round.ts";
import { BROKER_IDS, type Testbed } from "../testbed.ts";
import { BROKER_DOWN, type Signs } from "../watch/signs.ts";
import type { Fault, Injection } from "./fault.ts";
import { stopCleanly } from "./processes.ts";

/** An earlier build may be the active controller, and not report missing brokers in its metrics. */
const EARLIER_BROKER_DOWN: Signs = { ...BROKER_DOWN, alerts: ["BrokerDown"] };

/** Restarts each broker with the current build. The clients must make progress between the restarts. */
async function roll(bed: Testbed, first: number): Promise<Injection> {
  const [verb, signs] = bed.substitutes.size > 0 ? ["upgraded", EARLIER_BROKER_DOWN] : ["restarted", BROKER_DOWN];
  for (const id of ledBy(first)) {
    if (id !== first) await untilProgress(bed);
    await stopCleanly(bed, id);
    await bed.operator?.untilNoticed(signs, [id]);
    bed.substitutes.delete(id);
    await bed.broker(id).start();
    await untilInSync(bed);
  }
  return { effect: `${verb} broker ${ledBy(first).join(", then ")}`, out: [], culprits: BROKER_IDS };
}

function useEarlierBuild({ cluster, setup, substitutes }: Testbed): void {
  if (setup.earlierBuild === null) throw new Error("There is no build to upgrade from.");
  for (const id of BROKER_IDS) {
    const { plan, environment, command } = cluster.broker(id);
    const args = command.args.with(0, join(setup.earlierBuild, "bin", "holdfast.js"));
    const earlier = new BrokerProcess(plan, { ...command, args }, cluster.guardian);
    Object.assign(earlier.environment, environment);
    substitutes.set(id, earlier);
  }
}

export const ROLLING_UPGRADE: Fault = {
  name: "rolling-upgrade",
  description: "an earlier build creates the cluster, and each broker is upgraded in turn",
  noticed: { during: EARLIER_BROKER_DOWN },
  reach: "rolling",
  needs: ["holdfast", "earlier-build"],
  prepare: useEarlierBuild,
  inject: roll,
};

export const OPERATIONS: readonly Fault[] = [
  {
    name: "reassign",
    description: "all partitions move off a leader, and back",
    noticed: { healthyBecause: "moves are planned work" },
    reach: "victim",
    losesData: true,
    async inject(bed, victim) {
      await placeReplicas(bed, (partition) => ledBy(partition + 1).filter((id) => id !== victim));
      return { effect: `moved the replicas off broker ${victim}`, out: [victim], heal: () => spreadLeaders(bed) };
    },
  },
  {
    name: "rolling-restart",
    description: "each broker stops and starts in turn",
    noticed: { during: BROKER_DOWN },
    reach: "rolling",
    inject: roll,
  },
  ROLLING_UPGRADE,
];
