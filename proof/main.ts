import { constants } from "node:os";
import { Starter } from "../src/cli/launch/starter.ts";
import { messageOf } from "../src/runtime/failure.ts";
import { HELP, type ProofArguments, parseArguments } from "./arguments.ts";
import { PROBE } from "./clients/prompt-probe.ts";
import { type Experiment, experimentOf, runExperiment } from "./experiment.ts";
import { makePlan, type Plan } from "./plan.ts";
import { formatFailure, formatReport, type Report } from "./report.ts";
import type { Result } from "./result.ts";
import { enterIsolation, runIsolated } from "./sites/isolation.ts";
import { Soak } from "./soak/soak.ts";
import { VolumeRounds } from "./volumes/volume-rounds.ts";

/** Runs `npm run proof`, and returns the exit code. */
async function main(words: readonly string[]): Promise<number> {
  if (words.includes("--help") || words.includes("-h")) {
    process.stdout.write(`${HELP}\n`);
    return 0;
  }
  let options: ProofArguments;
  try {
    options = parseArguments(words);
  } catch (error) {
    log(`${messageOf(error)}\n\`npm run proof -- --help\` lists the options and faults.`);
    return 2;
  }
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.once(signal, interrupt);
  const starter = new Starter(() => interrupt("SIGTERM"));
  starter.watchScript();
  try {
    const handover = enterIsolation(() => interrupt("SIGTERM"));
    // The plan is made outside the namespaces, because it may download programs.
    const plan = handover === null ? await makePlan(options) : (JSON.parse(handover) as Plan);
    if (handover === null && plan.setup.network === "namespaces") return await runIsolated(JSON.stringify(plan));
    const report = await prove(options, plan);
    process.stdout.write(`${options.json ? JSON.stringify(report, null, 2) : formatReport(report)}\n`);
    return report.results.length > 0 && report.results.every(({ passed }) => passed) ? 0 : 1;
  } catch (error) {
    log(messageOf(error));
    // A testbed that failed halfway through its creation would keep the process running.
    process.exit(1);
  } finally {
    starter.close();
  }
}

async function prove(options: ProofArguments, plan: Plan): Promise<Report> {
  const { engine, seed, minutes } = options;
  const { setup, fileSystems, skipped } = plan;
  const scenarios = options.scenarios.filter(({ name }) => plan.scenarios.includes(name));
  const soak = minutes === null || scenarios.length === 0 ? null : new Soak(scenarios, minutes, seed, log);
  const experiments: Experiment[] = soak === null ? scenarios.map((scenario) => experimentOf(scenario, seed)) : [soak];
  for (const [index, name] of fileSystems.entries())
    experiments.push(new VolumeRounds(name, options.volumeRounds ?? 0, seed + index, log));
  const results: Result[] = [];
  for (const experiment of experiments) {
    log(`[${results.length + 1}/${experiments.length}] ${experiment.name}`);
    const start = performance.now();
    const result = await runExperiment(experiment, setup, options.probe);
    log(`  ${result.passed ? `ok in ${Math.round((performance.now() - start) / 1000)} s` : formatFailure(result)}`);
    results.push(result);
  }
  const clients = [...setup.libraries.map(({ name }) => name), ...(options.probe ? [PROBE] : [])];
  const ofSoak = { resources: soak?.samples ?? null, soak: soak?.figures ?? null };
  return { engine, network: setup.network, seed, clients, results, skipped, ...ofSoak };
}

/** Exits at once. The cluster's guardian then kills the brokers and clients, and deletes their data. */
function interrupt(signal: NodeJS.Signals): never {
  process.exit(128 + constants.signals[signal]);
}

function log(text: string): void {
  process.stderr.write(`${text}\n`);
}

process.exitCode = await main(process.argv.slice(2));
