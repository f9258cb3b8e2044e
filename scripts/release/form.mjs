// What the builds of the executable and the image share. Both contain the Node that runs the build.
import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative, resolve } from "node:path";

/**
 * Calls `write` with the output directory from the command line and a temporary directory, and
 * prints the path that it returns.
 */
export async function buildForm(write) {
  const [, script, output, ...rest] = process.argv;
  if (!output || output.startsWith("-") || rest.length > 0) {
    process.stderr.write(`usage: node ${relative(".", script)} OUTPUT-DIRECTORY\n`);
    process.exit(2);
  }
  const scratch = mkdtempSync(join(tmpdir(), "holdfast-release-"));
  try {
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
  if (found === undefined) throw new Error(`${process.execPath} has no LICENSE file. Use an official release of Node.`);
  return found;
}
