// The gate runs the long test files in rotation, so that any four consecutive commits cover them all.
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { root } from "./build.mjs";

export const TURNS = 4;

/** Returns the turn in which a long file runs. It depends only on the path, so new files do not change it. */
export function turnOfFile(file) {
  return createHash("sha256").update(file).digest()[0] % TURNS;
}

/** Returns the turn of the commit that is checked out in `folder`, or null if its history is not there. */
export function turnOfCommit(folder = root) {
  const git = (...args) => spawnSync("git", args, { cwd: folder, encoding: "utf8" }).stdout?.trim();
  if (git("rev-parse", "--is-shallow-repository") !== "false") return null;
  return Number(git("rev-list", "--count", "--first-parent", "HEAD")) % TURNS;
}
