import { nameOf } from "../../core/base/topic-partition.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import { damageOf, damageText, fetchHealth } from "../broker-health.ts";
import type { Move } from "./plan.ts";

/**
 * Throws a `Failure` if a move only removes replicas, and all remaining ones are known to be damaged. Such a
 * move may complete at once, and delete the last intact copy. A move that adds a replica waits for the repair.
 */
export async function requireIntactRemainder(admin: Admin, moves: readonly Move[]): Promise<void> {
  const shrinking = moves.filter(
    ({ before, after }) => after.length < before.length && after.every((id) => before.includes(id)),
  );
  const reports = await fetchHealth(admin, [...new Set(shrinking.flatMap(({ after }) => after))], []);
  const damage = new Map<string, string>();
  for (const [broker, health] of reports)
    for (const replica of typeof health === "number" ? [] : health.replicas)
      damage.set(`${broker} ${nameOf(replica)}`, damageText(damageOf(replica)));
  for (const move of shrinking) {
    const [first, ...others] = move.after.map((broker) => damage.get(`${broker} ${nameOf(move)}`));
    if (!first || !others.every(Boolean)) continue;
    throw new Failure(
      `Nothing was moved, because ${nameOf(move)} would keep only damaged replicas. On broker ${move.after[0]}, ${first}.`,
      "Start the other replicas' brokers, so that it is repaired. If they are gone, run `holdfast recover` first.",
    );
  }
}
