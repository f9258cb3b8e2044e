import { type IgnoredInput, parseJsonPartition, parseJsonRecord } from "../../admin/records/json-record.ts";
import type { PlacedRecord } from "../../admin/records/key-placement.ts";
import { Failure } from "../../runtime/failure.ts";
import { KEY_FORMATS, keyBytes } from "./number-keys.ts";

/** What becomes of the fields of JSON records. */
export interface ImportOptions {
  /** Whether the records keep their `partition`. */
  readonly keepsPartitions?: boolean;
  /** Whether the records' timestamps are left out. */
  readonly hasNewTimestamps?: boolean;
  /** Names of the unknown fields that may be left out. */
  readonly skippedFields?: readonly string[];
}

/** Converts a JSON record. Throws a `Failure` if a part of it would be lost, unless the options allow that. */
export function importedRecord(json: Uint8Array, options: ImportOptions): PlacedRecord {
  const { keepsPartitions, hasNewTimestamps, skippedFields = [] } = options;
  const ignored: IgnoredInput = { timestamps: 0, fields: new Set() };
  const record = parseJsonRecord(json, ignored);
  if (ignored.fields.delete("keyFormat")) record.key = numberKey(record.key, json);
  const unknown = [...ignored.fields].find((name) => !skippedFields.includes(name));
  if (unknown !== undefined)
    throw new Failure(
      `the field ${JSON.stringify(unknown)} would be lost, because a record has only a key, a value, headers and a timestamp.`,
      `To send each object as a whole, use --input json-values. To leave the field out, use --skip-field ${JSON.stringify(unknown)}.`,
    );
  if (hasNewTimestamps) record.timestamp = undefined;
  else if (ignored.timestamps > 0)
    throw new Failure(
      "the timestamp would be lost, because it is not a time in ms since 1970.",
      "To use the current time instead, add --new-timestamps.",
    );
  return keepsPartitions ? { ...record, partition: parseJsonPartition(json) } : record;
}

/** Returns the bytes of a key that `consume --key-format` has printed as a number. */
function numberKey(key: Uint8Array | null, json: Uint8Array): Uint8Array | null {
  const { keyFormat } = JSON.parse(Buffer.from(json).toString()) as { keyFormat: unknown };
  const format = KEY_FORMATS.find((each) => each === keyFormat);
  if (format === undefined)
    throw new Failure(`"keyFormat" is ${JSON.stringify(keyFormat)}, but must be one of ${KEY_FORMATS.join(", ")}.`);
  return key && keyBytes(key, format);
}
