import assert from "node:assert/strict";
import { test } from "node:test";
import { concatBytes } from "../../base/bytes.ts";
import { randomUuid } from "../../base/uuid.ts";
import { bootstrapRecords } from "../../metadata/bootstrap.ts";
import { ConfigResource } from "../../metadata/image.ts";
import { encodeMetadataRecord, type MetadataRecord } from "../../protocol/metadata-records.ts";
import { buildBatch } from "../../protocol/records/builder.ts";
import { kraftVersionRecord } from "../../raft/control-records.ts";
import { offsetName } from "../../storage/files/file-names.ts";
import { TestPorts } from "../../storage/testing/ports.ts";
import { formatNode } from "../format.ts";
import { type NodeFiles, readNode } from "./node-contents.ts";
import { rebuildFrom } from "./quorum-rebuild.ts";

const FILES: NodeFiles = { id: 1, directories: ["/data"], metadataDirectory: "/data", config: null };
const LOG = "/data/__cluster_metadata-0";

function partition(topicId: string, partitionId: number): MetadataRecord {
  const replicas = { replicas: [1], isr: [1], removingReplicas: [], addingReplicas: [], directories: [] };
  const leader = { leader: 1, leaderEpoch: 5, partitionEpoch: 0, leaderRecoveryState: 0 };
  const value = { topicId, partitionId, ...replicas, ...leader, eligibleLeaderReplicas: null, lastKnownElr: null };
  return { kind: "PartitionRecord", version: 0, value };
}

/** Returns a node whose metadata log has one bad bit in the batch with the index `damaged`. */
function nodeWithDamage(damaged: number): TestPorts {
  const ports = new TestPorts();
  const [a, b, newB] = [0, 1, 2].map(() => randomUuid(ports.random));
  const topic = (name: string, topicId: string): MetadataRecord[] => [
    { kind: "TopicRecord", version: 0, value: { name, topicId } },
    partition(topicId, 0),
  ];
  const changes: MetadataRecord[][] = [
    bootstrapRecords(),
    topic("a", a),
    [partition(a, 1)],
    [partition(a, 2)],
    topic("b", b),
    [{ kind: "RemoveTopicRecord", version: 0, value: { topicId: b } }],
    [...topic("b", newB), partition(newB, 1)],
  ];
  let baseOffset = 0;
  const batches = changes.map((records, index) => {
    const inputs = records.map((record) => ({ key: null, value: encodeMetadataRecord(record) }));
    const bytes = buildBatch({ baseOffset, leaderEpoch: 1, timestamp: 1 }, inputs, ports);
    baseOffset += records.length;
    if (index === damaged) bytes[bytes.length - 2] ^= 1;
    return bytes;
  });
  formatNode({ ...FILES, clusterId: "c", nodeId: 1, release: "0", timestamp: 1, ignoreFormatted: false }, ports);
  ports.disk.makeDirectory(LOG);
  ports.disk.writeFileAtomicallySync(`${LOG}/${offsetName(0)}.log`, concatBytes(batches));
  return ports;
}

for (const [index, what, expected] of [
  [0, "the first records", { a: 3, b: 2 }],
  [1, "the creation of a topic", { b: 2 }],
  [2, "an added partition", { a: 1, b: 2 }],
  [4, "a topic that was deleted later", { a: 3, b: 2 }],
  [5, "the deletion of a topic that was created again", { a: 3, b: 2 }],
  [6, "the last change", { a: 3 }],
] as const) {
  test(`a metadata log that has lost ${what} is rebuilt with everything else`, () => {
    const ports = nodeWithDamage(index);
    const damaged = readNode(ports, FILES);
    assert.equal(damaged.damage.length, 1);
    rebuildFrom(ports, damaged);
    const { metadata, damage } = readNode(ports, FILES);
    const topics = [...metadata.image.topics.byId.values()];
    assert.deepEqual(damage, []);
    assert.deepEqual(Object.fromEntries(topics.map(({ name, partitions }) => [name, partitions.length])), expected);
    assert.ok(topics.every(({ partitions }) => partitions.every(({ leaderEpoch }) => leaderEpoch > 1000)));
  });
}

test("a rebuilt quorum holds retention, because a lost change may have raised a limit", () => {
  const ports = nodeWithDamage(6);
  rebuildFrom(ports, readNode(ports, FILES));
  const { configs } = readNode(ports, FILES).metadata.image;
  assert.equal(configs.of(ConfigResource.broker, "").get("holdfast.retention.hold"), "true");
});

test("control batches and no-ops at the end of the log do not count as changes of the metadata", () => {
  const ports = nodeWithDamage(-1);
  const { endOffset } = readNode(ports, FILES).metadata;
  const noOp = { key: null, value: encodeMetadataRecord({ kind: "NoOpRecord", version: 0, value: {} }) };
  const options = { baseOffset: endOffset, leaderEpoch: 2, timestamp: 1 };
  const batches = [
    buildBatch({ ...options, isControl: true }, [kraftVersionRecord(0)], ports),
    buildBatch({ ...options, baseOffset: endOffset + 1 }, [noOp], ports),
  ];
  ports.disk.writeFileAtomicallySync(`${LOG}/${offsetName(endOffset)}.log`, concatBytes(batches));
  const { metadata } = readNode(ports, FILES);
  assert.deepEqual([metadata.endOffset, metadata.lastChange], [endOffset + 2, { epoch: 1, offset: endOffset }]);
});
