import type { Admin } from "../admin.ts";
import { failureIncidents, fetchApplicationReports } from "./failed-requests.ts";
import { groupIncident, type Suspect, standsStill } from "./group-incidents.ts";
import { type ApplicationReport, worstFirst } from "./incident.ts";
import { findStuckGroups } from "./stuck-groups.ts";

/**
 * Returns the applications that are in trouble, as far as this user may describe them. `observed` has the groups
 * that the caller itself has seen stand still.
 */
export async function reportApplications(admin: Admin, observed: readonly Suspect[] = []): Promise<ApplicationReport> {
  const byBroker = await fetchApplicationReports(admin);
  const reports = [...byBroker.values()];
  const failures = failureIncidents(reports, admin.runtime.wallMs());
  const areWatched = reports.every((each) => each?.omitsGroups === false);
  // Coordinators know a group's rhythm better, but they watch only committed offsets, and no share groups.
  const unwatched = observed.filter(
    ({ partitions }) => !areWatched || partitions.some((each) => each.committed < 0 || "unfinished" in each),
  );
  const verdicts = reports.flatMap((each) => each?.groups ?? []);
  const certain = verdicts.flatMap((each) => (standsStill(each) ? [] : groupIncident(each, admin.runtime.wallMs())));
  const judged = new Set(certain.map(({ id }) => id));
  const suspects = [
    ...unwatched.filter(({ groupId }) => !judged.has(`group ${groupId}`)),
    ...verdicts.filter(standsStill),
  ];
  const stuck = await findStuckGroups(admin, suspects);
  const silent = [...byBroker].flatMap(([id, report]) => (report === null ? id : []));
  const subject = silent.length === 1 ? `Broker ${silent} does` : `Brokers ${silent.join(", ")} do`;
  return {
    // A failing request may be the reason why a group is stuck.
    incidents: worstFirst([...failures, ...certain, ...stuck.incidents]),
    unchecked: [
      ...(silent.length === 0 ? [] : [`${subject} not report on applications.`]),
      ...(reports.some((each) => each?.omitsGroups) ? ["Too many groups are running to watch them all."] : []),
      ...stuck.unchecked,
    ],
  };
}
