import assert from "node:assert/strict";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { bootstrapRecords } from "../../src/core/metadata/bootstrap.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { encodeMetadataRecord, type MetadataRecord } from "../../src/core/protocol/metadata-records.ts";
import { batchBytes, lastOffset, partitionLeaderEpoch } from "../../src/core/protocol/records/batch.ts";
import { buildBatch } from "../../src/core/protocol/records/builder.ts";
import { BOOTSTRAP_FILE, encodeBootstrap, FIRST_SNAPSHOT } from "../../src/core/server/bootstrap-file.ts";
import { salvageMetadata } from "../../src/core/server/recovery/metadata-salvage.ts";
import { readStoredMetadata } from "../../src/core/server/stored-metadata.ts";
import { StoryCluster } from "./story/cluster.ts";

/** Written by `kafka-storage.sh format --release-version 4.3 --add-scram …` of Apache Kafka 4.4.0, for the user alice. */
const SNAPSHOT_OF_4_4 = Buffer.from(
  "AAAAAAAAAAAAAABHAAAAAAIHhdQaACAAAAAAAAABosZvmE4AAAGixm+YTv//////////////////AAAAASoAAAAIAAAAAxYAAAAAAaLGb5gcAAAAAAAAAAAAAQAAAWYAAAAAAvFPxaYAAAAAAAYAAAGixm+YhwAAAaLGb5iH//////////////////8AAAAHOgAAAAEuAQwAEW1ldGFkYXRhLnZlcnNpb24AHgAAWgAAAgFOAQwAIWVsaWdpYmxlLmxlYWRlci5yZXBsaWNhcy52ZXJzaW9uAAEAADQAAAQBKAEMAA5ncm91cC52ZXJzaW9uAAEAADQAAAYBKAEMAA5zaGFyZS52ZXJzaW9uAAEAADgAAAgBLAEMABBzdHJlYW1zLnZlcnNpb24AAQAAQAAACgE0AQwAFHRyYW5zYWN0aW9uLnZlcnNpb24AAgAA5gEAAAwB2AEBCwAGYWxpY2UBGzExZDFqb3Y2bmtmMGE4cDdpcGNtb2Y4aWQ1IbwDGZIRs9Spc4FSwcF8ORO8Z18LOSwgLB992i4WWrycIWKJctfHa3G2b3WvC9MnnDcXFILyuLRNxsWfw3TKtSZGAAAQAAAAAAAAAAAAAAgAAAA/AAAAAAKfCnGXACAAAAAAAAABosZvmIkAAAGixm+Yif//////////////////AAAAARoAAAAIAAAABAYAAAAA",
  "base64",
);

const FOLDER = "/data/__cluster_metadata-0";
const SEGMENT = `${FOLDER}/${"0".repeat(20)}.log`;

function feature(name: string, featureLevel: number): MetadataRecord {
  return { kind: "FeatureLevelRecord", version: 0, value: { name, featureLevel } };
}

/** Returns a node that is formatted as Apache Kafka 4.4 does it: with the first snapshot, and without a bootstrap file. */
function formattedWith(snapshot: Uint8Array | readonly MetadataRecord[]): StoryCluster {
  const cluster = new StoryCluster({ nodes: 1 });
  cluster.format(1, new Map());
  cluster.prepare(1, (ports) => {
    const bytes = snapshot instanceof Uint8Array ? snapshot : encodeBootstrap(snapshot, 0, ports);
    ports.disk.remove(`/data/${BOOTSTRAP_FILE}`);
    ports.disk.makeDirectory(FOLDER);
    ports.disk.writeFileAtomicallySync(`/data/${FIRST_SNAPSHOT}`, bytes);
  });
  return cluster;
}

/** Returns stopped nodes, of which node 1 is the only controller, with these values appended to its metadata log. */
function withAppended(values: readonly (Uint8Array | MetadataRecord)[], nodes = 1): StoryCluster {
  const cluster = new StoryCluster(nodes === 1 ? { nodes } : { nodes, controllers: 1 }).boot();
  for (const id of cluster.ids.reverse()) cluster.shutdown(id);
  cluster.prepare(1, (ports) => {
    const log = ports.disk.readFile(SEGMENT);
    let last = 0;
    while (last + batchBytes(log, last) < log.length) last += batchBytes(log, last);
    const batch = buildBatch(
      { baseOffset: lastOffset(log, last) + 1, leaderEpoch: partitionLeaderEpoch(log, last), timestamp: 1 },
      values.map((each) => ({ key: null, value: each instanceof Uint8Array ? each : encodeMetadataRecord(each) })),
      ports,
    );
    ports.disk.writeFileAtomicallySync(SEGMENT, Buffer.concat([log, batch]));
  });
  return cluster;
}

function refusalOf(cluster: StoryCluster, id = 1): string {
  try {
    cluster.start(id);
  } catch (error) {
    return (error as Error).message;
  }
  cluster.until(() => !cluster.running().includes(id), 5000, "the node stops");
  return cluster.stopReason(id) ?? "";
}

