import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../src/core/base/random.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { DiskDamage } from "../../src/sim/disk/damage.ts";
import { StoryCluster } from "./story/cluster.ts";

test("deleting the records of a sole replica's damaged segment lets readers and a new replica continue", () => {
  const cluster = new StoryCluster().open([1], { "internal.segment.bytes": "500" });
  for (let i = 0; i < 4; i++) cluster.offer(300);
  const fetch = (fetchOffset: number) => {
    const { errorCode, records } = cluster.fetch(fetchOffset, { broker: 1, partitionMaxBytes: 1 });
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
  cluster.untilLeader(1, 5000);
  assert.equal(fetch(0), "KAFKA_STORAGE_ERROR", "the error is retriable while a repair may succeed");
  cluster.run(2000);
  assert.equal(fetch(0), "CORRUPT_MESSAGE");

  cluster.reassign([1, 2]);
  cluster.deleteRecords(1);
  cluster.until(() => cluster.partition().isr.length === 2, 20_000, "the new replica is in sync");
  assert.deepEqual(fetch(1), before[1]);
});
