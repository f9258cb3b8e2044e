import type { SeededRandom } from "../core/base/random.ts";
import { CLEAN_SHUTDOWN } from "../core/storage/directories/previous-run.ts";
import { INVENTORY_FILE } from "../core/storage/inventory/inventory.ts";
import type { CheckedCluster } from "./checkers/cluster-checker.ts";
import { DATA_DIRECTORIES, METADATA_FOLDER } from "./data-directories.ts";
import { DiskDamage } from "./disk/damage.ts";
import type { Directory } from "./disk/directory.ts";
import { mayDamage } from "./promise/fault-model.ts";
import { type Damage, type DamageLimits, damageAtRandom, flipInSegment } from "./random-damage.ts";
import type { Fault } from "./scenario.ts";
import { backupAgeMs } from "./scenario-damage.ts";
import type { SimNode } from "./sim-node.ts";

/** Time between the backups of a cluster that has one voter, in µs. */
const FIRST_BACKUP_US = 100_000;

interface Backup {
  readonly disks: readonly Directory[];
  /** Changes whenever the voters do. */
  readonly voters: number;
}

/** Damages the disks of a world's nodes, within the fault model: one node at a time. */
export class DamageInjector {
  private readonly world: CheckedCluster;
  /** An older state of the cluster, for each fault that may need one. */
  private readonly backups = new Map<Fault, Backup>();
  /** The last state in which the first controller was the only voter. */
  private firstBackup: Backup | null = null;
  /** Nodes whose inventory a fault has ever damaged. */
  private readonly lostInventories = new Set<SimNode>();
  /** Nodes that may still have a flipped leader epoch in a partition's log. */
  private readonly flippedEpochs = new Set<SimNode>();

  constructor(world: CheckedCluster) {
    this.world = world;
  }

  /** Schedules the backup that a fault needs. No disk returns to the time before a restore. */
  prepare(fault: Fault): void {
    const { world } = this;
    if (fault.kind === "first-copy") world.later(FIRST_BACKUP_US, () => this.backUpWhileAlone());
    if (!fault.kind.startsWith("damage-") && fault.kind !== "old-copy") return;
    const earliestMs = (world.scenario.restore?.atMs ?? 0) + 1000;
    world.later(Math.max(earliestMs, fault.atMs - backupAgeMs(fault)) * 1000, () => {
      this.backups.set(fault, this.backUp());
    });
  }

  private backUp(): Backup {
    const { nodes, checker } = this.world;
    return { disks: nodes.map(({ disk }) => disk.root.clone()), voters: checker.metadata.voters.changeCount };
  }

  private backUpWhileAlone(): void {
    if (this.world.checker.metadata.currentVoters.some((voters) => voters.length > 1)) return;
    this.firstBackup = this.backUp();
    this.world.later(FIRST_BACKUP_US, () => this.backUpWhileAlone());
  }

  /** Returns whether the node may lose data. */
  isAllowed(node: SimNode): boolean {
    return mayDamage(this.world, node);
  }

  /** Records that the node may lose any of its data. */
  mark(node: SimNode): void {
    node.damaged = true;
    node.wasEverDamaged = true;
    this.world.checker.onDamaged(node);
  }

  /** Damages a random file or folder. Returns whether anything changed. */
  damageFiles(fault: Fault, node: SimNode, random: SeededRandom): boolean {
    const backup = this.backups.get(fault);
    if (backup === undefined || !this.isAllowed(node)) return false;
    const before = new Map(node.disk.filesBelow("/"));
    const damage = damageAtRandom(
      node.disk,
      backup.disks[node.index],
      random,
      this.limitsOf(node, backup),
      fault.damage,
    );
    for (const [path] of node.disk.filesBelow("/")) if (node.running && !before.has(path)) node.revivedFiles.add(path);
    return this.record(node, damage);
  }

  /** Replaces all files of a stopped node with a copy of older ones. */
  restoreCopy(fault: Fault, node: SimNode): void {
    const backup = fault.kind === "first-copy" ? this.firstBackup : this.backups.get(fault);
    if (!backup || !this.isAllowed(node)) return;
    node.disk.replaceFiles(backup.disks[node.index]);
    const when = fault.kind === "first-copy" ? "from when the quorum had one voter" : "of its disk";
    this.record(node, { description: `got an old copy ${when}`, paths: DATA_DIRECTORIES });
    this.world.count(`old copy ${when}`);
  }

  /** Moves a stopped node to a new disk, which is empty or a copy. Returns a function that puts the old disk back. */
  replaceDisk(node: SimNode, isCopy: boolean, random: SeededRandom): () => void {
    const { disk } = node;
    const old = disk.root.clone();
    this.mark(node);
    if (isCopy) {
      disk.replaceFiles(disk.copyFiles());
      this.record(node, { description: "copied to a new disk", paths: DATA_DIRECTORIES });
    } else this.world.wipeNode(node, "got an empty disk");
    return () => {
      if (!this.isAllowed(node)) return;
      const damage = new DiskDamage(disk, random);
      for (const path of DATA_DIRECTORIES) damage.rollBack(path, old);
      this.record(node, { description: "the old disk is back", paths: DATA_DIRECTORIES });
      this.world.count("old disk returned");
    };
  }

  /** Flips a bit in a segment. Returns whether anything changed. */
  rot(node: SimNode, random: SeededRandom): boolean {
    return this.isAllowed(node) && this.record(node, flipInSegment(node.disk, random, this.limitsOf(node)));
  }

  /** Only the inventory vouches for the leader epochs of a partition's batches, so a node never loses both. */
  private limitsOf(node: SimNode, backup?: Backup): DamageLimits {
    if (!node.damaged) this.flippedEpochs.delete(node);
    return {
      mayChange: (path) => !(isInventory(path) && this.flippedEpochs.has(node)),
      mayRollBack: (path) => this.mayRollBack(node, path, backup),
      admitEpochFlip: (path) => {
        if (path.startsWith(METADATA_FOLDER)) return true;
        if (this.lostInventories.has(node)) return false;
        this.flippedEpochs.add(node);
        return true;
      },
    };
  }

  /**
   * No design can detect that a voter's whole directory went back to a state that it really had. It
   * could then form a quorum with a voter that lacks the newer metadata. So this rollback, or a
   * second fault that may add up to it, is only allowed if both other voters have everything, and if
   * the voters are still the same.
   */
  private mayRollBack(node: SimNode, path: string, backup?: Backup): boolean {
    const { checker } = this.world;
    if (path !== DATA_DIRECTORIES[0] && !node.damaged) return true;
    return backup?.voters === checker.metadata.voters.changeCount && checker.otherVotersHaveEverything(node);
  }

  private record(node: SimNode, damage: Damage | null): boolean {
    if (damage === null) return false;
    const { world } = this;
    world.note(`DAMAGE on ${node.running ? "running" : "stopped"} node ${node.id}: ${damage.description}`);
    world.count(node.running ? "files damaged while running" : "files damaged while stopped");
    if (damage.paths.some(isInventory)) this.lostInventories.add(node);
    const isWhole = damage.paths.some((path) => DATA_DIRECTORIES.includes(path));
    node.wasRolledBack =
      (node.damaged && node.wasRolledBack) || (isWhole && damage.description.startsWith("rolled back"));
    node.damaged = true;
    node.wasEverDamaged = true;
    world.checker.onFilesDamaged(node, damage.paths);
    return true;
  }
}

/** The inventory of a stopped node counts only together with its clean shutdown marker. */
function isInventory(path: string): boolean {
  return [INVENTORY_FILE, CLEAN_SHUTDOWN].some((name) => path.endsWith(`/${name}`));
}
