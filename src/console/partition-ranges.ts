/**
 * Groups partition names such as `orders-3` by topic, and shortens the partition numbers to ranges
 * such as "0–4, 7".
 */
export function groupByTopic(names: readonly string[]): { readonly topic: string; readonly ranges: string }[] {
  const topics = new Map<string, number[]>();
  for (const name of names) {
    const at = name.lastIndexOf("-");
    const topic = name.slice(0, at);
    const partitions = topics.get(topic) ?? [];
    partitions.push(Number(name.slice(at + 1)));
    topics.set(topic, partitions);
  }
  return [...topics].map(([topic, partitions]) => ({ topic, ranges: formatRanges(partitions) }));
}

function formatRanges(numbers: readonly number[]): string {
  const ranges: { from: number; to: number }[] = [];
  for (const each of numbers.toSorted((a, b) => a - b)) {
    const last = ranges.at(-1);
    if (last !== undefined && each <= last.to + 1) last.to = each;
    else ranges.push({ from: each, to: each });
  }
  return ranges.map(({ from, to }) => (from === to ? `${from}` : `${from}–${to}`)).join(", ");
}
