// What the builds of the released forms share.
import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative, resolve } from "node:path";
import { nodeProblem } from "../../cjs/installation.cjs";

/**
 * Calls `write` with the output directory from the command line and a temporary directory, and
 * prints the path that it returns. `flags` may follow the directory.
 */
export async function buildForm(write, flags = []) {
  const [, script, output, ...rest] = process.argv;
  if (!output || output.startsWith("-") || rest.some((word) => !flags.includes(word))) {
    const words = [relative(".", script), "OUTPUT-DIRECTORY", ...flags.map((flag) => `[${flag}]`)];
    process.stderr.write(`usage: node ${words.join(" ")}\n`);
    process.exit(2);
  }
  const scratch = mkdtempSync(join(tmpdir(), "holdfast-release-"));
  try {
    const problem = nodeProblem();
    if (problem !== null) throw new Error(problem);
    mkdirSync(output, { recursive: true });
    process.stdout.write(`${await write(resolve(output), scratch)}\n`);
  } catch (error) {
    process.stderr.write(`${error.message}\n`);
    process.exitCode = 1;
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** Returns the path of the running Node's licence, which must accompany each copy. */
export function nodeLicence() {
  const places = ["LICENSE", "../LICENSE", "../share/doc/node/LICENSE", "../share/doc/nodejs/copyright"];
  const found = places.map((place) => join(dirname(process.execPath), place)).find((path) => existsSync(path));
  if (found !== undefined) return found;
  throw new Error(
    `${process.execPath} has no licence in ${places.join(", ")}. Use an official release of Node, or build the image with \`docker build\`.`,
  );
}
