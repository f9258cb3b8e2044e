import { Failure } from "../../runtime/failure.ts";
import { type DataWithSchemaId, isGuess, type SchemaPart, splitSchemaId } from "../../schemas/schema-id.ts";
import type { ReadRecord } from "../records/record-reader.ts";
import type { DecodedParts } from "../search/record-view.ts";
import type { RegistryAccess } from "./registry-access.ts";
import type { SchemaKey, SchemaRegistry } from "./schema-registry.ts";

/**
 * Number of lookups without a decoded record after which no more schemas are requested. Binary data
 * that begins with a 0 or 1 only seems to have an id, and may have another in each record.
 */
const MAX_FRUITLESS_LOOKUPS = 100;

/**
 * The JSON of a record's key and value, as far as they have a schema, why decoding failed, and what
 * else they may mean.
 */
export type DecodedRecord = { [part in SchemaPart | "problem" | "ambiguity"]?: string };

export interface DecoderOptions {
  /** Default: keys and values. */
  readonly parts?: readonly SchemaPart[];
  readonly onProblem?: (problem: string) => void;
  /**
   * Called for the first record of a schema that fits two Protobuf messages. `evidence` names a record
   * whose serializer numbers the messages unlike protoc. If such a record comes later, the call is repeated.
   */
  readonly onDoubt?: (doubt: string, evidence: string | undefined) => void;
  /**
   * Makes `prepare` retry for `patienceMs` while the registry is unavailable, and then fail with this
   * advice, as it does if access is denied. By default, `decode` reports a problem instead.
   */
  readonly whenUnavailable?: { readonly patienceMs: number; readonly advice: string };
}

/** Decodes the keys and values that a `RecordReader` reads. */
export class RecordDecoder {
  private readonly access: RegistryAccess | SchemaRegistry;
  private readonly parts: readonly SchemaPart[];
  private readonly options: DecoderOptions;
  private readonly fruitlessLookups = { key: 0, value: 0 };
  /** The first ambiguous record and the first renumbered record of each schema, as sentences. */
  private readonly numberings = new Map<number | string | null, { doubt?: string; evidence?: string }>();
  private registry: SchemaRegistry | null = null;
  /** The record for which schemas were loaded last. It is not delayed again, even if that failed. */
  private prepared = "";
  /** The subjects of the last record's topic. */
  private subjects = { topic: "", key: "-key", value: "-value" };

  constructor(access: RegistryAccess | SchemaRegistry, options: DecoderOptions = {}) {
    this.access = access;
    if ("load" in access) this.registry = access;
    this.parts = options.parts ?? ["key", "value"];
    this.options = options;
  }

  /** Loads the schemas that `decode` needs for a record. Returns null if there is nothing to wait for. */
  readonly prepare = (record: ReadRecord): Promise<void> | null => {
    const keys: (SchemaKey & { readonly isGuess: boolean })[] = [];
    for (const part of this.parts) {
      const named = framed(record, part);
      if (named?.id == null) continue;
      const key = { id: named.id, subject: this.subjectOf(record, part), isGuess: isGuess(named) };
      if (!this.registry?.isLoaded(key) && this.fruitlessLookups[part]++ < MAX_FRUITLESS_LOOKUPS) keys.push(key);
    }
    if (keys.length === 0 || this.prepared === placeOf(record)) return null;
    const place = placeOf(record);
    this.prepared = place;
    return import("./schema-registry.ts").then(async ({ SchemaRegistry }) => {
      this.registry ??= "load" in this.access ? this.access : new SchemaRegistry(this.access);
      const { registry } = this;
      const { whenUnavailable } = this.options;
      if (whenUnavailable === undefined) return registry.load(keys);
      const failure = (problem: string): Failure =>
        new Failure(`The record at ${place} cannot be decoded. ${problem}`, whenUnavailable.advice);
      await registry.loadOrFail(keys, whenUnavailable.patienceMs).catch((error: unknown) => {
        throw error instanceof Failure ? failure(error.message) : error;
      });
      const [denial] = keys.flatMap((key) => (key.isGuess ? [] : (registry.denialOf(key) ?? [])));
      if (denial !== undefined) throw failure(denial);
    });
  };

  decode(record: ReadRecord): DecodedRecord {
    const decoded: DecodedRecord = {};
    for (const part of this.parts) {
      const named = framed(record, part);
      if (named === null || this.registry === null) continue;
      const { json, problem, type, doubt, isRenumbered } = this.registry.decodeToJson(
        named,
        this.subjectOf(record, part),
      );
      if (problem === null) {
        decoded[part] = json;
        this.fruitlessLookups[part] = 0;
        if (doubt === undefined && !isRenumbered) continue;
        const what = `The ${part} at ${placeOf(record)}`;
        const ambiguity = doubt && `${what} is ambiguous. ${doubt}`;
        if (ambiguity) decoded.ambiguity = `${decoded.ambiguity ?? ""} ${ambiguity}`.trim();
        this.noteNumbering(named.id, ambiguity, isRenumbered && `${what} comes from such a serializer.`);
      } else if (!isGuess(named) || type !== "") {
        decoded.problem = `The ${part} at ${placeOf(record)}: ${problem}`;
        this.options.onProblem?.(decoded.problem);
      }
    }
    return decoded;
  }

  /** Like `decode`, with what a filter needs in addition. */
  readonly decodeForFilter = (record: ReadRecord): DecodedParts => {
    const decoded = this.decode(record);
    return {
      ...decoded,
      // The place is left out, so that records can be counted by reason.
      reason: decoded.problem?.slice(decoded.problem.indexOf(": ") + 2),
      logicalValues: (part) => {
        const named = decoded[part] === undefined ? null : framed(record, part);
        return named && this.registry?.logicalValues(named, this.subjectOf(record, part));
      },
    };
  };

  private subjectOf({ topic }: ReadRecord, part: SchemaPart): string {
    if (topic !== this.subjects.topic) this.subjects = { topic, key: `${topic}-key`, value: `${topic}-value` };
    return part === "key" ? this.subjects.key : this.subjects.value;
  }

  private noteNumbering(id: number | string | null, doubt: string | undefined, evidence: string | undefined): void {
    const before = this.numberings.get(id) ?? {};
    const now = { doubt: before.doubt ?? doubt, evidence: before.evidence ?? evidence };
    this.numberings.set(id, now);
    if (now.doubt !== undefined && (now.doubt !== before.doubt || now.evidence !== before.evidence))
      this.options.onDoubt?.(now.doubt, now.evidence);
  }
}

function framed(record: ReadRecord, part: SchemaPart): DataWithSchemaId | null {
  return record[part] && splitSchemaId(part, record[part], record.headers);
}

function placeOf({ topic, partition, offset }: ReadRecord): string {
  return `${topic}-${partition}@${offset}`;
}
