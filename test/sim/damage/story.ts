import assert from "node:assert/strict";
import { crc32c } from "../../../src/core/base/crc32c.ts";
import { SeededRandom } from "../../../src/core/base/random.ts";
import { DATA_DIRECTORIES } from "../../../src/sim/data-directories.ts";
import { batchPlaces, DiskDamage } from "../../../src/sim/disk/damage.ts";
import type { Directory } from "../../../src/sim/disk/directory.ts";
import type { StoryCluster } from "../story/cluster.ts";
import {
  BAD_BATCH_EVERYWHERE,
  CLOCK_AHEAD,
  type DamageCase,
  mayBeUndetectable,
  ORDERS_OF_RESTART,
  type Order,
} from "./cases.ts";
import { awaitFullIsr, requestLeadership } from "./leadership.ts";
import { preparedCluster, type Setup } from "./prepared-cluster.ts";
import { Reader } from "./reader.ts";
import { countDestroyed, metadataEnd, storedBatches } from "./stored-batches.ts";
import type { StopKind, Supervisor } from "./supervisor.ts";
import { copyFiles, DAMAGE_KINDS, filesOf, LOGS, TARGETS, withAny } from "./targets.ts";
import { type Acknowledged, DATA_TOPICS, Writer } from "./writer.ts";

/** How long clients try to write while a majority runs. This is longer than a broker's session. */
const MAJORITY_WRITE_MS = 12_000;
const MINORITY_WRITE_MS = 1000;
const DAY_MS = 86_400_000;

export interface CaseResult {
  /** Description of the damage; null if the victim had no file that the damage would change. */
  readonly damage: string | null;
  /** What went wrong; null if nothing did. */
  readonly failure: string | null;
  transcript(): string;
}

/** Runs one case of the matrix. The same case always runs in the same way. */
export function runCase(damageCase: DamageCase, verbose = false): CaseResult {
  const story = new Story(damageCase, verbose);
  let failure: string | null = null;
  try {
    story.run();
  } catch (error) {
    failure = verbose ? `${(error as Error).stack}` : (error as Error).message;
  }
  return { damage: story.damage, failure, transcript: () => story.cluster.transcript(Number.MAX_SAFE_INTEGER) };
}

/** Writes to a cluster, stops its nodes, damages one, starts them again and reads everything. */
class Story {
  readonly cluster: StoryCluster;
  private readonly supervisor: Supervisor;
  damage: string | null = null;
  private readonly case: DamageCase;
  private readonly order: Order;
  private readonly random: SeededRandom;
  private readonly stopKind: StopKind;
  private readonly acknowledged: Acknowledged;
  private readonly writer: Writer;
  private readonly backups: readonly Directory[];
  /** The files with retained records that must outlive the damage. */
  private retained: readonly string[] = [];
  /** Node ids by the letters that `Order` uses. */
  private cast: Readonly<Record<string, number>> = {};

  constructor(damageCase: DamageCase, verbose: boolean) {
    const name = Buffer.from(damageCase.name);
    const seed = crc32c(name, 0, name.length);
    const random = new SeededRandom(seed).fork();
    const { stop, target, damage } = damageCase;
    const needs = TARGETS[target]?.needs;
    this.case = damageCase;
    this.order = ORDERS_OF_RESTART[damageCase.order];
    this.random = random;
    this.stopKind = stop === "running" ? random.pick(["clean", "kill"] as const) : stop;
    const setup: Setup = {
      syncs:
        (random.chance(0.25) && stop !== "reboot") || stop === "power-loss" || stop === "remount" || needs === "syncs",
      hasSnapshots: random.chance(0.4) || needs === "snapshots",
      hasTwoDirectories:
        random.chance(0.3) || needs === "two-directories" || `${target}/${damage}` === "directory/swap",
      hasCopies: needs === "copies",
    };
    const prepared = preparedCluster(setup, seed, verbose);
    this.supervisor = prepared.supervisor;
    this.cluster = this.supervisor.cluster;
    this.acknowledged = prepared.acknowledged;
    this.backups = prepared.disks;
    this.writer = new Writer(this.supervisor, this.acknowledged);
    this.cluster.note(`${damageCase.name} ${JSON.stringify(setup)}`);
  }