test("a directory that Apache Kafka 4.4 has formatted starts with its users", () => {
  const cluster = formattedWith(SNAPSHOT_OF_4_4);
  for (let start = 0; start < 2; start++) {
    cluster.start(1);
    cluster.untilReady();
    const { results } = cluster.request(1, Apis.DescribeUserScramCredentials, 0, { users: null });
    assert.deepEqual(
      results.map(({ user }) => user),
      ["alice"],
    );
    cluster.shutdown(1);
  }
});

test("a directory with the levels and the empty checkpoint files of Apache Kafka 4.4 starts without a warning", () => {
  const records = bootstrapRecords(33);
  assert.ok(records.some(({ value }) => isDeepStrictEqual(value, { name: "share.version", featureLevel: 2 })));
  const cluster = formattedWith(records);
  cluster.prepare(1, ({ disk }) => {
    for (const name of ["cleaner", "log-start", "recovery-point", "replication"])
      disk.writeFileAtomicallySync(`/data/${name}-offset-checkpoint`, new Uint8Array(0));
  });
  cluster.start(1);
  cluster.untilReady();
  assert.doesNotMatch(cluster.transcript(1000), /damaged/);
});

test("a first snapshot that is damaged or incomplete is refused, instead of being replaced by defaults", () => {
  const flipped = SNAPSHOT_OF_4_4.map((byte, at) => (at === 300 ? byte ^ 1 : byte));
  const header = SNAPSHOT_OF_4_4.subarray(0, batchBytes(SNAPSHOT_OF_4_4, 0));
  assert.match(refusalOf(formattedWith(flipped)), /0000000000\.checkpoint has a damaged batch/);
  assert.match(refusalOf(formattedWith(header)), /0000000000\.checkpoint has no footer/);
});

test("a directory that was formatted with an unknown feature level is refused", () => {
  const refusal = (name: string, level: number) =>
    refusalOf(formattedWith([...bootstrapRecords(), feature(name, level)]));
  assert.match(refusal("metadata.version", 99), /formatted for a newer release.*metadata\.version has level 99/);
  assert.match(refusal("share.version", 9), /share\.version has level 9, but Holdfast supports it up to level/);
  assert.match(refusal("future.version", 1), /future\.version has level 1, but Holdfast does not know this feature/);
});

const UNREADABLE = [
  [Uint8Array.of(1, 99, 0, 0), /metadata record has the unknown type 99/],
  [Uint8Array.of(1, 2, 7, 0), /TopicRecord has version 7/],
  [feature("metadata.version", 99), /metadata\.version has level 99/],
] as const;

test("a node and the tools for its files refuse a log with an unknown record or metadata version", () => {
  for (const [value, message] of UNREADABLE) {
    const cluster = withAppended([value]);
    cluster.prepare(1, (ports) => {
      assert.throws(() => readStoredMetadata(ports, "/data"), message);
      assert.throws(() => salvageMetadata(ports, "/data"), message);
    });
    assert.match(refusalOf(cluster), message);
  }
});

test("a node refuses a snapshot with an unknown metadata version, and keeps it", () => {
  const cluster = formattedWith(bootstrapRecords());
  const name = `${"9".padStart(20, "0")}-0000000001.checkpoint`;
  cluster.prepare(1, (ports) => {
    ports.disk.writeFileAtomicallySync(`${FOLDER}/${name}`, encodeBootstrap(bootstrapRecords(99), 0, ports));
  });
  assert.match(refusalOf(cluster), /metadata\.version has level 99/);
  assert.ok(cluster.files(1, FOLDER).includes(name));
});

test("a controller refuses a cluster with an unknown feature level, unless it has been lowered again", () => {
  assert.match(refusalOf(withAppended([feature("share.version", 9)], 2)), /share\.version has level 9/);
  const cluster = withAppended([feature("share.version", 9), feature("share.version", 1)]);
  cluster.start(1);
  cluster.untilReady();
});

function flipBootstrapBit(cluster: StoryCluster, id: number): void {
  const file = cluster.disk(id).requireFile(`/data/${BOOTSTRAP_FILE}`);
  const bytes = file.contents();
  const name = "transaction.version";
  // The level follows the name, and 0 would be valid too.
  bytes[Buffer.from(bytes).indexOf(name) + name.length + 1] ^= 2;
  file.overwrite(bytes);
}

test("a new cluster does not begin with a bootstrap file in which a bit has flipped, until it is restored", () => {
  const cluster = new StoryCluster({ nodes: 1 });
  cluster.format(1, new Map());
  flipBootstrapBit(cluster, 1);
  for (let start = 0; start < 2; start++)
    assert.match(refusalOf(cluster), /bootstrap\.checkpoint cannot be read: it has a damaged batch/);
  flipBootstrapBit(cluster, 1);
  cluster.start(1);
  cluster.untilReady();
});

test("a controller with a damaged bootstrap file joins a cluster that others have begun, and can lead it", () => {
  const cluster = new StoryCluster({ nodes: 3 });
  for (const id of cluster.ids) cluster.format(id, new Map());
  flipBootstrapBit(cluster, 1);
  cluster.start(2);
  cluster.start(3);
  cluster.untilReady();
  cluster.start(1);
  cluster.untilReady();
  const activeController = () => cluster.node(1).status.controllerId ?? assert.fail("there is a controller");
  const first = activeController();
  cluster.shutdown(first);
  cluster.start(first);
  cluster.untilReady();
  assert.equal(activeController(), 1);
});
