import { GROUP_CAUSES } from "../../core/server/applications/group-verdict.ts";
import { CAUSE_NAMES, CAUSES } from "../../core/server/health/findings.ts";
import type { HoldfastNode } from "../../core/server/node.ts";
import type { Exposition } from "./exposition.ts";

/** Adds the findings of the health model, on which the alerts are based. */
export function* exposeHealth({ health }: HoldfastNode, into: Exposition): Iterable<void> {
  if (health === null) return;
  const findings = [...health.findings(), ...health.clusterFindings()];
  yield;
  const groupCauses = health.groupCauses();
  findings.push(...health.applicationFindings(groupCauses));
  yield;
  into.family("holdfast_groups_in_trouble");
  for (const cause of GROUP_CAUSES) into.sample(groupCauses.filter((each) => each === cause).length, { cause });
  into.family("holdfast_health");
  for (const cause of CAUSE_NAMES) {
    const { level, alert } = CAUSES[cause];
    // A node cannot tell that there is no controller anywhere, so that alert counts the controllers.
    if (alert === null || cause === "no-controller") continue;
    const nodes = new Set(findings.filter((each) => each.cause === cause).map(({ node }) => node));
    into.sample(Number(nodes.delete(null)), { cause, level });
    for (const node of nodes) into.sample(1, { cause, level, node_id: String(node) });
  }
  const isHeld = findings.some(({ cause }) => cause === "retention-held");
  into.single("holdfast_retention_held", Number(isHeld));
  const backupAgeMs = health.backupAgeMs();
  into.single("holdfast_backup_age_seconds", backupAgeMs === null ? -1 : backupAgeMs / 1000);
  into.family("holdfast_backup_place_age_seconds");
  for (const { location: place, intervalMs, ageMs } of health.backupPlaces())
    into.sample(ageMs / 1000, { place, command: intervalMs > 0 ? "run" : "create" });
}
