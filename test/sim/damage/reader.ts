import assert from "node:assert/strict";
import { readInt32 } from "../../../src/core/base/bytes.ts";
import { crc32c } from "../../../src/core/base/crc32c.ts";
import { AbortedBatches } from "../../../src/core/client/aborted-batches.ts";
import { type Api, Apis, type ResponseOf } from "../../../src/core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../../src/core/protocol/errors.ts";
import { isControl, lastOffset } from "../../../src/core/protocol/records/batch.ts";
import { RecordCursor } from "../../../src/core/protocol/records/cursor.ts";
import { SIM_CODECS } from "../../../src/sim/ports.ts";
import { splitBatches } from "../../../src/sim/workload/records.ts";
import { requestLeadership } from "./leadership.ts";
import type { Call, Supervisor } from "./supervisor.ts";
import {
  type Acknowledged,
  DATA_TOPICS,
  ORDERS,
  ORDERS_START,
  produceCall,
  TABLE,
  type WrittenRecord,
} from "./writer.ts";

/** Errors that a consumer reports to its application or that make it skip records. */
const FATAL_FETCH_ERRORS: readonly number[] = [ErrorCode.OFFSET_OUT_OF_RANGE, ErrorCode.CORRUPT_MESSAGE];
/** Number of offsets and times that are looked up through the indexes. */
const LOOKUPS = 6;

/** Makes one node the leader, and checks that it serves everything that was acknowledged. */
export class Reader {
  private readonly supervisor: Supervisor;
  private readonly acknowledged: Acknowledged;
  private readonly id: number;
  private readonly cursor = new RecordCursor(SIM_CODECS.compression);

  constructor(supervisor: Supervisor, acknowledged: Acknowledged, id: number) {
    this.supervisor = supervisor;
    this.acknowledged = acknowledged;
    this.id = id;
  }

  checkEverything(): void {
    const { supervisor, id } = this;
    supervisor.cluster.note(`read everything from node ${id}`);
    supervisor.eventually(`node ${id} leads`, () => requestLeadership(supervisor, id, DATA_TOPICS) || null);
    this.checkMetadata();
    this.checkTransactions();
    this.checkLookups();
    this.checkRecords();
    this.checkOffsets();
    this.checkRetries();
  }

  /** Repeats a request until this node accepts it. A node that resigns is made the leader again. */
  private ask<A extends Api>(call: Call<A>): ResponseOf<A> {
    const { supervisor, id } = this;
    return supervisor.eventually(`node ${id} serves ${call.api.name}`, () => {
      const response = supervisor.send(call, [id]);
      if (response !== null) return response;
      const { obstacle } = supervisor;
      if (requestLeadership(supervisor, id, DATA_TOPICS)) supervisor.obstacle = obstacle;
      return null;
    });
  }

  private expect(actual: unknown, expected: unknown, what: string): void {
    if (actual !== expected) assert.fail(`node ${this.id}: ${what} is ${actual}, but should be ${expected}`);
  }

  private checkMetadata(): void {
    const { topics, users } = this.acknowledged;
    const known = this.ask({ api: Apis.Metadata, version: 12, body: { topics: null }, errorOf: () => 0 }).topics;
    const resources = [...topics.keys()].map((resourceName) => {
      return { resourceType: 2, resourceName, configurationKeys: ["retention.ms"] };
    });
    const configs = this.ask({ api: Apis.DescribeConfigs, version: 4, body: { resources }, errorOf: () => 0 }).results;
    for (const [name, { id, retentionMs }] of topics) {
      this.expect(known.find((topic) => topic.name === name)?.topicId, id, `the id of ${name}`);
      const config = configs.find(({ resourceName }) => resourceName === name)?.configs[0];
      this.expect(config?.value, retentionMs, `retention.ms of ${name}`);
    }
    const errorOf = ({ errorCode }: { errorCode: number }): number => errorCode;
    const { results } = this.ask({
      api: Apis.DescribeUserScramCredentials,
      version: 0,
      body: { users: null },
      errorOf,
    });
    const any = { resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 };
    const body = { ...any, resourceNameFilter: null, principalFilter: null, hostFilter: null };
    const acls = this.ask({ api: Apis.DescribeAcls, version: 3, body, errorOf }).resources.flatMap(({ acls }) => acls);
    for (const name of users) {
      this.expect(results.filter(({ user }) => user === name).length, 1, `the number of credentials of ${name}`);
      this.expect(acls.filter((acl) => acl.principal === `User:${name}`).length, 1, `the number of ACLs of ${name}`);
    }
  }

  /** Also waits until all markers are written, so that the last stable offset is final. */
  private checkTransactions(): void {
    const { transactions } = this.acknowledged;
    const { transactionStates } = this.ask({
      api: Apis.DescribeTransactions,
      version: 0,
      body: { transactionalIds: [...transactions.keys()] },
      errorOf: ({ transactionStates: states }) => {
        if (states.some((each) => each.transactionState.startsWith("Prepare")))
          return ErrorCode.CONCURRENT_TRANSACTIONS;
        const errors = states.map(({ errorCode }) => errorCode);
        return errors.find((error) => error !== 0 && error !== ErrorCode.TRANSACTIONAL_ID_NOT_FOUND) ?? 0;
      },
    });
    for (const { transactionalId: id, transactionState } of transactionStates) {
      this.expect(transactionState || "unknown", transactions.get(id), `the state of ${id}`);
    }
  }

