import { setTimeout as pause } from "node:timers/promises";
import type { EngineName } from "../../src/cluster/engine.ts";
import { SeededRandom } from "../../src/core/base/random.ts";
import { COMPACTED_TOPIC, compactedConfigs, untilCompacted } from "../compaction.ts";
import { SOAK_MEMORY_MEGABYTES } from "../configs/overrides.ts";
import { type Experiment, guideWithOverrides } from "../experiment.ts";
import type { Fault } from "../faults/fault.ts";
import { ROLLING_UPGRADE } from "../faults/operations.ts";
import { readLog } from "../final-state.ts";
import { injectAndHeal, leaveClusterHealthy, untilProgress } from "../round.ts";
import type { Scenario } from "../scenarios.ts";
import { BROKER_IDS, type Configuration, type Testbed } from "../testbed.ts";
import { Backups } from "./backups.ts";
import { ExpiringTopic } from "./expiring-topic.ts";
import { findLeaks, peakMegabytes, type Sample, sampleProcess } from "./resources.ts";
import { StandbySite } from "./standby-site.ts";

/** The broker that is never a victim, so that it shows leaks. */
export const SPARED = 1;
/** The only broker that loses data, because Apache Kafka may leave damage unnoticed. */
const DAMAGED = 3;
const INTACT = 2;
/** Shares of the soak's duration: the calm after each round, the retention of the expiring topic, a backup's base. */
const CALM_SHARE = 1 / 120;
const RETENTION_SHARE = 1 / 12;
const BASE_SHARE = 1 / 6;

export interface SoakFigures {
  minutes: number;
  rounds: number;
  /** Highest resident size of any broker after the upgrade; 0 unless measured. */
  peakMegabytes: number;
  expiredRecords: number;
  backups: number;
  interruptedBackups: number;
  /** Number of moments that were checked after the promotion; 0 without one. */
  moments: number;
}

/** Returns whether a scenario is the upgrade, or else spares one broker and works on plain logs of any size. */
export function suitsSoak(scenario: Scenario): boolean {
  const suits = ({ reach, needs, excludes }: Fault): boolean =>
    (reach === "none" || reach === "victim") && !needs?.includes("mount") && excludes === undefined;
  return isUpgrade(scenario) || scenario.faults.every(suits);
}

function isUpgrade({ name }: Scenario): boolean {
  return name === ROLLING_UPGRADE.name;
}

/** Upgrades one cluster, and then runs randomly ordered scenarios on it until the time is up. */
export class Soak implements Experiment {
  readonly name = "soak";
  readonly isControl = false;
  readonly isWatched = true;
  /** Always empty except on Linux, because the samples come from /proc. */
  readonly samples: Sample[] = [];
  readonly figures: SoakFigures = {
    minutes: 0,
    rounds: 0,
    peakMegabytes: 0,
    expiredRecords: 0,
    backups: 0,
    interruptedBackups: 0,
    moments: 0,
  };
  private readonly scenarios: readonly Scenario[];
  private readonly hasUpgrade: boolean;
  private readonly minutes: number;
  private readonly seed: number;
  private readonly random: SeededRandom;
  private readonly onProgress: (text: string) => void;
  /** Null with Apache Kafka. */
  private backups: Backups | null = null;
  private standby: StandbySite | null = null;

  constructor(scenarios: readonly Scenario[], minutes: number, seed: number, onProgress: (text: string) => void) {
    this.scenarios = scenarios.filter((scenario) => !isUpgrade(scenario));
    this.hasUpgrade = scenarios.some(isUpgrade);
    this.minutes = minutes;
    this.seed = seed;
    this.random = new SeededRandom(seed);
    this.onProgress = onProgress;
  }

  configuration(engine: EngineName): Configuration {
    const faults = this.scenarios.flatMap((scenario) => scenario.faults.map(({ name }) => name));
    return guideWithOverrides(engine, [this.name, ...faults], this.seed);
  }

  /** Each segment takes descriptors, so the topics that grow keep few. Compaction merges the closed ones. */
  topicConfigs(topic: string): Record<string, string> {
    const rolls = { "segment.ms": String(this.shareMs(CALM_SHARE)) };
    return topic === COMPACTED_TOPIC ? { ...compactedConfigs(topic), ...rolls } : {};
  }

