// The program behind `npm run sim -- --backups`.
import { parseArgs } from "node:util";
import { commandFor, runSeed } from "./run.ts";

const USAGE = "usage: npm run sim -- --backups [--seed N | --from N --seeds COUNT [--keep-going]]";
const [text, flag] = [{ type: "string" }, { type: "boolean" }] as const;

function fail(message: string): never {
  console.error(`${message}\n${USAGE}`);
  process.exit(2);
}

function parseOptions(): { from: number; count: number; tellsStory: boolean; keepsGoing: boolean } {
  try {
    const { values } = parseArgs({
      options: { backups: flag, seed: text, from: text, seeds: text, "keep-going": flag },
    });
    const number = (name: "seed" | "from" | "seeds", otherwise: number): number => {
      const given = values[name] ?? String(otherwise);
      return /^[1-9]\d{0,14}$/.test(given)
        ? Number(given)
        : fail(`--${name} is "${given}", but must be a whole number from 1 on.`);
    };
    const tellsStory = values.seed !== undefined;
    const [from, count] = tellsStory ? [number("seed", 1), 1] : [number("from", 1), number("seeds", 10)];
    return { from, count, tellsStory, keepsGoing: values["keep-going"] === true };
  } catch (error) {
    return fail((error as Error).message);
  }
}

const { from, count, tellsStory, keepsGoing } = parseOptions();
let [seeds, failed, restored] = [0, 0, 0];
while (seeds < count && (failed === 0 || keepsGoing)) {
  const seed = from + seeds++;
  const { problem, story, restores } = await runSeed(seed);
  restored += restores;
  if (tellsStory) console.log(story.join("\n"));
  if (problem === null) continue;
  failed++;
  console.log(`seed ${seed}: ${problem}\n  repeat: ${commandFor(seed)}`);
}
const { user, system } = process.cpuUsage();
console.log(
  `${seeds} seeds, ${failed} failed, ${restored} restores, ${((user + system) / 1e6).toFixed(1)} s of processor time`,
);
process.exitCode = failed > 0 ? 1 : 0;
