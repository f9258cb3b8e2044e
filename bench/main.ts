import type { EngineName } from "../src/cluster/engine.ts";
import { messageOf } from "../src/runtime/failure.ts";
import { buildCommit, THIS_TREE } from "../test/support/commit-build.ts";
import { buildContenders, measureBuild } from "./against.ts";
import { type BenchArguments, parseArguments, USAGE } from "./arguments.ts";
import { takeLongestTurn } from "./longest-turns.ts";
import { type Contender, measureRows, turnFigures } from "./measure.ts";
import { writeReport } from "./report.ts";
import { ROWS } from "./rows/all.ts";
import { stopWarmClusters } from "./warm/clusters.ts";

/**
 * Runs `npm run bench`. Within each round, the contenders take turns, so that other load on the
 * machine affects all of them. The report contains medians, ranges and ratios.
 */
async function main(words: readonly string[]): Promise<void> {
  const names = Object.keys(ROWS);
  if (words.includes("--help") || words.includes("-h")) {
    process.stdout.write(`${helpText()}\n`);
    return;
  }
  const defaultRows = names.filter((name) => !ROWS[name].isOnDemand);
  const parsed = parseArguments(words, names, defaultRows);
  if (typeof parsed === "string") {
    process.stderr.write(`${parsed}\n${USAGE}\nRows: ${names.join(", ")}\n`);
    process.exitCode = 2;
    return;
  }
  let contenders: readonly Contender[];
  try {
    contenders = await contendersOf(parsed);
  } catch (error) {
    process.stderr.write(`${messageOf(error)}\n`);
    process.exitCode = 1;
    return;
  }
  const measured = await measureRows(contenders, parsed.rows, parsed.rounds, ROWS, (progress) =>
    process.stderr.write(`${progress}\n`),
  ).finally(stopWarmClusters);
  const engines = contenders.map(({ name }) => name);
  process.exitCode = writeReport(engines, measured, parsed, process.stdout, process.stderr);
}

async function contendersOf(parsed: BenchArguments): Promise<readonly Contender[]> {
  const engines = parsed.engines.map(
    (engine): Contender => ({ name: engine, measure: (row) => measureRow(row, engine, parsed) }),
  );
  if (parsed.kafkaSyncs)
    engines.push({ name: "kafka with syncs", measure: async (row) => ROWS[row].measureSyncedKafka?.(parsed) ?? {} });
  if (parsed.against === null) return engines;
  const builds = buildContenders(
    [THIS_TREE, await buildCommit(parsed.against)],
    ROWS,
    (build, row) => ROWS[row].measureBuild?.(build.root, parsed) ?? measureBuild(build, row, parsed),
  );
  return [...builds, ...engines.filter(({ name }) => name !== "holdfast")];
}

/** Returns the figures of a row, and the longest event loop turn of its brokers. */
async function measureRow(row: string, engine: EngineName, settings: BenchArguments): Promise<Record<string, number>> {
  takeLongestTurn();
  const figures = await ROWS[row].measure(engine, settings);
  const turn = takeLongestTurn();
  if (turn === null) return figures;
  const { wall, cpu } = turnFigures(row);
  return { ...figures, [wall]: turn.ms, ...(turn.cpuMs === null ? {} : { [cpu]: turn.cpuMs }) };
}

function helpText(): string {
  const rows = Object.entries(ROWS).map(([name, { figures, isOnDemand }]) => {
    const lines = Object.entries(figures).map(([figure, { unit, bound }]) => {
      return `    ${[figure, unit].filter((word) => word !== "").join(", ")}${bound === "" ? "" : ` (${bound})`}`;
    });
    return `  ${name}${isOnDemand ? "  only if requested by name" : ""}\n${lines.join("\n")}`;
  });
  return `${USAGE}\n\nRows, what they measure, and the requirements for Holdfast:\n${rows.join("\n")}\n\nEach row that starts its own brokers of Holdfast also reports the longest turn of their event loops.`;
}

await main(process.argv.slice(2));
