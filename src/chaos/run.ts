import { settingsText } from "../admin/clients/client-risks.ts";
import type { Input } from "./ledger.ts";
import { observeAll, remaining, unobserved } from "./observe.ts";
import { type ChaosOptions, FRAMEWORK_TITLES, type OptionNamer } from "./options.ts";
import { type Plan, planOf } from "./plan/plan.ts";
import type { ChaosReport } from "./report.ts";
import { StallWatch } from "./trial/stall-watch.ts";
import { replay } from "./trial/state.ts";
import { withSurroundings } from "./trial/surroundings.ts";
import { Trial } from "./trial/trial.ts";
import { combine, untestedPathsOf } from "./verdicts/coverage.ts";
import { driftsOf, driftText } from "./verdicts/drift.ts";
import { judge } from "./verdicts/findings.ts";
import { notesOf } from "./verdicts/notes.ts";
import type { Observation } from "./verdicts/observation.ts";

/**
 * Runs the scenarios. Throws a `HoldfastError` or a `Failure` if the options are invalid or nothing can be started.
 * If the signal aborts the run, `onInterrupted` first gets a report in which the unfinished scenarios are inconclusive.
 */
export async function chaos(
  given: ChaosOptions,
  nameOf: OptionNamer = (option) => `\`${option}\``,
  onInterrupted?: (report: ChaosReport) => void,
  onSecondRun?: () => void,
): Promise<ChaosReport> {
  const plan = planOf(given, nameOf);
  plan.signal?.throwIfAborted();
  const trials: Trial[] = [];
  const observations: Observation[] = [];
  const stalls = new StallWatch();
  try {
    await withTrial(plan, (trial) => {
      trials.push(trial);
      return observeAll(trial, stalls, observations);
    });
    const [trial] = trials;
    if (observations.some(({ state }) => state !== null)) onSecondRun?.();
    return reportOf(trial, plan.aggregate ? await compareStates(trial, observations) : observations);
  } catch (error) {
    if (trials.length > 0 && plan.signal?.aborted) {
      // No scenario of an aggregate is judged before the second run.
      const finished = plan.aggregate ? [] : observations;
      const unfinished = remaining(trials[0], finished).map((each) => unobserved(each, "The run was interrupted."));
      onInterrupted?.(reportOf(trials[0], [...finished, ...unfinished]));
    }
    throw error;
  } finally {
    stalls.close();
  }
}

function withTrial<T>(plan: Plan, use: (trial: Trial) => Promise<T>): Promise<T> {
  return withSurroundings(plan, async (surroundings) => {
    const trial = new Trial(plan, surroundings);
    try {
      return await use(trial);
    } finally {
      await trial.close();
    }
  });
}

/** Feeds the records that the state must contain to the program on a new cluster, and adds how the states differ. */
async function compareStates({ options, ledger }: Trial, observations: readonly Observation[]): Promise<Observation[]> {
  const isOwed = (input: Input): boolean => !input.isInvalid && !ledger.isDeadLetter(input);
  const steps = observations.flatMap(({ inputs, state }) =>
    state === null ? [] : { state, ids: inputs.filter(isOwed).map(({ id }) => id) },
  );
  if (steps.length === 0) return [...observations];
  const actual = steps.map(({ state }) => state);
  const expected = await withTrial(options, (trial) => replay(trial, steps));
  const doubting = (doubt: string): Observation[] =>
    observations.map((each) => (each.stall === null ? { ...each, doubt: each.doubt ?? doubt } : each));
  if (typeof expected === "string") return doubting(`The run without faults failed. ${expected}`);
  const drifts = driftsOf(actual, expected);
  if (drifts[0] !== null)
    return doubting(
      `Two runs without faults gave different states: ${driftText(drifts[0])}. The state must not contain times or random values, and ${options.nameOf("setup")} must delete what an earlier run has stored.`,
    );
  return observations.map((each, at) => ({ ...each, drift: drifts[at] ?? null }));
}

function reportOf(trial: Trial, observations: readonly Observation[]): ChaosReport {
  const results = observations.map((each) => ({ ...judge(trial, each), path: each.path?.label ?? null }));
  const scenarios = trial.options.scenarios.map((name) => combine(results.filter((each) => each.name === name)));
  const { library, settings, isShareConsumer } = trial.traffic;
  const software = new Set([trial.framework && FRAMEWORK_TITLES[trial.framework], library]);
  const missed = scenarios.filter(({ status }) => status === "not-triggered");
  return {
    ok: scenarios.every(({ status }) => status === "passed" || status === "not-triggered"),
    program: [...software, isShareConsumer && "share consumer", ...settingsText(settings)].filter(Boolean).join(", "),
    notes: notesOf(trial),
    scenarios,
    untested: [...missed.map(({ name, reason }) => ({ name, reason: reason ?? "" })), ...trial.options.omitted],
    untestedPaths: untestedPathsOf(trial),
  };
}
