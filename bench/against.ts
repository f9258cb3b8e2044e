import { spawn, spawnSync } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { CACHE } from "../test/support/tools.js";
import type { BenchArguments } from "./arguments.js";
import type { Contender } from "./measure.js";

/**
 * A build of Holdfast that runs its own benchmark. A commit's build is compared with the working
 * tree's build in alternating rounds.
 */
export interface Build {
  readonly name: string;
  readonly root: string;
}

/** The compiled file is in dist/bench/, two folders below the root. */
const ROOT = fileURLToPath(new URL("../../", import.meta.url));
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

type Figures = Record<string, number>;

/**
 * Returns a contender for each build. A row with `measureBuilds` runs once per round for all of
 * them. For any other row, each build runs its own benchmark through `measureAlone`.
 */
export function buildContenders(
  builds: readonly Build[],
  rows: Readonly<Record<string, { measureBuilds?(roots: readonly string[]): Promise<Figures[]> }>>,
  measureAlone: (build: Build, row: string) => Promise<Figures>,
): Contender[] {
  let shared: Promise<Figures[]>;
  let turns = 0;
  return builds.map((build, at) => ({
    name: build.name,
    async measure(row) {
      const { measureBuilds } = rows[row];
      if (measureBuilds === undefined) return measureAlone(build, row);
      if (turns++ % builds.length === 0) shared = measureBuilds(builds.map(({ root }) => root));
      return (await shared)[at];
    },
  }));
}

/**
 * Runs one round of a report row with the build's own benchmark. Returns no figures if the commit
 * does not have this row yet.
 */
export async function measureBuild(
  build: Build,
  row: string,
  settings: BenchArguments,
): Promise<Record<string, number>> {
  const sizes = ["--records", String(settings.records), "--gigabytes", String(settings.gigabytes)];
  const args = ["--rows", row, "--engines", "holdfast", "--rounds", "1", "--json", ...sizes];
  const { code, output, errors } = await runForOutput(
    process.execPath,
    [join("dist", "bench", "main.js"), ...args],
    build,
  );
  if (code === 2 && errors.includes(`there is no row ${row}`)) return {};
  if (code !== 0) throw new Error(`the benchmark of ${build.name} exited with code ${code} in row ${row}:\n${errors}`);
  const { lines } = JSON.parse(output) as { lines: readonly { figure: string; medians: readonly number[] }[] };
  return Object.fromEntries(lines.map(({ figure, medians }) => [figure, medians[0]]));
}

export async function run(command: string, args: readonly string[], cwd: string): Promise<void> {
  const child = spawn(command, args, { cwd, stdio: ["ignore", 2, 2] });
  const code = await new Promise<number | null>((resolve, reject) =>
    child.once("error", reject).once("close", resolve),
  );
  if (code !== 0) throw new Error(`${command} ${args.join(" ")} exited with code ${code}`);
}

async function runForOutput(
  command: string,
  args: readonly string[],
  build: Build,
): Promise<{ code: number | null; output: string; errors: string }> {
  const child = spawn(command, args, { cwd: build.root, stdio: ["ignore", "pipe", "pipe"] });
  let output = "";
  let errors = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    output += text;
  });
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    errors += text;
  });
  const code = await new Promise<number | null>((resolve, reject) =>
    child.once("error", reject).once("close", resolve),
  );
  return { code, output, errors };
}
