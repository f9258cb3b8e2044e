// Runs the unit tests of a folder in one process. Node's test runner starts a process for each
// file, and for most files, reloading the broker's modules takes longer than the tests.
import { readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { root } from "./build.mjs";

/** Matches tests that leave no state in their process, and captures their folder. */
const JOINABLE = /^dist[\\/]src[\\/](core[\\/][a-z]+|admin|console|learn)[\\/]/;

/** Matches code that would affect the tests of other files in the same process. */
const PROCESS_WIDE = /^(before|after)(Each)?\(|\bmock\.|process\.env/m;

/**
 * Returns the files to pass to the test runner. Files that can share a process are replaced by one
 * file in `directory` that imports them.
 */
export function joinTestFiles(files, directory) {
  const groups = new Map();
  const separate = [];
  for (const file of files) {
    const folder = JOINABLE.exec(file)?.[1];
    if (folder === undefined || PROCESS_WIDE.test(readFileSync(resolve(root, file), "utf8"))) separate.push(file);
    else groups.set(folder, [...(groups.get(folder) ?? []), file]);
  }
  const joined = [...groups].map(([folder, members]) => {
    const path = resolve(directory, `${folder.replace(/\W/, "-")}.test.mjs`);
    const urls = members.map((file) => pathToFileURL(resolve(root, file)));
    writeFileSync(path, urls.map((url) => `import ${JSON.stringify(url)};\n`).join(""));
    return path;
  });
  return [...joined, ...separate];
}
