import { concatBytes, EMPTY_BYTES } from "../../core/base/bytes.ts";
import { contextOf } from "../../registry/subject-names.ts";
import { Failure } from "../../runtime/failure.ts";
import { setTimeout, wallMs } from "../../runtime/time/real-time.ts";
import { ByteWriter } from "../../schemas/byte-writer.ts";
import type { Codec } from "../../schemas/codec.ts";
import { loadCodec } from "../../schemas/codec-loader.ts";
import { JsonInput } from "../../schemas/json-input.ts";
import { MISREADING_ADVICE } from "../../schemas/levels.ts";
import { MAX_REFERENCES } from "../../schemas/limits.ts";
import { indexBytes, protobufBody } from "../../schemas/message-index.ts";
import type { Outline } from "../../schemas/outline.ts";
import { type DataWithSchemaId, prependSchemaId } from "../../schemas/schema-id.ts";
import { type DecodedValue, DecodingError, type ShownValue } from "../../schemas/shown-value.ts";
import { withTimeLimit } from "../../schemas/time-limit.ts";
import { EncodingError, type Reference, throwTooSlow } from "../../schemas/typed-value.ts";
import type { ResolvedSchema } from "../../schemas/warnings.ts";
import type { RegistryAccess } from "./registry-access.ts";
import { isUnavailable, RegistryFailure, RegistryHttp, subjectSegment } from "./registry-http.ts";
import type { CompatibilityCheck, NewSchema, SchemaChoice, SchemaVersion } from "./registry-reports.ts";
import { Subjects } from "./subjects.ts";

/**
 * Delay before a failed schema request is retried, in ms. Without this delay, every record on a
 * page would repeat the request.
 */
const RETRY_MS = 5_000;
/** Delay before the first retry of `loadOrFail`, in ms. It doubles with each retry. */
const FIRST_PAUSE_MS = 200;
/** Delay before an unknown schema is requested again, in ms. */
const UNKNOWN_RETRY_MS = 300_000;
/**
 * Maximum number of parallel requests. A page may need hundreds of schemas, and registries limit
 * the rate of requests.
 */
const MAX_CONCURRENT = 8;
/** Maximum number of schemas kept in memory. Schemas are evicted in the order they were loaded. */
const MAX_KNOWN = 2_000;
const NOT_DECODED: DecodedValue = { name: "", value: null };

export interface Registration {
  readonly id: number;
  /** The version that already had the schema, so that nothing has changed; null if the schema is a new version. */
  readonly knownVersion: number | null;
  readonly warnings: string[];
}

/** A decoded key or value, or the reason why it could not be decoded. */
export interface Decoded {
  /** Id or GUID of the schema; null if the data contains no valid reference. */
  readonly id: number | string | null;
  readonly inHeader: boolean;
  /** "AVRO", "PROTOBUF" or "JSON"; "" if the schema is unknown. */
  readonly type: string;
  /** Name of the record or message in the schema. */
  readonly name: string;
  readonly value: ShownValue;
  /** Reason why decoding failed; null if it succeeded. */
  readonly problem: string | null;
  /** Why the bytes may mean something else; absent if they cannot. */
  readonly doubt?: string;
  /** Present if the record names its Protobuf message by another index than protoc's. */
  readonly isRenumbered?: true;
}

export interface SchemaEncoder {
  /** Throws an `EncodingError` if the JSON does not match the schema. */
  encode(json: JsonInput): Uint8Array;
  /** Throws a `DecodingError` if the schema is invalid. */
  outline(): Outline;
}

type SchemaText = Pick<SchemaVersion, "type" | "schema" | "references">;

interface Schema extends Pick<Codec, "logicalValues"> {
  readonly type: string;
  decode(named: DataWithSchemaId): DecodedValue;
}

/**
 * A record's reference to a schema. An id is unique only within a context, which is part of the
 * subject.
 */
export interface SchemaKey {
  readonly id: number | string;
  /**
   * Subject under Confluent's default naming strategy: the topic followed by "-key" or "-value".
   */
  readonly subject: string;
}

interface StoredSchema {
  readonly id?: number;
  readonly schema?: string;
  /** Name of the subject, including its context if there is one. */
  readonly subject?: string;
  /** Type of the schema; Avro if omitted. */
  readonly schemaType?: string;
  readonly references?: readonly { readonly name: string; readonly subject: string; readonly version: number }[];
  /** Rules that serializers apply: domain rules to fields, encoding rules to the encoded data. */
  readonly ruleSet?: {
    readonly domainRules?: readonly Rule[] | null;
    readonly encodingRules?: readonly Rule[] | null;
  } | null;
}