  private checkRecords(): void {
    const { orders, aborted, table } = this.acknowledged;
    const kept = orders.filter(({ offset }) => offset >= ORDERS_START);
    const all = this.read(ORDERS, ORDERS_START, false);
    const committed = this.read(ORDERS, ORDERS_START, true);
    for (const { offset, key, value } of kept) {
      this.expect(all.get(offset), `${key}=${value}`, `offset ${offset} of ${ORDERS}`);
      const visible = aborted.has(value) ? undefined : `${key}=${value}`;
      this.expect(committed.get(offset), visible, `offset ${offset} of ${ORDERS} with read_committed`);
    }
    const rows = this.read(TABLE, 0, false);
    const latest = new Map([...rows.values()].map((row) => row.split("=") as [string, string]));
    for (const { offset, key, value } of table.values()) {
      this.expect(rows.get(offset), `${key}=${value}`, `offset ${offset} of ${TABLE}`);
      this.expect(latest.get(key), value, `the latest value of ${key}`);
    }
  }

  private checkLookups(): void {
    const kept = this.acknowledged.orders.filter(({ offset }) => offset >= ORDERS_START);
    for (let i = 0; i < LOOKUPS; i++) {
      const { offset, timestamp, key, value } = this.supervisor.cluster.simulation.random.pick(kept);
      const found = new Map<number, string>();
      this.supervisor.eventually(
        `offset ${offset} is served`,
        () => this.fetch(ORDERS, offset, false, found) > offset || null,
      );
      this.expect(found.get(offset), `${key}=${value}`, `the result of a seek to offset ${offset}`);
      const { topics } = this.ask({
        api: Apis.ListOffsets,
        version: 7,
        body: { replicaId: -1, topics: [{ name: ORDERS, partitions: [{ partitionIndex: 0, timestamp }] }] },
        errorOf: (response) => response.topics[0].partitions[0].errorCode,
      });
      // Markers have the brokers' time, which is later, so they can match before the record does.
      const first = (kept.find((record) => record.timestamp === timestamp) as WrittenRecord).offset;
      const result = topics[0].partitions[0].offset;
      if (result < 0 || result > first) this.expect(result, first, `the offset for time ${timestamp}`);
    }
  }

  private checkOffsets(): void {
    const { offsets } = this.acknowledged;
    const { groups } = this.ask({
      api: Apis.OffsetFetch,
      version: 8,
      body: { groups: [...offsets.keys()].map((groupId) => ({ groupId, topics: null })) },
      errorOf: (response) => response.groups.find(({ errorCode }) => errorCode !== 0)?.errorCode ?? 0,
    });
    for (const { groupId, topics } of groups) {
      this.expect(topics[0]?.partitions[0].committedOffset, offsets.get(groupId), `the offset of ${groupId}`);
    }
  }

  private checkRetries(): void {
    for (const { records, offset } of this.acknowledged.lastBatches) {
      const { baseOffset } = this.ask(produceCall(ORDERS, records, null)).responses[0].partitionResponses[0];
      this.expect(baseOffset, offset, "the offset of a retried batch");
    }
  }

  /** Reads a topic up to its high watermark. Returns `key=value` by offset. */
  private read(topic: string, from: number, isCommitted: boolean): Map<number, string> {
    const records = new Map<number, string>();
    const { topics } = this.ask({
      api: Apis.ListOffsets,
      version: 7,
      body: { replicaId: -1, topics: [{ name: topic, partitions: [{ partitionIndex: 0, timestamp: -1 }] }] },
      errorOf: (response) => response.topics[0].partitions[0].errorCode,
    });
    for (let position = from; position < topics[0].partitions[0].offset;) {
      position = this.supervisor.eventually(`node ${this.id} serves ${topic} beyond offset ${position}`, () => {
        const next = this.fetch(topic, position, isCommitted, records);
        this.supervisor.obstacle = `no progress with ${isCommitted ? "read_committed" : "read_uncommitted"}`;
        return next > position ? next : null;
      });
    }
    return records;
  }

  /** Adds the records of one response to `into`. Returns the next offset to fetch. */
  private fetch(topic: string, fetchOffset: number, isCommitted: boolean, into: Map<number, string>): number {
    const { cursor } = this;
    const topics = [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 }] }];
    const [partition] = this.ask({
      api: Apis.Fetch,
      version: 12,
      body: { maxWaitMs: 0, minBytes: 0, isolationLevel: isCommitted ? 1 : 0, topics },
      errorOf: ({ errorCode, responses }) => {
        const error = errorCode || responses[0].partitions[0].errorCode;
        return FATAL_FETCH_ERRORS.includes(error) ? 0 : error;
      },
    }).responses[0].partitions;
    this.expect(errorName(partition.errorCode), "NONE", `the error at offset ${fetchOffset} of ${topic}`);
    const aborted = new AbortedBatches(partition.abortedTransactions ?? [], cursor);
    let next = fetchOffset;
    for (const batch of splitBatches(partition.records ?? new Uint8Array(0))) {
      this.expect(
        readInt32(batch, 17) >>> 0,
        crc32c(batch, 21, batch.length),
        `the CRC after offset ${next} of ${topic}`,
      );
      if (!aborted.has(batch, 0) && !isControl(batch, 0)) {
        for (cursor.reset(batch, 0); cursor.next();) {
          if (cursor.offset >= next) into.set(cursor.offset, `${text(cursor.key)}=${text(cursor.value)}`);
        }
      }
      next = Math.max(next, lastOffset(batch, 0) + 1);
    }
    return next;
  }
}

function text(bytes: Uint8Array | null): string {
  return Buffer.from(bytes ?? []).toString();
}
