import { EventFeed } from "../base/events.ts";
import type { CallHandler } from "../client/peer-link.ts";
import { nodeConfigOf } from "../config/node-config-from.ts";
import type { TopicSettings } from "../config/settings.ts";
import { MetadataDelta } from "../metadata/delta.ts";
import { emptyImage, type MetadataImage } from "../metadata/image.ts";
import type { Network } from "../ports/index.ts";
import type { Api, RequestOf } from "../protocol/apis.ts";
import { Apis } from "../protocol/apis.ts";
import type { MetadataRecord } from "../protocol/metadata-records.ts";
import type { Input } from "../protocol/schema.ts";
import { DEFAULT_LOG_CONFIG } from "../storage/log-config.ts";
import type { LogManager } from "../storage/log-manager.ts";
import { batchOf } from "../storage/testing/batches.ts";
import { openManager } from "../storage/testing/opened.ts";
import { TestPorts } from "../storage/testing/ports.ts";
import { AppendOperation, type AppendPart } from "./operations/append-operation.ts";
import { DeleteRecordsOperation } from "./operations/delete-records.ts";
import { FetchOperation } from "./operations/fetch-operation.ts";
import { FetchPart } from "./operations/fetch-part.ts";
import { RejectedBatches } from "./operations/rejected-batches.ts";
import type { Partition } from "./partition.ts";
import { ReplicaManager } from "./replica-manager.ts";
import type { ControllerRequests } from "./replication-options.ts";

export const TOPIC = "t";
export const TOPIC_ID = "JZH3TQyVTOCWWpLhbxpxjQ";

type Change = Partial<Extract<MetadataRecord, { kind: "PartitionChangeRecord" }>["value"]>;

/** A controller that responds only when the test calls `respond`. */
class TestController implements ControllerRequests {
  brokerEpoch = 101;
  readonly requests: { api: Api; body: unknown; handler: CallHandler }[] = [];

  call<A extends Api>(api: A, body: Input<A["request"]>, handler: CallHandler<A>): void {
    this.requests.push({ api, body, handler: handler as CallHandler });
  }

  /** ISRs proposed by the unanswered requests. */
  get isrs(): number[][] {
    const isrs: number[][] = [];
    for (const { api, body } of this.requests) {
      if (api !== Apis.AlterPartition) continue;
      for (const topic of (body as RequestOf<typeof Apis.AlterPartition>).topics ?? []) {
        for (const one of topic.partitions ?? [])
          isrs.push((one.newIsrWithEpochs ?? []).map((m) => m.brokerId as number));
      }
    }
    return isrs;
  }

  /** Responds to the oldest AlterPartition request, giving all its partitions the same result. */
  respond(result: { errorCode?: number; isr?: number[]; leaderEpoch?: number; partitionEpoch?: number }): void {
    const at = this.requests.findIndex(({ api }) => api === Apis.AlterPartition);
    const [{ body, handler }] = this.requests.splice(at, 1);
    const topics = ((body as RequestOf<typeof Apis.AlterPartition>).topics ?? []).map(({ topicId, partitions }) => ({
      topicId: topicId as string,
      partitions: (partitions ?? []).map(({ partitionIndex }) => ({
        partitionIndex: partitionIndex as number,
        errorCode: 0,
        leaderId: 1,
        leaderEpoch: 0,
        isr: [],
        leaderRecoveryState: 0,
        partitionEpoch: 0,
        ...result,
      })),
    }));
    handler.onResponse({ throttleTimeMs: 0, errorCode: 0, topics } as never, 3);
  }
}

export class TestAppend extends AppendOperation {
  isCompleted = false;

  override onAppended(): void {
    this.isCompleted = true;
  }

  get only(): AppendPart {
    return this.parts[0];
  }
}

export class TestFetch extends FetchOperation {
  isCompleted = false;

  override onFetched(): void {
    this.isCompleted = true;
  }