  async prepare(bed: Testbed): Promise<void> {
    bed.load.sendsDrafts = true;
    for (const fault of new Set(this.scenarios.flatMap(({ faults }) => faults)))
      for (const id of [INTACT, DAMAGED]) await fault.prepare?.(bed, id);
    if (this.hasUpgrade) await ROLLING_UPGRADE.prepare?.(bed, SPARED);
    if (bed.setup.engine === "holdfast") this.backups = new Backups(bed);
  }

  async disturb(bed: Testbed): Promise<void> {
    const { figures, random } = this;
    const start = performance.now();
    const minute = (): number => (performance.now() - start) / 60_000;
    const expiring = new ExpiringTopic(bed, this.shareMs(RETENTION_SHARE));
    const runRound = async ({ name, faults }: Scenario): Promise<void> => {
      const last = this.samples.at(-1);
      const resources = last === undefined ? "" : `, ${last.residentMegabytes} MB, ${last.descriptors} descriptors`;
      this.onProgress(`[minute ${minute().toFixed(1)} of ${this.minutes}${resources}] ${name}`);
      const knownProblems = bed.problems.length;
      await expiring.write();
      await Promise.all([this.injectAndCalm(bed, faults), this.backups?.attempt()]);
      await this.standby?.killOne();
      figures.minutes = Math.floor(minute());
      figures.rounds++;
      figures.expiredRecords = await expiring.countExpired();
      this.measure(bed, minute());
      for (const problem of bed.problems.slice(knownProblems)) this.onProgress(`  ${problem}`);
    };
    if (this.hasUpgrade) await runRound({ name: ROLLING_UPGRADE.name, faults: [ROLLING_UPGRADE] });
    if (this.backups !== null)
      this.standby = new StandbySite(bed, random.fork(), Math.ceil(this.shareMs(BASE_SHARE) / 1000));
    await this.standby?.follow();
    const order = random.shuffle([...this.scenarios]);
    for (let round = 0; order.length > 0 && (round === 0 || minute() < this.minutes); round++)
      await runRound(order[round % order.length]);
    await bed.waitFor(async () => ((await expiring.countExpired()) > 0 ? [] : ["retention to delete records"]));
    await untilCompacted(bed);
    bed.problems.push(...findLeaks(this.samples));
  }

  async conclude(): Promise<void> {
    if (this.backups === null) return;
    await this.backups.restoreLast();
    Object.assign(this.figures, { backups: this.backups.made, interruptedBackups: this.backups.failed });
    this.figures.moments = (await this.standby?.promote()) ?? 0;
  }

  /** Runs a scenario, waits until all its signs have ended, and then requires that no alert fires. */
  private async injectAndCalm(bed: Testbed, faults: readonly Fault[]): Promise<void> {
    const { operator } = bed;
    const victims = faults.some(({ losesData }) => losesData)
      ? faults.map(({ losesData }) => (losesData ? DAMAGED : INTACT))
      : this.random.shuffle([INTACT, DAMAGED]);
    const later = await injectAndHeal(bed, faults, victims, this.random);
    await untilProgress(bed);
    for (const { signs, culprits } of operator === null ? [] : later) {
      // Damage is found only when it is read, and its alert must not fire in a later round.
      for (const id of culprits) await readLog(bed, id, "read_uncommitted");
      await operator?.untilNoticed(signs, culprits);
    }
    if (!leaveClusterHealthy(faults)) await operator?.beginCalm();
    await pause(this.shareMs(CALM_SHARE));
    operator?.checkSilence();
  }

  private measure(bed: Testbed, minute: number): void {
    if (process.platform !== "linux") return;
    const pids = BROKER_IDS.flatMap((id) => bed.broker(id).pid ?? []);
    this.samples.push(sampleProcess(pids[BROKER_IDS.indexOf(SPARED)], minute));
    const peak = Math.max(...pids.map(peakMegabytes));
    if (bed.setup.engine === "holdfast" && peak > Math.max(SOAK_MEMORY_MEGABYTES, this.figures.peakMegabytes))
      bed.problems.push(`A broker used ${peak} MB, although its limit is ${SOAK_MEMORY_MEGABYTES} MB.`);
    this.figures.peakMegabytes = Math.max(peak, this.figures.peakMegabytes);
  }

  private shareMs(share: number): number {
    return Math.ceil(this.minutes * 60_000 * share);
  }
}