interface Rule {
  readonly name: string;
  readonly type: string;
  readonly disabled?: boolean;
}

interface MissingSchema {
  readonly problem: string;
  readonly isTemporary: boolean;
  readonly isDenied: boolean;
}

type CacheEntry = ({ readonly schema: Schema } | MissingSchema) & { readonly until: number };

/** Thrown if the registry does not have the schema. */
class UnknownSchemaError extends DecodingError {}
/** Thrown if the registry cannot serve the schema now. */
class UnavailableError extends DecodingError {}
/** Thrown if the registry rejects the login, or denies access to the schema. */
class DeniedError extends DecodingError {}

/**
 * Loads schemas from a registry through Confluent's REST API, which Karapace, Apicurio and Redpanda
 * also support.
 */
export class SchemaRegistry {
  /** Lists and changes the registry's subjects. */
  readonly subjects: Subjects;
  private readonly http: RegistryHttp;
  private readonly known = new Map<string, CacheEntry>();
  private readonly cacheMs: number;

  constructor(access: URL | RegistryAccess) {
    this.http = new RegistryHttp(access instanceof URL ? { urls: [access] } : access);
    this.cacheMs = (access instanceof URL ? undefined : access.cacheMs) ?? Number.POSITIVE_INFINITY;
    this.subjects = new Subjects(this.http);
  }

  /** Address of the registry, without credentials. */
  get shownUrl(): string {
    return this.http.shownUrl;
  }

  /** Options that curl needs to log in, with placeholders for the credentials. */
  get curlLogin(): readonly string[] {
    return this.http.curlLogin;
  }

  /** Returns whether a schema, or the reason why it is missing, is in memory. */
  isLoaded(key: SchemaKey): boolean {
    const until = this.known.get(cacheKey(key))?.until ?? 0;
    return until === Number.POSITIVE_INFINITY || wallMs() <= until;
  }

  /** Loads the schemas that are not in memory yet. Never throws; `decode` reports the errors. */
  async load(keys: Iterable<SchemaKey>): Promise<void> {
    const missing = new Map<string, SchemaKey>();
    for (const key of keys) if (!this.isLoaded(key)) missing.set(cacheKey(key), key);
    const waiting = missing.entries();
    const work = async (): Promise<void> => {
      for (const [name, key] of waiting) this.known.set(name, await this.loadEntry(key));
    };
    await Promise.all(Array.from({ length: Math.min(MAX_CONCURRENT, missing.size) }, work));
    for (const name of this.known.keys()) {
      if (this.known.size <= MAX_KNOWN) break;
      if (!missing.has(name)) this.known.delete(name);
    }
  }

  /**
   * Like `load`, but retries for `patienceMs` while the registry is unavailable, and then throws a
   * `Failure`.
   */
  async loadOrFail(keys: readonly SchemaKey[], patienceMs: number): Promise<void> {
    const deadlineMs = wallMs() + patienceMs;
    for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs *= 2) {
      await this.load(keys);
      let problem: string | undefined;
      for (const name of keys.map(cacheKey)) {
        const entry = this.known.get(name);
        if (entry === undefined || "schema" in entry || !entry.isTemporary) continue;
        problem = entry.problem;
        this.known.delete(name);
      }
      if (problem === undefined) return;
      if (wallMs() + pauseMs > deadlineMs) throw new Failure(problem);
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }

  /** Returns why the registry denied access to a schema that `load` requested; undefined if it did not. */
  denialOf(key: SchemaKey): string | undefined {
    const entry = this.known.get(cacheKey(key));
    return entry !== undefined && "isDenied" in entry && entry.isDenied ? entry.problem : undefined;
  }

  /**
   * Returns the risks of a schema that follows `previous` in a subject. Returns none if the schemas
   * cannot be read, because registering or checking them reports that.
   */
  async warnings(subject: string, schema: SchemaText, previous: SchemaText | null): Promise<string[]> {
    const { schemaWarnings } = await import("../../schemas/warnings.ts");
    const [resolved, before] = [await this.resolve(subject, schema), await this.resolve(subject, previous)];
    return resolved === null ? [] : schemaWarnings(resolved, before);
  }

  /** Like `Subjects.check`, but also rejects a change of meaning that another registry would accept. */
  async check(subject: string, schema: NewSchema): Promise<CompatibilityCheck & { readonly warnings: string[] }> {
    const checked = await this.subjects.check(subject, schema);
    if (!checked.isCompatible) return { ...checked, warnings: await this.warnings(subject, schema, null) };
    const { objections, warnings } = await this.review(subject, schema);
    return objections.length > 0 ? { isCompatible: false, messages: objections, warnings } : { ...checked, warnings };
  }

