import assert from "node:assert/strict";
import { test } from "node:test";
import { GROUP_VERSION } from "../../src/core/metadata/feature-levels.ts";
import { type Api, Apis, type ResponseOf } from "../../src/core/protocol/apis.ts";
import { ErrorCode, errorName, isRetriable } from "../../src/core/protocol/errors.ts";
import type { Input } from "../../src/core/protocol/schema.ts";
import { EARLIER_DIRECTORY } from "./earlier-directory.ts";
import { StoryCluster } from "./story/cluster.ts";
import { coordinatorOf } from "./story/transactions.ts";

// Tests a data directory from a release that had only classic groups and did not finalize
// group.version.

const GROUP = "billing";
const TOPIC = "orders";

/**
 * Repeats a request while its error is retriable. Returns the last response and the name of its
 * error.
 */
function requestWithRetries<A extends Api>(
  cluster: StoryCluster,
  api: A,
  version: number,
  body: Input<A["request"]>,
  errorOf: (response: ResponseOf<A>) => number,
): { error: string; response: ResponseOf<A> } {
  for (;;) {
    const response = cluster.request(1, api, version, body);
    const error = errorOf(response);
    if (!isRetriable(error)) return { error: errorName(error), response };
    cluster.run(50);
  }
}

function heartbeat(cluster: StoryCluster, memberId: string, memberEpoch: number) {
  const joining = { rebalanceTimeoutMs: 5000, subscribedTopicNames: [TOPIC], topicPartitions: [] };
  const body = { groupId: GROUP, memberId, memberEpoch, ...(memberEpoch === 0 ? joining : {}) };
  return requestWithRetries(cluster, Apis.ConsumerGroupHeartbeat, 1, body, ({ errorCode }) => errorCode);
}

function committedOffset(cluster: StoryCluster): number {
  const topics = [{ name: TOPIC, partitionIndexes: [0] }];
  const body = { groups: [{ groupId: GROUP, topics }] };
  const { response } = requestWithRetries(cluster, Apis.OffsetFetch, 9, body, ({ groups }) => groups[0].errorCode);
  return response.groups[0].topics[0].partitions[0].committedOffset;
}

test("a cluster with data from before consumer groups were supported can use them once group.version is raised", () => {
  const properties = { "offsets.topic.num.partitions": "1", "offsets.topic.replication.factor": "1" };
  const cluster = new StoryCluster({ nodes: 1, properties });
  cluster.restore(1, EARLIER_DIRECTORY);
  coordinatorOf(cluster.boot(), GROUP);
  const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: "" }];
  const commit = { groupId: GROUP, topics: [{ name: TOPIC, partitions }] };
  requestWithRetries(cluster, Apis.OffsetCommit, 9, commit, ({ topics }) => topics[0].partitions[0].errorCode);
  assert.equal(heartbeat(cluster, "a", 0).error, "UNSUPPORTED_VERSION");

  const featureUpdates = [{ feature: GROUP_VERSION, maxVersionLevel: 1, upgradeType: 1 }];
  const { errorCode } = cluster.request(1, Apis.UpdateFeatures, 2, { timeoutMs: 5000, featureUpdates });
  assert.equal(errorCode, ErrorCode.NONE);
  const isRaised = () => cluster.node(1).image?.features.finalized.get(GROUP_VERSION) === 1;
  cluster.until(isRaised, 1000, "the level is raised");

  const { error, response } = heartbeat(cluster, "a", 0);
  assert.equal(error, "NONE");
  assert.deepEqual(response.assignment?.topicPartitions[0].partitions, [0]);
  assert.equal(committedOffset(cluster), 1, "the group keeps its offsets");
  cluster.kill(1);
  cluster.boot();
  assert.equal(heartbeat(cluster, "a", response.memberEpoch).error, "NONE", "the group is in the log");
  assert.equal(committedOffset(cluster), 1);
});
