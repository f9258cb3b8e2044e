import assert from "node:assert/strict";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { openPersistentDirectory, release, type SavedClusterState, saveClusterState } from "./data-directory.js";

let directory = "";
before(async () => {
  directory = await mkdtemp(join(tmpdir(), "holdfast-data-directory-"));
});
after(() => rm(directory, { recursive: true, force: true }));

test("cluster.json can be read as UTF-8 or UTF-16 with a byte order mark", async () => {
  const ports = { brokers: [9092], controllers: [19092], http: [29092], console: null, advertised: [] };
  const saved: SavedClusterState = { format: 1, engine: "holdfast", clusterId: "MkU3OEVBNTcwNTJENDM2Qg", ports };
  await saveClusterState(directory, saved);
  const path = join(directory, "cluster.json");
  const text = (await readFile(path, "utf8")).replaceAll("\n", "\r\n");
  for (const encoding of ["utf8", "utf16le"] as const) {
    await writeFile(path, `\uFEFF${text}`, encoding);
    assert.deepEqual((await openPersistentDirectory(directory)).saved, saved);
    await release(directory);
  }
});