  /** Like `Subjects.register`, but also rejects a change of meaning that another registry would accept. */
  async register(subject: string, schema: NewSchema): Promise<Registration> {
    const { objections, warnings } = await this.review(subject, schema);
    if (objections.length > 0) throw new Failure(`The schema is not compatible with ${subject}.`, objections.join(" "));
    const knownVersion = await this.knownVersion(subject, schema);
    return { id: await this.subjects.register(subject, schema), knownVersion, warnings };
  }

  /** Returns the version that already has this schema; null if there is none, or the subject cannot be read. */
  knownVersion(subject: string, schema: NewSchema): Promise<number | null> {
    return nullIfFailed(this.subjects.versionOf(subject, schema));
  }

  /** Returns the changes of meaning that the subject's level forbids, and the risks that it allows. */
  private async review(subject: string, schema: NewSchema): Promise<{ objections: string[]; warnings: string[] }> {
    const { changedMeanings, schemaWarnings } = await import("../../schemas/warnings.ts");
    const next = await this.resolve(subject, schema);
    if (next === null) return { objections: [], warnings: [] };
    const latest = await this.resolve(subject, await this.readableLatest(subject));
    const isChange = latest !== null && changedMeanings(next, latest, "FULL").length > 0;
    // Registering an earlier version again only returns its id.
    if (!isChange || (await this.subjects.hasHad(subject, schema)))
      return { objections: [], warnings: schemaWarnings(next, null) };
    const changes = changedMeanings(next, latest, await this.subjects.level(subject));
    if (changes.length === 0) return { objections: [], warnings: schemaWarnings(next, latest) };
    return { objections: [...changes, MISREADING_ADVICE], warnings: schemaWarnings(next, null) };
  }

  /** Adds the texts of a schema's references. Returns null if they cannot be loaded. */
  private async resolve(subject: string, given: SchemaText | null): Promise<ResolvedSchema | null> {
    if (given === null) return null;
    const { type, schema: text, references } = given;
    try {
      return { type, text, references: await this.loadReferences({ subject, references }) };
    } catch (error) {
      if (!(error instanceof DecodingError)) throw error;
      return null;
    }
  }

  /** Returns the latest schema of a subject; null if there is none, or it cannot be read. */
  async readableLatest(subject: string): Promise<SchemaText | null> {
    const latest = await nullIfFailed(this.subjects.fetchVersion(subject, "latest"));
    return latest && { type: latest.schemaType ?? "AVRO", schema: latest.schema, references: latest.references ?? [] };
  }

  private async loadEntry(key: SchemaKey): Promise<CacheEntry> {
    try {
      return { schema: await this.loadSchema(key), until: wallMs() + this.cacheMs };
    } catch (error) {
      if (!(error instanceof DecodingError)) throw error;
      const pause = error instanceof UnknownSchemaError ? UNKNOWN_RETRY_MS : RETRY_MS;
      const isTemporary = error instanceof UnavailableError;
      const isDenied = error instanceof DeniedError;
      return { problem: error.message, isTemporary, isDenied, until: wallMs() + Math.min(pause, this.cacheMs) };
    }
  }

  /** Decodes a key or value. `load` must have been called for its schema. */
  decode(named: DataWithSchemaId, subject: string): Decoded {
    const { id, inHeader } = named;
    const { type, problem, decoded } = this.tryDecode(named, subject);
    const { text: _, value, ...about } = decoded;
    return { id, inHeader, type, problem, ...about, value };
  }

  /** Like `decode`, but returns JSON on one line. Data that is JSON keeps the digits of its numbers. */
  decodeToJson(named: DataWithSchemaId, subject: string): Omit<Decoded, "value"> & { readonly json: string } {
    const { id, inHeader } = named;
    const { type, problem, decoded } = this.tryDecode(named, subject);
    const { name, text, doubt, isRenumbered } = decoded;
    const json = text ?? JSON.stringify(decoded.value);
    const about = { id, inHeader, type, problem, name, json };
    return (doubt ?? isRenumbered)
      ? { ...about, ...(doubt && { doubt }), ...(isRenumbered && { isRenumbered }) }
      : about;
  }

