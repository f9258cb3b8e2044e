// Groups the unit tests that can share a process. For most files, loading the broker's modules
// takes longer than the tests.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./build.mjs";

/** Matches tests that leave no state in their process, and captures their folder. */
const JOINABLE = /^(src\/(?:core|sim|schemas|admin|console|learn|cli)|test\/(?:sim|house|unit))\//;

/**
 * Matches code that would affect the tests of other files in the same process. Planted bugs
 * replace methods of the core's classes.
 */
const PROCESS_WIDE = /^(before|after)(Each)?\(|\bmock\.|process\.env|\breplaceMethod\b|\.plant\(/m;

/** Returns the test files of each process, by the folder's or the single file's name. */
export function joinTestFiles(files) {
  const groups = new Map();
  for (const file of files) {
    const folder = JOINABLE.exec(file)?.[1];
    const isAlone = folder === undefined || PROCESS_WIDE.test(readFileSync(join(root, file), "utf8"));
    const name = isAlone ? file : `${folder}/`;
    groups.set(name, [...(groups.get(name) ?? []), file]);
  }
  return groups;
}
