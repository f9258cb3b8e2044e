import type { ApplicationIncident } from "../../admin/applications/incident.ts";
import { clientAbilities } from "../../admin/health/abilities.ts";
import { describeIncident, findIncidents } from "../../admin/health/incidents.ts";
import { beyondSummary, mergeBrokers } from "../../admin/health/summary.ts";
import type { ClusterStatus } from "../../admin/reports.ts";
import { counted } from "../../core/base/text.ts";
import { durationText } from "../../core/server/health/findings.ts";

/**
 * Returns the first lines of `status`: each cause with its effects, what clients can do, and the next steps.
 * `remedy` replaces the advice for missing brokers, and `notes` come before the lesser findings.
 */
export function healthLines(status: ClusterStatus, remedy: string | null, notes: readonly string[]): string[] {
  const incidents = findIncidents(status.findings);
  const hasEffects = incidents.some(({ effects }) => effects.length > 0);
  const grouped = incidents.flatMap(({ causes, effects }) => [
    mergeBrokers(causes).join(" "),
    ...effects.map(({ message }) => `  ${message}`),
  ]);
  const others = beyondSummary(status.findings).filter(({ level }) => !hasEffects || level !== "problem");
  const advised = incidents.filter(({ causes }) => remedy === null || causes[0].cause !== "broker-missing");
  return [
    ...(hasEffects ? grouped : [status.health]),
    ...(status.healthy || status.partitions === 0
      ? []
      : [
          clientAbilities(status)
            .map(({ text }) => text)
            .join(" "),
        ]),
    ...(remedy === null ? [] : [remedy]),
    ...advised.map((each) => describeIncident(each).next),
    ...notes,
    ...others.map(({ level, cause, message }) => `${message} [${level}: ${cause}]`),
  ];
}

const MAX_INCIDENTS = 10;

/** Returns the lines of `status` about applications: whose traffic fails, since when, why, and what to do. */
export function applicationLines(incidents: readonly ApplicationIncident[], nowMs: number): string[] {
  const lines = incidents
    .slice(0, MAX_INCIDENTS)
    .flatMap(({ headline, since, cause, message, advice }) => [
      "",
      `${headline}. It began ${durationText(nowMs - since)} ago. [application: ${cause}]`,
      `  ${message}`,
      `  ${advice}`,
    ]);
  const more = incidents.length - MAX_INCIDENTS;
  return more > 0 ? [...lines, "", `--json lists ${counted(more, "more incident")}.`] : lines;
}
