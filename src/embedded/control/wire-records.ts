// Records as JSON. Bindings serialize objects themselves, so that a value has exactly their bytes.

import { invalidValue, isPlainObject } from "../options.ts";
import { decodedFields, listHeaders, type NewRecord, type RecordData } from "../records.ts";

const FIELDS = ["value", "key", "headers", "partition", "timestamp"];

/** Converts the `records` of a request. Throws a `HoldfastError` if they are invalid. */
export function decodeRecords(records: unknown): (string | NewRecord)[] {
  if (!Array.isArray(records)) throw invalid("records", records, "an array");
  return records.map((record: unknown, index) => {
    const path = `records[${index}]`;
    if (typeof record === "string") return record;
    if (!isPlainObject(record) || !("value" in record) || Object.keys(record).some((name) => !FIELDS.includes(name)))
      throw invalid(path, record, `a string, or an object with a value and optionally ${FIELDS.slice(1).join(", ")}`);
    const { value, key, headers } = record;
    return {
      partition: (record.partition ?? undefined) as number,
      timestamp: (record.timestamp ?? undefined) as number,
      value: decodeBytes(`${path}.value`, value),
      key: decodeBytes(`${path}.key`, key),
      headers: listHeaders(`${path}.headers`, headers ?? []).map((header) => ({
        key: header.key,
        value: decodeBytes(`${path}.headers.${header.key}`, header.value),
      })),
    };
  });
}

export function encodeRecord(record: RecordData): object {
  const { topic, partition, offset, exactTimestamp } = record;
  const { decodedKey = record.decodedKey, decodedValue = record.decodedValue } = decodedFields(record);
  const headerList = record.headerList.map((each) => ({ key: each.key, value: encodeBytes(each.value) }));
  return {
    topic,
    partition,
    offset,
    timestamp: exactTimestamp === undefined ? record.timestamp : BigInt(exactTimestamp),
    key: encodeBytes(record.key),
    value: encodeBytes(record.value),
    headers: Object.fromEntries(headerList.map((each) => [each.key, each.value])),
    headerList,
    decodedKey,
    decodedValue,
  };
}

/** Removes the fields that are null, which is how most languages write an omitted argument. */
export function withoutNulls(fields: Record<string, unknown>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null));
}

/** Returns the bytes of a string of padded Base64; null for anything else. */
export function fromBase64(given: unknown): Uint8Array | null {
  if (typeof given !== "string") return null;
  const bytes = Buffer.from(given, "base64");
  // Node skips invalid characters instead of rejecting them.
  return bytes.toString("base64") === given ? bytes : null;
}

function decodeBytes(path: string, given: unknown): string | Uint8Array | null {
  if (given === undefined || given === null) return null;
  if (typeof given === "string") return given;
  const bytes = isPlainObject(given) && Object.keys(given).length === 1 ? fromBase64(given.base64) : null;
  if (bytes !== null) return bytes;
  throw invalid(path, given, 'a string, null, or { "base64": … } with padded Base64');
}

function encodeBytes(bytes: Uint8Array | null): { base64: string } | null {
  return bytes && { base64: bytes.toBase64() };
}

function invalid(path: string, value: unknown, allowed: string): Error {
  return invalidValue(`\`${path}\``, value, allowed, "INVALID_ARGUMENT");
}
