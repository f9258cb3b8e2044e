import assert from "node:assert/strict";
import { test } from "node:test";
import { filled, RECORDS, readOffsets, retentionCluster, writeAged } from "./aged-topic.ts";

const COMPACTED = { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0" };
const LATER = Array.from({ length: 9 }, (_, index) => RECORDS + index);

for (const [place, stopsAfter] of [
  ["within a segment", 1],
  ["between segments", 0],
] as const) {
  test(`a follower keeps the durable records after a gap ${place} when power fails`, () => {
    const cluster = filled(retentionCluster(), COMPACTED, 0);
    const log = () => cluster.node(1).logs?.log("t", 0);
    writeAged(cluster, LATER.slice(0, stopsAfter), 0);
    cluster.shutdown(1);
    writeAged(cluster, LATER.slice(stopsAfter), 0);
    cluster.run(8000);
    const end = RECORDS + LATER.length;
    assert.ok(
      !readOffsets(cluster, end).includes(LATER[stopsAfter]),
      "the leader has compacted what the follower needs next",
    );
    cluster.start(1);
    cluster.until(() => log()?.durableOffset === end, 10_000, "the follower has caught up");
    for (const id of cluster.ids) cluster.kill(id, true);
    cluster.start(1);
    cluster.run(1000);
    assert.deepEqual([log()?.logEndOffset, log()?.damage], [end, null]);
  });
}
