import { concatBytes, readInt16, readInt32, writeInt32 } from "../base/bytes.ts";
import type { Api } from "./apis.ts";
import { requireApi } from "./apis.ts";
import { borrowChunkWriter, decode, encodeInto, takeChunks } from "./codec.ts";
import { RequestHeader, type Stamp } from "./header/request-header.ts";
import { ResponseHeader } from "./header/response-header.ts";
import { ProtocolError, UnexpectedTlsError } from "./protocol-error.ts";
import type { Input, Schema, Value } from "./schema.ts";
import { position } from "./wire.ts";

/**
 * Size of the int32 length that precedes each frame on a connection. A frame consists of a
 * message's header and body.
 */
const LENGTH_BYTES = 4;

/**
 * Encodes a request with its length prefix and header. Returns the chunks to send. Records are not
 * copied (see `encodeChunks`).
 */
export function encodeRequest<A extends Api>(
  api: A,
  version: number,
  correlationId: number,
  clientId: string | null,
  body: Input<A["request"]>,
  stamp: Stamp | null = null,
): Uint8Array[] {
  const header = { requestApiKey: api.key, requestApiVersion: version, correlationId, clientId, stamp };
  return encodeFrame(RequestHeader, api.requestHeaderVersion(version), header, api.request, version, body);
}

/**
 * Encodes a response with its length prefix and header. Returns the chunks to send. Records are not
 * copied (see `encodeChunks`).
 */
export function encodeResponse<A extends Api>(
  api: A,
  version: number,
  correlationId: number,
  body: Input<A["response"]>,
): Uint8Array[] {
  const header = { correlationId };
  return encodeFrame(ResponseHeader, api.responseHeaderVersion(version), header, api.response, version, body);
}

/** Returns the length prefix that precedes `frame` on a connection. */
export function frameLength(frame: Uint8Array): Uint8Array {
  const length = new Uint8Array(LENGTH_BYTES);
  writeInt32(length, 0, frame.length);
  return length;
}

function encodeFrame(
  headerSchema: Schema,
  headerVersion: number,
  header: object,
  schema: Schema,
  version: number,
  body: unknown,
): Uint8Array[] {
  const w = borrowChunkWriter();
  w.at += LENGTH_BYTES;
  encodeInto(headerSchema, headerVersion, header, w);
  encodeInto(schema, version, body as Input<Schema>, w);
  writeInt32(w.bytes, w.start, w.length - LENGTH_BYTES);
  return takeChunks(w);
}

export interface DecodedRequestHeader {
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly correlationId: number;
  readonly clientId: string | null;
  /** Position of the body in the frame. */
  readonly bodyAt: number;
  /** Present only in requests between Holdfast's nodes. */
  readonly stamp?: Stamp;
}

const MIN_HEADER_BYTES = 8;

/**
 * Decodes a request header. `bytes` is the frame without its length prefix. Throws ProtocolError if
 * the API is unknown. The caller must check whether the version is supported. If it is not,
 * `bodyAt` is meaningless, and the caller must close the connection or, for ApiVersions, respond
 * with UNSUPPORTED_VERSION in version 0 (KIP-511).
 */
export function decodeRequestHeader(bytes: Uint8Array): DecodedRequestHeader {
  if (bytes.length < MIN_HEADER_BYTES) throw new ProtocolError("the request has fewer than 8 bytes");
  const apiKey = readInt16(bytes, 0);
  const apiVersion = readInt16(bytes, 2);
  const api = requireApi(apiKey);
  if (apiVersion < api.minVersion || apiVersion > api.maxVersion) {
    // Every version that Kafka has removed had version 1 of the header.
    const clientId = apiVersion >= 0 && apiVersion < api.minVersion ? decode(RequestHeader, 1, bytes).clientId : null;
    return { apiKey, apiVersion, correlationId: readInt32(bytes, 4), clientId, bodyAt: bytes.length };
  }
  const { correlationId, clientId, stamp } = decode(RequestHeader, api.requestHeaderVersion(apiVersion), bytes);
  const bodyAt = position.at;
  if (stamp === null) return { apiKey, apiVersion, correlationId, clientId, bodyAt };
  return { apiKey, apiVersion, correlationId, clientId, bodyAt, stamp };
}

