import { compileDecode } from "./compile-decode.ts";
import { compileEncode } from "./compile-encode.ts";
import { interpretDecode, interpretEncode } from "./interpreter.ts";
import { ProtocolError } from "./protocol-error.ts";
import type { Input, Schema, Value } from "./schema.ts";
import { EncodedElements, position, Writer } from "./wire.ts";

export { ProtocolError } from "./protocol-error.ts";

/** Decodes a message from `b[at, end)`. Sets `position.at` to the end of the message. */
export type Decoder = (b: Uint8Array, at: number, end: number) => unknown;
export type Encoder = (value: unknown, w: Writer) => void;

/** Decoder and encoder for one version of a schema. Each is created on first use. */
interface Codec {
  decode: Decoder | null;
  encode: Encoder | null;
}

/**
 * Decodes one message from `bytes[at, end)`. Like Kafka, ignores any trailing bytes. Byte arrays in
 * the result are views of `bytes`. Throws ProtocolError if the message is invalid. Never allocates
 * much more memory than the message's size, whatever lengths the message declares.
 */
export function decode<S extends Schema>(
  schema: S,
  version: number,
  bytes: Uint8Array,
  at = 0,
  end = bytes.length,
): Value<S> {
  return getDecoder(schema, version)(bytes, at, end) as Value<S>;
}

/** Like `decode`, but throws ProtocolError if there are trailing bytes. */
export function decodeExact<S extends Schema>(
  schema: S,
  version: number,
  bytes: Uint8Array,
  at = 0,
  end = bytes.length,
): Value<S> {
  const value = decodeAt(schema, version, bytes, at, end);
  if (position.at !== end) {
    throw new ProtocolError(`${schema.name} v${version}: ${end - position.at} bytes follow the message`);
  }
  return value;
}

/**
 * An alias of `decode` for callers that then read the message's end position from `position.at`.
 */
const decodeAt: typeof decode = decode;

/**
 * Encodes a message. Omitted fields get their defaults. Throws ProtocolError if this version cannot
 * represent a value: null in a non-nullable field, a string longer than 32767 bytes, or a
 * non-default value in a non-ignorable field that the version lacks. Values that are out of range
 * or of the wrong type fail an assertion.
 */
export function encode<S extends Schema>(schema: S, version: number, value: Input<S>): Uint8Array {
  const w = borrowWriter();
  getEncoder(schema, version)(value, w);
  return takeCopy(w);
}

/**
 * Encodes a message as a list of chunks that will be sent soon. Records become separate chunks
 * instead of being copied. The other chunks share a buffer with other messages, so copy them if you
 * need to keep them for long.
 */
export function encodeChunks<S extends Schema>(schema: S, version: number, value: Input<S>): Uint8Array[] {
  const w = borrowChunkWriter();
  getEncoder(schema, version)(value, w);
  return takeChunks(w);
}

/** Appends an encoded message to the writer's content. */
export function encodeInto<S extends Schema>(schema: S, version: number, value: Input<S>, w: Writer): void {
  getEncoder(schema, version)(value, w);
}

/**
 * Encodes array elements once, so that several messages can contain them. `element` is a schema
 * from `elementSchema`.
 */
export function encodeElements(element: Schema, version: number, values: readonly object[]): EncodedElements {
  const w = borrowWriter();
  for (let i = 0; i < values.length; i++) encodeInto(element, version, values[i] as Input<Schema>, w);
  return new EncodedElements(values.length, takeCopy(w));
}

const SCRATCH_BYTES = 16 * 1024;
const MAX_SCRATCH_BYTES = 4 * 1024 * 1024;
let scratch: Writer | null = new Writer(SCRATCH_BYTES);

/**
 * Lends an empty writer that copies records. Release it with `takeCopy` after use. If encoding
 * throws, the writer is abandoned and the next call creates a new one.
 */
export function borrowWriter(): Writer {
  const w = scratch ?? new Writer(SCRATCH_BYTES);
  scratch = null;
  w.at = 0;
  return w;
}

export function takeCopy(w: Writer): Uint8Array {
  const bytes = w.bytes.slice(0, w.at);
  if (w.bytes.length <= MAX_SCRATCH_BYTES) scratch = w;
  return bytes;
}

/**
 * Size of the buffers into which messages are encoded back to back. The messages are sent as views
 * of these buffers, so nothing is copied.
 */
const SLAB_BYTES = 64 * 1024;
const MIN_SLAB_LEFT = 4 * 1024;
let slab: Writer | null = null;

/**
 * Lends a writer that keeps views of records instead of copying them. Release it with `takeChunks`
 * after use.
 */
export function borrowChunkWriter(): Writer {
  let w = slab;
  slab = null;
  if (w === null) {
    w = new Writer(SLAB_BYTES);
    w.views = [];
  }
  return w;
}

export function takeChunks(w: Writer): Uint8Array[] {
  const chunks = w.takeChunks();
  if (w.bytes.length - w.at >= MIN_SLAB_LEFT && w.bytes.length === SLAB_BYTES) slab = w;
  return chunks;
}

/**
 * Whether codecs can be compiled. Node's flags or a browser's content security policy may forbid
 * generating code from strings.
 */
const mayCompile = canCompile();

function canCompile(): boolean {
  try {
    return new Function("return true")() === true;
  } catch {
    // The error is an EvalError, which means that generating code is forbidden.
    return false;
  }
}

/**
 * Bytes of messages that this process still interprets before it begins to compile codecs. They suffice for the start of
 * a cluster, which uses dozens of codecs a few times each, in less time than compiling them takes.
 */
let bytesToInterpret = mayCompile ? 128 * 1024 : Number.POSITIVE_INFINITY;

/** Returns the decoder for the next message. */
function getDecoder(schema: Schema, version: number): Decoder {
  const codec = getCodec(schema, version);
  return (codec.decode ??=
    bytesToInterpret > 0 ? firstDecoder(codec, schema, version) : compileDecode(schema, version));
}

/** Returns the encoder for the next message. */
function getEncoder(schema: Schema, version: number): Encoder {
  const codec = getCodec(schema, version);
  return (codec.encode ??=
    bytesToInterpret > 0 ? firstEncoder(codec, schema, version) : compileEncode(schema, version));
}

function firstDecoder(codec: Codec, schema: Schema, version: number): Decoder {
  const interpret = interpretDecode(schema, version);
  return (b, at, end) => {
    bytesToInterpret -= end - at;
    if (bytesToInterpret > 0) return interpret(b, at, end);
    codec.decode = compileDecode(schema, version);
    return codec.decode(b, at, end);
  };
}

function firstEncoder(codec: Codec, schema: Schema, version: number): Encoder {
  const interpret = interpretEncode(schema, version);
  return (value, w) => {
    if (bytesToInterpret <= 0) {
      codec.encode = compileEncode(schema, version);
      return codec.encode(value, w);
    }
    const before = w.length;
    interpret(value, w);
    bytesToInterpret -= w.length - before;
  };
}

function getCodec(schema: Schema, version: number): Codec {
  const known = schema.codecs[version - schema.minVersion] as Codec | undefined;
  if (known !== undefined) return known;
  if (!Number.isInteger(version) || version < schema.minVersion || version > schema.maxVersion) {
    throw new ProtocolError(`${schema.name} has no version ${version}`);
  }
  const codec: Codec = { decode: null, encode: null };
  schema.codecs[version - schema.minVersion] = codec;
  return codec;
}
