import { commandList } from "./command-list.ts";
import { metricList } from "./metric-list.ts";
import { rightsTable } from "./rights-table.ts";

const START = "<!-- written by scripts/reference.mjs -->";
const END = "<!-- end -->";

/** The pages with a generated list, by their path in the repository. */
export const GENERATED_LISTS = new Map<string, () => string | Promise<string>>([
  ["docs/guide/cli.md", commandList],
  ["docs/metrics.md", metricList],
  ["docs/rights.md", rightsTable],
]);

/** Returns `page` with `list` between its markers. Throws if it has none. */
export function withList(page: string, list: string): string {
  const start = page.indexOf(START);
  const end = page.indexOf(END, start);
  if (start < 0 || end < 0) throw new Error(`The page is missing the markers ${START} … ${END}.`);
  return `${page.slice(0, start + START.length)}\n\n${list}\n\n${page.slice(end)}`;
}