  run(): void {
    const { cluster, supervisor, writer, order } = this;
    for (const id of cluster.ids) supervisor.start(id);
    awaitFullIsr(supervisor);
    this.assignRoles();
    // A transaction stays open throughout, unless a wrong clock would make it time out.
    const endTransaction = this.case.damage === CLOCK_AHEAD ? null : writer.beginTransaction();
    const recent = [cluster.disk(this.cast.V).root.clone()];
    if (order.lags) supervisor.stop([this.cast.B], this.stopKind);
    if (this.stopKind === "remount") for (const id of cluster.ids) cluster.disk(id).writeBack();
    writer.writeEverything();
    recent.push(cluster.disk(this.cast.V).root.clone());
    this.tryToWrite();
    // In some cases, the checkpoints have time to catch up with the logs.
    cluster.run(this.random.pick([0, 0, 600, 5500]));

    if (this.case.stop === "running") {
      if (!this.applyDamage(recent)) return;
      writer.tryToWrite(MAJORITY_WRITE_MS);
      // A node keeps running if it finds files missing in its second directory.
      supervisor.restartsIfOffline = order.stops.length === 0 && this.case.damage !== "unusable";
    }
    for (const step of order.stops) {
      supervisor.stop(this.nodesOf(step), this.stopKind);
      this.tryToWrite();
    }
    if (this.case.stop !== "running" && !this.applyDamage(recent)) return;
    const { V, A, B } = this.cast;
    const isBehind = (id: number): boolean => metadataEnd(cluster.disk(id)) < metadataEnd(cluster.disk(A));
    const witnessed = mayBeUndetectable(this.case, () => isBehind(B)) ? storedBatches(cluster.disk(A)) : null;
    const isOnlyHolder = witnessed !== null && isBehind(V);
    for (const step of order.starts) {
      for (const id of this.nodesOf(step)) supervisor.start(id);
      this.tryToWrite();
    }

    const raft = cluster.running().includes(A) ? cluster.node(A).raft : null;
    const isOutvoted = this.refusesToJoin(A) || (isOnlyHolder && raft?.leaderId !== A);
    if (witnessed !== null && (this.case.order === "lag-healthy-last" || isOutvoted)) {
      const destroyed = countDestroyed(witnessed, storedBatches(cluster.disk(A)), {
        startOffset: raft?.log.logStartOffset ?? 0,
        highWatermark: raft?.standing.stored.highWatermark ?? Number.POSITIVE_INFINITY,
      });
      assert.equal(destroyed, 0, `node ${A} destroyed ${destroyed} batches when it returned`);
      return;
    }
    if (this.case.damage === "unusable") this.replaceDirectory();
    if (this.case.damage === CLOCK_AHEAD) cluster.run(5000);
    awaitFullIsr(supervisor);
    endTransaction?.(this.random.chance(0.5));
    // The victim is first, so that it has had the least time to repair itself.
    for (const id of this.nodesOf("VAB")) new Reader(supervisor, this.acknowledged, id).checkEverything();
    const erased = this.retained.filter((path) => cluster.disk(this.cast.V).find(path) === null);
    assert.deepEqual(erased, [], "retained records were erased");
    awaitFullIsr(supervisor);
  }

  private assignRoles(): void {
    const { cluster, supervisor, random } = this;
    const { role } = this.case;
    const controller = supervisor.eventually("a controller is active", () => {
      return cluster.running().find((id) => cluster.node(id).status.isActiveController) ?? null;
    });
    const V = role === "controller" ? controller : random.pick(cluster.ids.filter((id) => id !== controller));
    const [A, B] = random.shuffle(cluster.ids.filter((id) => id !== V));
    const leader = random.pick({ leader: [V], follower: [A, B], controller: [V, A] }[role]);
    this.cast = { V, A, B };
    cluster.note(`the victim is node ${V}, A is ${A}, B is ${B}; controller ${controller}, leader ${leader}`);
    supervisor.eventually(`node ${leader} leads`, () => requestLeadership(supervisor, leader, DATA_TOPICS) || null);
  }

