import assert from "node:assert/strict";
import { test } from "node:test";
import { DELETION_RULES } from "../../src/core/storage/deletion/records.ts";
import { codeOnly, filesBelow, read } from "./source.ts";

const page = read("docs/development/deletion.md");
const sources = filesBelow("src", /\.ts$/).filter((path) => !/\.test\.|\/testing\/|^src\/sim\//.test(path));
const core = sources.filter((path) => path.startsWith("src/core/"));

function filesThat(call: RegExp, paths: readonly string[]): string[] {
  return paths.filter((path) => call.test(codeOnly(read(path))));
}

const unlisted = (paths: readonly string[]): string[] => paths.filter((path) => !page.includes(`\`${path}\``));

test("only one file of the core deletes files and folders", () => {
  assert.deepEqual(filesThat(/\bdisk\.remove\(|(?<!\.inner)\.removeTree\(/, core), [
    "src/core/storage/deletion/files.ts",
  ]);
});

test("only the log's own methods shorten it, and they take a reason", () => {
  const storage = (...names: string[]): string[] => names.map((name) => `src/core/storage/${name}.ts`);
  assert.deepEqual(filesThat(/\b(truncateLog|truncateFully)\(/, core), storage("log-truncation", "log"));
  assert.deepEqual(
    filesThat(/\boffsets\.(advanceStart|restartAt|truncateTo|offloadBelow)\(|\bsegments\.remove(First|From)\(/, core),
    storage("loading/load-plan", "loading/log-loader", "log-truncation", "log", "segment-lifecycle"),
  );
  assert.deepEqual(
    filesThat(/\bdiscardSegments\(/, core),
    storage("compaction/segment-swap", "log-truncation", "segment-lifecycle"),
  );
});

test("only one file removes remote objects, and one removes backups", () => {
  const users = sources.filter((path) => /^src\/(core\/tiers|cluster|backup|chaos|admin|cli)\//.test(path));
  assert.deepEqual(filesThat(/\b(store|objects)\.remove\(/, users), [
    // It removes only catalogues that it has merged into a newer one.
    "src/backup/catalogue/catalogue-store.ts",
    // It only passes the calls on.
    "src/backup/object-backups.ts",
    "src/backup/repository-writer.ts",
    // It removes only the empty claims of earlier writers.
    "src/backup/rounds/claim.ts",
    "src/core/tiers/removals.ts",
    // It only passes the calls on.
    "src/core/tiers/watch/store-watch.ts",
  ]);
});

test("docs/development/deletion.md lists every reason", () => {
  assert.deepEqual(unlisted(Object.keys(DELETION_RULES)), []);
});

test("docs/development/deletion.md lists every file of the core that truncates a file", () => {
  assert.deepEqual(unlisted(filesThat(/(\bfile|\.open\(\w+\))\.truncate\(/, core)), []);
});

/** The disk port itself, and code that removes only its own sockets, caches, markers and unfinished files. */
const HOLDS_NO_DATA = [
  "src/runtime/disk/",
  "src/runtime/faults/",
  "src/runtime/process/code-cache.ts",
  "src/cli/container/",
  "src/cli/input/record-spool.ts",
  "src/cli/launch/",
  "src/cluster/control.ts",
  "src/cluster/engines/",
  "src/cluster/runtime-directory.ts",
  "src/cluster/snapshots/snapshot-file.ts",
  "src/embedded/shared-login.ts",
];

test("docs/development/deletion.md lists every file outside the core that deletes data", () => {
  const others = sources.filter((path) => !core.includes(path) && !HOLDS_NO_DATA.some((each) => path.startsWith(each)));
  assert.deepEqual(unlisted(filesThat(/\b(rm|unlink|rmdir|f?truncate)(Sync)?\(/, others)), []);
});
