import assert from "node:assert/strict";
import { test } from "node:test";
import { TRANSACTION_COORDINATOR } from "../../src/core/metadata/coordinator-types.js";
import { TRANSACTION_VERSION } from "../../src/core/metadata/feature-levels.js";
import { type Api, Apis, type ResponseOf } from "../../src/core/protocol/apis.js";
import { ErrorCode, errorName } from "../../src/core/protocol/errors.js";
import type { Input } from "../../src/core/protocol/schema.js";
import { writeBatch } from "../../src/sim/workload/records.js";
import { EARLIER_DIRECTORY } from "./earlier-directory.js";
import { SimulatedCluster } from "./simulated-cluster.js";

// Tests data from the last release without transactions. That release did not finalize
// transaction.version, and let clients create __transaction_state as an ordinary topic.

const TOPIC = "orders";
const ID = "transfers";

/**
 * Errors to retry: a coordinator is still loading, or the previous transaction is being completed.
 */
const TRANSIENT_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
]);

/**
 * A broker with a data directory from the earlier release. If `directory` is null, a new directory
 * is formatted the way that release formatted it.
 */
class OldCluster extends SimulatedCluster {
  constructor(directory: Readonly<Record<string, string>> | null) {
    const topic = { "num.partitions": "5", "replication.factor": "1", "min.isr": "1" };
    const properties = Object.entries(topic).map(([name, value]) => [`transaction.state.log.${name}`, value]);
    super({ nodes: 1, properties: Object.fromEntries(properties) });
    if (directory === null) this.format(1, new Map([[TRANSACTION_VERSION, 0]]));
    else this.restore(1, directory);
    this.startAll();
    this.untilReady();
    if (directory === null) this.create(TOPIC, 1);
  }

  create(name: string, numPartitions: number): void {
    const topics = [{ name, numPartitions, replicationFactor: 1 }];
    const [{ errorCode }] = this.request(1, Apis.CreateTopics, 7, { topics, timeoutMs: 5000 }).topics;
    assert.equal(errorName(errorCode), "NONE");
  }

  /**
   * Repeats a request until it succeeds. Throws if it fails with an error that is not retriable.
   */
  requestWithRetries<A extends Api>(
    api: A,
    version: number,
    body: Input<A["request"]>,
    errorOf: (response: ResponseOf<A>) => number,
  ): ResponseOf<A> {
    for (let i = 0; ; i++) {
      const response = this.request(1, api, version, body);
      const error = errorOf(response);
      if (!TRANSIENT_ERRORS.has(error) || i === 100) {
        assert.equal(errorName(error), "NONE", `${api.name} ${version}`);
        return response;
      }
      this.run(50);
    }
  }

  get level(): number | undefined {
    return this.node(1).image?.features.finalized.get(TRANSACTION_VERSION);
  }

  raiseLevel(): void {
    const featureUpdates = [{ feature: TRANSACTION_VERSION, maxVersionLevel: 2, upgradeType: 1 }];
    const { errorCode } = this.request(1, Apis.UpdateFeatures, 2, { timeoutMs: 5000, featureUpdates });
    assert.equal(errorName(errorCode), "NONE");
    this.until(() => this.level === 2, 1000, "the level is raised");
  }

  restart(): void {
    this.kill(1);
    this.startAll();
    this.untilReady();
  }

  /** Partition count of __transaction_state. */
  get partitions(): number | undefined {
    return this.node(1).image?.topics.byName.get(TRANSACTION_COORDINATOR.topic)?.partitions.length;
  }

  get stableOffset(): number | undefined {
    return this.node(1).logs?.log(TOPIC, 0)?.lastStableOffset;
  }
}

/** A producer that has initialized its transactional id. */
class Producer {
  private readonly cluster: OldCluster;
  private readonly isV2: boolean;
  private identity = { producerId: -1, producerEpoch: -1 };
  private sequence = 0;