/** Decodes a response. `bytes` is the frame without its length prefix. */
export function decodeResponse<A extends Api>(
  api: A,
  version: number,
  bytes: Uint8Array,
): { readonly correlationId: number; readonly body: Value<A["response"]> } {
  const header = decode(ResponseHeader, api.responseHeaderVersion(version), bytes);
  const bodyAt = position.at;
  // If a broker does not support the requested version of ApiVersions, it responds in version 0
  // (KIP-511). That response lists only the versions of ApiVersions itself.
  const body = decode(api.response as Schema, responseVersion(api, version, bytes, bodyAt), bytes, bodyAt);
  return { correlationId: header.correlationId, body: body as Value<A["response"]> };
}

const API_VERSIONS_KEY = 18;
const UNSUPPORTED_VERSION = 35;

function responseVersion(api: Api, version: number, bytes: Uint8Array, bodyAt: number): number {
  if (api.key !== API_VERSIONS_KEY || bytes.length < bodyAt + 2) return version;
  return readInt16(bytes, bodyAt) === UNSUPPORTED_VERSION ? 0 : version;
}

/** Returns the error if the first four bytes show that the client is using another protocol, or null otherwise. */
function wrongProtocolError(length: number): ProtocolError | null {
  // These bytes begin a handshake in every version of TLS.
  if (length >>> 16 === 0x1603) return new UnexpectedTlsError();
  const text = String.fromCharCode(length >>> 24, (length >>> 16) & 255, (length >>> 8) & 255, length & 255);
  return /^(GET |POST|PUT |HEAD|OPTI|PRI )$/.test(text)
    ? new ProtocolError("the client uses HTTP, but this port is for Kafka clients")
    : null;
}

const SMALL_PIECES = 64;
const SMALL_PIECE_BYTES = 4096;

/** Reassembles frames from the data that arrives on a connection, however it is split. */
export class FrameReader {
  /** Maximum size of a frame, excluding its length prefix. */
  maxBytes: number;
  /** Received data that has not been returned in a frame yet. The first piece starts at `at`. */
  private pieces: Uint8Array[] = [];
  private at = 0;
  private buffered = 0;
  /** Length of the next frame; −1 until it is known. */
  private frameBytes = -1;
  /**
   * Buffer for the incoming frame, with `gatheredBytes` bytes filled so far; null unless `gather`
   * was called.
   */
  private gathered: Uint8Array | null = null;
  private gatheredBytes = 0;

  constructor(maxBytes: number) {
    this.maxBytes = maxBytes;
  }

  /**
   * Adds received data. The reader keeps a reference to `arrived` unless `bufferedBytes` is 0
   * afterwards.
   */
  push(arrived: Uint8Array): void {
    const bytes = this.gathered === null ? arrived : this.fill(this.gathered, arrived);
    if (bytes.length === 0) return;
    this.buffered += bytes.length;
    const last = this.pieces.length - 1;
    const joined = last < 0 ? null : joinAdjacent(this.pieces[last], bytes);
    if (joined !== null) {
      this.pieces[last] = joined;
      return;
    }
    this.pieces.push(bytes);
    // Join small pieces. Otherwise, a frame that arrives byte by byte would use a hundred times its
    // size in memory.
    const { length } = this.pieces;
    if (length >= SMALL_PIECES && this.buffered < length * SMALL_PIECE_BYTES) this.joinPieces();
  }

  /**
   * Returns the next frame without its length prefix, or null if the frame is incomplete. The frame
   * is a view of the received data if it arrived in one piece, and a new array otherwise. If the
   * length is negative or above `maxBytes`, throws ProtocolError before allocating any memory for
   * the frame.
   */
  next(): Uint8Array | null {
    if (this.frameBytes < 0) {
      if (this.buffered < LENGTH_BYTES) return null;
      const length = readInt32(this.takeBytes(LENGTH_BYTES), 0);
      if (length < 0 || length > this.maxBytes) {
        throw (
          wrongProtocolError(length) ??
          new ProtocolError(`the frame length is ${length} bytes; the limit is ${this.maxBytes}`)
        );
      }
      this.frameBytes = length;
    }
    const { gathered } = this;
    if (gathered !== null) {
      if (this.gatheredBytes < gathered.length) return null;
      this.gathered = null;
      this.frameBytes = -1;
      return gathered;
    }
    if (this.buffered < this.frameBytes) return null;
    const frame = this.takeBytes(this.frameBytes);
    this.frameBytes = -1;
    return frame;
  }