  private nodesOf(letters: string): number[] {
    return [...letters].map((letter) => this.cast[letter]);
  }

  private tryToWrite(): void {
    const count = this.cluster.running().length;
    if (count > 0) this.writer.tryToWrite(count > 1 ? MAJORITY_WRITE_MS : MINORITY_WRITE_MS);
  }

  /** Returns whether anything was damaged. */
  private applyDamage(recent: readonly Directory[]): boolean {
    if (this.case.damage === BAD_BATCH_EVERYWHERE) this.damage = this.damageEveryReplica();
    else if (this.case.damage === CLOCK_AHEAD) this.damage = this.setClockAhead();
    else this.damage = this.damageVictim(recent);
    this.cluster.note(`DAMAGE: ${this.damage}`);
    return this.damage !== null;
  }

  private damageVictim(recent: readonly Directory[]): string | null {
    const { random } = this;
    const disk = this.cluster.disk(this.cast.V);
    const tools = { disk, random, damage: new DiskDamage(disk, random), backup: this.backups[this.cast.V - 1], recent };
    const paths = TARGETS[this.case.target].find(disk);
    const description = withAny(paths, random, (path) => DAMAGE_KINDS[this.case.damage].apply(path, tools));
    // A `-delete` folder without a description cannot be told from one that awaits its deletion.
    if (!this.case.name.startsWith("kept/remove/"))
      this.retained = copyFiles(disk).filter((path) => /\/copy-.*\d\.(log|kept)$/.test(path));
    return description === null ? null : `node ${this.cast.V}: ${description}`;
  }

  private setClockAhead(): string {
    this.cluster.disk(this.cast.V).machine.wallOffsetMs += 8 * DAY_MS;
    return `node ${this.cast.V}: set the clock ahead by eight days`;
  }

  /** The victim must run without its unusable directory. Then it gets an empty one. */
  private replaceDirectory(): void {
    const { cluster, supervisor, random } = this;
    const { V } = this.cast;
    supervisor.eventually(
      `node ${V} is ready`,
      () => (cluster.running().includes(V) && cluster.node(V).status.ready) || null,
    );
    supervisor.stop([V], "clean");
    new DiskDamage(cluster.disk(V), random).remove(DATA_DIRECTORIES[1]);
    supervisor.start(V);
  }

  private damageEveryReplica(): string {
    const { cluster, random } = this;
    const damagedOffsets = new Set<number>();
    // It is worst if each next leader's bad batch comes after that of the previous leader.
    const successors = [this.cast.V, ...cluster.ids.filter((id) => id !== this.cast.V)];
    const descriptions = (random.chance(0.5) ? successors : random.shuffle(successors)).map((id, third) => {
      const disk = cluster.disk(id);
      const batches = filesOf(disk, LOGS[this.case.target], ".log").flatMap((path) => {
        return batchPlaces(disk.requireFile(path).contents()).map((place) => ({ path, ...place }));
      });
      const { path, position, size, baseOffset } = random.pick(
        batches.filter(
          (batch, i) => Math.floor((3 * i) / batches.length) === third && !damagedOffsets.has(batch.baseOffset),
        ),
      );
      damagedOffsets.add(baseOffset);
      const description = new DiskDamage(disk, random).flip(path, position + random.below(size));
      return `node ${id}: ${description} (the batch at offset ${baseOffset} and byte ${position})`;
    });
    return descriptions.join("; ");
  }

  private refusesToJoin(id: number): boolean {
    return this.supervisor.exits.get(id)?.includes("holdfast recover") ?? false;
  }
}
