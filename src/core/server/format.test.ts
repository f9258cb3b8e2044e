import assert from "node:assert/strict";
import { test } from "node:test";
import { readMetaProperties } from "../storage/directories/meta-properties.ts";
import type { StorageError } from "../storage/storage-error.ts";
import { TestPorts } from "../storage/testing/ports.ts";
import { TestDisk } from "../storage/testing/test-disk.ts";
import { readBootstrap } from "./bootstrap-file.ts";
import { type FormatOptions, formatNode } from "./format.ts";

const CLUSTER = "4L6g3nShT-eMCtK--X86sw";
const OPTIONS: FormatOptions = {
  clusterId: CLUSTER,
  nodeId: 1,
  directories: ["/a", "/b"],
  metadataDirectory: "/a",
  release: "1.0",
  timestamp: 1_767_225_600_000,
  ignoreFormatted: false,
};

test("formatting writes a unique id and the bootstrap records to each directory", () => {
  const ports = new TestPorts(new TestDisk());
  const formatted = formatNode(OPTIONS, ports);
  assert.deepEqual(
    formatted.map(({ path, wasFormatted }) => [path, wasFormatted]),
    [
      ["/a", false],
      ["/b", false],
    ],
  );
  assert.notEqual(formatted[0].directoryId, formatted[1].directoryId);
  for (const { path, directoryId } of formatted) {
    assert.deepEqual(readMetaProperties(ports.disk, path), {
      clusterId: CLUSTER,
      nodeId: 1,
      directoryId,
      version: "1",
    });
    const levels = (readBootstrap(path, ports) ?? []).map((record) => record.value);
    assert.deepEqual(levels[0], { name: "metadata.version", featureLevel: 30 });
    assert.ok(levels.some((level) => "name" in level && level.name === "eligible.leader.replicas.version"));
  }
});

test("an already formatted directory is rejected, or skipped if ignoreFormatted is set", () => {
  const ports = new TestPorts(new TestDisk());
  const [first] = formatNode({ ...OPTIONS, directories: ["/a"] }, ports);
  assert.throws(
    () => formatNode(OPTIONS, ports),
    (error: StorageError) => error.code === "ALREADY_FORMATTED",
  );
  const again = formatNode({ ...OPTIONS, ignoreFormatted: true }, ports);
  assert.deepEqual(
    again.map(({ wasFormatted }) => wasFormatted),
    [true, false],
  );
  assert.equal(again[0].directoryId, first.directoryId);
  const foreign = { ...OPTIONS, ignoreFormatted: true, clusterId: "AAAAAAAAAAAAAAAAAAAAAQ" };
  assert.throws(
    () => formatNode(foreign, ports),
    (error: StorageError) => error.code === "FOREIGN_CLUSTER",
  );
});

test("the initial voters of a dynamic quorum are stored in the metadata log's directory", () => {
  const ports = new TestPorts(new TestDisk());
  const voters = [{ id: 1, directoryId: "", host: "localhost", port: 9093 }];
  const [{ directoryId }] = formatNode({ ...OPTIONS, initialVoters: { listenerName: "CONTROLLER", voters } }, ports);
  const path = "/a/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint";
  assert.ok(ports.disk.readFile(path).length > 0);
  assert.match(directoryId, /^[\w-]{22}$/);
});
