import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { engine, makeTopic, startCluster } from "../support/cluster.ts";
import { javaClient, KafkaTools } from "../support/java.ts";
import { sample } from "../support/variants.ts";

// Tests that Apache Kafka's own log reader finds no errors in our files.

const CODECS = ["none", "gzip", "snappy", "lz4", "zstd"];
const RECORDS = 8000;
const ERROR_PATTERN = /mismatch|corrupt|invalid|non-consecutive|not all|does not|error|exception|Found timestamp/i;
/**
 * Ids of the brokers that close their files when they stop. The last of three Apache Kafka nodes
 * does not, because a clean shutdown needs a quorum.
 */
const CLEANLY_STOPPED = engine === "kafka" ? [1, 2] : [1, 2, 3];
let cluster: LocalCluster;
let tools: KafkaTools;
let topic = "";

before(async () => {
  tools = await KafkaTools.start();
  // Small segments and a dense index produce many files, each with index entries.
  cluster = await startCluster({ properties: { "log.segment.bytes": "1048576", "log.index.interval.bytes": "1024" } });
  topic = await makeTopic(cluster, "dumped:1:3");
  for (const codec of CODECS) {
    const producer = await javaClient([
      "produce",
      cluster.bootstrapServers,
      topic,
      "1",
      String(RECORDS),
      "300",
      codec,
      "0",
    ]);
    await producer.ended;
    assert.deepEqual(producer.complaints, []);
  }
  // A clean stop trims the index files to their used size, and leaves all files in place for the
  // tests.
  for (const id of CLEANLY_STOPPED) await cluster.broker(id).stop(10_000);
});
after(async () => {
  tools.stop();
  await cluster.stop();
});

function files(broker: number, folder: string, suffix: string): string[] {
  const directory = join(cluster.broker(broker).plan.dataDir, folder);
  return readdirSync(directory)
    .filter((name) => name.endsWith(suffix))
    .sort()
    .map((name) => join(directory, name));
}

function dump(paths: readonly string[], ...options: string[]): Promise<string> {
  return tools.run("org.apache.kafka.tools.DumpLogSegments", ["--files", paths.join(","), ...options]);
}

for (const broker of sample(CLEANLY_STOPPED)) {
  test(`broker ${broker}: the data log contains every record in valid batches`, async () => {
    const logs = files(broker, `${topic}-0`, ".log");
    assert.ok(logs.length >= 3, `several segments (${logs.length})`);
    const output = await dump(logs, "--deep-iteration", "--print-data-log");
    assert.doesNotMatch(output, /isvalid: false|isValid: false/);
    const offsets = [...output.matchAll(/^\| offset: (\d+)/gm)].map(([, offset]) => Number(offset));
    assert.deepEqual(
      offsets,
      Array.from({ length: RECORDS * CODECS.length }, (_, index) => index),
    );
  });

  test(`broker ${broker}: the indexes are consistent with the log`, async () => {
    const indexes = [...files(broker, `${topic}-0`, ".index"), ...files(broker, `${topic}-0`, ".timeindex")];
    assert.doesNotMatch(await dump(indexes, "--index-sanity-check"), ERROR_PATTERN);
    assert.doesNotMatch(await dump(files(broker, `${topic}-0`, ".index"), "--verify-index-only"), ERROR_PATTERN);
    assert.doesNotMatch(await dump(indexes), ERROR_PATTERN);
  });

  test(`broker ${broker}: producer snapshots can be read`, async () => {
    const snapshots = files(broker, `${topic}-0`, ".snapshot");
    assert.ok(snapshots.length > 0);
    assert.doesNotMatch(await dump(snapshots), ERROR_PATTERN);
  });

  test(`broker ${broker}: the metadata log can be decoded into Kafka's records`, async () => {
    const output = await dump(
      files(broker, "__cluster_metadata-0", ".log"),
      "--cluster-metadata-decoder",
      "--deep-iteration",
    );
    assert.doesNotMatch(output, /isvalid: false|unable to decode|could not/i);
    for (const type of [
      "REGISTER_BROKER_RECORD",
      "TOPIC_RECORD",
      "PARTITION_RECORD",
      "FEATURE_LEVEL_RECORD",
      "LeaderChange",
    ]) {
      assert.match(output, new RegExp(type), type);
    }
    const indexes = files(broker, "__cluster_metadata-0", ".index");
    assert.doesNotMatch(await dump(indexes, "--index-sanity-check"), ERROR_PATTERN);
  });

  test(`broker ${broker}: the bootstrap snapshot can be decoded`, async () => {
    const [folder, name] = engine === "kafka" ? ["__cluster_metadata-0", "0.checkpoint"] : ["", "bootstrap.checkpoint"];
    const output = await dump(files(broker, folder, name), "--cluster-metadata-decoder");
    assert.match(output, /metadata\.version/);
    assert.match(output, /SnapshotHeader/);
    assert.match(output, /SnapshotFooter/);
  });
}
