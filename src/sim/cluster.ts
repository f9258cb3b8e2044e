import { SeededRandom } from "../core/base/random.ts";
import { SkippedTime } from "../core/base/skipped-time.ts";
import { SimDisk } from "./disk/sim-disk.ts";
import { Machine } from "./kernel/machine.ts";
import type { SimProcess } from "./kernel/process.ts";
import { Simulation, WorldEvent } from "./kernel/simulation.ts";
import { LogRing } from "./log-ring.ts";
import { type NetworkBehaviour, SimNetwork } from "./network/sim-network.ts";
import type { DiskPlan } from "./scenario.ts";
import { type Program, SimNode } from "./sim-node.ts";

/** The hardware of a simulated cluster. */
export interface ClusterPlan {
  readonly seed: number;
  readonly nodeCount: number;
  /** Number of client machines, which have no disk. */
  readonly clientCount: number;
  readonly network: NetworkBehaviour;
  readonly disk: DiskPlan;
  /** Whether all clocks agree. Otherwise each drifts, and is wrong by up to 300 ms. */
  readonly hasExactClocks?: boolean;
  /** Number of log lines to keep, unless the run is verbose. */
  readonly logLines?: number;
}

/**
 * The simulated machines, disks and network of a cluster, all driven by one seed. Callers decide
 * when nodes start, stop, lose power or lose their disk.
 */
export abstract class SimCluster {
  readonly simulation: Simulation;
  readonly network: SimNetwork;
  readonly machines: Machine[] = [];
  readonly nodes: SimNode[] = [];
  readonly clientMachines: Machine[] = [];
  readonly ring: LogRing;
  /** Time that was skipped on the clocks of all nodes. */
  readonly skipped = new SkippedTime();
  /** Program that runs on each node. */
  abstract readonly program: Program;
  private readonly stopWatchers = new Map<SimNode, (() => void)[]>();

  constructor(plan: ClusterPlan, verbose: boolean) {
    this.simulation = new Simulation(plan.seed);
    this.network = new SimNetwork(this.simulation, plan.network);
    this.ring = new LogRing(this.simulation, verbose ? 50_000 : (plan.logLines ?? 400), verbose);
    const random = plan.hasExactClocks === true ? null : new SeededRandom(plan.seed + 7).fork();
    for (let i = 0; i < plan.nodeCount; i++) {
      const machine = this.addMachine(`node-${i + 1}`, `10.0.0.${i + 1}`, random);
      const disk = new SimDisk(this.simulation, machine, {
        ...plan.disk,
        capacityBytes: Number.MAX_SAFE_INTEGER,
        failOneOf: 0,
        frozenUntilUs: 0,
      });
      this.network.lateness.nodes.add(machine);
      machine.skipped = this.skipped;
      this.nodes.push(new SimNode(i, machine, disk));
    }
    for (let i = 0; i < plan.clientCount; i++)
      this.clientMachines.push(this.addMachine(`client-${i + 1}`, `10.0.1.${i + 1}`, random));
  }

  addMachine(name: string, address: string, random: SeededRandom | null): Machine {
    const rate = random === null ? 1 : 1 + (random.below(401) - 200) / 1_000_000;
    const machine = new Machine(name, address, this.machines.length, rate, random?.between(-300, 300) ?? 0);
    this.machines.push(machine);
    this.network.addMachine(machine);
    return machine;
  }

  /** Starts all nodes for the first time, with empty disks. */
  startAll(): void {
    for (const node of this.nodes) {
      this.program.format(node);
      this.startNode(node);
    }
  }

  startNode(node: SimNode): void {
    if (node.process !== null || node.isDead) return;
    if (!node.machine.powered) {
      node.machine.powered = true;
      this.network.onPoweredUp(node.machine);
    }
    node.starts++;
    node.restartTicket++;
    const process = this.simulation.startProcess(node.machine, node.machine.name);
    node.process = process;
    this.note(`start node ${node.id}`);
    this.onStarting(node);
    this.simulation.runAs(process, () => {
      node.program = this.program.start(node);
      this.onStarted(node);
    });
  }

  /** Kills the node's process. If `powerLost` is true, the disk also loses unsynced data; see `SimDisk.losePower`. */
  stopNode(node: SimNode, reason: string, powerLost: boolean, reboots = true): void {
    const process = node.process;
    node.stopReason = reason;
    if (process !== null) {
      this.simulation.killProcess(process, powerLost);
      node.process = null;
      node.program = null;
    }
    if (powerLost) {
      node.machine.powered = false;
      node.disk.losePower(reboots);
      node.hasLostPower = true;
    }
    this.note(`node ${node.id} is down: ${reason}`);
    this.onStopped(node, powerLost);
    const watchers = this.stopWatchers.get(node);
    this.stopWatchers.delete(node);
    for (const watcher of watchers ?? []) watcher();
  }

  /** Kills the node's process and wipes its disk. `joins` is as in `Program.format`. */
  wipeNode(node: SimNode, reason: string, joins = false): void {
    this.stopNode(node, reason, false);
    node.disk.wipe();
    this.onWiped(node);
    this.program.format(node, joins);
  }

  /** Called when a node's program has exited on its own, after a shutdown or a fatal error. */
  onProgramStopped(node: SimNode, process: SimProcess, reason: string, clean: boolean): void {
    // Wait for the end of the current turn, so that no handler is interrupted.
    this.later(1, () => {
      if (node.process !== process) return;
      const watched = this.stopWatchers.has(node);
      this.stopNode(node, reason, false);
      this.onStoppedOnItsOwn(node, clean, watched);
    });
  }

  onceStopped(node: SimNode, watcher: () => void): void {
    const watchers = this.stopWatchers.get(node) ?? [];
    watchers.push(watcher);
    this.stopWatchers.set(node, watchers);
  }

  later(delayUs: number, body: () => void): void {
    this.simulation.schedule(new WorldEvent(body), delayUs);
  }

  note(text: string): void {
    this.ring.add("world", "note", text, null);
  }

  /** Called after the node's process is created and before its program starts. */
  protected onStarting(_node: SimNode): void {}

  /** Called after the node's program has started, still in the first turn of its process. */
  protected onStarted(_node: SimNode): void {}

  protected onStopped(_node: SimNode, _powerLost: boolean): void {}

  protected onWiped(_node: SimNode): void {}

  /**
   * Called after `onStopped` if the node's program exited on its own. `watched` means that a
   * watcher added by `onceStopped` was notified.
   */
  protected onStoppedOnItsOwn(_node: SimNode, _clean: boolean, _watched: boolean): void {}
}
