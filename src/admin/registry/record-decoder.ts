import { Failure } from "../../runtime/failure.js";
import { type DataWithSchemaId, isGuess, type SchemaPart, splitSchemaId } from "../../schemas/schema-id.js";
import type { ReadRecord } from "../records/record-reader.js";
import type { RegistryAccess } from "./registry-access.js";
import type { SchemaRegistry } from "./schema-registry.js";

/**
 * Number of lookups without a decoded record after which no more schemas are requested. Binary data
 * that begins with a 0 or 1 only seems to have an id, and may have another in each record.
 */
const MAX_FRUITLESS_LOOKUPS = 100;

/** The JSON of a record's key and value, as far as they have a schema, and why decoding failed. */
export type DecodedRecord = { [part in SchemaPart | "problem"]?: string };

export interface DecoderOptions {
  /** Default: keys and values. */
  readonly parts?: readonly SchemaPart[];
  readonly onProblem?: (problem: string) => void;
  /** Called for a record that was decoded, but may mean something else. */
  readonly onDoubt?: (doubt: string) => void;
  /**
   * Makes `prepare` retry for `patienceMs` while the registry is unavailable, and then fail with this
   * advice. By default, `decode` reports a problem instead.
   */
  readonly whenUnavailable?: { readonly patienceMs: number; readonly advice: string };
}

/** Decodes the keys and values that a `RecordReader` reads. */
export class RecordDecoder {
  private readonly access: RegistryAccess;
  private readonly parts: readonly SchemaPart[];
  private readonly options: DecoderOptions;
  private readonly fruitlessLookups = { key: 0, value: 0 };
  private registry: SchemaRegistry | null = null;
  /** The record for which schemas were loaded last. It is not delayed again, even if that failed. */
  private prepared = "";

  constructor(access: RegistryAccess, options: DecoderOptions = {}) {
    this.access = access;
    this.parts = options.parts ?? ["key", "value"];
    this.options = options;
  }

  /** Loads the schemas that `decode` needs for a record. Returns null if there is nothing to wait for. */
  readonly prepare = (record: ReadRecord): Promise<void> | null => {
    const keys = this.parts.flatMap((part) => {
      const id = framed(record, part)?.id ?? null;
      const key = id === null ? null : { id, subject: `${record.topic}-${part}` };
      return key === null || this.registry?.isLoaded(key) || this.fruitlessLookups[part]++ >= MAX_FRUITLESS_LOOKUPS
        ? []
        : key;
    });
    if (keys.length === 0 || this.prepared === placeOf(record)) return null;
    const place = placeOf(record);
    this.prepared = place;
    return import("./schema-registry.js").then(({ SchemaRegistry }) => {
      this.registry ??= new SchemaRegistry(this.access);
      const { whenUnavailable } = this.options;
      if (whenUnavailable === undefined) return this.registry.load(keys);
      return this.registry.loadOrFail(keys, whenUnavailable.patienceMs).catch((error: unknown) => {
        if (!(error instanceof Failure)) throw error;
        throw new Failure(`The record at ${place} cannot be decoded. ${error.message}`, whenUnavailable.advice);
      });
    });
  };

  decode(record: ReadRecord): DecodedRecord {
    const decoded: DecodedRecord = {};
    for (const part of this.parts) {
      const named = framed(record, part);
      if (named === null || this.registry === null) continue;
      const { json, problem, type, doubt } = this.registry.decodeToJson(named, `${record.topic}-${part}`);
      if (problem === null) {
        decoded[part] = json;
        this.fruitlessLookups[part] = 0;
        if (doubt !== undefined) this.options.onDoubt?.(`The ${part} at ${placeOf(record)} is ambiguous. ${doubt}`);
      } else if (!isGuess(named) || type !== "") {
        decoded.problem = `The ${part} at ${placeOf(record)}: ${problem}`;
        this.options.onProblem?.(decoded.problem);
      }
    }
    return decoded;
  }
}

function framed(record: ReadRecord, part: SchemaPart): DataWithSchemaId | null {
  return record[part] && splitSchemaId(part, record[part], record.headers);
}

function placeOf({ topic, partition, offset }: ReadRecord): string {
  return `${topic}-${partition}@${offset}`;
}