  private tryDecode(
    named: DataWithSchemaId,
    subject: string,
  ): Pick<Decoded, "type" | "problem"> & { readonly decoded: DecodedValue } {
    const { id } = named;
    const known = id === null ? { problem: named.problem } : this.known.get(cacheKey({ id, subject }));
    if (known === undefined || "problem" in known)
      return { type: "", problem: known?.problem ?? "The schema was not loaded.", decoded: NOT_DECODED };
    const { type, decode } = known.schema;
    try {
      return { type, problem: null, decoded: decode(named) };
    } catch (error) {
      if (!(error instanceof DecodingError)) throw error;
      const problem = `The data does not match schema ${id} (${type}): ${error.message}.`;
      return { type, problem, decoded: NOT_DECODED };
    }
  }

  /** Returns the times, decimals and UUIDs of data that `decode` has accepted; undefined if its schema has none. */
  logicalValues({ id, body }: DataWithSchemaId, subject: string): ShownValue | undefined {
    const known = id === null ? undefined : this.known.get(cacheKey({ id, subject }));
    return known !== undefined && "schema" in known ? known.schema.logicalValues?.(body) : undefined;
  }

  /**
   * Encodes JSON with the chosen schema, like Confluent's serializers. Throws an `EncodingError` if
   * the JSON does not match the schema, the schema cannot be used, or encoding takes too long.
   */
  async encode(choice: SchemaChoice, json: string): Promise<Uint8Array> {
    const { encode } = await this.encoder(choice);
    return withTimeLimit(json.length, () => encode(new JsonInput(json)), throwTooSlow);
  }

  /** Like `encode`, but loads the schema once for many values. */
  async encoder({ subject, version, message = null }: SchemaChoice): Promise<SchemaEncoder> {
    try {
      const path = `/subjects/${subjectSegment(subject)}/versions/${version}`;
      const stored = await this.request(
        path,
        version === "latest" ? `subject ${subject}` : `version ${version} of ${subject}`,
      );
      const { id, schema } = stored;
      if (id === undefined || schema === undefined)
        throw new EncodingError(`${this.shownUrl} returned no schema for ${subject}.`);
      const codec = await this.encodingCodec(stored);
      const prefix = prependSchemaId(id, EMPTY_BYTES);
      const out = new ByteWriter();
      const encode = (json: JsonInput): Uint8Array => {
        try {
          // An error or a time limit may have left a part of the previous value.
          out.rewind(0);
          out.bytes(prefix);
          codec.write(json, out, message);
          return out.take();
        } catch (error) {
          throw asEncodingError(error);
        }
      };
      return { encode, outline: () => codec.outline(message) };
    } catch (error) {
      throw asEncodingError(error);
    }
  }

  /** Encodes JSON as a replacement for `named.body`, with the same schema and message. Returns why if it cannot. */
  async encodeLike(named: DataWithSchemaId, subject: string, json: string): Promise<Uint8Array | string> {
    if (named.id === null) return named.problem ?? "";
    try {
      const stored = await this.fetchSchema({ id: named.id, subject });
      const codec = await this.encodingCodec(stored);
      const encode = (message?: string): Uint8Array =>
        withTimeLimit(json.length, () => codec.encode(json, message), throwTooSlow);
      if (stored.schemaType !== "PROTOBUF") return encode();
      // The record keeps its own index of the message, because serializers number messages differently.
      const before = protobufBody(named);
      const after = encode(codec.decode(before).name);
      return concatBytes([
        before.subarray(0, named.inHeader ? 0 : indexBytes(before)),
        after.subarray(indexBytes(after)),
      ]);
    } catch (error) {
      if (!(error instanceof DecodingError || error instanceof EncodingError)) throw error;
      return error.message;
    }
  }

  private async encodingCodec(stored: StoredSchema): Promise<Codec> {
    const rule =
      findEncodingRule(stored) ??
      stored.ruleSet?.domainRules?.find((each) => !each.disabled && each.type === "ENCRYPT");
    if (rule !== undefined) throw new EncodingError(`The schema cannot be used: ${unsupportedRule(rule)}.`);
    return loadCodec(stored.schemaType ?? "AVRO", stored.schema ?? "", await this.loadReferences(stored));
  }

  private async loadSchema(key: SchemaKey): Promise<Schema> {
    const { id } = key;
    const stored = await this.fetchSchema(key);
    const type = stored.schemaType ?? "AVRO";
    const text = stored.schema;
    if (typeof text !== "string") throw new DecodingError(`${this.shownUrl} returned no schema for ${id}.`);
    try {
      const rule = findEncodingRule(stored);
      if (rule !== undefined) throw new DecodingError(unsupportedRule(rule));
      const { decode, logicalValues } = await loadCodec(
        type,
        text,
        type === "JSON" ? [] : await this.loadReferences(stored),
      );
      return { type, logicalValues, decode: (named) => decode(type === "PROTOBUF" ? protobufBody(named) : named.body) };
    } catch (error) {
      if (!(error instanceof DecodingError) || error instanceof UnavailableError || error instanceof DeniedError)
        throw error;
      throw new DecodingError(`Schema ${id} (${type}) cannot be used: ${error.message}.`);
    }
  }

