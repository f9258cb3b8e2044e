import type { Task } from "../core/base/tasks.ts";
import { ImageConfigs } from "../core/metadata/image-configs.ts";
import { ErrorCode } from "../core/protocol/errors.ts";
import { batchFlaw, codecOf } from "../core/protocol/records/batch.ts";
import { RecordCursor } from "../core/protocol/records/cursor.ts";
import { type Rejection, VALIDATION_CONFIGS } from "../core/server/broker/schema-checks.ts";
import type { BrokerScope } from "../core/server/front/scope.ts";
import { type Codec, createCodec } from "../schemas/codec.ts";
import { protobufBody } from "../schemas/message-index.ts";
import { type DataWithSchemaId, type SchemaPart, splitSchemaId } from "../schemas/schema-id.ts";
import { DecodingError } from "../schemas/shown-value.ts";
import { requireTimeLimit, runWithin, tryWithoutTimeLimit } from "../schemas/time-limit.ts";
import { EncodingError } from "../schemas/typed-value.ts";
import { Unavailable } from "./errors.ts";
import { referencedTexts } from "./references.ts";
import type { Registry } from "./registry.ts";
import { giveWay } from "./scheduling.ts";
import type { StoredVersion } from "./state.ts";
import { contextOf } from "./subject-names.ts";

const MAX_DECOMPRESSED_BYTES = 16 * 1024 * 1024;
const RECORDS_AT_ONCE = 1000;
/** Time for checking records before other work gets its turn, and the limit for a single record, in ms. */
const SLICE_MS = 4;
const RECORD_LIMIT_MS = 250;
/** Interval at which a broker that validates looks for deleted schemas, and its time limit for that, in ms. */
const REFRESH_MS = 1000;
const CATCH_UP_MS = 5000;

type ProducedRecord = Pick<RecordCursor, "index" | "key" | "value" | "headers">;

/** What a topic demands of its keys or of its values. */
interface Rule {
  readonly part: SchemaPart;
  readonly checksPayload: boolean;
  /** The subject that must have the schema. With `isPrefix`, the beginning of its name. */
  readonly subject: string;
  readonly isPrefix: boolean;
  /** The schemas that were found during the current slice, by id. */
  readonly schemas: Map<number | string, StoredVersion>;
}

/** Checks produced records against the registry, as the topic's configs demand. */
export class BatchValidator {
  private readonly scope: BrokerScope;
  private readonly registry: Registry;
  private readonly codecs = new WeakMap<StoredVersion, Codec>();
  private refreshDueMs = 0;

  constructor(scope: BrokerScope, registry: Registry) {
    this.scope = scope;
    this.registry = registry;
  }

  validate(topic: string, batch: Uint8Array, done: (rejection: Rejection | null) => void): void {
    const { registry } = this;
    const nowMs = this.scope.ports.clock.monotonicMs();
    if (nowMs >= this.refreshDueMs) {
      const onEnded = (): void => {
        this.refreshDueMs = nowMs + REFRESH_MS;
      };
      this.refreshDueMs = Number.POSITIVE_INFINITY;
      // Known schemas stay valid while the registry is unavailable.
      registry.scheduler.start(registry.catchUp(nowMs), onEnded, onEnded);
    }
    registry.scheduler.start(this.check(topic, batch, nowMs + CATCH_UP_MS), done, (error) => {
      const code = error instanceof Unavailable ? ErrorCode.REQUEST_TIMED_OUT : ErrorCode.UNKNOWN_SERVER_ERROR;
      done({ error: code, message: registry.explain(error).message, recordErrors: [] });
    });
  }

  private *check(topic: string, batch: Uint8Array, deadlineMs: number): Task<Rejection | null> {
    // The append reports a malformed batch.
    if (batchFlaw(batch, 0, batch.length) !== null) return null;
    const { log } = this.registry;
    const { position } = log;
    const rejection = yield* this.scan(topic, batch);
    if (rejection === null) return null;
    // Another broker may just have registered the schema.
    yield* this.registry.catchUp(deadlineMs);
    return log.isAt(position) ? rejection : yield* this.scan(topic, batch);
  }

  private *scan(topic: string, batch: Uint8Array): Task<Rejection | null> {
    const rules = this.rulesOf(topic);
    const cursor = this.open(batch);
    if (cursor === null)
      return invalid(`The batch is damaged, or has more than ${MAX_DECOMPRESSED_BYTES} bytes when decompressed.`);
    for (;;) {
      const records: ProducedRecord[] = [];
      while (records.length < RECORDS_AT_ONCE && cursor.next()) {
        const { index, key, value, headers } = cursor;
        records.push({ index, key, value, headers });
      }
      const rejection = cursor.flaw === null ? yield* this.checkRecords(records, rules) : invalid(cursor.flaw);
      if (rejection !== null || records.length < RECORDS_AT_ONCE) return rejection;
    }
  }

