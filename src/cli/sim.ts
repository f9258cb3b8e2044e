import { writeFileSync } from "node:fs";
import type { Scenario, SeedResult } from "../sim/index.ts";
import {
  describeScenario,
  PLANTED_BUGS,
  productionParts,
  runBatch,
  runScenario,
  runSeed,
  scenarioFor,
  shrink,
} from "../sim/index.ts";
import { exitOnClosedPipe } from "./output/closed-pipe.ts";
import { describeViolation, SeedRecording } from "./seed-recording.ts";

/**
 * Arguments of the simulator, `npm run sim -- …`. With `--seed N [--transcript] [--shrink]
 * [--open]`, it runs one seed, and `--open` writes a file that the console can play. With
 * `--seeds COUNT [--from N]`, it runs a batch and prints a summary. `--tiered` makes the topics of
 * these runs tiered, `--directory-moves` moves their replicas between log directories, and
 * `--journal` gives all of them durable acknowledgement and the journal's faults. `--undo` adds
 * mistakes and their undos. With
 * `--planted NAME [--seeds COUNT] [--open]`, it plants a bug and looks for a seed that exposes it.
 * `--planted list` prints the names of the available bugs. The exit code is 0 if all seeds are
 * clean or the planted bug was found, 1 if there was a violation or the planted bug was not found,
 * and 2 for invalid arguments.
 */
interface Arguments {
  seed: number | null;
  seeds: number | null;
  from: number;
  transcript: boolean;
  open: boolean;
  shrink: boolean;
  tiered: boolean;
  directoryMoves: boolean;
  journal: boolean;
  undo: boolean;
  keepGoing: boolean;
  planted: string | null;
}

