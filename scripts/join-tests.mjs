// Groups the quick tests that can share a process. For most files, loading and compiling the broker's
// modules takes longer than the tests.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./build.mjs";

/** Captures the folder whose files share a process. */
const FOLDER = /^(?:src|test)\/[^/]+\//;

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

/** Returns the test files of each process, by the folder's or the single file's name. */
export function joinTestFiles(files) {
  const groups = new Map();
  for (const file of files) {
    const source = readFileSync(join(root, file), "utf8");
    const folder = PROCESS_WIDE.some((pattern) => pattern.test(source)) ? undefined : FOLDER.exec(file)?.[0];
    const name = folder ?? file;
    groups.set(name, [...(groups.get(name) ?? []), file]);
  }
  return groups;
}
