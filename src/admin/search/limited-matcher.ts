import { Failure } from "../../runtime/failure.ts";
import { withTimeLimit } from "../../schemas/time-limit.ts";
import { Matcher, type RecordFilter } from "./record-filter.ts";
import type { DecodedParts, SearchedRecord } from "./record-view.ts";
import type { Verdict } from "./verdict.ts";

/** Up to these sizes, a record is decoded and tested without a time limit, which would cost more than the work. */
export const CHEAP_RECORD_BYTES = 16 * 1024;
const CHEAP_FILTER_CHARS = 1000;

/** A matcher for a process that serves other people too. It throws a `Failure` if one record takes too long. */
export class LimitedMatcher<T extends SearchedRecord> extends Matcher<T> {
  private readonly isFilterCheap: boolean;

  constructor(filter: RecordFilter, decode?: (record: T) => DecodedParts | undefined) {
    super(filter, decode);
    this.isFilterCheap = JSON.stringify(filter).length <= CHEAP_FILTER_CHARS;
  }

  override verdictOn(record: T): Verdict {
    let bytes = (record.key?.length ?? 0) + (record.value?.length ?? 0);
    for (const { key, value } of record.headers) bytes += 1 + key.length + (value?.length ?? 0);
    if (this.isFilterCheap && bytes <= CHEAP_RECORD_BYTES) return super.verdictOn(record);
    return withTimeLimit(
      bytes,
      () => super.verdictOn(record),
      (limitMs) => {
        throw new Failure(
          `Testing the record at ${record.partition}@${record.offset} takes more than ${limitMs} ms.`,
          "Shorten the filter, or search with `holdfast consume`, which has no such limit.",
        );
      },
    );
  }
}
