// Finds the files that a branch has changed.
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { root } from "./build.mjs";

/** More paths might not fit into a command line on Windows. */
const MAX_PATHS = 300;

/** Returns the paths that have changed since the branch left main. @type {(cwd?: string) => string[]} */
export function changedPaths(cwd = root) {
  const options = { cwd, encoding: "utf8", stdio: "pipe" };
  const git = (...args) =>
    execFileSync("git", ["-c", "core.quotePath=false", ...args], options)
      .split("\n")
      .filter(Boolean);
  const [main = "main"] = git("for-each-ref", "--format=%(refname)", "refs/remotes/origin/main");
  // A stray file outside the project's folders would select the whole gate, although no test reads it.
  const folders = git("ls-tree", "-d", "--name-only", "HEAD");
  const untracked = git("ls-files", "--others", "--exclude-standard", "--", ...folders);
  return [...git("diff", "--name-only", "--no-renames", "--merge-base", main), ...untracked];
}

/** Returns the changed files, or "." if any file may need formatting. @type {(cwd?: string) => string[]} */
export function pathsToFormat(cwd = root) {
  let paths;
  try {
    paths = changedPaths(cwd);
  } catch {
    // Without git or a branch `main`, there is nothing to compare with.
    return ["."];
  }
  if (paths.length > MAX_PATHS || paths.includes("biome.json")) return ["."];
  return paths.filter((path) => existsSync(join(cwd, path)));
}
