// Decides which suites run which test files.
import { existsSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { root } from "./build.mjs";
import { COVERAGE, GATE_STAGES, ownerOf } from "./suites.mjs";

/** Returns whether a suite is selected by its name or stage, or by its family, such as "interop" for "interop-go". */
export function isNamed({ name, stage }, names) {
  const family = /^(interop|platform|bindings)-/.exec(name)?.[1];
  return [name, stage, GATE_STAGES.includes(stage) && "gate", family].some((each) => names.includes(each));
}

/** Returns those of `files` that a suite runs. */
export function filesOf(suite, files, withRepeats) {
  const isBelow = (file, paths = []) => paths.some((path) => file.startsWith(path));
  const isRepeated = (file) => withRepeats && isBelow(file, suite.repeats) && !isBelow(file, suite.except);
  return files.filter((file) => (isBelow(file, suite.owns) && ownerOf(file) === suite) || isRepeated(file));
}

/** Returns whether a test file or one of its helpers has variants. @type {(file: string) => boolean} */
export function hasVariants(file) {
  const modules = new Set([file]);
  for (const path of modules)
    for (const [, target] of readFileSync(join(root, path), "utf8").matchAll(/ from "(\..*\.ts)"/g)) {
      const imported = posix.join(path, "..", target);
      if (imported.startsWith("test/") && existsSync(join(root, imported))) modules.add(imported);
    }
  return modules.has("test/support/variants.ts");
}

/** Returns the names of the suites that cover a path, besides the quick ones. @type {(path: string) => string[]} */
export function suitesCovering(path) {
  if (path.endsWith(".test.ts")) return [ownerOf(path)?.name ?? "quick"];
  // A helper belongs to the slow tests next to it.
  return COVERAGE.find(([pattern]) => pattern.test(path))?.[1] ?? [ownerOf(`${path}.slow.test.ts`)?.name ?? "gate"];
}
