import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../src/core/base/random.js";
import { Apis } from "../../src/core/protocol/apis.js";
import { errorName } from "../../src/core/protocol/errors.js";
import { DiskDamage } from "../../src/sim/disk/damage.js";
import { OperatedCluster } from "./operated-cluster.js";

test("deleting the records of a sole replica's damaged segment lets readers and a new replica continue", () => {
  const cluster = new OperatedCluster().open([1], { "internal.segment.bytes": "500" });
  for (let i = 0; i < 4; i++) cluster.produce(300);
  const fetch = (fetchOffset: number) => {
    const topics = [{ topic: "t", partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 }] }];
    const { responses } = cluster.request(1, Apis.Fetch, 12, { maxBytes: 1, sessionEpoch: -1, topics });
    const [{ errorCode, records }] = responses[0].partitions;
    return errorCode === 0 ? Uint8Array.from(records ?? []) : errorName(errorCode);
  };
  const before = [fetch(0), fetch(1)];
  assert.notEqual(
    new DiskDamage(cluster.disk(1), new SeededRandom(1)).flip(`/data/t-0/${"0".repeat(20)}.log`, 200),
    null,
  );
  assert.deepEqual(fetch(0), before[0], "the newest records are served from memory");

  cluster.shutdown(1);
  cluster.start(1);
  cluster.untilReady();
  cluster.until(() => cluster.partition.leader === 1, 5000, "broker 1 leads again");
  assert.equal(fetch(0), "KAFKA_STORAGE_ERROR", "the error is retriable while a repair may succeed");
  cluster.run(2000);
  assert.equal(fetch(0), "CORRUPT_MESSAGE");

  const moves = [{ name: "t", partitions: [{ partitionIndex: 0, replicas: [1, 2] }] }];
  cluster.request(1, Apis.AlterPartitionReassignments, 0, { topics: moves, timeoutMs: 5000 });
  const topics = [{ name: "t", partitions: [{ partitionIndex: 0, offset: 1 }] }];
  assert.equal(
    cluster.request(1, Apis.DeleteRecords, 2, { topics, timeoutMs: 5000 }).topics[0].partitions[0].errorCode,
    0,
  );
  cluster.until(() => cluster.partition.isr.length === 2, 20_000, "the new replica is in sync");
  assert.deepEqual(fetch(1), before[1]);
});
