import { sleep, type Task, wait } from "../../core/base/tasks.ts";
import type { Api, RequestOf, ResponseOf } from "../../core/protocol/apis.ts";
import { Apis } from "../../core/protocol/apis.ts";
import type { BrokerLink, ClusterClient } from "./client.ts";

const TIMEOUT_MS = 3000;
const RETRY_MS = 100;

/** A client for workloads that are written as tasks. A request without a response returns null. */
export class TaskClient {
  readonly client: ClusterClient;
  /** Ids of the topics that have replaced others, by name. An outdated broker still describes and serves the old ones. */
  readonly topicIds = new Map<string, string>();

  constructor(client: ClusterClient) {
    this.client = client;
  }

  pause(ms: number = RETRY_MS): Task {
    return sleep(this.client.ports.timers, ms);
  }

  *call<A extends Api>(
    link: BrokerLink | null,
    api: A,
    version: number,
    body: RequestOf<A>,
    timeoutMs: number = TIMEOUT_MS,
  ): Task<ResponseOf<A> | null> {
    if (link === null) return null;
    return yield* wait<ResponseOf<A> | null>((done) =>
      link.send(api, version, body, timeoutMs, done, () => done(null)),
    );
  }

  /** Repeats a task until it returns something other than null or false. */
  *until<T>(task: () => Task<T | null | false>): Task<T> {
    for (; ; yield* this.pause()) {
      const result = yield* task();
      if (result !== null && result !== false) return result;
    }
  }

  *describe(name: string, partition: number): Task<{ leaderId: number; isrNodes: readonly number[] } | null> {
    const body = { topics: [{ name }], allowAutoTopicCreation: false };
    const response = yield* this.call(this.client.anyLink(), Apis.Metadata, 12, body);
    const topic = response?.topics[0];
    if (topic === undefined || (this.topicIds.get(name) ?? topic.topicId) !== topic.topicId) return null;
    return topic.partitions.find(({ partitionIndex }) => partitionIndex === partition) ?? null;
  }

  *leaderOf(name: string, partition: number): Task<BrokerLink | null> {
    return this.client.link((yield* this.describe(name, partition))?.leaderId ?? -1);
  }

  coordinatorOf(keyType: number, key: string): Task<BrokerLink | null> {
    const { client } = this;
    return wait((done) =>
      client.findCoordinator(
        keyType,
        key,
        ({ nodeId }) => done(client.link(nodeId)),
        () => done(null),
      ),
    );
  }
}
