import { spawn } from "node:child_process";
import { join } from "node:path";
import type { Build } from "../test/support/commit-build.ts";
import type { BenchArguments } from "./arguments.ts";
import type { Contender } from "./measure.ts";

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
    [join("scripts", "run.mjs"), "bench", ...args],
    build,
  );
  if (code === 2 && errors.includes(`there is no row ${row}`)) return {};
  if (code !== 0) throw new Error(`the benchmark of ${build.name} exited with code ${code} in row ${row}:\n${errors}`);
  const { lines } = JSON.parse(output) as { lines: readonly { figure: string; medians: readonly number[] }[] };
  return Object.fromEntries(lines.map(({ figure, medians }) => [figure, medians[0]]));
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