  private async fetchSchema({ id, subject }: SchemaKey): Promise<StoredSchema> {
    const what = `schema ${id}`;
    if (typeof id === "string") return this.fetchByGuid(id, what);
    const found = await this.requestUnlessUnknown(`/schemas/ids/${id}?subject=${encodeURIComponent(subject)}`, what);
    // A producer may register the schema under another subject, so repeat the request without a
    // subject.
    return found ?? this.request(`/schemas/ids/${id}`, what);
  }

  private async fetchByGuid(guid: string, what: string): Promise<StoredSchema> {
    const stored = await this.request(`/schemas/guids/${guid}`, what);
    if (stored.subject !== undefined || (stored.references ?? []).length === 0) return stored;
    // References are relative to the schema's context, which only this request reveals.
    const ids = await this.requestUnlessUnknown<{ context: string }[]>(`/schemas/guids/${guid}/ids`, what);
    const context = ids?.[0]?.context ?? ".";
    return context === "." ? stored : { ...stored, subject: `:${context}:` };
  }

  /**
   * Returns all schemas that a schema references, directly or indirectly. Each of them comes after
   * the schemas that it references.
   */
  private async loadReferences(stored: StoredSchema): Promise<Reference[]> {
    const found = new Map<string, string>();
    const visit = async ({ references = [], subject: parent = "" }: StoredSchema): Promise<void> => {
      const context = contextOf(parent);
      for (const { name, subject, version } of references) {
        if (found.has(name)) continue;
        if (found.size >= MAX_REFERENCES) throw new DecodingError(`it references more than ${MAX_REFERENCES} schemas`);
        // Add the name before the schema is loaded, because schemas may reference each other.
        found.set(name, "");
        // A reference without a context inherits the context of the referencing schema. A reference
        // may point to a deleted version.
        const whole = contextOf(subject) === "" ? context + subject : subject;
        const part = await this.request(`/subjects/${subjectSegment(whole)}/versions/${version}?deleted=true`, name);
        await visit(part);
        found.delete(name);
        found.set(name, part.schema ?? "");
      }
    };
    await visit(stored);
    return Array.from(found, ([name, text]) => ({ name, text }));
  }

  private async request<T = StoredSchema>(path: string, what: string): Promise<T> {
    try {
      return await this.http.request<T>(what, path);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      const text = `${error.message} ${error.advice}`.trim();
      if (isUnavailable(error)) throw new UnavailableError(text);
      if (error instanceof RegistryFailure && [401, 403].includes(error.status)) throw new DeniedError(text);
      throw error instanceof RegistryFailure && error.isUnknown
        ? new UnknownSchemaError(text)
        : new DecodingError(text);
    }
  }

  /** Requests a schema. Returns null if the registry does not have it. */
  private async requestUnlessUnknown<T = StoredSchema>(path: string, what: string): Promise<T | null> {
    try {
      return await this.request<T>(path, what);
    } catch (error) {
      if (error instanceof UnknownSchemaError) return null;
      throw error;
    }
  }
}

function findEncodingRule({ ruleSet }: StoredSchema): Rule | undefined {
  return ruleSet?.encodingRules?.find(({ disabled }) => !disabled);
}

function unsupportedRule({ name, type }: Rule): string {
  return `its rule ${name} (${type}) transforms the data, and Holdfast cannot apply rules`;
}

/** The last two results of `cacheKey`, which are usually those of a record's key and value. */
const recentKeys: (SchemaKey & { readonly name: string })[] = [];

function cacheKey({ id, subject }: SchemaKey): string {
  // A GUID identifies the same schema in every context, but an id does not.
  if (typeof id === "string") return id;
  // A new string would have to be hashed for each record.
  for (const each of recentKeys) if (each.id === id && each.subject === subject) return each.name;
  if (recentKeys.unshift({ id, subject, name: `${id} ${subject}` }) > 2) recentKeys.pop();
  return recentKeys[0].name;
}

function asEncodingError(error: unknown): unknown {
  return error instanceof DecodingError ? new EncodingError(error.message) : error;
}

/** The subject may be new, and any other failure is reported when the schema is registered or checked. */
async function nullIfFailed<T>(lookup: Promise<T>): Promise<T | null> {
  try {
    return await lookup;
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return null;
  }
}
