import { risksOf, settingsText } from "../admin/clients/client-risks.js";
import { counted } from "../core/base/text.js";
import { awakeMs } from "../runtime/time/awake-time.js";
import { performance } from "../runtime/time/real-time.js";
import { type ChaosOptions, type OptionNamer, type ResolvedChaos, resolveChaos } from "./options.js";
import { HttpOutput } from "./outputs/http-output.js";
import type { Output } from "./outputs/output.js";
import { polledOutput } from "./outputs/polled-output.js";
import { TopicOutput } from "./outputs/topic-output.js";
import type { ChaosReport, ScenarioName } from "./report.js";
import { SCENARIOS } from "./scenarios/scenarios.js";
import { runBaseline } from "./trial/baseline.js";
import { type Settled, settle } from "./trial/settle.js";
import { Stage } from "./trial/stage.js";
import { StallWatch } from "./trial/stall-watch.js";
import { MAX_EXITS, Trial } from "./trial/trial.js";
import { judge, type Observation } from "./verdicts/findings.js";

/** Minimum time between the verdict "lost" and the final count, in ms. */
const LATE_OUTPUT_MS = 3000;

type Outcome = Omit<Observation, "name" | "programOutput" | "durationMs" | "machineStallMs">;

const NO_FAULT: Outcome = { injection: { when: "" }, doubt: null, missing: [], duplicated: [], stall: null };

/**
 * Runs the scenarios. Throws a `HoldfastError` or a `Failure` if the options are invalid or nothing can be started.
 * If the signal aborts the run, `onInterrupted` first gets a report in which the unfinished scenarios are inconclusive.
 */
export async function chaos(
  given: ChaosOptions,
  nameOf: OptionNamer = (option) => `\`${option}\``,
  onInterrupted?: (report: ChaosReport) => void,
): Promise<ChaosReport> {
  const options = resolveChaos(given, nameOf);
  options.signal?.throwIfAborted();
  const stage = await Stage.open(options);
  const deadLetters = options.deadLetter === undefined ? null : new TopicOutput(stage, options.deadLetter, true);
  let output: Output | null = null;
  let trial: Trial | null = null;
  const observations: Observation[] = [];
  const stalls = new StallWatch();
  try {
    output = await openOutput(options, stage);
    trial = new Trial(options, stage, output, deadLetters);
    await observeAll(trial, stalls, observations);
    return reportOf(trial, observations);
  } catch (error) {
    if (trial !== null && options.signal?.aborted) {
      const unfinished = options.scenarios.slice(observations.length);
      const doubt = "The run was interrupted.";
      onInterrupted?.(reportOf(trial, [...observations, ...unfinished.map((name) => unobserved(name, doubt))]));
    }
    throw error;
  } finally {
    stalls.close();
    await trial?.close();
    await output?.close?.();
    await deadLetters?.close();
    await stage.close();
  }
}

function reportOf(trial: Trial, observations: readonly Observation[]): ChaosReport {
  const scenarios = observations.map((observation) => judge(trial, observation));
  const { library, settings, isShareConsumer } = trial.traffic;
  return {
    ok: scenarios.every(({ status }) => status === "passed" || status === "not-triggered"),
    program: [
      ...(library === null ? [] : [library]),
      ...(isShareConsumer ? ["share consumer"] : []),
      ...settingsText(settings),
    ].join(", "),
    notes: notesOf(trial),
    scenarios,
    untested: [
      ...scenarios.flatMap(({ name, status, reason }) =>
        status === "not-triggered" ? { name, reason: reason ?? "" } : [],
      ),
      ...trial.options.omitted,
    ],
  };
}

function unobserved(name: ScenarioName, doubt: string): Observation {
  return { ...NO_FAULT, name, doubt, programOutput: [], durationMs: 0, machineStallMs: 0 };
}

async function openOutput(options: ResolvedChaos, stage: Stage): Promise<Output> {
  const { outputTopic, outputHttp } = options;
  if (outputTopic !== null) return new TopicOutput(stage, outputTopic);
  return outputHttp === undefined ? polledOutput(options) : HttpOutput.open(outputHttp === true ? 0 : outputHttp);
}

