import { isDeepStrictEqual } from "node:util";
import { sleep, type Task } from "../core/base/tasks.ts";
import type { TopicImage } from "../core/metadata/image.ts";
import type { Ports } from "../core/ports/index.ts";
import { batchPositions, isControl, lastOffset, recordCount } from "../core/protocol/records/batch.ts";
import { buildBatch } from "../core/protocol/records/builder.ts";
import { RecordCursor } from "../core/protocol/records/cursor.ts";
import { SCHEMAS_TOPIC } from "../core/replication/conditional-append.ts";
import type { BrokerScope } from "../core/server/front/scope.ts";
import { Code, RegistryError, Unavailable } from "./errors.ts";
import type { IssuedSchemas } from "./issued-schemas.ts";
import type { StoreRecord } from "./records.ts";
import { Mutex } from "./scheduling.ts";
import { RegistryState } from "./state.ts";
import { EARLIEST, LATEST, TopicClient } from "./topic-client.ts";

const UTF8 = new TextDecoder();

/** The state after all records before `offset`, as read from one leader. */
interface Copy {
  /** The topic when the copy was started; null if there was none. */
  readonly topic: TopicImage | null;
  readonly state: RegistryState;
  offset: number;
}

/** A place in the log. */
export interface Position {
  readonly topicId: string | undefined;
  readonly offset: number;
}

/** Records that are valid only at the position where they were decided. */
export interface Change extends Position {
  readonly records: readonly StoreRecord[];
  isCommitted: boolean;
}

/** A broker's copy of the committed records in `_schemas`. It reads only when a request needs it. */
export class SchemaLog {
  private readonly ports: Ports;
  private readonly client: TopicClient;
  private readonly reading = new Mutex();
  private readonly issued: IssuedSchemas | undefined;
  private copy: Copy;
  /** Number of times that reading has started, and the error of the last time, if any. */
  private rounds = 0;
  private failure: unknown = null;
  /** The change that was sent last. If its response is lost, the log shows whether it was committed. */
  private sent: Change | null = null;

  constructor(scope: BrokerScope, issued?: IssuedSchemas) {
    this.ports = scope.ports;
    this.client = new TopicClient(scope);
    this.issued = issued;
    this.copy = this.emptyCopy(null, 0);
  }

  get state(): RegistryState {
    return this.copy.state;
  }

  get position(): Position {
    return { topicId: this.copy.topic?.id, offset: this.copy.offset };
  }

  isAt({ topicId, offset }: Position): boolean {
    return topicId === this.copy.topic?.id && offset === this.copy.offset;
  }

  /** Reads everything that was committed before this call. Callers that wait together share the work. */
  catchUp(): Task {
    return this.reading.run(this.readAfterRound(this.rounds));
  }

  /**
   * Tries once to append a change at the current position. It is safe to try again, because the leader
   * accepts only one batch for each position.
   */
  *append(change: Change): Task {
    const { copy, client, ports } = this;
    const { topic } = copy;
    if (topic === null) {
      yield* client.create();
      return yield* this.catchUp();
    }
    yield* client.requireOwnership(topic);
    const records = change.records.map(({ key, value }) => ({
      key: Buffer.from(key),
      value: value === null ? null : Buffer.from(value),
    }));
    const batch = buildBatch({ timestamp: ports.clock.wallMs(), codec: 0 }, records, ports);
    this.sent = change;
    if (yield* client.append(topic, change.offset, batch)) {
      change.isCommitted = true;
      for (const each of change.records) copy.state.onCommitted(each, ports.clock.wallMs());
    }
    // A broker that lost the position learns of the winner's commit first, so it gets the next one.
    if (!this.apply(copy, yield* client.fetch(topic, change.offset, true))) yield* this.catchUp();
  }

  private *readAfterRound(earlier: number): Task {
    if (this.rounds === earlier) {
      this.rounds++;
      try {
        yield* this.read();
        this.failure = null;
      } catch (error) {
        this.failure = error;
      }
    }
    if (this.failure !== null) throw this.failure;
  }

  private *read(): Task {
    const { client, copy } = this;
    const topic = yield* client.find();
    if (topic === null) {
      this.copy = this.emptyCopy(null, 0);
      return;
    }
    const end = yield* client.offset(topic, LATEST);
    yield* client.confirmLeader(topic);
    // Another leader may have other records, if its election was unclean.
    const isSameLeader =
      topic.id === copy.topic?.id && topic.partitions[0].leaderEpoch === copy.topic.partitions[0].leaderEpoch;
    if (isSameLeader && (yield* this.readInto(copy, topic, end))) return;
    const fresh = this.emptyCopy(topic, yield* client.offset(topic, EARLIEST));
    yield* this.readInto(fresh, topic, end);
    // Compaction may have removed a record in favour of one that was written during the load.
    yield* this.readInto(fresh, topic, yield* client.offset(topic, LATEST));
    this.copy = fresh;
  }

  private emptyCopy(topic: TopicImage | null, offset: number): Copy {
    return { topic, state: new RegistryState(this.issued), offset };
  }

  /** Reads up to `end`. Returns false if the copy must be replaced. */
  private *readInto(copy: Copy, topic: TopicImage, end: number): Task<boolean> {
    let { offset } = copy;
    let fetch = offset < end ? this.client.fetch(topic, offset, false) : null;
    while (fetch !== null) {
      const bytes: Uint8Array = yield* fetch;
      const last = batchPositions(bytes).at(-1);
      const next = last === undefined ? offset : lastOffset(bytes, last) + 1;
      if (next <= offset) throw new Unavailable(`${SCHEMAS_TOPIC} has no records at offset ${offset}`);
      offset = next;
      // The leader reads the next batches while these are applied. The request leaves when the turn ends.
      fetch = offset < end ? this.client.fetch(topic, offset, false) : null;
      if (fetch !== null) yield* sleep(this.ports.timers, 0);
      if (!this.apply(copy, bytes)) return false;
    }
    return true;
  }

  /** Applies batches. Returns false if compaction overtook the copy in use, which may then miss a deletion. */
  private apply(copy: Copy, bytes: Uint8Array): boolean {
    const cursor = new RecordCursor(this.ports.compression);
    for (const at of batchPositions(bytes)) {
      const end = lastOffset(bytes, at) + 1;
      if (end <= copy.offset) continue;
      if (copy === this.copy && recordCount(bytes, at) !== end - copy.offset) return false;
      cursor.reset(bytes, at);
      const records = isControl(bytes, at) ? [] : this.applyRecords(copy.state, cursor);
      if (this.sent?.offset === end - records.length && isDeepStrictEqual(records, this.sent.records))
        this.sent.isCommitted = true;
      copy.offset = end;
    }
    return true;
  }

  private applyRecords(state: RegistryState, cursor: RecordCursor): StoreRecord[] {
    const records: StoreRecord[] = [];
    while (cursor.next()) {
      const { key, value, offset, timestamp } = cursor;
      const record = { key: UTF8.decode(key ?? undefined), value: value && UTF8.decode(value) };
      records.push(record);
      try {
        state.apply(record, offset, timestamp);
      } catch (error) {
        if (!(error instanceof RegistryError)) throw error;
        this.ports.logger.warn("Skipping an unreadable record of the schema registry.", {
          offset,
          reason: error.message,
        });
      }
    }
    if (cursor.flaw !== null)
      throw new RegistryError(Code.store, `A batch of ${SCHEMAS_TOPIC} is damaged: ${cursor.flaw}`);
    return records;
  }
}
