import type { MetadataImage } from "../core/metadata/image.ts";
import { MetadataFloors } from "../core/metadata/restored-metadata.ts";
import { BOOTSTRAP_FILE, encodeBootstrap } from "../core/server/bootstrap-file.ts";
import { adoptCopy } from "../core/storage/directories/previous-run.ts";
import type { PartitionChecker } from "./checkers/partition-checker.ts";
import { Violation } from "./checkers/violation.ts";
import { DATA_DIRECTORIES, METADATA_FOLDER } from "./data-directories.ts";
import type { Directory } from "./disk/directory.ts";
import { SIM_CODECS } from "./ports.ts";
import type { World } from "./world.ts";

/** Polling interval while waiting for the first metadata after a restore, in µs. */
const POLL_INTERVAL_US = 20_000;

/** The state of a simulated cluster and of its clients at one moment. */
interface WorldSnapshot {
  readonly image: MetadataImage;
  readonly disks: readonly Directory[];
  readonly partitions: ReadonlyMap<string, PartitionChecker>;
  readonly resetJudge: () => void;
}

/**
 * Resets a world to an earlier moment, as `cluster.restore` does. Checkers and clients restart with
 * the state that they had at that moment.
 */
export class Restorer {
  private readonly world: World;
  private readonly floors = new MetadataFloors();
  private snapshot: WorldSnapshot | null = null;

  constructor(world: World) {
    this.world = world;
  }

  /** Takes the snapshot, unless the cluster has no topics yet. */
  takeSnapshot(): void {
    const { checker, nodes, workload } = this.world;
    const image = checker.committed;
    if (image === null || !workload.isStarted) return;
    this.snapshot = {
      image,
      disks: nodes.map(({ disk }) => disk.copyFiles()),
      partitions: checker.copyPartitions(),
      resetJudge: this.world.judge.snapshot(),
    };
    this.world.note("SNAPSHOT taken");
  }

  restore(): void {
    const { world, floors, snapshot } = this;
    const newest = world.checker.committed;
    if (snapshot === null || newest === null) {
      world.workload.startOthers();
      return;
    }
    world.note("RESTORE: all nodes return to the snapshot");
    floors.raiseTo(newest);
    for (const node of world.nodes) world.stopNode(node, "restored", false);
    const now = world.nodes[0].disk.nowMs();
    const bootstrap = encodeBootstrap([...floors.restore(snapshot.image)], now, SIM_CODECS);
    world.nodes.forEach(({ disk, machine }, index) => {
      disk.replaceFiles(snapshot.disks[index]);
      disk.removeTree(METADATA_FOLDER);
      // A full disk is a fault of the nodes, and must not fail the restore itself.
      const { capacityBytes } = disk.behaviour;
      disk.behaviour.capacityBytes = Number.POSITIVE_INFINITY;
      const restorer = world.simulation.startProcess(machine, "restore");
      const port = disk.portFor(restorer);
      port.writeFileAtomicallySync(`${DATA_DIRECTORIES[0]}/${BOOTSTRAP_FILE}`, bootstrap);
      for (const path of DATA_DIRECTORIES) if (port.exists(path)) adoptCopy(port, path);
      disk.root.sync();
      world.simulation.killProcess(restorer, false);
      disk.behaviour.capacityBytes = capacityBytes;
    });
    snapshot.resetJudge();
    world.startAgain(snapshot.partitions);
    this.checkEpochs(newest);
    world.count("cluster restored");
  }

  /**
   * Checks the leader epochs in the first metadata image after the restore. Clients that stayed
   * connected ignore epochs lower than those in `before`.
   */
  private checkEpochs(before: MetadataImage): void {
    const { world } = this;
    const image = world.checker.committed;
    if (image === null || image.topics.byId.size === 0) {
      world.later(POLL_INTERVAL_US, () => this.checkEpochs(before));
      return;
    }
    for (const { id, name, partitions } of image.topics.byId.values()) {
      for (const { index, leaderEpoch } of partitions) {
        const earlier = before.topics.byId.get(id)?.partitions[index]?.leaderEpoch ?? -1;
        if (leaderEpoch > earlier) continue;
        throw new Violation(
          32,
          `a restore must raise the leader epoch of ${name}-${index}, but it was ${earlier} before and is ${leaderEpoch} after`,
        );
      }
    }
  }
}
