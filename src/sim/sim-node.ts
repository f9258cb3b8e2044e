import type { SimDisk } from "./disk/sim-disk.ts";
import type { Machine } from "./kernel/machine.ts";
import type { SimProcess } from "./kernel/process.ts";

/**
 * The program on a node: the production broker (see `broker.ts`), or a small substitute in the
 * simulator's own tests.
 */
export interface Program {
  /**
   * Prepares an empty disk, like `holdfast format`. Called before the first start and after a wipe. With `joins`, even
   * the first controller of a dynamic quorum gets no initial voters.
   */
  format(node: SimNode, joins?: boolean): void;
  /** Starts the program. Called within a turn of `node.process`. */
  start(node: SimNode): RunningProgram;
}

export interface RunningProgram {
  /**
   * Requests a controlled shutdown. `SimCluster.onProgramStopped` is called when the shutdown is
   * complete.
   */
  shutdown(): void;
  /**
   * Does all work that is due according to the wall clock. Returns a description of the unfinished
   * work, or null if there is none. See `runDueChecks` in test-hooks.ts.
   */
  runDueChecks?(): string | null;
  /** Returns whether a log directory has failed. It stays offline until the node restarts. */
  hasOfflineDirectory?(): boolean;
}

/**
 * A simulated node: a permanent machine with its disk, and the process and program that currently
 * run on it.
 */
export class SimNode {
  /** Index of the node, starting at 0. Its broker id is one higher. */
  readonly index: number;
  readonly id: number;
  readonly machine: Machine;
  readonly disk: SimDisk;
  process: SimProcess | null = null;
  program: RunningProgram | null = null;
  /** Reason why the node last stopped. */
  stopReason = "not started";
  /**
   * Whether the node lost data that it may have acknowledged, and has not caught up on all
   * partitions since then.
   */
  damaged = false;
  /** Whether a fault has ever been allowed to destroy data of the node. */
  wasEverDamaged = false;
  /** Whether the latest damage rolled back a whole log directory, which the node cannot notice. */
  wasRolledBack = false;
  /** Paths at which a fault has put a file while the node ran, and had none there. */
  readonly revivedFiles = new Set<string>();
  /** Whether the node has ever lost power, and may have lost unsynced data. */
  hasLostPower = false;
  /** Properties in which this node differs from the others, from its next start on. */
  ownProperties: Readonly<Record<string, string>> = {};
  /** Whether a leader of the quorum has announced itself to the node's current process. */
  wasCalledByLeader = false;
  /** Whether an operator has added the other controllers to the node's bootstrap servers. */
  knowsAllControllers = false;
  /** Whether the node stays down for ever. */
  isDead = false;
  starts = 0;
  /**
   * Incremented whenever the node starts or a restart is scheduled, which cancels any restart
   * scheduled earlier.
   */
  restartTicket = 0;

  constructor(index: number, machine: Machine, disk: SimDisk) {
    this.index = index;
    this.id = index + 1;
    this.machine = machine;
    this.disk = disk;
  }

  get running(): boolean {
    return this.process !== null;
  }
}
