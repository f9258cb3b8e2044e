// A filter answers yes, no, or that it cannot tell. The third answer spreads as SQL's UNKNOWN does.

import { counted } from "../../core/base/text.ts";

export interface Doubt {
  /** Why the filter cannot tell. It names no record, so that records can be counted by reason. */
  readonly reason: string;
}

export type Verdict = boolean | Doubt;

/** The records that share a reason. `first` is PARTITION@OFFSET. */
export interface ReasonCount {
  readonly reason: string;
  readonly first: string;
  count: number;
}

const MAX_REASONS = 20;

export function isDoubt(verdict: Verdict): verdict is Doubt {
  return typeof verdict !== "boolean";
}

export function not(verdict: Verdict): Verdict {
  return isDoubt(verdict) ? verdict : !verdict;
}

export function some<T>(items: readonly T[], test: (item: T, index: number) => Verdict): Verdict {
  let result: Verdict = false;
  for (let index = 0; index < items.length; index++) {
    const verdict = test(items[index], index);
    if (verdict === true) return true;
    result ||= verdict;
  }
  return result;
}

export function every<T>(items: readonly T[], test: (item: T) => Verdict): Verdict {
  return not(some(items, (item) => not(test(item))));
}

/** Adds `more` to `total`, and returns `total`. */
export function addReasons(total: ReasonCount[], more: readonly ReasonCount[] = []): ReasonCount[] {
  for (const each of more) {
    const known = total.find(({ reason }) => reason === each.reason) ?? total.at(MAX_REASONS);
    if (known !== undefined) known.count += each.count;
    else total.push({ ...each, reason: total.length < MAX_REASONS ? each.reason : "Other reasons." });
  }
  return total;
}

export function countReason(total: ReasonCount[], place: { partition: number; offset: number }, reason: string): void {
  addReasons(total, [{ reason, first: `${place.partition}@${place.offset}`, count: 1 }]);
}

export function undecidedLines(undecided: readonly ReasonCount[]): string[] {
  return undecided.map(
    ({ reason, first, count }) =>
      `Left out ${counted(count)} (${count > 1 ? "such as " : ""}${first}) for which the filter cannot tell: ${reason}`,
  );
}
