import { invalidValue } from "../options.ts";
import type { RecordCopy } from "../records.ts";
import type { RecordTest } from "../waiting/record-search.ts";
import { packRecords } from "./packed-records.ts";
import { encodeRecord } from "./wire-records.ts";

const MAX_BATCH_RECORDS = 500;

/**
 * Returns the test that asks the caller of `waitFor` which records match. Throws a `HoldfastError` if the parameter
 * `where` is invalid.
 */
export function callersTest(where: unknown, packed: boolean, ask: (params: object) => Promise<unknown>): RecordTest {
  if (where !== true && where !== "batch")
    throw invalidValue("`where`", where, 'true, false or "batch"', "INVALID_ARGUMENT");
  const question = (records: readonly RecordCopy[], needed: number): object => {
    if (packed) return { packed: packRecords(records), needed };
    return where === true ? { record: encodeRecord(records[0]) } : { records: records.map(encodeRecord), needed };
  };
  return {
    maxRecords: where === true ? 1 : MAX_BATCH_RECORDS,
    async run(records, needed) {
      const result = await ask(question(records, needed));
      const isList = where === "batch" && Array.isArray(result) && result.length > 0;
      // Any other result applies to the first record, so that the wait always advances.
      return isList ? result.slice(0, records.length).map((each) => each === true) : [result === true];
    },
  };
}
