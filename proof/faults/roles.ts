import { activeController, ledBy, placeReplicas } from "../replicas.ts";
import { untilWrites } from "../round.ts";
import type { Fault } from "./fault.ts";

/** A follower leads none of the clients' partitions, a leader some, and the active controller some too. */
export const ROLES = ["follower", "leader", "controller"] as const;
export type Role = (typeof ROLES)[number];

/** Returns a fault whose victim has this role. */
export function onRole(fault: Fault, role: Role): Fault {
  return {
    ...fault,
    name: `${fault.name}@${role}`,
    reach: "role",
    async inject(bed, _victim, random, out) {
      const [controller, ...others] = ledBy(await activeController(bed));
      const victim = role === "controller" ? controller : random.pick(others);
      if (role === "follower") {
        await placeReplicas(bed, (partition) => [...ledBy(partition + 1).filter((id) => id !== victim), victim]);
        await untilWrites(bed);
      }
      return { culprits: [victim], ...(await fault.inject(bed, victim, random, out)) };
    },
  };
}
