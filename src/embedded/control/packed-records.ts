// Records in one Base64 string (docs/guide/control.md), which costs much less to write and to read than objects.

import { decodedFields, type RecordCopy } from "../records.ts";

/** Size of a record's numbers: its partition, offset, timestamp and number of headers. */
const NUMBERS_BYTES = 24;
const LENGTH_BYTES = 4;

type Field = string | Uint8Array | null | undefined;

export function packRecords(records: readonly RecordCopy[]): string {
  const fields = records.map(fieldsOf);
  let size = records.length * NUMBERS_BYTES;
  for (const own of fields) for (const field of own) size += LENGTH_BYTES + byteLengthOf(field);
  const bytes = Buffer.allocUnsafe(size);
  const view = new DataView(bytes.buffer, bytes.byteOffset, size);
  let at = 0;
  records.forEach((record, index) => {
    view.setInt32(at, record.partition);
    view.setBigInt64(at + 4, BigInt(record.offset));
    view.setBigInt64(at + 12, BigInt(record.exactTimestamp ?? record.timestamp));
    view.setInt32(at + 20, record.headerList.length);
    at += NUMBERS_BYTES;
    for (const field of fields[index]) {
      const start = at + LENGTH_BYTES;
      let length = -1;
      if (typeof field === "string") length = bytes.write(field, start, Buffer.byteLength(field));
      else if (field) {
        bytes.set(field, start);
        length = field.length;
      }
      view.setInt32(at, length);
      at = start + Math.max(length, 0);
    }
  });
  return bytes.toString("base64");
}

function fieldsOf(record: RecordCopy): Field[] {
  const { decodedKey = record.decodedKey, decodedValue = record.decodedValue } = decodedFields(record);
  const fields = [record.topic, record.key, record.value, decodedKey, decodedValue];
  for (const { key, value } of record.headerList) fields.push(key, value);
  return fields;
}

function byteLengthOf(field: Field): number {
  return typeof field === "string" ? Buffer.byteLength(field) : (field?.length ?? 0);
}
