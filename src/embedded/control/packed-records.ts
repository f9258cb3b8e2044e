// Records as bytes (docs/guide/control.md), which cost much less to write and to read than objects.

import { HoldfastError } from "../error.ts";
import { decodedFields, type NewHeader, type NewRecord, type ProducedRecord, type RecordData } from "../records.ts";

/** Size of a record's numbers: its partition, offset, timestamp and number of headers. */
const NUMBERS_BYTES = 24;
const LENGTH_BYTES = 4;
const POSITION_BYTES = 12;
/** The partition or timestamp with which a new record gets the default. */
const DEFAULT = -1;

const UTF8 = new TextDecoder("utf-8", { ignoreBOM: true });

type Field = string | Uint8Array | null | undefined;

export function packRecords(records: readonly RecordData[]): Uint8Array {
  let size = records.length * NUMBERS_BYTES;
  const measure = (field: Field): void => {
    size += LENGTH_BYTES + (typeof field === "string" ? Buffer.byteLength(field) : (field?.length ?? 0));
  };
  for (const record of records) forEachField(record, measure);
  const bytes = Buffer.allocUnsafe(size);
  const view = new DataView(bytes.buffer, bytes.byteOffset, size);
  let at = 0;
  const write = (field: Field): void => {
    const start = at + LENGTH_BYTES;
    let length = -1;
    if (typeof field === "string") length = bytes.write(field, start);
    else if (field) {
      bytes.set(field, start);
      length = field.length;
    }
    view.setInt32(at, length);
    at = start + Math.max(length, 0);
  };
  for (const record of records) {
    view.setInt32(at, record.partition);
    view.setBigInt64(at + 4, BigInt(record.offset));
    view.setBigInt64(at + 12, BigInt(record.exactTimestamp ?? record.timestamp));
    view.setInt32(at + 20, record.headerList.length);
    at += NUMBERS_BYTES;
    forEachField(record, write);
  }
  return bytes;
}

function forEachField(record: RecordData, visit: (field: Field) => void): void {
  const { decodedKey = record.decodedKey, decodedValue = record.decodedValue } = decodedFields(record);
  visit(record.topic);
  visit(record.key);
  visit(record.value);
  visit(decodedKey);
  visit(decodedValue);
  for (const { key, value } of record.headerList) {
    visit(key);
    visit(value);
  }
}

export function packPositions(positions: readonly ProducedRecord[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(positions.length * POSITION_BYTES));
  positions.forEach(({ partition, offset }, index) => {
    view.setInt32(index * POSITION_BYTES, partition);
    view.setBigInt64(index * POSITION_BYTES + 4, BigInt(offset));
  });
  return new Uint8Array(view.buffer);
}

/** Returns the records to produce, whose bytes are views of `bytes`. Throws a `HoldfastError` if they are malformed. */
export function unpackRecords(bytes: Uint8Array): NewRecord[] {
  const { buffer, byteOffset } = bytes;
  const view = new DataView(buffer, byteOffset, bytes.length);
  const records: NewRecord[] = [];
  let at = 0;
  const malformed = (problem: string): Error =>
    new HoldfastError("INVALID_ARGUMENT", `The packed \`records[${records.length}]\` ${problem}.`);
  const advance = (length: number): number => {
    if (length > bytes.length - at) throw malformed(`needs more than the ${bytes.length} bytes that were sent`);
    at += length;
    return at - length;
  };
  const readField = (): Uint8Array | null => {
    const length = view.getInt32(advance(LENGTH_BYTES));
    if (length < -1) throw malformed(`has the length ${length}, but a length must be −1 or more`);
    return length < 0 ? null : new Uint8Array(buffer, byteOffset + advance(length), length);
  };
  while (at < bytes.length) {
    const start = advance(NUMBERS_BYTES);
    const partition = view.getInt32(start);
    const timestamp = Number(view.getBigInt64(start + 12));
    const headerCount = view.getInt32(start + 20);
    if (headerCount < 0) throw malformed(`has ${headerCount} headers, but must have 0 or more`);
    const [, key, value] = [readField(), readField(), readField(), readField(), readField()];
    const headers: NewHeader[] = [];
    while (headers.length < headerCount) {
      const name = readField();
      if (name === null) throw malformed("has a header whose key is null, but a key must be text");
      headers.push({ key: UTF8.decode(name), value: readField() });
    }
    records.push({
      partition: (partition === DEFAULT ? undefined : partition) as number,
      timestamp: (timestamp === DEFAULT ? undefined : timestamp) as number,
      key,
      value,
      headers,
    });
  }
  return records;
}
