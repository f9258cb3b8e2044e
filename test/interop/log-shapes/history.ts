import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import type { Admin } from "../../../src/admin/admin.ts";
import type { RecordPorts } from "../../../src/admin/client/client-runtime.ts";
import { initProducerId, type ProducerIdentity, produceBatch } from "../../../src/admin/records/produce-batch.ts";
import { ProducerTransaction } from "../../../src/admin/records/producer-transaction.ts";
import type { CodecId } from "../../../src/core/ports/index.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../../src/core/protocol/errors.ts";
import { batchesIn, isControl, lastOffset, recordCount } from "../../../src/core/protocol/records/batch.ts";
import { buildBatch } from "../../../src/core/protocol/records/builder.ts";
import { RecordCursor } from "../../../src/core/protocol/records/cursor.ts";
import { until } from "../../support/cluster.ts";

export const LIMIT_MS = 120_000;
export const CODECS = ["none", "gzip", "snappy", "lz4", "zstd"] as const;
/** The `segment.ms` of the topics. A roll skips this time in the records' timestamps. */
export const SEGMENT_MS = 3_600_000;

const LARGE_HEADER = { key: Buffer.from("large"), value: Buffer.alloc(1_100_000, "again and ") };

export interface Written {
  readonly offset: number;
  readonly key: string;
  /** Empty for a tombstone. */
  readonly value: string;
  isAborted: boolean;
}

interface Producer extends ProducerIdentity {
  readonly transaction: ProducerTransaction | null;
  sequence: number;
  /** The records of the open transaction. */
  open: Written[];
}

/**
 * Writes a history to the only partition of a topic on broker 1. The steps of a history are separated by spaces:
 *
 *     a,b      a batch with the keys a and b; "a!" is a tombstone, "a+" has a random value of 4 kB,
 *              and "a*" a compressible header of more than 1 MiB
 *     p:a,b    the same from the idempotent producer p
 *     T:a,b    the same in a transaction of the producer T, whose name is in upper case
 *     T.       commits that transaction, and "T~" aborts it; it may have no records
 *     |        makes the next batch begin a segment
 */
export class History {
  readonly written: Written[] = [];
  admin: Admin;
  topic: string;
  private readonly ports: RecordPorts;
  private readonly producers = new Map<string, Producer>();
  private timestamp = Date.now();

  constructor(admin: Admin, ports: RecordPorts, topic: string) {
    this.admin = admin;
    this.ports = ports;
    this.topic = topic;
  }

  async write(steps: string, codec: (typeof CODECS)[number] = "none"): Promise<void> {
    for (const step of steps.split(" ")) {
      const [, name, end] = /^([A-Z])([.~])$/.exec(step) ?? [];
      if (step === "|") this.timestamp += SEGMENT_MS + 1;
      else if (name !== undefined) await this.endTransaction(await this.producer(name), end === ".");
      else await this.append(step, CODECS.indexOf(codec) as CodecId | 0);
    }
  }

  /**
   * Returns the stored batches, separated by spaces: the keys of the records, "_" for an empty batch, and "." for a
   * transaction marker. A batch that cannot be read ends the list with "?".
   */
  async stored(from: number): Promise<{ layout: string; offsets: Set<number> }> {
    const link = await this.admin.broker(1);
    const cursor = new RecordCursor(this.ports.compression);
    const batches: string[] = [];
    const offsets = new Set<number>();
    for (let fetchOffset = from; ;) {
      const topics = [{ topic: this.topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 }] }];
      const request = { topics, minBytes: 1, wantsEmptyBatches: true };
      const [{ errorCode, records }] = (await link.call(Apis.Fetch, request, LIMIT_MS, 12)).responses[0].partitions;
      if (errorCode !== ErrorCode.NONE) batches.push("?");
      if (!records?.length) return { layout: batches.join(" "), offsets };
      for (const batch of batchesIn(records)) {
        const keys: string[] = [];
        cursor.reset(batch, 0);
        while (cursor.next()) {
          if (cursor.offset < from) continue;
          keys.push(isControl(batch, 0) ? "." : Buffer.from(cursor.key ?? []).toString());
          offsets.add(cursor.offset);
        }
        batches.push(recordCount(batch, 0) === 0 ? "_" : keys.join());
        fetchOffset = lastOffset(batch, 0) + 1;
      }
    }
  }

  private async producer(name: string): Promise<Producer> {
    const known = this.producers.get(name);
    if (known !== undefined) return known;
    const transaction = /[A-Z]/.test(name) ? new ProducerTransaction(this.admin, `${this.topic}-${name}`) : null;
    const identity = await (transaction?.begin() ?? initProducerId(this.admin, Date.now() + LIMIT_MS));
    const producer = { ...identity, transaction, sequence: 0, open: [] };
    this.producers.set(name, producer);
    return producer;
  }

  private async append(step: string, codec: CodecId | 0): Promise<void> {
    const { topic } = this;
    const [keys, name] = step.split(":").reverse();
    const producer = name === undefined ? null : await this.producer(name);
    const transaction = producer?.transaction ?? null;
    await transaction?.add(topic, [0]);
    const words = keys.split(",");
    const texts = words.map((word, index) => {
      const filler = word.endsWith("+") ? randomBytes(3000).toString("base64") : "x".repeat(30);
      const value = `${word}-${this.written.length + index}-${filler}`;
      return { key: word.replace(/[!+*]$/, ""), value: word.endsWith("!") ? "" : value };
    });
    const identity = producer && { producerId: producer.producerId, producerEpoch: producer.producerEpoch };
    const header = { ...identity, baseSequence: producer?.sequence ?? -1, isTransactional: transaction !== null };
    const batch = buildBatch(
      { ...header, timestamp: this.timestamp, codec },
      texts.map(({ key, value }, index) => ({
        key: Buffer.from(key),
        value: value === "" ? null : Buffer.from(value),
        headers: words[index].endsWith("*") ? [LARGE_HEADER] : [],
      })),
      this.ports,
    );
    let baseOffset = -1;
    await until(`${topic} accepts ${step}`, LIMIT_MS, async () => {
      const link = await this.admin.broker(1);
      const result = await produceBatch(link, { topic, partition: 0 }, batch, -1, transaction?.transactionalId);
      assert.equal(result.errorCode, ErrorCode.NONE);
      baseOffset = result.baseOffset;
      return true;
    });
    const records = texts.map((text, index) => ({
      ...text,
      offset: baseOffset + index,
      isAborted: transaction !== null,
    }));
    this.written.push(...records);
    if (producer === null) return;
    producer.sequence += records.length;
    producer.open.push(...records);
  }

  /** Resolves once the marker is in the log. */
  private async endTransaction(producer: Producer, isCommit: boolean): Promise<void> {
    const transaction = producer.transaction as ProducerTransaction;
    await transaction.add(this.topic, [0]);
    await transaction.end(isCommit);
    for (const record of producer.open.splice(0)) record.isAborted = !isCommit;
    const transactionalIds = [transaction.transactionalId];
    await until(`${transactionalIds} has ended`, LIMIT_MS, async () => {
      const { transactionStates } = await (await this.admin.broker(1)).call(Apis.DescribeTransactions, {
        transactionalIds,
      });
      return transactionStates[0].transactionState.startsWith("Complete");
    });
    // A `ProducerTransaction` is used once, and the next one has a new epoch.
    for (const [name, each] of this.producers) if (each === producer) this.producers.delete(name);
  }
}
