import { cpSync, createWriteStream, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { topicExists } from "../src/admin/lookups.ts";
import { parseTopicSpec } from "../src/admin/topics/topic-spec.ts";
import { createTopic } from "../src/admin/topics/topics.ts";
import type { EngineName } from "../src/cluster/engine.ts";
import { SeededRandom } from "../src/core/base/random.ts";
import { messageOf } from "../src/runtime/failure.ts";
import { check } from "./checker/check.ts";
import { PARTITIONS } from "./clients/load.ts";
import { PromptProbe } from "./clients/prompt-probe.ts";
import { guideConfig } from "./configs/guide.ts";
import { chooseOverrides } from "./configs/overrides.ts";
import { drainGroups, readLog, readOffsets, stopProducers } from "./final-state.ts";
import type { FinalLog, History } from "./history.ts";
import { spreadLeaders } from "./replicas.ts";
import { judge, type Result } from "./result.ts";
import { injectAndHeal, type LaterSigns, leaveClusterHealthy, untilProgress } from "./round.ts";
import { CONTROL, type Scenario } from "./scenarios.ts";
import { BROKER_IDS, type Configuration, type Setup, Testbed } from "./testbed.ts";
import { signsOf } from "./watch/signs.ts";

/** The life of one cluster, which yields one history. */
export interface Experiment {
  readonly name: string;
  readonly isControl: boolean;
  /** Whether `status` and the alerts are checked. */
  readonly isWatched: boolean;
  configuration(engine: EngineName): Configuration;
  topicConfigs(topic: string): Readonly<Record<string, string>>;
  /** Runs before the brokers first start. */
  prepare(bed: Testbed): Promise<void>;
  /** Injects and heals the faults, while the clients work. */
  disturb(bed: Testbed): Promise<void>;
  /** Runs after the logs were read. */
  conclude?(bed: Testbed): Promise<void>;
}

/** Returns the guide's configuration with the overrides that `names` need, and the conveniences that `seed` keeps. */
export function guideWithOverrides(engine: EngineName, names: readonly string[], seed: number): Configuration {
  return { source: guideConfig, overrides: chooseOverrides(engine, names, new SeededRandom(seed).fork()) };
}

/** Returns the experiment for a scenario. Its choices do not depend on which other scenarios run. */
export function experimentOf(scenario: Scenario, seed: number): Experiment {
  const { name, faults, shipped } = scenario;
  const ownSeed = Buffer.from(name).reduce((hash, byte) => (hash * 31 + byte) >>> 0, seed);
  const random = new SeededRandom(ownSeed);
  const victims = random.shuffle([...BROKER_IDS]);
  const isControl = scenario === CONTROL;
  let later: readonly LaterSigns[] = [];
  return {
    name,
    isControl,
    // Without overrides, findings would take too long to clear.
    isWatched: !isControl && shipped === undefined,
    configuration: (engine) =>
      shipped === undefined
        ? guideWithOverrides(engine, [name, ...faults.map((fault) => fault.name)], ownSeed)
        : { ...shipped, overrides: {} },
    // Small segments roll within seconds. But a roll syncs, which could leave the control nothing to lose.
    topicConfigs: () =>
      isControl
        ? {}
        : Object.assign({ "internal.segment.bytes": "4096" }, ...faults.map((fault) => fault.topicConfigs)),
    async prepare(bed) {
      for (const [index, fault] of faults.entries()) await fault.prepare?.(bed, victims[index]);
    },
    async disturb(bed) {
      // A client may crash or hang once acknowledged records are gone.
      if (isControl) bed.broker(victims[0]).stateListeners.add(() => void bed.load.kill());
      later = await injectAndHeal(bed, faults, victims, random);
      if (!isControl) await untilProgress(bed);
    },
    async conclude({ operator }) {
      for (const { signs, culprits } of later) await operator?.untilNoticed(signs, culprits);
      await operator?.untilClear();
      if (leaveClusterHealthy(faults)) operator?.checkSilence();
    },
  };
}

export async function runExperiment(experiment: Experiment, setup: Setup, isProbed = false): Promise<Result> {
  const { name, isControl } = experiment;
  const bed = await Testbed.create(setup, experiment.configuration(setup.engine));
  try {
    const probe = isProbed ? new PromptProbe(bed) : null;
    const history = await recordHistory(bed, experiment, probe);
    await bed.killProcesses();
    const anomalies = history.logs.length === 0 ? null : check(history);
    const alerts = bed.operator?.firedAlerts;
    const judged = judge(name, { events: history.events, anomalies, problems: bed.problems, alerts }, isControl);
    const result = { ...judged, longestStallMs: { ...judged.longestStallMs, ...probe?.longestStallMs } };
    return result.passed ? result : { ...result, evidence: await saveEvidence(bed, history) };
  } finally {
    await bed.close();
  }
}

/** Runs an experiment. It continues after a problem where it can, because an anomaly may explain the problem. */
async function recordHistory(bed: Testbed, experiment: Experiment, probe: PromptProbe | null): Promise<History> {
  const onProblem = (error: unknown): void => void bed.problems.push(messageOf(error));
  const logs: FinalLog[] = [];
  let offsets: History["offsets"] = {};
  try {
    await start(bed, experiment);
    await probe?.start();
    await experiment.disturb(bed).catch(onProblem);
    probe?.stop();
    if (!experiment.isControl) {
      await stopProducers(bed).catch(onProblem);
      await drainGroups(bed).catch(onProblem);
      bed.operator?.expect(signsOf("members-timed-out"));
      await bed.load.kill();
      offsets = await readOffsets(bed);
    }
    // The control may leave a transaction open, and the records behind it must not count as lost.
    const isolation = experiment.isControl ? "read_uncommitted" : "read_committed";
    for (const id of BROKER_IDS.filter((each) => bed.broker(each).isUp)) {
      // The other replicas show whether the records of an unreadable one survive.
      await readLog(bed, id, isolation).then(
        (log) => logs.push(log),
        (error: unknown) => onProblem(`The log of broker ${id} could not be read. ${messageOf(error)}`),
      );
    }
    if (bed.problems.length === 0) await experiment.conclude?.(bed);
  } catch (error) {
    onProblem(error);
  }
  return { events: bed.load.events, logs, offsets, unconsumedTopics: bed.unconsumedTopics };
}

async function start(bed: Testbed, experiment: Experiment): Promise<void> {
  if (experiment.isWatched && bed.setup.engine === "holdfast") bed.watch();
  await experiment.prepare(bed);
  await bed.startBrokers();
  for (const topic of bed.load.topics) {
    const spec = parseTopicSpec(`${topic}:${PARTITIONS}:${BROKER_IDS.length}`);
    await bed.query(`topic ${topic}`, async (admin) => {
      if (!(await topicExists(admin, topic))) await createTopic(admin, spec, experiment.topicConfigs(topic), false);
    });
  }
  await spreadLeaders(bed);
  bed.startClients();
  await untilProgress(bed);
}

/** Copies the history and the cluster's directory to a new folder, and returns its path. */
async function saveEvidence(bed: Testbed, { events, ...finalState }: History): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "proof-evidence-"));
  cpSync(bed.cluster.plan.directory, folder, { recursive: true, dereference: true });
  writeFileSync(join(folder, "final-state.json"), JSON.stringify(finalState));
  await pipeline(
    function* () {
      for (const event of events) yield `${JSON.stringify(event)}\n`;
    },
    createWriteStream(join(folder, "events.jsonl")),
  );
  return folder;
}