  constructor(cluster: OldCluster, isV2: boolean) {
    this.cluster = cluster;
    this.isV2 = isV2;
    const { coordinators } = cluster.requestWithRetries(
      Apis.FindCoordinator,
      4,
      { keyType: 1, coordinatorKeys: [ID] },
      (response) => response.coordinators[0].errorCode,
    );
    assert.equal(coordinators[0].nodeId, 1);
    const request = { transactionalId: ID, transactionTimeoutMs: 60_000, ...this.identity };
    this.setIdentity(
      cluster.requestWithRetries(Apis.InitProducerId, isV2 ? 5 : 4, request, ({ errorCode }) => errorCode),
    );
  }

  private setIdentity({ producerId, producerEpoch }: { producerId: number; producerEpoch: number }): void {
    this.identity = { producerId, producerEpoch };
    this.sequence = 0;
  }

  write(value: string): void {
    const { cluster, isV2, identity } = this;
    if (!isV2) {
      const request = {
        v3AndBelowTransactionalId: ID,
        v3AndBelowProducerId: identity.producerId,
        v3AndBelowProducerEpoch: identity.producerEpoch,
        v3AndBelowTopics: [{ name: TOPIC, partitions: [0] }],
      };
      cluster.requestWithRetries(
        Apis.AddPartitionsToTxn,
        3,
        request,
        (response) => response.resultsByTopicV3AndBelow[0].resultsByPartition[0].partitionErrorCode,
      );
    }
    const timestamp = 1_767_225_600_000;
    const batch = { ...identity, baseSequence: this.sequence++, timestamp, values: [value], isTransactional: true };
    const partitionData = [{ index: 0, records: writeBatch(batch) }];
    const body = { transactionalId: ID, acks: -1, timeoutMs: 5000, topicData: [{ name: TOPIC, partitionData }] };
    cluster.requestWithRetries(
      Apis.Produce,
      isV2 ? 12 : 11,
      body,
      ({ responses }) => responses[0].partitionResponses[0].errorCode,
    );
  }

  end(committed: boolean): void {
    const request = { transactionalId: ID, ...this.identity, committed };
    const response = this.cluster.requestWithRetries(
      Apis.EndTxn,
      this.isV2 ? 5 : 4,
      request,
      ({ errorCode }) => errorCode,
    );
    if (this.isV2) this.setIdentity(response);
  }
}

/**
 * Runs transactions with each kind of client, and waits until every record is below the last stable
 * offset.
 */
function runTransactions(cluster: OldCluster): void {
  const before = cluster.stableOffset as number;
  for (const isV2 of [false, true]) {
    const producer = new Producer(cluster, isV2);
    for (const isCommit of [true, false, true]) {
      producer.write("x");
      producer.end(isCommit);
    }
  }
  cluster.until(() => cluster.stableOffset === before + 12, 1000, "six records and their markers are stable");
}

const CLUSTERS = [
  { what: "without __transaction_state", directory: null, createdPartitions: null, partitions: 5 },
  { what: "with one partition of __transaction_state", directory: null, createdPartitions: 1, partitions: 1 },
  {
    what: "with seven partitions of __transaction_state",
    directory: EARLIER_DIRECTORY,
    createdPartitions: null,
    partitions: 7,
  },
];

for (const { what, directory, createdPartitions, partitions } of CLUSTERS) {
  test(`a cluster from the last release without transactions, ${what}, supports them before and after transaction.version is raised`, () => {
    const cluster = new OldCluster(directory);
    if (createdPartitions !== null) cluster.create(TRANSACTION_COORDINATOR.topic, createdPartitions);
    cluster.restart();
    assert.equal(cluster.level, undefined, "the level stays unchanged until an administrator raises it");
    runTransactions(cluster);
    assert.equal(cluster.partitions, partitions);
    const open = new Producer(cluster, false);
    open.write("begun before, ended after");
    cluster.raiseLevel();
    open.end(true);
    cluster.restart();
    runTransactions(cluster);
    assert.equal(cluster.partitions, partitions);
  });
}
