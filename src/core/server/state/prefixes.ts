import type { Tally } from "../../config/memory/state-kinds.js";

const MAX_PREFIX_CHARS = 60;
/** Number of prefixes above which the smaller half is forgotten. */
const MAX_PREFIXES = 2000;
const LISTED = 3;
/** Matches where the generated part of a name seems to begin, or a character that is not safe to print. */
const PREFIX_END = /(?<=[-_.:])[a-z]*\d|(?<![a-z])[\da-f]{8}|\d\d|\d$|[^\w.:=@-]/i;

/** Lists the prefixes under which most memory is held, such as `"job-*" (97%), "billing" (2%)`. */
export function largestPrefixes(weigh: (tally: Tally) => void): string {
  let sizes = new Map<string, number>();
  let total = 0;
  const largest = (count: number): [string, number][] => [...sizes].sort((a, b) => b[1] - a[1]).slice(0, count);
  weigh((name, bytes) => {
    if (bytes === 0) return;
    const found = name.slice(0, MAX_PREFIX_CHARS).search(PREFIX_END);
    const end = found < 0 ? MAX_PREFIX_CHARS : found;
    const prefix = end < name.length ? `${name.slice(0, end)}*` : name;
    total += bytes;
    sizes.set(prefix, (sizes.get(prefix) ?? 0) + bytes);
    if (sizes.size > MAX_PREFIXES) sizes = new Map(largest(MAX_PREFIXES / 2));
  });
  return largest(LISTED)
    .filter(([, bytes]) => bytes >= total / 100)
    .map(([prefix, bytes]) => `"${prefix}" (${Math.round((100 * bytes) / total)}%)`)
    .join(", ");
}