function parseArguments(words: readonly string[]): Arguments | string {
  const result: Arguments = {
    seed: null,
    seeds: null,
    from: 1,
    transcript: false,
    open: false,
    shrink: false,
    tiered: false,
    directoryMoves: false,
    journal: false,
    undo: false,
    keepGoing: false,
    planted: null,
  };
  for (let i = 0; i < words.length; i++) {
    const word = words[i];
    if (word === "--transcript") result.transcript = true;
    else if (word === "--open") result.open = true;
    else if (word === "--shrink") result.shrink = true;
    else if (word === "--tiered") result.tiered = true;
    else if (word === "--directory-moves") result.directoryMoves = true;
    else if (word === "--journal") result.journal = true;
    else if (word === "--undo") result.undo = true;
    else if (word === "--keep-going") result.keepGoing = true;
    else if (word === "--planted") {
      if (++i >= words.length) return "--planted needs the name of a bug";
      result.planted = words[i];
    } else if (word === "--seed" || word === "--seeds" || word === "--from") {
      const number = Number(words[++i]);
      if (!Number.isSafeInteger(number) || number < 0) return `${word} needs a whole number`;
      if (word === "--seed") result.seed = number;
      else if (word === "--seeds") result.seeds = number;
      else result.from = number;
    } else return `unknown argument ${word}`;
  }
  return result;
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function cpuSeconds(): number {
  const usage = process.cpuUsage();
  return (usage.user + usage.system) / 1e6;
}

function verdict({ violation }: SeedResult): string {
  return violation === null ? "no violation" : describeViolation(violation);
}

/** Runs the seed again while recording its events. Recording does not change the run. */
function saveRecording(scenario: Scenario): void {
  const recording = new SeedRecording(scenario.seed);
  const { violation } = runScenario(scenario, productionParts(recording), { verbose: false });
  const run = recording.toSavedRun(violation);
  const path = `holdfast-seed-${scenario.seed}.json`;
  writeFileSync(path, JSON.stringify(run));
  print(
    `Saved the run of ${run.topic}-${run.partition} to ${path}. To play it, choose "Open a run …" on the console's first page.`,
  );
}

function printRecords(records: ReadonlyMap<string, number>): void {
  const excuses = [...records].filter(([name]) => name !== "found").sort(([, a], [, b]) => b - a);
  const total = excuses.reduce((sum, [, count]) => sum + count, 0);
  print(`the judge found ${records.get("found") ?? 0} records, and excused ${total}`);
  for (const [name, count] of excuses) print(`  ${String(count).padStart(9)}  ${name}`);
}

function runOne(seed: number, args: Arguments): number {
  const result = runSeed(seed, productionParts(), {
    verbose: args.transcript,
    isTiered: args.tiered,
    hasDirectoryMoves: args.directoryMoves,
    hasJournalFaults: args.journal,
    hasUndo: args.undo,
  });
  if (args.transcript) for (const line of result.transcript) print(line);
  else {
    for (const line of describeScenario(result.scenario)) print(line);
    if (result.violation !== null) for (const line of result.transcript.slice(-60)) print(line);
  }
  print(verdict(result));
  print(
    `seed ${seed}: ${(result.simulatedMs / 1000).toFixed(0)} s simulated, ${result.events} events, ` +
      `${result.acknowledged} acknowledged, ${result.faults} faults, trace ${result.traceHash}${result.deterministic ? "" : " (the second run differed)"}`,
  );
  if (args.open) saveRecording(result.scenario);
  if (result.violation !== null && args.shrink) {
    const small = shrink(result.scenario, productionParts(), result.violation.invariant, 60);
    print("the shortest script found:");
    for (const line of describeScenario(small.scenario)) print(`  ${line}`);
    for (const line of small.transcript.slice(-200)) print(line);
    print(verdict(small));
  }
  return result.violation === null && result.deterministic ? 0 : 1;
}

function runMany(args: Arguments, count: number): number {
  const started = cpuSeconds();
  const summary = runBatch(
    args.from,
    count,
    productionParts(),
    (result) => {
      const failed = result.violation !== null || !result.deterministic;
      if (failed) {
        print(
          `seed ${result.scenario.seed}: ${result.deterministic ? "" : "its second run differed; "}${verdict(result)}`,
        );
      }
      return args.keepGoing || !failed || args.seeds !== null;
    },
    args.tiered,
    args.directoryMoves,
    args.journal,
    args.undo,
  );
  const cpu = cpuSeconds() - started;
  print(
    `${summary.seeds} seeds, ${summary.counted} of them counted; ${summary.failures.length} with a violation, ${summary.notDeterministic.length} not deterministic`,
  );
  print(
    `${(summary.simulatedMs / 3_600_000).toFixed(2)} simulated cluster-hours, ${summary.acknowledged} acknowledged operations, ${summary.faults} faults, ` +
      `${summary.events} events; ${cpu.toFixed(1)} CPU-seconds, ${((summary.counted * 60) / cpu).toFixed(0)} seeds per CPU-minute`,
  );
  for (const name of [...summary.counters.keys()].sort()) {
    print(`  ${String(summary.counters.get(name)).padStart(9)}  ${name} (in ${summary.seedsMet.get(name)} seeds)`);
  }
  printRecords(summary.records);
  for (const line of summary.pairs.describe()) print(line);
  if (summary.notCounted.length > 0)
    print(`not counted, because too short, idle or without faults: ${summary.notCounted.slice(0, 40).join(" ")}`);
  if (summary.isTooQuiet) print("more than a quarter of the seeds were not counted");
  for (const name of summary.neverMet()) print(`never happened, but must happen in a batch: ${name}`);
  if (summary.failures.length > 0) {
    const features = `${args.tiered ? " --tiered" : ""}${args.directoryMoves ? " --directory-moves" : ""}${args.journal ? " --journal" : ""}${args.undo ? " --undo" : ""}`;
    print(`run one with: npm run sim -- --seed ${summary.failures[0].scenario.seed}${features} --transcript`);
  }
  return summary.clean ? 0 : 1;
}

function runPlanted(args: Arguments, name: string): number {
  if (name === "list") {
    for (const bug of PLANTED_BUGS) print(`${bug.name.padEnd(36)} [${bug.invariants.join(", ")}] ${bug.what}`);
    return 0;
  }
  const bug = PLANTED_BUGS.find((each) => each.name === name);
  if (bug === undefined) {
    process.stderr.write(`unknown planted bug ${name}; --planted list prints all names\n`);
    return 2;
  }
  const remove = bug.plant();
  try {
    const last = args.from + (args.seeds ?? 2000);
    for (let seed = args.from; seed < last; seed++) {
      const result = runScenario(scenarioFor(bug, seed), productionParts(), { verbose: false });
      if (result.violation === null) continue;
      if (args.open) saveRecording(result.scenario);
      const expected = bug.invariants.includes(result.violation.invariant);
      print(`${name}: seed ${seed} finds it: ${verdict(result)}`);
      if (!expected) print(`(expected invariant ${bug.invariants.join(" or ")})`);
      return expected ? 0 : 1;
    }
    print(`${name}: not found in ${last - args.from} seeds`);
    return 1;
  } finally {
    remove();
  }
}

exitOnClosedPipe();
const args = parseArguments(process.argv.slice(2));
if (typeof args === "string") {
  process.stderr.write(
    `${args}\nusage: npm run sim -- --seed N [--transcript] [--shrink] [--open] | --seeds COUNT [--from N] | --planted NAME|list [--open]\n--tiered, --directory-moves, --journal and --undo add these features to seeds.\n`,
  );
  process.exitCode = 2;
} else if (args.planted !== null) process.exitCode = runPlanted(args, args.planted);
else if (args.seed !== null) process.exitCode = runOne(args.seed, args);
else process.exitCode = runMany(args, args.seeds ?? 100);
