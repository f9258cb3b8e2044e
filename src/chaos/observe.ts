// Runs the scenarios one after another, and records what each has shown.

import { awakeMs } from "../runtime/time/awake-time.ts";
import { performance } from "../runtime/time/real-time.ts";
import { FIRST_ID } from "./inputs/templates.ts";
import type { ScenarioName } from "./report.ts";
import { SCENARIOS } from "./scenarios/scenarios.ts";
import { RECORDS, runBaseline } from "./trial/baseline.ts";
import { type Experiment, experimentsOf } from "./trial/paths.ts";
import { rebalancing, settle } from "./trial/settle.ts";
import type { StallWatch } from "./trial/stall-watch.ts";
import { stableState, stateOf } from "./trial/state.ts";
import type { Trial } from "./trial/trial.ts";
import type { Observation } from "./verdicts/observation.ts";
import { explainStall } from "./verdicts/stalls.ts";

/** Minimum time between the verdict "lost" and the final count, in ms. */
const LATE_OUTPUT_MS = 3000;

type Outcome = Pick<Observation, "injection" | "doubt" | "missing" | "duplicated" | "stall">;

const NO_FAULT: Outcome = { injection: { when: "" }, doubt: null, missing: [], duplicated: [], stall: null };

export function unobserved(experiment: Experiment, doubt: string): Observation {
  const nothing = { hasExited: false, state: null, drift: null, programOutput: [], durationMs: 0, machineStallMs: 0 };
  return { ...NO_FAULT, ...nothing, ...experiment, inputs: [], doubt };
}

/** Returns the experiments that have no observation yet. Their number is final once the baseline has shown the paths. */
export function remaining({ options, paths }: Trial, observations: readonly Observation[]): Experiment[] {
  return options.scenarios.flatMap((name) => experimentsOf(name, paths)).slice(observations.length);
}

/** Runs the scenarios, and adds what each has shown to `observations`. */
export async function observeAll(trial: Trial, stalls: StallWatch, observations: Observation[]): Promise<void> {
  const { scenarios, onProgress, aggregate } = trial.options;
  /** The reason why the remaining scenarios cannot run; null while they can. */
  let obstacle: string | null = null;
  let finalCountMs = 0;
  for (;;) {
    const [experiment, next] = remaining(trial, observations);
    if (experiment === undefined) break;
    const { name, path } = experiment;
    if (obstacle !== null) {
      observations.push(unobserved(experiment, obstacle));
      continue;
    }
    onProgress?.({
      name,
      index: scenarios.indexOf(name) + 1,
      total: scenarios.length,
      ...(path && { path: path.label }),
    });
    const [startMs, exits] = [performance.now(), trial.allExits];
    trial.begin(experiment);
    // A scenario that is repeated by itself must get the same keys, partitions and templates, in the same order.
    if (name !== "baseline") trial.records.alignWith(FIRST_ID + RECORDS, trial.ledger.pattern);
    stalls.takeLongestMs();
    const outcome = await observe(trial, name);
    const observation: Observation = {
      ...{
        ...outcome,
        ...experiment,
        inputs: trial.inputs,
        hasExited: trial.allExits > exits,
        state: null,
        drift: null,
      },
      programOutput: [...trial.recentLines],
      durationMs: Math.round(performance.now() - startMs),
      machineStallMs: stalls.takeLongestMs(),
    };
    const index = observations.push(observation) - 1;
    if (outcome.missing.length > 0) finalCountMs = awakeMs() + LATE_OUTPUT_MS;
    const isStuck = outcome.stall !== null || (outcome.doubt !== null && outcome.injection.doubt === undefined);
    if (name === "baseline" && (isStuck || outcome.missing.length > 0))
      obstacle = `It did not run, because the baseline ${outcome.doubt === null ? "failed" : "was inconclusive"}.`;
    else if (isStuck && (next === undefined || !(await recover(trial))))
      obstacle = `It did not run, because the program did not recover from ${name}.`;
    if (aggregate && obstacle === null) observations[index] = { ...observation, state: await stableState(trial) };
  }
  await trial.idle(() => false, aggregate && obstacle === null ? LATE_OUTPUT_MS : finalCountMs - awakeMs());
  await trial.refresh(true);
  const last = observations[observations.length - 1];
  if (last.state !== null) observations[observations.length - 1] = { ...last, state: stateOf(trial.ledger.written) };
}

async function observe(trial: Trial, name: ScenarioName): Promise<Outcome> {
  const { stage, ledger, traffic } = trial;
  const leaders = stage.leaders();
  const duplicates = ledger.watchDuplicates();
  if (name === "baseline") {
    const problem = await runBaseline(trial);
    const doubt = clusterProblem(trial, leaders) ?? problem;
    if (doubt !== null) return { ...NO_FAULT, doubt };
    if (traffic.memberships.isLooping) return { ...NO_FAULT, ...(await explainStall(trial, rebalancing(trial))) };
    return { ...NO_FAULT, missing: trial.brokenPromises(), duplicated: duplicates() };
  }
  if (!(await trial.until(() => trial.isReady, trial.patienceMs)))
    return { ...NO_FAULT, doubt: "The program was not running when the scenario was due." };
  const injection = await SCENARIOS[name](trial);
  if (injection.doubt !== undefined) return { ...NO_FAULT, injection, doubt: injection.doubt };
  const settled = await settle(trial);
  const doubt = clusterProblem(trial, name === "leader-dies" ? new Map() : leaders);
  const outcome = { ...NO_FAULT, injection, doubt, duplicated: duplicates() };
  if (!("waitedMs" in settled)) return { ...outcome, missing: settled.missing };
  return doubt === null ? { ...outcome, ...(await explainStall(trial, settled)) } : outcome;
}

/** Describes a fault that nobody injected, or returns null. `leaders` are those that must not have changed. */
function clusterProblem({ stage }: Trial, leaders: ReadonlyMap<string, number>): string | null {
  const down = stage.cluster.brokers.find(({ state }) => state !== "running");
  if (down !== undefined) return `Broker ${down.plan.id} failed, which is a bug in Holdfast: ${down.lastEnd}`;
  const [moved] =
    [...stage.leaders()].find(([name, leader]) => leader < 0 || leader !== (leaders.get(name) ?? leader)) ?? [];
  return moved === undefined
    ? null
    : `The cluster was unhealthy: ${moved} lost its leader. The machine may be overloaded.`;
}

/** Restarts a program that is stuck. Returns whether it then catches up. */
async function recover(trial: Trial): Promise<boolean> {
  await trial.restart();
  return !("waitedMs" in (await settle(trial)));
}
