import type { Admin } from "../../src/admin/admin.ts";
import type { BrokerLink } from "../../src/admin/client/broker-link.ts";
import type { RecordPorts } from "../../src/admin/client/client-runtime.ts";
import { type Selection, type Survey, surveyLetters } from "../../src/admin/dead-letters/letters.ts";
import type { LetterState, ResendReport } from "../../src/admin/dead-letters/reports.ts";
import { type ResendOptions, resendLetters } from "../../src/admin/dead-letters/resend.ts";
import { isInSync, waitOnEveryBroker } from "../../src/admin/every-broker.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { searchRecords } from "../../src/admin/search/search-records.ts";
import { createTopic } from "../../src/admin/topics/topics.ts";
import { Apis, type ResponseOf } from "../../src/core/protocol/apis.ts";

interface Failed {
  readonly value: string;
  readonly error?: string;
  readonly topic?: string;
  readonly partition?: number;
  readonly offset?: number;
}

type HeaderValue = string | Uint8Array;

export interface TextRecord {
  readonly key?: string | null;
  readonly value: string | null;
  readonly timestamp?: number;
  readonly headers?: Readonly<Record<string, HeaderValue>> | { key: string; value: HeaderValue }[];
}

/** A topic with two partitions, and its dead-letter topic with one. */
export class DeadLetterTopic {
  readonly origin: string;
  readonly topic: string;
  private readonly admin: Admin;
  private readonly ports: RecordPorts;

  private constructor(admin: Admin, ports: RecordPorts, origin: string) {
    this.admin = admin;
    this.ports = ports;
    this.origin = origin;
    this.topic = `${origin}-dlt`;
  }

  static async create(
    admin: Admin,
    origin: string,
    replicationFactor: number,
    configs = {},
    ownConfigs = {},
  ): Promise<DeadLetterTopic> {
    const created = new DeadLetterTopic(admin, await admin.runtime.recordPorts(), origin);
    await createTopic(admin, { name: origin, partitions: 2, replicationFactor }, configs, false);
    await createTopic(admin, { name: created.topic, partitions: 1, replicationFactor }, ownConfigs, false);
    await waitOnEveryBroker(admin, [origin, created.topic], isInSync, 60_000);
    return created;
  }

  /** Adds dead letters with Kafka Connect's headers. */
  add(letters: readonly Failed[]): Promise<void> {
    const records = letters.map(({ value, error = "failed", topic = this.origin, partition = 0, offset = 9999 }) => ({
      value,
      headers: {
        "__connect.errors.topic": topic,
        "__connect.errors.partition": String(partition),
        "__connect.errors.offset": String(offset),
        "__connect.errors.exception.class.name": "org.apache.kafka.connect.errors.DataException",
        "__connect.errors.exception.message": error,
      },
    }));
    return this.write(this.topic, records);
  }

  async write(topic: string, records: readonly TextRecord[], partition = 0): Promise<void> {
    const sender = new RecordSender(this.admin, topic, this.ports, 0);
    await sender.open();
    const inputs = records.map(({ key = null, value, timestamp, headers = {} }) => ({
      timestamp,
      key: key === null ? null : Buffer.from(key),
      value: value === null ? null : Buffer.from(value),
      headers: (Array.isArray(headers) ? headers.map((each) => [each.key, each.value]) : Object.entries(headers)).map(
        ([name, text]) => ({ key: Buffer.from(name), value: Buffer.from(text) }),
      ),
    }));
    await sender.sendTo(partition, inputs);
  }

  async resend(
    selection: Partial<Selection> = {},
    options: ResendOptions = {},
    admin = this.admin,
  ): Promise<ResendReport> {
    return (await resendLetters(admin, this.ports, { topic: this.topic, filter: {}, ...selection }, options)).report;
  }

  survey(onLetter?: Parameters<typeof surveyLetters>[3]): Promise<Survey> {
    return surveyLetters(this.admin, this.ports, { topic: this.topic, filter: {} }, onLetter);
  }

  async read(topic: string): Promise<(TextRecord & { partition: number })[]> {
    const records: (TextRecord & { partition: number })[] = [];
    const text = (bytes: Uint8Array | null): string => Buffer.from(bytes ?? []).toString();
    await searchRecords(this.admin, topic, this.ports, {}, ({ partition, key, value, headers }) => {
      const own = headers.map((each) => ({ key: text(each.key), value: text(each.value) }));
      return records.push({ partition, key: key && text(key), value: value && text(value), headers: own }) > 0;
    });
    return records;
  }

  async states(): Promise<LetterState[]> {
    const states: LetterState[] = [];
    await this.survey((_, state) => states.push(state) > 0);
    return states;
  }

  /** Returns the values of each partition of the origin, separated by spaces. Uncommitted records count. */
  async arrived(): Promise<string[]> {
    const values: string[][] = [[], []];
    for (const { partition, value } of await this.read(this.origin)) values[partition].push(String(value));
    return values.map((each) => each.join(" "));
  }
}

export class Killed extends Error {}

/** Returns a client that runs `event` before the write with this number. Retries of a write do not count. */
export function interruptedAt(
  admin: Admin,
  write: number,
  event: () => Promise<unknown> = () => Promise.reject(new Killed()),
): Admin {
  const batches = new Set<unknown>();
  return withCalls(admin, (link) => async (api, request, ...rest) => {
    if (api.key === Apis.Produce.key) {
      const { topicData } = request as unknown as { topicData: { partitionData: { records: unknown }[] }[] };
      const [{ records }] = topicData[0].partitionData;
      if (!batches.has(records) && batches.add(records).size === write) await event();
    }
    return link.call(api, request, ...rest);
  });
}

/** Returns a client that passes the size of the records in each Fetch response to `onFetched`. */
export function countingFetches(admin: Admin, onFetched: (bytes: number) => void): Admin {
  return withCalls(admin, (link) => async (api, request, ...rest) => {
    const response = await link.call(api, request, ...rest);
    const topics = api.key === Apis.Fetch.key ? (response as unknown as ResponseOf<typeof Apis.Fetch>).responses : [];
    for (const { records } of topics.flatMap(({ partitions }) => partitions)) onFetched(records?.length ?? 0);
    return response;
  });
}

function withCalls(admin: Admin, callOf: (link: BrokerLink) => BrokerLink["call"]): Admin {
  const broker = async (id: number): Promise<BrokerLink> => {
    const link = await admin.broker(id);
    return new Proxy(link, { get: (_, name) => (name === "call" ? callOf(link) : Reflect.get(link, name)) });
  };
  return new Proxy(admin, { get: (_, name) => (name === "broker" ? broker : Reflect.get(admin, name)) });
}
