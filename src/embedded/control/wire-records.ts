// Records as JSON. Bindings serialize objects themselves, so that a value has exactly their bytes.

import { invalidValue, isPlainObject } from "../options.ts";
import { decodedFields, listHeaders, type NewRecord, type TopicRecord } from "../records.ts";

const FIELDS = ["value", "key", "headers", "partition", "timestamp"];

/** Converts the `records` of a request. Throws a `HoldfastError` if they are invalid. */
export function decodeRecords(records: unknown): (string | NewRecord)[] {
  if (!Array.isArray(records)) throw invalid("records", records, "an array");
  return records.map((record: unknown, index) => {
    const path = `records[${index}]`;
    if (typeof record === "string") return record;
    if (!isPlainObject(record) || !("value" in record) || Object.keys(record).some((name) => !FIELDS.includes(name)))
      throw invalid(path, record, `a string, or an object with a value and optionally ${FIELDS.slice(1).join(", ")}`);
    const { value, key, headers = {}, ...position } = withoutNulls(record);
    return {
      ...position,
      value: decodeBytes(`${path}.value`, value),
      key: decodeBytes(`${path}.key`, key),
      headers: listHeaders(`${path}.headers`, headers).map((header) => ({
        key: header.key,
        value: decodeBytes(`${path}.headers.${header.key}`, header.value),
      })),
    };
  });
}

export function encodeRecord(record: TopicRecord): object {
  const { topic, partition, offset, exactTimestamp, key, value, headers, headerList } = record;
  const timestamp = exactTimestamp === undefined ? record.timestamp : BigInt(exactTimestamp);
  return {
    ...{ topic, partition, offset, timestamp, key: encodeBytes(key), value: encodeBytes(value) },
    headers: Object.fromEntries(Object.entries(headers).map(([name, each]) => [name, encodeBytes(each)])),
    headerList: headerList.map((each) => ({ key: each.key, value: encodeBytes(each.value) })),
    ...decodedFields(record),
  };
}

/** Removes the fields that are null, which is how most languages write an omitted argument. */
export function withoutNulls(fields: Record<string, unknown>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null));
}

function decodeBytes(path: string, given: unknown): string | Uint8Array | null {
  if (given === undefined || given === null) return null;
  if (typeof given === "string") return given;
  if (isPlainObject(given) && typeof given.base64 === "string" && Object.keys(given).length === 1) {
    const bytes = Buffer.from(given.base64, "base64");
    // Node skips invalid characters instead of rejecting them.
    if (bytes.toString("base64") === given.base64) return bytes;
  }
  throw invalid(path, given, 'a string, null, or { "base64": … } with padded Base64');
}

function encodeBytes(bytes: Uint8Array | null): { base64: string } | null {
  return bytes && { base64: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("base64") };
}

function invalid(path: string, value: unknown, allowed: string): Error {
  return invalidValue(`\`${path}\``, value, allowed, "INVALID_ARGUMENT");
}
