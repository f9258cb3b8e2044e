import assert from "node:assert/strict";
import { test } from "node:test";
import { GROUP_VERSION } from "../../src/core/metadata/feature-levels.js";
import { type Api, Apis, type ResponseOf } from "../../src/core/protocol/apis.js";
import { ErrorCode, errorName, isRetriable } from "../../src/core/protocol/errors.js";
import type { Input } from "../../src/core/protocol/schema.js";
import { EARLIER_DIRECTORY } from "./earlier-directory.js";
import { SimulatedCluster } from "./simulated-cluster.js";

// Tests a data directory from a release that had only classic groups and did not finalize
// group.version.

const GROUP = "billing";
const TOPIC = "orders";

class EarlierCluster extends SimulatedCluster {
  constructor() {
    super({ nodes: 1, properties: { "offsets.topic.num.partitions": "1", "offsets.topic.replication.factor": "1" } });
    this.restore(1, EARLIER_DIRECTORY);
    this.startAll();
    this.untilReady();
  }

  /**
   * Repeats a request while its error is retriable. Returns the last response and the name of its
   * error.
   */
  requestWithRetries<A extends Api>(
    api: A,
    version: number,
    body: Input<A["request"]>,
    errorOf: (response: ResponseOf<A>) => number,
  ): { error: string; response: ResponseOf<A> } {
    for (;;) {
      const response = this.request(1, api, version, body);
      const error = errorOf(response);
      if (!isRetriable(error)) return { error: errorName(error), response };
      this.run(50);
    }
  }

  heartbeat(memberId: string, memberEpoch: number) {
    const joining = { rebalanceTimeoutMs: 5000, subscribedTopicNames: [TOPIC], topicPartitions: [] };
    const body = { groupId: GROUP, memberId, memberEpoch, ...(memberEpoch === 0 ? joining : {}) };
    return this.requestWithRetries(Apis.ConsumerGroupHeartbeat, 1, body, ({ errorCode }) => errorCode);
  }

  committedOffset(): number {
    const topics = [{ name: TOPIC, partitionIndexes: [0] }];
    const body = { groups: [{ groupId: GROUP, topics }] };
    const { response } = this.requestWithRetries(Apis.OffsetFetch, 9, body, ({ groups }) => groups[0].errorCode);
    return response.groups[0].topics[0].partitions[0].committedOffset;
  }

  restart(): void {
    this.kill(1);
    this.startAll();
    this.untilReady();
  }
}

test("a cluster with data from before consumer groups were supported can use them once group.version is raised", () => {
  const cluster = new EarlierCluster();
  const key = { keyType: 0, coordinatorKeys: [GROUP] };
  cluster.requestWithRetries(Apis.FindCoordinator, 4, key, ({ coordinators }) => coordinators[0].errorCode);
  const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: "" }];
  const commit = { groupId: GROUP, topics: [{ name: TOPIC, partitions }] };
  cluster.requestWithRetries(Apis.OffsetCommit, 9, commit, ({ topics }) => topics[0].partitions[0].errorCode);
  assert.equal(cluster.heartbeat("a", 0).error, "UNSUPPORTED_VERSION");

  const featureUpdates = [{ feature: GROUP_VERSION, maxVersionLevel: 1, upgradeType: 1 }];
  const { errorCode } = cluster.request(1, Apis.UpdateFeatures, 2, { timeoutMs: 5000, featureUpdates });
  assert.equal(errorCode, ErrorCode.NONE);
  const isRaised = () => cluster.node(1).image?.features.finalized.get(GROUP_VERSION) === 1;
  cluster.until(isRaised, 1000, "the level is raised");

  const { error, response } = cluster.heartbeat("a", 0);
  assert.equal(error, "NONE");
  assert.deepEqual(response.assignment?.topicPartitions[0].partitions, [0]);
  assert.equal(cluster.committedOffset(), 1, "the group keeps its offsets");
  cluster.restart();
  assert.equal(cluster.heartbeat("a", response.memberEpoch).error, "NONE", "the group is in the log");
  assert.equal(cluster.committedOffset(), 1);
});
