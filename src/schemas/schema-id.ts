import { concatBytes, readUint32, writeInt32 } from "../core/base/bytes.ts";

/**
 * Headers in which serializers may store the id of a key's or value's schema. Otherwise, the id
 * precedes the data.
 */
const SCHEMA_HEADERS = { key: "__key_schema_id", value: "__value_schema_id" } as const;
export type SchemaPart = keyof typeof SCHEMA_HEADERS;

const ID_FOLLOWS = 0;
const GUID_FOLLOWS = 1;
const ID_END = 5;
const GUID_END = 17;
const NO_BYTES = new Uint8Array(0);

type Headers = readonly { readonly key: Uint8Array; readonly value: Uint8Array | null }[];

/** A key or value, split into its schema id and its data. */
export interface DataWithSchemaId {
  /**
   * Id of the schema in the registry, or its GUID as text; null if the reference is invalid (see
   * `problem`).
   */
  readonly id: number | string | null;
  readonly inHeader: boolean;
  /** Data without the schema's id. */
  readonly body: Uint8Array;
  /** Bytes after the schema's id in the header. For Protobuf, they are the index of the message. */
  readonly rest: Uint8Array;
  readonly problem: string | null;
}

/**
 * Splits a key or value into its schema id and its data. As in Confluent's deserializers, an id in
 * a header takes precedence over the first bytes of the data, and the last of several headers wins.
 * Returns null if there is no schema id.
 */
export function splitSchemaId(part: SchemaPart, bytes: Uint8Array, headers: Headers): DataWithSchemaId | null {
  const name = SCHEMA_HEADERS[part];
  let header: Uint8Array | null = null;
  for (const { key, value } of headers) if (value !== null && isNamed(key, name)) header = value;
  if (header === null) {
    const id = readIdOrGuid(bytes);
    if (id === null) return null;
    const body = bytes.subarray(prefixLength(id));
    return { id, inHeader: false, body, rest: NO_BYTES, problem: null };
  }
  const id = readIdOrGuid(header);
  if (id !== null) return { id, inHeader: true, body: bytes, rest: header.subarray(prefixLength(id)), problem: null };
  const expected = "the byte 1 and the 16 bytes of a GUID, or the byte 0 and the 4 bytes of an id";
  const problem = `The header ${name} has no valid schema id: expected ${expected}.`;
  return { id: null, inHeader: true, body: bytes, rest: NO_BYTES, problem };
}

/**
 * Returns whether the schema id may be a false match. Deserializers accept a GUID in front of the
 * data, but many other formats also begin with the byte 1.
 */
export function isGuess({ id, inHeader }: DataWithSchemaId): boolean {
  return typeof id === "string" && !inHeader;
}

/** Returns `body` prefixed with the schema id. */
export function prependSchemaId(id: number, body: Uint8Array): Uint8Array {
  const start = new Uint8Array(ID_END);
  writeInt32(start, 1, id);
  return concatBytes([start, body]);
}

function readIdOrGuid(bytes: Uint8Array): number | string | null {
  if (bytes[0] === GUID_FOLLOWS && bytes.length >= GUID_END)
    return formatGuid(Array.from(bytes.subarray(1, GUID_END), (byte) => byte.toString(16).padStart(2, "0")).join(""));
  return bytes[0] === ID_FOLLOWS ? readId(bytes) : null;
}

function prefixLength(id: number | string): number {
  return typeof id === "string" ? GUID_END : ID_END;
}

export function formatGuid(hex: string): string {
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join("-");
}

function readId(bytes: Uint8Array): number | null {
  if (bytes.length < ID_END) return null;
  const id = readUint32(bytes, 1);
  // Schema ids start at 1. Zero means that the data is something else, such as a small eight-byte
  // integer.
  return id === 0 ? null : id;
}

function isNamed(key: Uint8Array, name: string): boolean {
  if (key.length !== name.length) return false;
  for (let i = 0; i < name.length; i++) if (key[i] !== name.charCodeAt(i)) return false;
  return true;
}