  get only(): FetchPart {
    return this.parts[0];
  }
}

class TestDeletion extends DeleteRecordsOperation {
  override onDeleted(): void {}
}

/**
 * Broker 1 on an in-memory disk. By default, `create` creates the topic `t` with one partition,
 * whose replicas are on brokers 1, 2 and 3. The test simulates the other brokers.
 */
export class TestReplicas {
  readonly ports = new TestPorts();
  readonly logs: LogManager;
  readonly controller = new TestController();
  manager: ReplicaManager;
  /** Number of `onStarted` calls. */
  started = 0;
  hasController = true;
  image: MetadataImage = emptyImage();
  minInsyncReplicas = 2;

  /** Network for liveness probes of silent followers; null if those never get a response. */
  private readonly network: Network | null;

  constructor(
    options: {
      readonly minInsyncReplicas?: number;
      readonly flushAfterWrite?: boolean;
      readonly network?: Network;
    } = {},
  ) {
    this.network = options.network ?? null;
    const silent = { connect: () => ({ send: () => {}, destroy: () => {} }) };
    Object.assign(this.ports, { network: this.network ?? silent });
    this.logs = openManager(this.ports, { flushAfterWrite: options.flushAfterWrite ?? false });
    this.minInsyncReplicas = options.minInsyncReplicas ?? 2;
    this.manager = this.newManager();
    this.apply([1, 2, 3].map((id) => registration(id)));
    this.manager.start(this.image);
    this.ports.settle();
  }

  /** Restarts the broker's replicas with the current logs and metadata. */
  restart(): void {
    this.manager.stop();
    this.started = 0;
    this.controller.requests.length = 0;
    this.manager = this.newManager();
    this.manager.start(this.image);
    this.ports.settle();
  }

  private newManager(): ReplicaManager {
    const config = nodeConfigOf({
      "process.roles": "broker",
      "node.id": "1",
      listeners: "PLAINTEXT://127.0.0.1:9092",
      "controller.listener.names": "CONTROLLER",
      "controller.quorum.voters": "9@127.0.0.1:9093",
      "log.dirs": "/data",
      // Followers then leave the ISR only for their lag.
      ...(this.network === null ? { "replica.lag.time.max.ms": "30000" } : {}),
    });
    return new ReplicaManager(this.ports, {
      config,
      logs: this.logs,
      events: new EventFeed(),
      controller: this.controller,
      topics: {
        valuesOf: () => ({ log: DEFAULT_LOG_CONFIG, minInsyncReplicas: this.minInsyncReplicas }) as TopicSettings,
      },
      hooks: { onStarted: () => this.started++ },
      hasController: () => this.hasController,
      isIsolated: () => false,
    });
  }

  /** Commits metadata records and passes the image to the manager. */
  apply(records: readonly MetadataRecord[]): void {
    const delta = new MetadataDelta(this.image);
    for (const record of records) delta.replay(record);
    this.image = delta.apply(this.image.offset + records.length, 1);
    this.manager.onMetadata(delta, this.image);
    this.ports.settle();
  }

  /** Creates the topic with the correct directory, so that no assignment is needed. */
  create(
    partition: { leader: number; isr?: number[]; replicas?: number[]; leaderEpoch?: number },
    topicId = TOPIC_ID,
    topic = TOPIC,
  ): Partition {
    const replicas = partition.replicas ?? [1, 2, 3];
    this.apply([
      { kind: "TopicRecord", version: 0, value: { name: topic, topicId } },
      {
        kind: "PartitionRecord",
        version: 2,
        value: {
          partitionId: 0,
          topicId,
          replicas,
          isr: partition.isr ?? replicas,
          removingReplicas: [],
          addingReplicas: [],
          leader: partition.leader,
          leaderRecoveryState: 0,
          leaderEpoch: partition.leaderEpoch ?? 0,
          partitionEpoch: 0,
          directories: replicas.map(() => this.logs.directories()[0].id),
          eligibleLeaderReplicas: null,
          lastKnownElr: null,
        },
      },
    ]);
    const created = this.manager.partition(topic, 0);
    if (created === null) throw new Error("the partition was not created");
    return created;
  }