/** Runs the scenarios, and adds what each has shown to `observations`. */
async function observeAll(trial: Trial, stalls: StallWatch, observations: Observation[]): Promise<void> {
  const { scenarios, onProgress } = trial.options;
  /** The reason why the remaining scenarios cannot run; null while they can. */
  let obstacle: string | null = null;
  let finalCountMs = 0;
  for (const [index, name] of scenarios.entries()) {
    if (obstacle !== null) {
      observations.push(unobserved(name, obstacle));
      continue;
    }
    onProgress?.({ name, index: index + 1, total: scenarios.length });
    const startMs = performance.now();
    trial.recentLines.length = 0;
    stalls.takeLongestMs();
    const outcome = await observe(trial, name);
    const programOutput = [...trial.recentLines];
    const durationMs = Math.round(performance.now() - startMs);
    observations.push({ ...outcome, name, programOutput, durationMs, machineStallMs: stalls.takeLongestMs() });
    if (outcome.missing.length > 0) finalCountMs = awakeMs() + LATE_OUTPUT_MS;
    if (name === "baseline" && outcome.doubt !== null)
      obstacle = "It did not run, because the baseline was inconclusive.";
    else if (
      (outcome.stall !== null || outcome.doubt !== null) &&
      index + 1 < scenarios.length &&
      !(await recover(trial))
    )
      obstacle = `It did not run, because the program did not recover from ${name}.`;
  }
  await trial.idle(() => false, finalCountMs - awakeMs());
  await trial.refresh(true);
}

async function observe(trial: Trial, name: ScenarioName): Promise<Outcome> {
  const { stage, ledger } = trial;
  trial.scenario = name;
  const leaders = stage.leaders();
  if (name === "baseline") {
    const problem = await runBaseline(trial);
    return { ...NO_FAULT, doubt: clusterProblem(trial, leaders) ?? problem };
  }
  if (!(await trial.until(() => trial.isReady, trial.patienceMs)))
    return { ...NO_FAULT, doubt: "The program was not running when the scenario was due." };
  const duplicates = ledger.watchDuplicates();
  const injection = await SCENARIOS[name](trial);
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

async function explainStall(
  trial: Trial,
  { kind, missing, waitedMs }: Extract<Settled, { waitedMs: number }>,
): Promise<Partial<Outcome>> {
  const { traffic, options, stage } = trial;
  if (kind === "crashing")
    return {
      stall: { inputs: missing, because: `It ${trial.lastEnd}, and did so ${MAX_EXITS} times without any new output.` },
    };
  const seconds = Math.round(waitedMs / 1000);
  if (!trial.isReady && trial.exits === 0)
    return {
      doubt: `After its restart, the program did not read its input within ${seconds} s. If it starts slowly, raise ${options.nameOf("patienceMs")}.`,
    };
  const because = `It kept running, but wrote and committed nothing new for ${seconds} s.`;
  const group = traffic.settings.groupId;
  const waiting = missing.find((input) => !trial.isPromised(input));
  if (options.input === undefined || group === "" || waiting === undefined)
    return { stall: { inputs: missing, because } };
  const { partition, offset } = waiting;
  const { reason, message } = await stage.client.why({ topic: options.input, partition, offset, group });
  if (reason === "no-leader") return { doubt: `The cluster was unhealthy. ${message}` };
  return { stall: { inputs: missing, because: `${because} ${message.replace(/ Possible reasons: .*/s, "")}` } };
}

/** Restarts a program that is stuck. Returns whether it then catches up. */
async function recover(trial: Trial): Promise<boolean> {
  await trial.restart();
  return !("waitedMs" in (await settle(trial)));
}

function notesOf({ traffic, options, output, ledger }: Trial): string[] {
  const { nameOf, scenarios } = options;
  const keys = new Set(ledger.inputs.map(({ key }) => key));
  const isOrderUnknown = ledger.written.some(({ partition }) => partition === null);
  return [
    ...risksOf(traffic.settings, options.transactionalInput === true).map(({ message }) => message),
    traffic.groups.size > 1 && `The program used ${traffic.groups.size} different group ids.`,
    traffic.startsAtLatest &&
      "A new group starts at the end of the input, so it skips the records that are older than its first start.",
    ledger.outputsPerInput > 1 && `Each input has ${counted(ledger.outputsPerInput, "output")}.`,
    keys.size > 1 &&
      keys.size === ledger.inputs.length &&
      `Order was not checked, because no ${nameOf("key")} repeats.`,
    traffic.isShareConsumer && "Order was not checked, because a share group does not keep it.",
    !traffic.isShareConsumer &&
      isOrderUnknown &&
      "Order was not checked, because a query may return its rows in any order.",
    output.hold === undefined &&
      scenarios.includes("kill-after-commit") &&
      `Writes to ${output.label} cannot be held, so kill-after-commit can miss a commit that runs ahead of a fast handler. ${nameOf("outputHttp")} can hold them.`,
  ].filter((note) => note !== false);
}
