import assert from "node:assert/strict";
import { test } from "node:test";
import { batchBytes } from "../../src/core/protocol/records/batch.ts";
import { StoryCluster } from "./story/cluster.ts";

const RECORDS = 25;

const CASES: { defaults: Record<string, string>; topic: Record<string, string> }[] = [
  { defaults: { "log.retention.bytes": "1" }, topic: { "retention.bytes": "-1" } },
  { defaults: { "log.retention.ms": "1" }, topic: { "retention.ms": "-1" } },
  { defaults: { "log.cleanup.policy": "compact" }, topic: { "cleanup.policy": "delete" } },
];

function storedBytes(cluster: StoryCluster): number {
  let bytes = 0;
  for (let fetchOffset = 0; fetchOffset < RECORDS; fetchOffset++) {
    const { errorCode, records } = cluster.fetch(fetchOffset, { broker: 1, partitionMaxBytes: 1 });
    assert.equal(errorCode, 0, `offset ${fetchOffset} can be read`);
    assert.ok(records !== null);
    assert.equal(Buffer.from(records).readBigInt64BE(0), BigInt(fetchOffset));
    bytes += batchBytes(records, 0);
  }
  return bytes;
}

for (const { defaults, topic } of CASES) {
  test(`a broker that waits for its quorum does not apply ${Object.keys(defaults)} to a topic that overrides it`, () => {
    const timers = { "log.retention.check.interval.ms": "1000", "log.cleaner.backoff.ms": "1000" };
    const cluster = new StoryCluster({ properties: { ...timers, ...defaults } });
    cluster.open([1], { "min.insync.replicas": "1", ...topic });
    for (let i = 0; i < RECORDS; i++) assert.equal(cluster.offer(100_000, new Uint8Array(1)), "NONE");
    const before = storedBytes(cluster);
    for (const id of cluster.ids) cluster.shutdown(id);
    cluster.start(1);
    cluster.run(5000);
    cluster.start(2);
    cluster.start(3);
    cluster.untilReady();
    cluster.untilLeader(1);
    cluster.run(100);
    assert.equal(storedBytes(cluster), before);
  });
}