  /** Commits a change of the partition, and then `others` in the same batch. */
  change(change: Change, ...others: MetadataRecord[]): void {
    const value = {
      partitionId: 0,
      topicId: TOPIC_ID,
      isr: null,
      leader: -2,
      replicas: null,
      removingReplicas: null,
      addingReplicas: null,
      leaderRecoveryState: -1,
      directories: null,
      eligibleLeaderReplicas: null,
      lastKnownElr: null,
      ...change,
    };
    this.apply([{ kind: "PartitionChangeRecord", version: 2, value }, ...others]);
  }

  /** Starts an append. Nothing is written before `ports.settle()`. */
  append(
    acks: number,
    text = "x",
    options: Parameters<typeof batchOf>[1] = {},
    topic = TOPIC,
    connection = new RejectedBatches(),
  ): TestAppend {
    const operation = new TestAppend(acks, 1000, "client", 12, 0, connection);
    operation.add(topic, 0, batchOf([text], options));
    this.manager.operations.append(operation);
    return operation;
  }

  /** Fetches as a follower that has all records below `offset`. */
  replicaFetch(
    replicaId: number,
    offset: number,
    options: {
      readonly epoch?: number;
      readonly lastEpoch?: number;
      readonly maxWaitMs?: number;
      readonly brokerEpoch?: number;
    } = {},
  ): TestFetch {
    const brokerEpoch = options.brokerEpoch ?? 100 + replicaId;
    const fetch = new TestFetch(18, replicaId, brokerEpoch, options.maxWaitMs ?? 0, 1, 1048576, false, "");
    const part = new FetchPart("", TOPIC_ID, 0);
    part.fetchOffset = offset;
    part.currentLeaderEpoch = options.epoch ?? this.manager.partition(TOPIC, 0)?.leaderEpoch ?? 0;
    part.lastFetchedEpoch = options.lastEpoch ?? -1;
    part.followerLogStart = 0;
    part.partitionMaxBytes = 1048576;
    fetch.parts = [part];
    this.manager.fetch(fetch);
    return fetch;
  }

  deleteRecords(offset: number): TestDeletion {
    const operation = new TestDeletion(1000);
    operation.add(TOPIC, 0, offset);
    this.manager.operations.deleteRecords(operation);
    return operation;
  }

  consumerFetch(
    offset: number,
    options: { readonly maxWaitMs?: number; readonly maxBytes?: number; readonly minBytes?: number } = {},
  ): TestFetch {
    const fetch = new TestFetch(18, -1, -1, options.maxWaitMs ?? 0, options.minBytes ?? 1, 1048576, false, "");
    const part = new FetchPart("", TOPIC_ID, 0);
    part.fetchOffset = offset;
    part.partitionMaxBytes = options.maxBytes ?? 1048576;
    fetch.parts = [part];
    this.manager.fetch(fetch);
    return fetch;
  }
}

export function registration(
  id: number,
  options: { fenced?: boolean; epoch?: number; port?: number } = {},
): MetadataRecord {
  return {
    kind: "RegisterBrokerRecord",
    version: 4,
    value: {
      brokerId: id,
      isMigratingZkBroker: false,
      incarnationId: TOPIC_ID,
      brokerEpoch: options.epoch ?? 100 + id,
      endPoints: [{ name: "PLAINTEXT", host: "127.0.0.1", port: options.port ?? 9090 + id, securityProtocol: 0 }],
      features: [],
      rack: null,
      fenced: options.fenced ?? false,
      inControlledShutdown: false,
      logDirs: [],
      cordonedLogDirs: null,
    },
  };
}
