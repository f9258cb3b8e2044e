import { invalidValue } from "../options.ts";
import type { RecordTest } from "../waiting/record-search.ts";
import type { RecordForm } from "./record-forms.ts";

const MAX_BATCH_RECORDS = 500;

/**
 * Returns the test that asks the caller of `waitFor` which records match. Throws a `HoldfastError` if the parameter
 * `where` is invalid.
 */
export function callersTest(where: unknown, form: RecordForm, ask: (params: object) => Promise<unknown>): RecordTest {
  if (where !== true && where !== "batch")
    throw invalidValue("`where`", where, 'true, false or "batch"', "INVALID_ARGUMENT");
  const isBatch = where === "batch";
  return {
    maxRecords: isBatch ? MAX_BATCH_RECORDS : 1,
    async run(records, needed) {
      const result = await ask(form.question(records, needed, isBatch));
      const isList = isBatch && Array.isArray(result) && result.length > 0;
      // Any other result applies to the first record, so that the wait always advances.
      return isList ? result.slice(0, records.length).map((each) => each === true) : [result === true];
    },
  };
}
