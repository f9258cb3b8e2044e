import assert from "node:assert/strict";
import { test } from "node:test";
import { TRANSACTION_COORDINATOR } from "../../src/core/metadata/coordinator-types.ts";
import { TRANSACTION_VERSION } from "../../src/core/metadata/feature-levels.ts";
import { type Api, Apis, type ResponseOf } from "../../src/core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../src/core/protocol/errors.ts";
import type { Input } from "../../src/core/protocol/schema.ts";
import { EARLIER_DIRECTORY } from "./earlier-directory.ts";
import { StoryCluster } from "./story/cluster.ts";
import type { Configs } from "./story/options.ts";
import { additionError, coordinatorOf, partitionAddition, TRANSACTIONAL } from "./story/transactions.ts";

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

/** Returns a broker with a directory from the earlier release or, with null, one that is formatted like it. */
function oldCluster(directory: Configs | null): StoryCluster {
  const topic = { "num.partitions": "5", "replication.factor": "1", "min.isr": "1" };
  const properties = Object.entries(topic).map(([name, value]) => [`transaction.state.log.${name}`, value]);
  const cluster = new StoryCluster({ nodes: 1, properties: Object.fromEntries(properties) });
  if (directory === null) cluster.format(1, new Map([[TRANSACTION_VERSION, 0]]));
  else cluster.restore(1, directory);
  cluster.boot();
  if (directory === null) cluster.createTopic(TOPIC, [1]);
  return cluster;
}

/**
 * Repeats a request until it succeeds. Throws if it fails with an error that is not retriable.
 */
function requestWithRetries<A extends Api>(
  cluster: StoryCluster,
  api: A,
  version: number,
  body: Input<A["request"]>,
  errorOf: (response: ResponseOf<A>) => number,
): ResponseOf<A> {
  for (let i = 0; ; i++) {
    const response = cluster.request(1, api, version, body);
    const error = errorOf(response);
    if (!TRANSIENT_ERRORS.has(error) || i === 100) {
      assert.equal(errorName(error), "NONE", `${api.name} ${version}`);
      return response;
    }
    cluster.run(50);
  }
}

function levelOf(cluster: StoryCluster): number | undefined {
  return cluster.node(1).image?.features.finalized.get(TRANSACTION_VERSION);
}

function raiseLevel(cluster: StoryCluster): void {
  const featureUpdates = [{ feature: TRANSACTION_VERSION, maxVersionLevel: 2, upgradeType: 1 }];
  const { errorCode } = cluster.request(1, Apis.UpdateFeatures, 2, { timeoutMs: 5000, featureUpdates });
  assert.equal(errorName(errorCode), "NONE");
  cluster.until(() => levelOf(cluster) === 2, 1000, "the level is raised");
}

function restart(cluster: StoryCluster): void {
  cluster.kill(1);
  cluster.boot();
}

/** Partition count of __transaction_state. */
function statePartitions(cluster: StoryCluster): number | undefined {
  return cluster.node(1).image?.topics.byName.get(TRANSACTION_COORDINATOR.topic)?.partitions.length;
}

function stableOffset(cluster: StoryCluster): number | undefined {
  return cluster.node(1).logs?.log(TOPIC, 0)?.lastStableOffset;
}

/** A producer that has initialized its transactional id. */
class Producer {
  private readonly cluster: StoryCluster;
  private readonly isV2: boolean;
  private identity = { producerId: -1, producerEpoch: -1 };
  private sequence = 0;

  constructor(cluster: StoryCluster, isV2: boolean) {
    this.cluster = cluster;
    this.isV2 = isV2;
    assert.equal(coordinatorOf(cluster, ID, TRANSACTIONAL), 1);
    const request = { transactionalId: ID, transactionTimeoutMs: 60_000, ...this.identity };
    this.setIdentity(
      requestWithRetries(cluster, Apis.InitProducerId, isV2 ? 5 : 4, request, ({ errorCode }) => errorCode),
    );
  }

  private setIdentity({ producerId, producerEpoch }: { producerId: number; producerEpoch: number }): void {
    this.identity = { producerId, producerEpoch };
    this.sequence = 0;
  }

  write(value: string): void {
    const { cluster, isV2, identity } = this;
    const producer = { ...identity, transactionalId: ID };
    if (!isV2)
      requestWithRetries(cluster, Apis.AddPartitionsToTxn, 3, partitionAddition(producer, TOPIC), additionError);
    const options = { ...producer, topic: TOPIC, baseSequence: this.sequence++, version: isV2 ? 12 : 11 };
    let error = 0;
    cluster.until(() => !TRANSIENT_ERRORS.has((error = cluster.tryWrite(value, options).errorCode)), 5000, "a result");
    assert.equal(errorName(error), "NONE");
  }

  end(committed: boolean): void {
    const request = { transactionalId: ID, ...this.identity, committed };
    const response = requestWithRetries(
      this.cluster,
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
function runTransactions(cluster: StoryCluster): void {
  const isSettled = (): boolean => stableOffset(cluster) === cluster.log(1, TOPIC).logEndOffset;
  cluster.until(isSettled, 1000, "the transactions from before the restart have their markers");
  const before = stableOffset(cluster) as number;
  for (const isV2 of [false, true]) {
    const producer = new Producer(cluster, isV2);
    for (const isCommit of [true, false, true]) {
      producer.write("x");
      producer.end(isCommit);
    }
  }
  cluster.until(() => stableOffset(cluster) === before + 12, 1000, "six records and their markers are stable");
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
    const cluster = oldCluster(directory);
    if (createdPartitions !== null)
      cluster.createTopic(TRANSACTION_COORDINATOR.topic, { partitions: createdPartitions });
    restart(cluster);
    assert.equal(levelOf(cluster), undefined, "the level stays unchanged until an administrator raises it");
    runTransactions(cluster);
    assert.equal(statePartitions(cluster), partitions);
    const open = new Producer(cluster, false);
    open.write("begun before, ended after");
    raiseLevel(cluster);
    open.end(true);
    restart(cluster);
    runTransactions(cluster);
    assert.equal(statePartitions(cluster), partitions);
  });
}
