import { randomUUID } from "node:crypto";
import { mkdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { EngineName } from "../../src/cluster/engine.ts";
import { SeededRandom } from "../../src/core/base/random.ts";
import { compactedConfigs, untilCompacted } from "../compaction.ts";
import { type Experiment, guideWithOverrides } from "../experiment.ts";
import { ledBy, spreadLeaders, untilInSync } from "../replicas.ts";
import { INJECTOR, untilProgress, untilWrites } from "../round.ts";
import { BROKER_IDS, type Configuration, type Testbed } from "../testbed.ts";
import { type FileSystem, Volume } from "./volume.ts";

/** Longest time between a write-back and the cut, and between the starts of two brokers, in ms. */
const MAX_DELAY_MS = 800;

interface Cut {
  /** Which volumes fail, and whether the brokers of the intact ones are killed. */
  readonly reach: "one" | "one and kill" | "all";
  readonly isReboot: boolean;
}

const CUTS: readonly Cut[] = (["one", "one and kill", "all"] as const).flatMap((reach) =>
  [false, true].map((isReboot) => ({ reach, isReboot })),
);

/** Cuts the volumes of one cluster again and again. Every six rounds have each kind of cut once. */
export class VolumeRounds implements Experiment {
  readonly name: string;
  readonly isControl = false;
  readonly isWatched = false;
  private readonly volumes: Volume[] = [];
  private readonly fileSystem: FileSystem;
  private readonly rounds: number;
  private readonly seed: number;
  private readonly random: SeededRandom;
  private readonly onProgress: (text: string) => void;

  constructor(fileSystem: FileSystem, rounds: number, seed: number, onProgress: (text: string) => void) {
    this.name = `volumes-${fileSystem}`;
    this.fileSystem = fileSystem;
    this.rounds = rounds;
    this.seed = seed;
    this.random = new SeededRandom(seed);
    this.onProgress = onProgress;
  }

  configuration(engine: EngineName): Configuration {
    return guideWithOverrides(engine, ["volumes"], this.seed);
  }

  /** A roll syncs, so the segments are large enough to leave most writes to the journal. */
  topicConfigs(topic: string): Record<string, string> {
    return { "internal.segment.bytes": "16384", ...compactedConfigs(topic) };
  }

  async prepare(bed: Testbed): Promise<void> {
    bed.load.sendsDrafts = true;
    for (const id of BROKER_IDS) {
      const volume = new Volume(this.fileSystem);
      this.volumes.push(volume);
      bed.cleanUps.push(volume.remove);
      const { plan, environment } = bed.broker(id);
      mkdirSync(join(volume.path, "data"));
      await volume.writeBack();
      rmSync(plan.dataDir, { recursive: true, force: true });
      symlinkSync(join(volume.path, "data"), plan.dataDir);
      environment.PROOF_BOOT_ID = randomUUID();
      environment.NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ""} --import ${new URL("boot-id.ts", import.meta.url)}`;
    }
  }

  async disturb(bed: Testbed): Promise<void> {
    const cuts = [...CUTS];
    for (let round = 0; round < this.rounds && bed.problems.length === 0; round++) {
      if (round % cuts.length === 0) this.random.shuffle(cuts);
      const cut = cuts[round % cuts.length];
      const victim = this.random.pick(BROKER_IDS);
      const text = describeCut(cut, victim);
      this.onProgress(`[round ${round + 1} of ${this.rounds}] ${text}`);
      await spreadLeaders(bed);
      await untilWrites(bed);
      bed.load.record(INJECTOR, { type: "note", text });
      await this.cutAndRestart(bed, cut, victim);
      await untilInSync(bed);
    }
    await untilProgress(bed);
    await untilCompacted(bed);
  }

  private async cutAndRestart(bed: Testbed, { reach, isReboot }: Cut, victim: number): Promise<void> {
    const { random } = this;
    const failing = reach === "all" ? BROKER_IDS : [victim];
    const stopping = reach === "one" ? [victim] : ledBy(victim);
    const volumes = failing.map((id) => this.volumes[id - 1]);
    const kill = (): Promise<unknown> => Promise.all(stopping.map((id) => bed.broker(id).kill()));
    if (random.below(4) > 0) await Promise.all(volumes.map((volume) => volume.writeBack()));
    await pause(random.below(MAX_DELAY_MS));

    for (const id of failing) bed.mayExit.add(id);
    // Brokers that die first cannot tell each other about the failure.
    if (random.below(2) === 0) await kill();
    await Promise.all(volumes.map((volume) => volume.cut()));
    if (reach === "one") await untilWrites(bed);
    await kill();
    bed.mayExit.clear();

    for (const volume of volumes) await volume.remount();
    if (isReboot) for (const id of failing) bed.broker(id).environment.PROOF_BOOT_ID = randomUUID();
    // The victim starts first, which gives it the best chance to lead with what it has left.
    for (const id of stopping) {
      await bed.broker(id).start();
      await pause(random.below(MAX_DELAY_MS));
    }
  }
}

function describeCut({ reach, isReboot }: Cut, victim: number): string {
  const volumes = reach === "all" ? "all volumes" : `the volume of broker ${victim}`;
  return `cut ${volumes} ${isReboot ? "with" : "without"} a reboot${reach === "one and kill" ? ", and killed the others" : ""}`;
}
