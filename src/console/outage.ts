// Describes partitions that do not take writes, in the same words on every page.

import { type Ability, clientAbilities } from "../admin/health/abilities.ts";
import type { Status } from "./shapes.ts";
import { counted } from "./units.ts";

type Health = Pick<NonNullable<Status["status"]>, "offline" | "underMinIsr">;

/** Returns the headline for partitions that do not take writes, or null if there are none. */
export function outageHeadline({ offline, underMinIsr }: Health): string | null {
  const parts = [
    offline.length === 0
      ? ""
      : `${counted(offline.length, "partition")} ${offline.length === 1 ? "has" : "have"} no leader`,
    underMinIsr.length === 0
      ? ""
      : `${counted(underMinIsr.length, "partition")} ${underMinIsr.length === 1 ? "rejects" : "reject"} acks=all`,
  ];
  return parts.filter((part) => part !== "").join(", and ") || null;
}

/** Returns what clients can do. Silence proves nothing about them, unless no broker's process is running. */
export function abilitiesOf(report: Pick<Status, "status" | "processes">): Ability[] {
  if (report.status !== null) return clientAbilities(report.status);
  return areAllStopped(report)
    ? [{ works: "no", text: "Clients can neither read nor write." }]
    : [{ works: "unknown", text: "That is unknown, because the console cannot check the cluster." }];
}

export function areAllStopped({ processes }: Pick<Status, "processes">): boolean {
  return processes.length > 0 && processes.every(({ state }) => state !== "running");
}

/** Returns whether some clients cannot work. `status` is null if no broker responds. */
export function isOutage(status: Status["status"]): boolean {
  return (
    status === null || outageHeadline(status) !== null || clientAbilities(status).some(({ works }) => works === "no")
  );
}
