import { readInt32, readInt64 } from "../../core/base/bytes.ts";
import { type Api, Apis, type RequestOf, type ResponseOf } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { readRecords, transactionRoleOf } from "../workload/records.ts";
import type { Transaction } from "./final-log.ts";
import type { Judge } from "./judge.ts";

const TOPIC_RESOURCE = 2;
const UNCLEAN = 1;
/** Errors which promise that the request had no effect. After any other, the outcome is unknown. */
const DENIALS: ReadonlySet<number> = new Set([
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.POLICY_VIOLATION,
  ErrorCode.TOPIC_DELETION_DISABLED,
  ErrorCode.OFFSET_OUT_OF_RANGE,
  ErrorCode.INVALID_REQUEST,
  ErrorCode.INVALID_CONFIG,
]);

type OnResponse<A extends Api> = ((response: ResponseOf<A>) => void) | null;

/** Reports the requests and responses of all clients to the judge, so that no workload can leave a record out. */
export class ClientTraffic {
  /** Whether a broker has contained an injected error. Otherwise UNKNOWN_SERVER_ERROR shows a bug. */
  expectsServerErrors = false;
  private readonly judge: Judge;
  private readonly watchers = new Map<Api, unknown>();
  private readonly topicNames = new Map<string, string>();
  /** The latest transaction of each producer id and epoch, unless its producer has aborted it. */
  private readonly transactions = new Map<string, Transaction>();
  private transactionCount = 0;

  constructor(judge: Judge, nowMs: () => number) {
    this.judge = judge;
    this.watch(Apis.CreateTopics, ({ topics = [] }) => {
      for (const { name = "", numPartitions = 0, replicationFactor = 0, configs = [] } of topics)
        judge.onCreatingTopic(name, numPartitions, replicationFactor, configs.map(configOf));
      return null;
    });
    this.watch(Apis.DeleteTopics, ({ topics = [] }) => {
      const withdrawals = new Map(topics.map(({ name }) => [name, judge.onDeletingTopic(name ?? "")]));
      return ({ responses }) => {
        for (const { name, errorCode } of responses) if (DENIALS.has(errorCode)) withdrawals.get(name)?.();
      };
    });
    this.watch(Apis.IncrementalAlterConfigs, ({ resources = [] }) => {
      const changes = resources.flatMap(({ resourceType, resourceName = "", configs = [] }) =>
        resourceType === TOPIC_RESOURCE
          ? configs.map((each) => judge.onChangingConfig(resourceName, configOf(each)))
          : [],
      );
      return ({ responses }) => {
        const isDenied = responses.every(({ errorCode }) => DENIALS.has(errorCode));
        if (isDenied || responses.every(({ errorCode }) => errorCode === ErrorCode.NONE))
          for (const settle of changes) settle(isDenied);
      };
    });
    this.watch(Apis.DeleteRecords, (request) => this.onDeleteRecords(request));
    this.watch(Apis.ElectLeaders, ({ electionType, topicPartitions }) => {
      if (electionType !== UNCLEAN) return null;
      for (const { topic, partitions = [] } of topicPartitions ?? [])
        for (const index of partitions) judge.onUncleanElection(`${topic}-${index}`);
      return null;
    });
    this.watch(Apis.AlterPartitionReassignments, ({ topics = [] }) => {
      for (const { name, partitions = [] } of topics)
        for (const { partitionIndex, replicas } of partitions)
          if (replicas) judge.onReassigning(`${name}-${partitionIndex}`, replicas);
      return null;
    });
    this.watch(Apis.Metadata, () => ({ topics }) => {
      for (const { name, topicId, partitions } of topics) {
        this.topicNames.set(topicId, name ?? "");
        for (const { partitionIndex, replicaNodes } of partitions)
          judge.onReplicas(`${name}-${partitionIndex}`, replicaNodes);
      }
    });
    this.watch(Apis.Fetch, () => ({ responses }) => {
      for (const { topic, topicId, partitions } of responses)
        for (const { partitionIndex, logStartOffset } of partitions)
          judge.onLogStart(`${topic || this.topicNames.get(topicId)}-${partitionIndex}`, logStartOffset);
    });
    this.watch(Apis.Produce, (request) => this.onProduce(request));
    this.watch(Apis.EndTxn, ({ producerId, producerEpoch, committed }) => {
      const producer = `${producerId}/${producerEpoch}`;
      if (!committed) this.transactions.delete(producer);
      const transaction = this.transactions.get(producer);
      if (transaction === undefined) return null;
      transaction.committingAt ??= nowMs();
      return ({ errorCode }) => {
        transaction.isCommitted ||= errorCode === ErrorCode.NONE;
      };
    });
  }

