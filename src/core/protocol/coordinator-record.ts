import { readInt16, writeInt16 } from "../base/bytes.ts";
import { borrowWriter, decode, encodeInto, takeCopy } from "./codec.ts";
import { ProtocolError } from "./protocol-error.ts";
import type { Input, Schema, Value } from "./schema.ts";

/**
 * A type of record in a coordinator's log (Kafka: CoordinatorRecordSerde). The key is the int16
 * type followed by a non-flexible body. The value is the int16 version followed by a body. A record
 * without a value is a tombstone.
 */
export interface CoordinatorRecordType<K extends Schema = Schema, V extends Schema = Schema> {
  readonly type: number;
  readonly name: string;
  readonly key: K;
  readonly value: V;
}

export function coordinatorRecord<K extends Schema, V extends Schema>(
  type: number,
  name: string,
  key: K,
  value: V,
): CoordinatorRecordType<K, V> {
  return { type, name, key, value };
}

const KEY_VERSION = 0;

export function encodeRecordKey<K extends Schema>(record: CoordinatorRecordType<K>, key: Input<K>): Uint8Array {
  return encodePrefixed(record.type, record.key, KEY_VERSION, key);
}

export function encodeRecordValue<V extends Schema>(
  record: CoordinatorRecordType<Schema, V>,
  version: number,
  value: Input<V>,
): Uint8Array {
  return encodePrefixed(version, record.value, version, value);
}

/** Returns the record type of a key, or −1 if the key is too short. */
export function recordTypeOf(key: Uint8Array): number {
  return key.length < 2 ? -1 : readInt16(key, 0);
}

/**
 * Decodes the key of a record. Throws ProtocolError if the key belongs to another type of record.
 */
export function decodeRecordKey<K extends Schema>(record: CoordinatorRecordType<K>, key: Uint8Array): Value<K> {
  const type = recordTypeOf(key);
  if (type !== record.type) throw new ProtocolError(`${record.name}: unexpected key type ${type}`);
  return decode(record.key, KEY_VERSION, key, 2);
}

/**
 * Decodes a record's value. Throws ProtocolError if the value is malformed or has an unknown
 * version.
 */
export function decodeRecordValue<V extends Schema>(
  record: CoordinatorRecordType<Schema, V>,
  value: Uint8Array,
): { readonly version: number; readonly value: Value<V> } {
  if (value.length < 2) throw new ProtocolError(`${record.name}: the value has only ${value.length} bytes`);
  const version = readInt16(value, 0);
  return { version, value: decode(record.value, version, value, 2) };
}

/**
 * Encodes a message with an int16 prefix, which is usually the version. Coordinator records, the
 * consumer protocol and the principal in an Envelope have this format.
 */
export function encodePrefixed<S extends Schema>(
  prefix: number,
  schema: S,
  version: number,
  value: Input<S>,
): Uint8Array {
  const w = borrowWriter();
  writeInt16(w.bytes, 0, prefix);
  w.at = 2;
  encodeInto(schema, version, value, w);
  return takeCopy(w);
}
