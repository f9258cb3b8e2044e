// Groups the quick tests that can share a process. For most files, loading and compiling the broker's
// modules takes longer than the tests.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./build.mjs";

const FOLDER = /^(?:src|test)\/[^/]+\//;
/** Folders with a process of their own, so that several cores have work. All other folders share one. */
const OWN_PROCESS = ["src/core/", "src/runtime/", "test/e2e/", "test/embedded/", "test/house/", "test/sim/"];

/**
 * Matches code that would affect the tests of other files in the same process, or be affected by
 * them. Planted bugs replace methods of the core's classes. A test's own mocks end with the test.
 */
const PROCESS_WIDE = [
  /^import .*\bmock\b.* from "node:test"|\bmock\.timers\b/m,
  /process\.env(\.\w+|\[.+\])? =[^=]|delete process\.env/,
  /\breplaceMethod\b|\.plant\(/,
  /getActiveResourcesInfo|\/proc\/self\//,
];

/** Returns for each process its name, its test files, and the paths that select them. */
export function joinTestFiles(files) {
  const groups = new Map();
  for (const file of files) {
    const source = readFileSync(join(root, file), "utf8");
    const folder = PROCESS_WIDE.some((pattern) => pattern.test(source)) ? undefined : FOLDER.exec(file)?.[0];
    const path = folder ?? file;
    const name = folder === undefined || OWN_PROCESS.includes(folder) ? path : "other unit tests";
    const group = groups.get(name) ?? { name, members: [], paths: new Set() };
    group.members.push(file);
    group.paths.add(path);
    groups.set(name, group);
  }
  return [...groups.values()].map((group) => (group.members.length === 1 ? { ...group, paths: group.members } : group));
}
