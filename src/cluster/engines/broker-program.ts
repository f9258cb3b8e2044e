import { statSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { DISTRIBUTION } from "../../runtime/distribution.js";

/**
 * Returns the path of the program that runs a broker. This is the bundle, unless it is missing or
 * older than the unbundled modules.
 */
export function brokerProgram(distribution = DISTRIBUTION): string {
  const program = new URL("program/main.cjs", distribution);
  const bundledMs = modifiedMs(program);
  const compiledMs = Math.max(
    ...["core", "node"].map((each) => modifiedMs(new URL(`${each}.tsbuildinfo`, distribution))),
  );
  return fileURLToPath(
    bundledMs >= 0 && bundledMs >= compiledMs ? program : new URL("src/runtime/process/main.js", distribution),
  );
}

/** Returns the file's modification time, in ms since 1970; −1 if the file does not exist. */
function modifiedMs(url: URL): number {
  return statSync(url, { throwIfNoEntry: false })?.mtimeMs ?? -1;
}
