// The forms in which the control protocol carries records: as objects, or packed.

import { invalidValue } from "../options.ts";
import type { NewRecord, ProducedRecord, RecordData } from "../records.ts";
import { packPositions, packRecords, unpackRecords } from "./packed-records.ts";
import { decodeRecords, encodeRecord, fromBase64 } from "./wire-records.ts";

/** The attachments of one call. */
export interface Attachments {
  /** The bytes that were attached to the request. */
  readonly received: Uint8Array | undefined;
  /** Attaches bytes to the call's next message. Returns the value that stands in their place. */
  attach(bytes: Uint8Array): null;
}

export interface RecordForm {
  /** Converts the parameter `records` of `produce`. Throws a `HoldfastError` if it is invalid. */
  decode(records: unknown): (string | NewRecord)[];
  positions(positions: readonly ProducedRecord[]): unknown;
  one(record: RecordData): unknown;
  list(records: readonly RecordData[]): unknown;
  /** Returns the parameters of a `where` request. */
  question(records: readonly RecordData[], needed: number, isBatch: boolean): object;
}

const OBJECTS: RecordForm = {
  decode: decodeRecords,
  positions: (positions) => positions,
  one: encodeRecord,
  list: (records) => records.map(encodeRecord),
  question: (records, needed, isBatch) =>
    isBatch ? { records: records.map(encodeRecord), needed } : { record: encodeRecord(records[0]) },
};

/**
 * Returns the form that the parameter `packed` chooses. Throws a `HoldfastError` if it is invalid. `attachments` is null
 * for a call in a batch, whose line is not its own.
 */
export function recordForm(packed: unknown, attachments: Attachments | null): RecordForm {
  if (packed === undefined || packed === false) return OBJECTS;
  if (packed === true) return packedForm(requireBase64, (bytes) => bytes.toBase64());
  if (packed !== "attached" || attachments === null) {
    const allowed = attachments === null ? "true or false in a batch" : 'true, false or "attached"';
    throw invalidValue("`packed`", packed, allowed, "INVALID_ARGUMENT");
  }
  const requireAttached = (records: unknown): Uint8Array => {
    if (records === undefined && attachments.received !== undefined) return attachments.received;
    throw invalidValue("`records`", records, "attached to the request instead", "INVALID_ARGUMENT");
  };
  return packedForm(requireAttached, attachments.attach);
}

function packedForm(read: (records: unknown) => Uint8Array, write: (bytes: Uint8Array) => unknown): RecordForm {
  return {
    decode: (records) => unpackRecords(read(records)),
    positions: (positions) => write(packPositions(positions)),
    one: (record) => write(packRecords([record])),
    list: (records) => write(packRecords(records)),
    question: (records, needed) => ({ packed: write(packRecords(records)), needed }),
  };
}

function requireBase64(records: unknown): Uint8Array {
  const bytes = fromBase64(records);
  if (bytes === null) throw invalidValue("`records`", records, "a string of padded Base64", "INVALID_ARGUMENT");
  return bytes;
}
