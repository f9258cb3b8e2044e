import { METRIC_SECTIONS } from "../../runtime/metrics/catalogue.ts";

/** Returns the tables of docs/metrics.md. */
export function metricList(): string {
  const sections = Object.entries(METRIC_SECTIONS).map(([title, metrics]) => {
    const rows = Object.entries(metrics).map(
      ([name, { type, labels, help }]) =>
        `| \`${name}\` | ${type}${labels.length > 0 ? ` by ${labels.join(", ")}` : ""} | ${help} |`,
    );
    return [`### ${title}\n`, "| name | type and labels | meaning |", "|---|---|---|", ...rows].join("\n");
  });
  return sections.join("\n\n");
}
