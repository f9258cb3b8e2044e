import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { StoryCluster } from "./story/cluster.ts";
import { produceRequest } from "./story/records.ts";

const HOUR_MS = 3_600_000;

/** Writes 300 kB records to a single node until its 8 MB disk is full. Returns how many were acknowledged. */
function fill(configs: Record<string, string>): { cluster: StoryCluster; acknowledged: number } {
  const cluster = new StoryCluster({ nodes: 1, properties: { "holdfast.disk.reserve.bytes": "0" } });
  cluster.disk(1).behaviour.capacityBytes = 8_000_000;
  cluster.boot();
  cluster.createTopic("t", [1], { "segment.bytes": "1048576", ...configs });
  let acknowledged = 0;
  while (cluster.stopReason(1) === null) {
    if (produce(cluster) === acknowledged) acknowledged++;
    cluster.run(500);
  }
  assert.match(cluster.stopReason(1) ?? "", /is full/);
  cluster.kill(1);
  return { cluster, acknowledged };
}

function produce(cluster: StoryCluster): number {
  const body = produceRequest(new Uint8Array(300_000), { timeoutMs: 1000 });
  const response = cluster.tryRequest(1, Apis.Produce, 9, body, 2000);
  return typeof response === "string" ? -1 : response.responses[0].partitionResponses[0].baseOffset;
}

/** Restarts the node, and checks that it serves the rest of the log and accepts more. Returns the log's start. */
function restart(cluster: StoryCluster, acknowledged: number): number {
  cluster.start(1);
  cluster.untilReady();
  const log = cluster.node(1).logs?.log("t", 0);
  assert.ok(log != null);
  assert.deepEqual([log.damage, log.holes.all], [null, []]);
  for (let fetchOffset = log.logStartOffset; fetchOffset < acknowledged; fetchOffset++) {
    const partition = cluster.fetch(fetchOffset, { broker: 1, partitionMaxBytes: 1 });
    assert.equal(partition.errorCode, ErrorCode.NONE);
    assert.ok((partition.records?.length ?? 0) > 300_000);
  }
  assert.equal(produce(cluster), acknowledged);
  return log.logStartOffset;
}

test("a node starts on a full disk if a topic is above retention.bytes", () => {
  const { cluster, acknowledged } = fill({ "retention.bytes": "2000000" });
  const start = restart(cluster, acknowledged);
  assert.ok(start > 0 && (acknowledged - start) * 300_000 >= 2_000_000, `${start} of ${acknowledged}`);
});

test("a node starts on a full disk once records are past retention.ms", () => {
  const { cluster, acknowledged } = fill({ "retention.ms": String(HOUR_MS) });
  cluster.disk(1).machine.wallOffsetMs += 2 * HOUR_MS;
  assert.ok(restart(cluster, acknowledged) > 0);
});

test("a full disk loses no record that retention keeps", () => {
  const { cluster, acknowledged } = fill({});
  cluster.start(1);
  cluster.untilReady();
  assert.match(cluster.transcript(), /nothing on it may be removed.* freedBytes=0/);
  cluster.kill(1);
  cluster.disk(1).behaviour.capacityBytes *= 2;
  assert.equal(restart(cluster, acknowledged), 0);
});

test("a node with a full disk says what is wrong if another log's file is in its metadata log", () => {
  const { cluster } = fill({});
  const disk = cluster.disk(1);
  const [first, metadata] = ["t-0", "__cluster_metadata-0"].map((name) => `/data/${name}/${"0".repeat(20)}.log`);
  disk.requireFile(metadata).overwrite(disk.requireFile(first).contents());
  for (const name of cluster.files(1, "/data/__cluster_metadata-0"))
    if (name.endsWith(".checkpoint")) disk.remove(`/data/__cluster_metadata-0/${name}`);
  assert.throws(() => cluster.start(1), /The metadata log in .* is damaged.*holdfast recover/);
});
