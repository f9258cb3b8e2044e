import { tokenize } from "../../schemas/json-text.ts";
import { type SchemaPart, splitSchemaId } from "../../schemas/schema-id.ts";
import type { Doubt, Verdict } from "./verdict.ts";

/** The parts of a record that a filter can test. */
export interface SearchedRecord {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly exactTimestamp?: string | null;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly { readonly key: Uint8Array; readonly value: Uint8Array | null }[];
  /** Set if the record only stands for another one, whose content is unknown. */
  readonly unknown?: Doubt;
  /** Set if it has that record's key and value, but may lack its headers. */
  readonly unknownHeaders?: Doubt | undefined;
}

/** The JSON of a record's key and value, as far as they have a schema. */
export interface DecodedParts {
  readonly key?: string | undefined;
  readonly value?: string | undefined;
  /** Why a part that has a schema was not decoded. */
  readonly reason?: string | undefined;
  /** The format that the user chose for each part that does not fit it. */
  readonly misfits?: { readonly [part in SchemaPart]?: string | undefined };
  /** Returns the JSON of a part with its times and decimals as text, if its schema stores them otherwise. */
  readonly logicalValues?: (part: SchemaPart) => unknown;
}

export type RecordTest = (view: RecordView) => Verdict;

const UTF8 = new TextDecoder("utf-8", { ignoreBOM: true });
const NO_REGISTRY = "Name its registry with --schema-registry URL.";
/** Data that seems to begin with a higher schema id is taken for another binary format. */
const MAX_SCHEMA_ID = 2 ** 24;
const UNPARSED = Symbol("unparsed");
const JSON_START = /^\s*(?:[{["]|[-\d][-+.\deE]*\s*$|true|false|null)/;
// biome-ignore lint/suspicious/noControlCharactersInRegex: finds control characters
const BINARY = /[\0-\x08\x0e-\x1f\ufffd]/;

interface PartOwner {
  readonly part: SchemaPart;
  readonly record: SearchedRecord;
  readonly decoded: DecodedParts | undefined;
}

/** A key, value or header. It is converted only when a filter needs it, and only once. */
export class PartView {
  readonly bytes: Uint8Array;
  readonly hasSchema: boolean;
  private readonly owner: PartOwner | undefined;
  private knownText: string | undefined;
  private knownJson: unknown = UNPARSED;
  private knownExact: unknown;
  private knownLogical: unknown = UNPARSED;

  constructor(bytes: Uint8Array, owner?: PartOwner) {
    this.bytes = bytes;
    this.owner = owner;
    this.knownText = owner?.decoded?.[owner.part];
    this.hasSchema = this.knownText !== undefined;
  }

  /** Why the content is unknown, if the part has a schema but was not decoded; otherwise null. */
  get doubt(): Doubt | null {
    if (this.hasSchema || this.owner === undefined) return null;
    const { part, record, decoded } = this.owner;
    const misfit = decoded?.misfits?.[part];
    if (misfit !== undefined) return { reason: `The ${part} cannot be read as ${misfit}.` };
    const named = splitSchemaId(part, this.bytes, record.headers);
    if (named === null || !(named.inHeader || (typeof named.id === "number" && named.id < MAX_SCHEMA_ID))) return null;
    return { reason: `The ${part} seems to have a schema, but was not decoded. ${decoded?.reason ?? NO_REGISTRY}` };
  }

  whyNoJson(name: string): Doubt {
    return this.doubt ?? { reason: `${name === "json" ? "The value" : `\`${name}\``} is not valid JSON.` };
  }

  /** Whether a schema has decoded the part to a single value. */
  get isScalar(): boolean {
    return this.hasSchema && !/^[{[]/.test(this.text) && this.json !== undefined;
  }

  get isBinary(): boolean {
    return !this.hasSchema && BINARY.test(this.text);
  }

  /** Whether the eight bytes of `integer` may instead be a schema id with a number, or with two digits as a string. */
  get mayBeAvroNumber(): boolean {
    return this.doubt !== null && /(043\d3\d|([89a-f].){2}[0-7].)$/.test(this.hex ?? "");
  }

  /** The decoded JSON if there is a schema, and otherwise the bytes as UTF-8. */
  get text(): string {
    this.knownText ??= UTF8.decode(this.bytes);
    return this.knownText;
  }

  /** Binary data as the console shows it, such as 0x002a; null for text. */
  get hex(): string | null {
    if (!this.isBinary) return null;
    let hex = "0x";
    for (const byte of this.bytes) hex += byte.toString(16).padStart(2, "0");
    return hex;
  }

  /** Binary data of 4 or 8 bytes as the digits of a big-endian integer, as Java writes it; otherwise null. */
  get integer(): string | null {
    const { length } = this.bytes;
    const hex = length === 4 || length === 8 ? this.hex : null;
    return hex && String(BigInt.asIntN(8 * length, BigInt(hex)));
  }

  /** Returns the text in the encoding that it has if it is not UTF-8: UTF-16 with a byte order mark, or Latin-1. */
  otherEncodings(): string[] {
    if (this.hasSchema || !this.text.includes("\ufffd")) return [];
    const encoding = { "255,254": "utf-16le", "254,255": "utf-16be" }[this.bytes.subarray(0, 2).join()] ?? "latin1";
    return [new TextDecoder(encoding).decode(this.bytes)];
  }

  /** Returns the fields with bytes that a schema has decoded, as UTF-8. */
  byteFields(): string[] {
    const fields = this.hasSchema ? (this.text.match(/(?<="0x)(?:[\da-f]{2})+(?=")/g) ?? []) : [];
    return fields.map((hex) =>
      UTF8.decode(Uint8Array.from(hex.match(/../g) ?? [], (byte) => Number.parseInt(byte, 16))),
    );
  }

  /** The parsed text; undefined if it is not JSON. */
  get json(): unknown {
    if (this.knownJson === UNPARSED) this.knownJson = parseJson(this.text);
    return this.knownJson;
  }

  /** Returns `json` with each number as a string of all its digits. The text must be JSON. */
  exactJson(): unknown {
    this.knownExact ??= JSON.parse(
      Array.from(tokenize(this.text.trimStart()), (token) => (/^[-\d]/.test(token) ? `"${token}"` : token)).join(""),
    );
    return this.knownExact;
  }

  logicalValues(): unknown {
    if (this.knownLogical === UNPARSED) this.knownLogical = this.owner?.decoded?.logicalValues?.(this.owner.part);
    return this.knownLogical;
  }
}

/** A record while a filter tests it. */
export class RecordView {
  readonly record: SearchedRecord;
  readonly key: PartView | null;
  readonly value: PartView | null;

  constructor(record: SearchedRecord, decoded?: DecodedParts) {
    this.record = record;
    this.key = record.key && new PartView(record.key, { part: "key", record, decoded });
    this.value = record.value && new PartView(record.value, { part: "value", record, decoded });
  }

  get unknown(): Doubt | undefined {
    return this.record.unknown;
  }

  get unknownHeaders(): Doubt | undefined {
    return this.record.unknown ?? this.record.unknownHeaders;
  }

  headerNames(): string[] {
    return this.record.headers.map(({ key }) => UTF8.decode(key));
  }

  /** Returns the values of the headers with this name, or of all headers if it is null. */
  headers(name: string | null): (PartView | null)[] {
    return this.record.headers
      .filter(({ key }) => name === null || UTF8.decode(key) === name)
      .map(({ value }) => value && new PartView(value));
  }
}

function parseJson(text: string): unknown {
  // An exception costs more than the rest of the search, so plain text is not parsed.
  if (!JSON_START.test(text)) return undefined;
  try {
    // Trimming also removes a byte order mark.
    return JSON.parse(text.trimStart());
  } catch {
    // A topic may mix JSON with other formats, which have no fields.
    return undefined;
  }
}