  private *checkRecords(records: readonly ProducedRecord[], rules: readonly Rule[]): Task<Rejection | null> {
    const { clock } = this.scope.ports;
    let problem: string | undefined;
    let at = 0;
    let endMs = 0;
    const checkSlice = (): void => {
      while (at < records.length) {
        for (const rule of rules) problem ??= this.problemOf(records[at], rule);
        if (problem !== undefined) return;
        at++;
        if (clock.monotonicMs() >= endMs) return;
      }
    };
    while (at < records.length) {
      yield* giveWay();
      // The registry may have changed since the last slice.
      for (const { schemas } of rules) if (schemas.size > 0) schemas.clear();
      endMs = clock.monotonicMs() + SLICE_MS;
      if (!tryWithoutTimeLimit(checkSlice) && !runWithin(RECORD_LIMIT_MS, checkSlice) && at < records.length)
        problem = `Checking the record takes more than ${RECORD_LIMIT_MS} ms.`;
      if (problem !== undefined) return invalid(problem, [{ batchIndex: records[at].index, message: problem }]);
    }
    return null;
  }

  /** Returns a cursor whose records stay valid across turns, or null if the batch cannot be decompressed. */
  private open(batch: Uint8Array): RecordCursor | null {
    const cursor = new RecordCursor(this.scope.ports.compression, MAX_DECOMPRESSED_BYTES);
    cursor.reset(batch, 0);
    const { bytes } = cursor;
    // Views of a plain array are cheaper than those of a `Buffer`.
    cursor.bytes =
      codecOf(batch, 0) === 0 ? new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length) : new Uint8Array(bytes);
    return cursor.flaw === null ? cursor : null;
  }

  private rulesOf(topic: string): Rule[] {
    const configs = new ImageConfigs(this.scope.config).valuesOf(topic, this.scope.image);
    return VALIDATION_CONFIGS.flatMap(({ part, ...names }): Rule | [] => {
      const checksPayload = configs.boolean(names.payload);
      if (!checksPayload && !configs.boolean(names.ids)) return [];
      const strategy = configs.text(names.strategy);
      if (strategy.endsWith(".TopicNameStrategy"))
        return {
          part,
          checksPayload,
          subject: this.registry.log.state.resolveAlias(`${topic}-${part}`),
          isPrefix: false,
          schemas: new Map(),
        };
      return {
        part,
        checksPayload,
        subject: strategy.endsWith(".RecordNameStrategy") ? "" : `${topic}-`,
        isPrefix: true,
        schemas: new Map(),
      };
    });
  }

  private problemOf(record: ProducedRecord, rule: Rule): string | undefined {
    const { part } = rule;
    const bytes = part === "key" ? record.key : record.value;
    if (bytes === null) return undefined;
    const named = splitSchemaId(part, bytes, record.headers);
    if (named === null || named.id === null) return named?.problem ?? `The ${part} has no schema id.`;
    const schema = rule.schemas.get(named.id) ?? this.findSchema(rule, named.id);
    if (schema === undefined)
      return `The ${part}'s schema ${named.id} is not registered under ${rule.subject}${rule.isPrefix ? "*" : ""}.`;
    try {
      if (rule.checksPayload) this.checkPayload(schema, named);
      return undefined;
    } catch (error) {
      if (!(error instanceof DecodingError || error instanceof EncodingError)) throw error;
      return `The ${part} does not match schema ${named.id}: ${error.message.replace(/\.$/, "")}.`;
    }
  }

  private findSchema({ subject, isPrefix, schemas }: Rule, id: number | string): StoredVersion | undefined {
    const holders = this.registry.log.state.resolve(contextOf(subject), id);
    const schema = holders.find((each) => (isPrefix ? each.subject.startsWith(subject) : each.subject === subject));
    if (schema !== undefined) schemas.set(id, schema);
    return schema;
  }

  private checkPayload(version: StoredVersion, named: DataWithSchemaId): void {
    const { schemaType, schema } = version;
    const bytes = schemaType === "PROTOBUF" ? protobufBody(named) : named.body;
    let codec = this.codecs.get(version);
    if (!codec?.isQuick?.(bytes.length)) requireTimeLimit();
    if (codec === undefined) {
      codec = createCodec(schemaType, schema, referencedTexts(this.registry.log.state, version));
      this.codecs.set(version, codec);
    }
    codec.validate(bytes);
  }
}

function invalid(message: string, recordErrors: Rejection["recordErrors"] = []): Rejection {
  return { error: ErrorCode.INVALID_RECORD, message, recordErrors };
}
