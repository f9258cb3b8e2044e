import { type Admin, findController } from "../../src/admin/admin.ts";
import { coordinatorOf } from "../../src/admin/groups/groups.ts";
import type { Library } from "../clients/libraries.ts";
import { ledBy } from "../replicas.ts";
import { BROKER_IDS, PATIENCE_MS, type Testbed } from "../testbed.ts";
import { BROKER_DOWN, CLUSTER_DOWN } from "../watch/signs.ts";
import type { Fault, Injection } from "./fault.ts";

/** Returns the injection of a fault that has ended the processes of `ids`. */
export function downUntilHealed(bed: Testbed, ids: readonly number[], effect: string): Injection {
  return { effect, out: ids, heal: () => Promise.all(ids.map((id) => bed.broker(id).start())) };
}

async function kill(bed: Testbed, ids: readonly number[]): Promise<Injection> {
  await Promise.all(ids.map((id) => bed.broker(id).kill()));
  return downUntilHealed(bed, ids, `killed broker ${ids.join(" and ")}`);
}

/** Performs a controlled shutdown. Throws if the broker has to be killed instead. */
export async function stopCleanly(bed: Testbed, id: number): Promise<void> {
  const broker = bed.broker(id);
  await broker.stop(PATIENCE_MS);
  if (broker.lastEnd === "SIGKILL") throw new Error(`Broker ${id} did not stop on SIGTERM.`);
}

function killRole(role: string, find: (admin: Admin, library: Library) => Promise<{ id: number | null }>): Fault {
  return {
    name: `kill-${role.replace(" ", "-")}`,
    description: `SIGKILL for the ${role}`,
    reach: "role",
    noticed: { during: BROKER_DOWN },
    async inject(bed, _victim, random) {
      const library = random.pick(bed.load.libraries);
      const holder = await bed.query(`a running ${role}`, async (admin) => {
        const { id } = await find(admin, library);
        return id !== null && bed.broker(id).state === "running" && id;
      });
      return kill(bed, [holder]);
    },
  };
}

export const POWER_LOSS: Fault = {
  name: "power-loss",
  description: "all brokers lose their unsynced data and die",
  noticed: { during: CLUSTER_DOWN },
  reach: "majority",
  needs: ["holdfast"],
  async inject(bed) {
    const losses = await bed.cluster.cutPower(BROKER_IDS);
    const bytes = losses.reduce((sum, { discardedBytes }) => sum + discardedBytes, 0);
    return downUntilHealed(bed, BROKER_IDS, `cut the power, which discarded ${bytes} bytes`);
  },
};

export const PROCESS_FAULTS: readonly Fault[] = [
  {
    name: "kill",
    description: "SIGKILL for a leader",
    noticed: { during: BROKER_DOWN },
    reach: "victim",
    inject: (bed, victim) => kill(bed, [victim]),
  },
  {
    name: "pause",
    description: "SIGSTOP for a leader",
    noticed: { during: BROKER_DOWN },
    reach: "victim",
    inject: async (bed, victim) => ({
      effect: `paused broker ${victim}`,
      out: [victim],
      heal: bed.broker(victim).pause(),
    }),
  },
  killRole("controller", findController),
  killRole("group coordinator", (admin, { groups }) => coordinatorOf(admin, groups[groups.length - 1])),
  killRole("transaction coordinator", (admin, { transactional }) => coordinatorOf(admin, transactional, "transaction")),
  {
    name: "kill-two",
    description: "SIGKILL for two brokers",
    noticed: { during: { status: ["no-controller", "broker-unreachable"], alerts: ["NoController", "BrokerDown"] } },
    reach: "majority",
    inject: (bed, victim) =>
      kill(
        bed,
        ledBy(victim)
          .filter((id) => bed.broker(id).isUp)
          .slice(0, 2),
      ),
  },
  {
    name: "kill-all",
    description: "SIGKILL for all brokers",
    noticed: { during: CLUSTER_DOWN },
    reach: "majority",
    inject: (bed) => kill(bed, BROKER_IDS),
  },
  POWER_LOSS,
];
