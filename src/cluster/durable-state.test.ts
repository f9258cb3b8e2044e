import assert from "node:assert/strict";
import { fstatSync, readdirSync, readFileSync, statSync } from "node:fs";
import { type FileHandle, mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { SYNCS_DIRECTORIES } from "../runtime/disk/directory-sync.ts";
import { replaceFile } from "../runtime/disk/held-files.ts";
import { type SavedClusterState, saveClusterState } from "./data-directory.ts";

const skip = SYNCS_DIRECTORIES ? false : "this system does not sync directories";
const PORTS = { brokers: [9092], controllers: [19092], http: [29092], console: null, advertised: [] };
const STATE: SavedClusterState = { format: 1, engine: "holdfast", clusterId: "MkU3OEVBNTcwNTJENDM2Qg", ports: PORTS };

/** Runs `save`, and returns what a power loss would leave of `cluster.json`: only what was synced. */
async function survivingState(context: TestContext, save: (directory: string) => Promise<void>) {
  const directory = await mkdtemp(join(tmpdir(), "holdfast-durable-"));
  context.after(() => rm(directory, { recursive: true, force: true }));
  const entries = () => new Map(readdirSync(directory).map((name) => [name, statSync(join(directory, name)).ino]));
  let durableEntries = new Map<string, number>();
  const durableContents = new Map<number, string>();
  const sample = await open(directory, "r");
  await sample.close();
  for (const method of ["sync", "datasync"]) {
    context.mock.method(Object.getPrototypeOf(sample), method, async function (this: FileHandle) {
      const { ino } = fstatSync(this.fd);
      if (ino === statSync(directory).ino) durableEntries = entries();
      for (const [name, each] of entries())
        if (each === ino) durableContents.set(ino, readFileSync(join(directory, name), "utf8"));
    });
  }
  await save(directory);
  return JSON.parse(durableContents.get(durableEntries.get("cluster.json") ?? -1) ?? "null");
}

test("cluster.json survives a power loss right after it is saved", { skip }, async (context) => {
  assert.deepEqual(await survivingState(context, (directory) => saveClusterState(directory, STATE)), STATE);
});

test("a planted bug is found: cluster.json is replaced without a sync", { skip }, async (context) => {
  const save = (directory: string) => replaceFile(join(directory, "cluster.json"), JSON.stringify(STATE));
  assert.equal(await survivingState(context, save), null);
});
