import { spawn, spawnSync } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { withRegistryAccess } from "./registry-access.ts";
import { repositoryRoot } from "./repository.ts";
import { CACHE } from "./tools.ts";

/**
 * A build of Holdfast: this working tree's, or an earlier commit's for comparisons and upgrades.
 */
export interface Build {
  readonly name: string;
  readonly root: string;
}

/** The commit from which tests make a rolling upgrade. */
export const LAST_RELEASE = "86ed7544";

const ROOT = repositoryRoot();
export const THIS_TREE: Build = { name: "this tree", root: ROOT };

/**
 * Builds a commit in a clone that later comparisons reuse. Throws an error with a user-facing
 * message if the build fails. `option` is the flag that named the commit.
 */
export async function buildCommit(commit: string, option = "--against"): Promise<Build> {
  const found = spawnSync("git", ["rev-parse", "--verify", "--quiet", "--end-of-options", `${commit}^{commit}`], {
    cwd: ROOT,
    encoding: "utf8",
  });
  if (found.error !== undefined) throw new Error(`${option} needs git: ${found.error.message}`);
  if (found.status !== 0) throw new Error(`${option} ${commit}: no such commit, branch or tag in this clone`);
  const sha = found.stdout.trim();
  const root = join(CACHE, "commits", sha);
  if (!existsSync(join(root, ".git"))) {
    mkdirSync(join(CACHE, "commits"), { recursive: true });
    await run("git", ["clone", "--quiet", "--no-checkout", ROOT, root], ROOT);
  }
  await run("git", ["checkout", "--quiet", "--force", sha], root);
  await run(process.execPath, [join("scripts", "run.mjs"), "build"], root);
  return { name: sha.slice(0, 10), root };
}

export async function run(command: string, args: readonly string[], cwd: string): Promise<void> {
  const child = spawn(command, args, { cwd, env: withRegistryAccess(), stdio: ["ignore", 2, 2] });
  const code = await new Promise<number | null>((resolve, reject) =>
    child.once("error", reject).once("close", resolve),
  );
  if (code !== 0) throw new Error(`${command} ${args.join(" ")} exited with code ${code}`);
}