  /**
   * Number of bytes that `next` has not returned yet. Does not include an incomplete frame in a
   * buffer from `gather`.
   */
  get bufferedBytes(): number {
    const { gathered } = this;
    return this.buffered + (gathered !== null && this.gatheredBytes === gathered.length ? gathered.length : 0);
  }

  /**
   * Length of the incoming frame; 0 if there is none. Valid only after `next` has returned null.
   */
  get unfinishedBytes(): number {
    return Math.max(0, this.frameBytes);
  }

  /** Number of bytes received so far for the incomplete frame. */
  get arrivedBytes(): number {
    return this.gathered === null ? this.buffered : this.gatheredBytes;
  }

  /** API key of the incomplete request; −1 if the key has not arrived yet. */
  get unfinishedApiKey(): number {
    const [first, second] = this.pieces;
    const left = first === undefined ? 0 : first.length - this.at;
    if (left >= 2) return readInt16(first, this.at);
    return left === 1 && second !== undefined ? (first[this.at] << 8) | second[0] : -1;
  }

  /**
   * Collects the incomplete frame in a separate buffer, so that the memory of received data can be
   * reused. `memory` must have room for the frame.
   */
  gather(memory?: Uint8Array): void {
    if (this.gathered !== null) return;
    const frame = memory?.subarray(0, this.frameBytes) ?? new Uint8Array(this.frameBytes);
    const { pieces, at } = this;
    this.pieces = [];
    this.at = 0;
    this.buffered = 0;
    this.gathered = frame;
    this.gatheredBytes = 0;
    for (let i = 0; i < pieces.length; i++) this.push(i === 0 ? pieces[i].subarray(at) : pieces[i]);
  }

  /** Moves the buffered bytes into `memory`, which has their length. */
  moveTo(memory: Uint8Array): void {
    memory.set(this.takeBytes(this.buffered));
    this.push(memory);
  }

  /**
   * Discards all received data. Returns the buffer that `gather` created, or null if there is none.
   */
  clear(): Uint8Array | null {
    const { gathered } = this;
    this.pieces = [];
    this.at = 0;
    this.buffered = 0;
    this.frameBytes = -1;
    this.gathered = null;
    return gathered;
  }

  /**
   * Copies from `bytes` into `frame` until the frame is full or `bytes` runs out. Returns the
   * remaining bytes.
   */
  private fill(frame: Uint8Array, bytes: Uint8Array): Uint8Array {
    const missing = frame.length - this.gatheredBytes;
    const part = bytes.length <= missing ? bytes : bytes.subarray(0, missing);
    frame.set(part, this.gatheredBytes);
    this.gatheredBytes += part.length;
    return bytes.subarray(part.length);
  }

  private joinPieces(): void {
    this.pieces[0] = this.pieces[0].subarray(this.at);
    this.at = 0;
    this.pieces = [concatBytes(this.pieces)];
  }

  /** Removes and returns `count` bytes, which must be available. */
  private takeBytes(count: number): Uint8Array {
    if (count === 0) return new Uint8Array(0);
    this.buffered -= count;
    const first = this.pieces[0];
    const end = this.at + count;
    if (end <= first.length) {
      const view = first.subarray(this.at, end);
      if (end === first.length) {
        this.pieces.shift();
        this.at = 0;
      } else {
        this.at = end;
      }
      return view;
    }
    const parts: Uint8Array[] = [first.subarray(this.at)];
    let missing = count - parts[0].length;
    let i = 1;
    while (missing > 0) {
      const piece = this.pieces[i];
      if (piece.length > missing) {
        parts.push(piece.subarray(0, missing));
        break;
      }
      parts.push(piece);
      missing -= piece.length;
      i += 1;
    }
    this.at = missing;
    this.pieces = this.pieces.slice(i);
    return concatBytes(parts);
  }
}

/**
 * Returns a single view that spans both arrays, or null if they are not adjacent in the same
 * buffer.
 */
function joinAdjacent(first: Uint8Array, second: Uint8Array): Uint8Array | null {
  const { buffer, byteOffset, length } = first;
  if (buffer !== second.buffer || byteOffset + length !== second.byteOffset) return null;
  return new Uint8Array(buffer, byteOffset, length + second.length);
}
