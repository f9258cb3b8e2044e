// Shows records to people: in messages, in `console.log`, and in the diffs of failed assertions.

import { isUtf8 } from "node:buffer";
import { type InspectContext, inspect } from "node:util";
import { escapeControls } from "../core/base/control-characters.ts";
import { shortened } from "./error.ts";

/** The data of a `TopicRecord`. */
interface ShownRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly exactTimestamp?: string;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headerList: readonly { readonly key: string; readonly value: Uint8Array | null }[];
}

/** The key and value as JSON text, if schemas decoded them. */
interface Decoded {
  readonly decodedKey?: string | undefined;
  readonly decodedValue?: string | undefined;
}

const MAX_FIELD_LENGTH = 200;
const SUMMARY = Symbol("record");

export const DECODED = new WeakMap<object, Decoded>();

/** Returns a record as one line, such as `orders-0@7 key=alice value={"id":7}`. */
export function recordLine(record: ShownRecord): string {
  const { topic, partition, offset, key, value, headers } = readable(record);
  const field = (name: string, text: string | null): string =>
    ` ${name}=${text === "" ? '""' : escapeControls(shortened(String(text), MAX_FIELD_LENGTH)).replace(/\r?\n/g, "\\n")}`;
  const headerText = record.headerList.length === 0 ? "" : field("headers", JSON.stringify(headers));
  return `${topic}-${partition}@${offset}${key === null ? "" : field("key", key)}${field("value", value)}${headerText}`;
}

/** Returns the record's data with text in place of bytes. Headers become a list only if a key repeats. */
function readable(record: ShownRecord) {
  const { topic, partition, offset, key, value, headerList } = record;
  const timestamp = record.exactTimestamp ?? record.timestamp;
  const { decodedKey = bytesText(key), decodedValue = bytesText(value) } = DECODED.get(record) ?? {};
  const pairs = headerList.map((header) => [header.key, bytesText(header.value)] as const);
  const headers = new Map(pairs).size === pairs.length ? Object.fromEntries(pairs) : pairs;
  return { topic, partition, offset, timestamp, key: decodedKey, value: decodedValue, headers };
}

/** Returns bytes as text if they are printable UTF-8, and otherwise in hexadecimal. */
function bytesText(bytes: Uint8Array | null): string | null {
  if (bytes === null) return null;
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const text = isUtf8(buffer) ? buffer.toString() : null;
  return text === null || /[^\P{Cc}\t\n\r]/u.test(text) ? `0x${buffer.toString("hex")}` : text;
}

/** The properties that make a record readable. They change neither its keys nor its JSON. */
export const READABLE: PropertyDescriptorMap = {
  [inspect.custom]: {
    value(this: ShownRecord, depth: number, options: InspectContext): string {
      return depth < 0 ? recordLine(this) : `TopicRecord ${inspect(readable(this), { ...options, depth: 2 })}`;
    },
  },
  // Vitest and Jest print the result of a call without arguments, whereas `JSON.stringify` passes a key.
  toJSON: {
    value(this: ShownRecord, key?: string): object {
      return key === undefined ? readable(this) : this;
    },
  },
  // `node:assert` ignores both methods, but prints enumerable getters.
  [SUMMARY]: {
    enumerable: true,
    get(this: ShownRecord): string {
      return recordLine(this);
    },
  },
};
