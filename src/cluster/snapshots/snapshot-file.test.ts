import assert from "node:assert/strict";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { gunzipSync, gzipSync } from "node:zlib";
import { imageFromSnapshot } from "../../core/metadata/snapshot.ts";
import type { MetadataRecord } from "../../core/protocol/metadata-records.ts";
import { MemoryTree } from "../../core/storage/files/memory-tree.ts";
import { type ClusterSnapshot, memoryDirectoryOf } from "./cluster-snapshot.ts";
import { readSnapshotFile, writeSnapshotFile } from "./snapshot-file.ts";

const LOG = new Uint8Array(200_000).fill(7);
const TAKEN_AT = Date.UTC(2026, 0, 1);
const SECRET = "do-not-tell";

function config(resourceType: number, resourceName: string, name: string, value: string): MetadataRecord {
  return { kind: "ConfigRecord", version: 0, value: { resourceType, resourceName, name, value } };
}

const RECORDS: readonly MetadataRecord[] = [
  { kind: "FeatureLevelRecord", version: 0, value: { name: "metadata.version", featureLevel: 25 } },
  { kind: "TopicRecord", version: 0, value: { name: "orders", topicId: "cBqAgJ5HQt2M4TLyzHHvqA" } },
  config(2, "orders", "retention.ms", "1000"),
  config(4, "1", "ssl.keystore.password", SECRET),
  {
    kind: "UserScramCredentialRecord",
    version: 0,
    value: {
      name: SECRET,
      mechanism: 2,
      salt: new Uint8Array(8),
      storedKey: new Uint8Array(8),
      serverKey: new Uint8Array(8),
      iterations: 4096,
    },
  },
];

function snapshot(): ClusterSnapshot {
  const disks = [1, 2].map((id) => {
    const tree = new MemoryTree();
    const directory = memoryDirectoryOf(id);
    for (const inner of ["orders-0", "__cluster_metadata-0"]) tree.makeDirectory(`${directory}/${inner}`);
    tree.replace(`${directory}/orders-0/00000000000000000000.log`, LOG, TAKEN_AT);
    tree.replace(`${directory}/orders-0/empty`, new Uint8Array(0), TAKEN_AT);
    tree.replace(`${directory}/__cluster_metadata-0/00000000000000000000.log`, Buffer.from(SECRET), TAKEN_AT);
    return tree;
  });
  return {
    clusterId: "RNXDQbBMTIqvCWmXf2L4nA",
    properties: { "log.retention.hours": "1", "ssl.key.password": SECRET, listeners: `PLAINTEXT://${SECRET}:1` },
    security: null,
    takenAt: TAKEN_AT,
    skips: [],
    disks,
    image: imageFromSnapshot(RECORDS, 4, 1),
  };
}

describe("snapshot files", () => {
  let directory: string;
  let file: string;

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), "holdfast-snapshot-"));
    file = join(directory, "bug.snapshot");
    await writeSnapshotFile(snapshot(), file);
  });
  after(() => rm(directory, { recursive: true }));

  test("a snapshot file restores the data and the time on the brokers' clocks", async () => {
    const { clusterId, disks, image, skips, takenAt } = await readSnapshotFile(file);
    assert.deepEqual({ clusterId, takenAt }, { clusterId: "RNXDQbBMTIqvCWmXf2L4nA", takenAt: TAKEN_AT });
    for (const [index, disk] of disks.entries()) {
      const path = `${memoryDirectoryOf(index + 1)}/orders-0`;
      assert.deepEqual(disk.requireFile(`${path}/00000000000000000000.log`).copy(), LOG);
      assert.equal(disk.requireFile(`${path}/empty`).length, 0);
    }
    assert.deepEqual([...image.topics.byName.keys()], ["orders"]);
    assert.equal(skips.length, 1);
    assert.equal(skips[0].atMs + skips[0].ms, TAKEN_AT);
  });

  test("a snapshot file contains no passwords, keys, users or addresses", async () => {
    assert.ok(!gunzipSync(await readFile(file)).includes(SECRET));
    assert.deepEqual((await readSnapshotFile(file)).properties, { "log.retention.hours": "1" });
  });

  test("damaged, incomplete and unrelated files are rejected with an explanation", async () => {
    const bytes = await readFile(file);
    const text = gunzipSync(bytes).toString("latin1");
    const changed = (from: string, to: string) => gzipSync(Buffer.from(text.replace(from, to), "latin1"));
    const damaged = Buffer.from(bytes);
    damaged[damaged.length - 6] ^= 1;
    for (const [content, message] of [
      ["hello", /other is not a Holdfast snapshot\.$/],
      ["", /other is not a Holdfast snapshot\.$/],
      [gzipSync("hello"), /other is not a Holdfast snapshot\.$/],
      [bytes.subarray(0, bytes.length - 20), /other cannot be used: unexpected end of file\.$/],
      [damaged, /other cannot be used: incorrect data check\.$/],
      [
        changed('"version":1', '"version":2'),
        /other cannot be used: it has version 2, but this release .* version 1\.$/,
      ],
      [changed("orders-0/empty", "../../../empty"), /other cannot be used: its field `files` is invalid\.$/],
      [gzipSync(Buffer.from(text.slice(0, -1), "latin1")), /other cannot be used: it is incomplete\.$/],
      [
        gzipSync(Buffer.from(`${text}.`, "latin1")),
        /other cannot be used: it contains more data than its header lists\.$/,
      ],
    ] as const) {
      const other = join(directory, "other");
      await writeFile(other, content);
      await assert.rejects(readSnapshotFile(other), { name: "Failure", message });
    }
    await assert.rejects(readSnapshotFile(join(directory, "missing")), { message: /missing cannot be read: ENOENT/ });
    await assert.rejects(writeSnapshotFile(snapshot(), join(directory, "missing", "file")), {
      message: /missing\/file cannot be written: ENOENT/,
    });
  });
});