  /** Called before a request is sent. Returns a function that wants its response, or null. */
  onRequest<A extends Api>(api: A, request: RequestOf<A>): OnResponse<A> {
    const watcher = this.watchers.get(api) as ((request: RequestOf<A>) => OnResponse<A>) | undefined;
    return watcher?.(request) ?? null;
  }

  private watch<A extends Api>(api: A, watcher: (request: RequestOf<A>) => OnResponse<A>): void {
    this.watchers.set(api, watcher);
  }

  private onDeleteRecords({
    topics = [],
  }: RequestOf<typeof Apis.DeleteRecords>): OnResponse<typeof Apis.DeleteRecords> {
    const withdrawals = new Map<string, () => void>();
    for (const { name, partitions = [] } of topics)
      for (const { partitionIndex, offset = 0 } of partitions)
        withdrawals.set(`${name}-${partitionIndex}`, this.judge.onDeletingRecords(`${name}-${partitionIndex}`, offset));
    return (response) => {
      for (const { name, partitions } of response.topics)
        for (const { partitionIndex, errorCode } of partitions)
          if (DENIALS.has(errorCode)) withdrawals.get(`${name}-${partitionIndex}`)?.();
    };
  }

  private onProduce({ topicData = [] }: RequestOf<typeof Apis.Produce>): OnResponse<typeof Apis.Produce> {
    const values = new Map<string, string[]>();
    for (const { name, partitionData = [] } of topicData)
      for (const { index, records } of partitionData)
        values.set(`${name}-${index}`, this.onBatch(`${name}-${index}`, records as Uint8Array));
    return ({ responses }) => {
      for (const { name, partitionResponses } of responses) {
        for (const { index, errorCode, baseOffset, logStartOffset } of partitionResponses) {
          if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.DUPLICATE_SEQUENCE_NUMBER) continue;
          for (const [at, value] of values.get(`${name}-${index}`)?.entries() ?? [])
            this.judge.onAcknowledged(value, errorCode === ErrorCode.NONE ? baseOffset + at : null);
          this.judge.onLogStart(`${name}-${index}`, logStartOffset);
        }
      }
    };
  }

  /** Reports the records of a batch, and returns their values. */
  private onBatch(partition: string, batch: Uint8Array): string[] {
    const records = readRecords(batch, []);
    const producerId = readInt64(batch, 43);
    // Without idempotence, only the records within one batch have an order.
    const producer = producerId < 0 ? records[0].value : `${producerId}/${readInt32(batch, 51) >> 16}`;
    const transaction = transactionRoleOf(batch) === "data" ? this.openTransactionOf(producer) : null;
    const [timestamp, bytes] = [readInt64(batch, 35), batch.length / records.length];
    for (const { value, key, isTombstone } of records)
      this.judge.onSending({ send: { producer, partition, value }, transaction, key, isTombstone, timestamp, bytes });
    return records.map(({ value }) => value);
  }

  private openTransactionOf(client: string): Transaction {
    const latest = this.transactions.get(client);
    if (latest?.committingAt === null) return latest;
    const transaction = { client, number: this.transactionCount++, writes: [], committingAt: null, isCommitted: false };
    this.transactions.set(client, transaction);
    return transaction;
  }
}

function configOf({ name, value }: { name?: string; value?: string | null }): { name: string; value: string } {
  return { name: name ?? "", value: value ?? "-1" };
}
