import { type OffsetRange, offsetsText } from "../base/offset-ranges.ts";

/** What a restore does not bring back of one partition. */
export interface MissingRecords {
  readonly partition: number;
  /** The offsets that no available broker keeps; empty if records may be missing, but nothing shows which. */
  readonly ranges: readonly OffsetRange[];
}

const MAX_NAMED = 10;

/** Describes what is missing, as a clause. */
export function missingText(missing: readonly MissingRecords[]): string {
  const known = missing.flatMap(({ partition, ranges }) =>
    ranges.map((range) => `${offsetsText([range])} of partition ${partition}`),
  );
  const unknown = missing.flatMap(({ partition, ranges }) => (ranges.length === 0 ? String(partition) : []));
  const clauses = known.length === 0 ? [] : [`the available copies lack ${listText(known)}`];
  if (unknown.length > 0) {
    const which = `${unknown.length === 1 ? "partition" : "partitions"} ${listText(unknown)}`;
    clauses.push(`no available copy of ${which} is known to have all acknowledged records`);
  }
  return clauses.join(", and ");
}

function listText(items: readonly string[]): string {
  const more = items.length - MAX_NAMED;
  return `${items.slice(0, MAX_NAMED).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}
