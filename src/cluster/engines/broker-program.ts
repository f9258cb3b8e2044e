import { statSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { DISTRIBUTION } from "../../runtime/distribution.js";

/**
 * Returns the path of the program that runs a broker. This is the bundle, unless it is missing or
 * older than the unbundled modules.
 */
export function brokerProgram(): string {
  const program = new URL("program/main.cjs", DISTRIBUTION);
  const bundledMs = modifiedMs(program);
  const compiledMs = Math.max(
    ...["core", "node"].map((each) => modifiedMs(new URL(`${each}.tsbuildinfo`, DISTRIBUTION))),
  );
  return fileURLToPath(
    bundledMs > 0 && bundledMs >= compiledMs ? program : new URL("src/runtime/process/main.js", DISTRIBUTION),
  );
}

/** Returns the file's modification time, in ms since 1970; 0 if the file does not exist. */
function modifiedMs(url: URL): number {
  return statSync(url, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}
