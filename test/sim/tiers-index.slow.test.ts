import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { RemoteRetention } from "../../src/core/tiers/remote-retention.ts";
import { replaceMethod } from "../../src/sim/planted/plant.ts";
import type { StoryCluster } from "./story/cluster.ts";
import { NO_UNDO } from "./story/options.ts";
import { PER_SEGMENT, storedSegments, TIERED, tieredCluster, untilOffloaded } from "./story/tiers.ts";

const INDEX = "__remote_log_metadata";

function offload(cluster: StoryCluster): StoryCluster {
  cluster.createTopic("t", [1], { ...TIERED, "retention.ms": "-1" });
  cluster.fill(2.5 * PER_SEGMENT);
  untilOffloaded(cluster, 20);
  return cluster;
}

function deleteIndex(cluster: StoryCluster): number {
  const topics = [{ name: null, topicId: cluster.node(1).image?.topics.byName.get(INDEX)?.id }];
  return cluster.request(1, Apis.DeleteTopics, 6, { timeoutMs: 5000, topics }).responses[0].errorCode;
}

function assertReadableAfterRestart(cluster: StoryCluster): void {
  cluster.skipTime(30 * 86_400_000);
  cluster.shutdown(1);
  cluster.restart(1);
  cluster.assertReadable();
}

test("no request removes or rearranges the index of the remote segments", () => {
  const cluster = offload(tieredCluster());
  assert.equal(deleteIndex(cluster), ErrorCode.POLICY_VIOLATION);
  const topics = [{ name: INDEX, partitions: [{ partitionIndex: 0, offset: -1 }] }];
  const deletion = cluster.request(1, Apis.DeleteRecords, 2, { timeoutMs: 5000, topics });
  assert.equal(deletion.topics[0].partitions[0].errorCode, ErrorCode.POLICY_VIOLATION);
  const growth = { timeoutMs: 5000, topics: [{ name: INDEX, count: 7, assignments: null }] };
  assert.match(cluster.request(1, Apis.CreatePartitions, 3, growth).results[0].errorMessage ?? "", /cannot change/);
  for (const [key, value] of Object.entries({
    "retention.ms": "1",
    "retention.bytes": "1",
    "cleanup.policy": "compact",
  }))
    assert.match(
      cluster.trySetConfigs({ [key]: value }, INDEX) ?? "",
      new RegExp(`${value} for configuration ${key}.*must be`),
    );
  const reset = { resources: [{ resourceType: 2, resourceName: INDEX, configs: [] }] };
  assert.equal(cluster.request(1, Apis.AlterConfigs, 2, reset).responses[0].errorCode, ErrorCode.INVALID_CONFIG);
  cluster.setConfigs({ "retention.ms": "-1", "segment.ms": "60000" }, INDEX);
  assertReadableAfterRestart(cluster);
});

test("an index that was created by hand with a retention time does not expire", () => {
  const cluster = tieredCluster();
  cluster.createTopic(INDEX, [1], { "cleanup.policy": "delete", "retention.ms": "1000" });
  assertReadableAfterRestart(offload(cluster));
});

test("the index can be deleted once the cluster runs without tiered storage", () => {
  const cluster = offload(tieredCluster());
  cluster.deleteTopic();
  assert.equal(deleteIndex(cluster), ErrorCode.POLICY_VIOLATION);
  cluster.shutdown(1);
  cluster.properties = { ...cluster.properties, "remote.log.storage.system.enable": "false" };
  cluster.restart(1);
  assert.equal(deleteIndex(cluster), ErrorCode.NONE);
});

test("a broker that is about to remove a segment for a false reason stops instead", (t) => {
  const cluster = offload(tieredCluster());
  const reason = { kind: "below the log start offset", log: cluster.log() };
  t.after(replaceMethod(RemoteRetention, "reasonToDelete", () => () => reason));
  assert.throws(() => cluster.run(2000), /of t-0 must not be removed as "below the log start offset"/);
  assert.equal(storedSegments(cluster).length, 2);
});

test("the removal of a remote segment is logged with its offsets and its reason", () => {
  const cluster = offload(tieredCluster({ properties: NO_UNDO }));
  cluster.deleteRecords(12);
  cluster.run(2000);
  assert.match(
    cluster.transcript(),
    /remote segment.* topic=t partition=0 startOffset=0 endOffset=9 .*reason=below the log start/,
  );
});
