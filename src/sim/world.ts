import type { ClusterChecker } from "./checkers/cluster-checker.ts";
import type { PartitionChecker } from "./checkers/partition-checker.ts";
import { Violation } from "./checkers/violation.ts";
import { FaultInjector } from "./faults.ts";
import { InjectedError } from "./injected-errors.ts";
import type { SimEvent } from "./kernel/event-queue.ts";
import type { SimProcess } from "./kernel/process.ts";
import type { SimulationObserver } from "./kernel/simulation.ts";
import { USUAL_LIMITS } from "./limits.ts";
import { watchFirstVoter } from "./promise/first-voter.ts";
import type { Recorder } from "./recorder.ts";
import { Restorer } from "./restore.ts";
import type { Scenario } from "./scenario.ts";
import { ScenarioCluster } from "./scenario-cluster.ts";
import { describeScenario } from "./scenario-text.ts";
import type { Program, SimNode } from "./sim-node.ts";
import type { EarlierClients, Workload } from "./workload/workload.ts";

/** Longest time by which a run is extended for the clients' backlog, in ms. */
const MAX_DRAIN_MS = 30_000;

/**
 * The replaceable components of a `World`. `productionParts` returns the ones for the production
 * broker.
 */
export interface WorldParts {
  readonly program: (world: World) => Program;
  readonly checker: (world: World) => ClusterChecker;
  /**
   * Creates the clients. After a restore, `earlier` is the client state from before the restore.
   */
  readonly workload: (world: World, earlier?: EarlierClients) => Workload;
  readonly recorder?: Recorder;
}

/** A simulated cluster with its clients, faults and checkers, all driven by one seed. */
export class World extends ScenarioCluster implements SimulationObserver {
  readonly faults: FaultInjector;
  readonly program: Program;
  /** The invariant checker. Like `workload`, it is replaced when the cluster is restored. */
  checker: ClusterChecker;
  workload: Workload;
  violation: Violation | null = null;
  private readonly recorder: Recorder | null;
  private readonly parts: WorldParts;

  constructor(scenario: Scenario, parts: WorldParts, verbose: boolean) {
    super(scenario, verbose);
    this.recorder = parts.recorder ?? null;
    this.parts = parts;
    this.simulation.observer = this;
    this.faults = new FaultInjector(this);
    this.program = parts.program(this);
    this.checker = parts.checker(this);
    this.workload = parts.workload(this);
  }

  /** Runs the whole scenario. Returns the first violation, or null if there was none. */
  run(): Violation | null {
    const { scenario, simulation } = this;
    try {
      for (const line of describeScenario(scenario)) this.note(line);
      this.startAll();
      this.workload.start();
      scenario.faults.forEach((fault, place) => {
        this.faults.schedule(fault, place);
      });
      this.later(scenario.chaosToMs * 1000, () => {
        this.note("HEAL: all links, disks and nodes work");
        this.faults.heal();
      });
      if (scenario.restore !== undefined) {
        const restorer = new Restorer(this);
        this.later(scenario.restore.takenAtMs * 1000, () => restorer.takeSnapshot());
        this.later(scenario.restore.atMs * 1000, () => restorer.restore());
      }
      this.checker.start();
      simulation.runUntil(scenario.endMs * 1000);
      for (let ms = 1; ms <= MAX_DRAIN_MS && this.workload.isDraining; ms++)
        simulation.runUntil((scenario.endMs + ms) * 1000);
      this.workload.finish();
      this.checker.finish();
    } catch (error) {
      this.violation ??= asViolation(error);
      this.noteUnhealthyPartitions();
      this.note(`VIOLATION of invariant ${this.violation.invariant}: ${this.violation.message}`);
    } finally {
      this.checker.stop();
    }
    return this.violation;
  }

  private noteUnhealthyPartitions(): void {
    for (const { id, name, partitions } of this.checker.committed?.topics.byId.values() ?? []) {
      for (const { index, leader, replicas, isr, elr, lastKnownElr } of partitions) {
        if (isr.length === replicas.length) continue;
        const ends = replicas.map((node) => `${node}:${this.checker.checkerOf(id, name, index).shadow(node).end}`);
        this.note(
          `${name}-${index}: leader ${leader}, ISR [${isr}], ELR [${elr}], last ELR [${lastKnownElr}], ends ${ends}`,
        );
      }
    }
  }

  /**
   * Starts all nodes on restored disks, with new checkers and clients. `partitions` holds
   * the checkers' state at the time of the snapshot.
   */
  startAgain(partitions: ReadonlyMap<string, PartitionChecker>): void {
    const { parts, workload } = this;
    this.checker.stop();
    workload.end();
    this.checker = parts.checker(this);
    this.checker.restorePartitions(partitions);
    this.workload = parts.workload(this, { workload });
    this.checker.start();
    for (const node of this.nodes) this.startNode(node);
    this.workload.start();
  }

  protected override onStarting(node: SimNode): void {
    this.checker.onStarting(node);
    node.wasCalledByLeader = false;
    watchFirstVoter(this, node, () => this.faults.crash(node, 0, "heard from no other controller"));
  }

  protected override onStarted(node: SimNode): void {
    this.checker.onStarted(node);
    this.recorder?.onStarted(this.simulation.nowUs, node);
  }

  protected override onStopped(node: SimNode, powerLost: boolean): void {
    this.recorder?.onStopped(this.simulation.nowUs, node, node.stopReason);
    this.checker.onStopped(node, powerLost);
  }

  protected override onWiped(node: SimNode): void {
    this.checker.onWiped(node);
  }

  /**
   * Restarts the node after a while, as an operator would, unless a watcher from `onceStopped`
   * handles the restart.
   */
  protected override onStoppedOnItsOwn(node: SimNode, clean: boolean, watched: boolean): void {
    this.count(clean ? "clean shutdown" : "node stopped itself");
    if (watched) return;
    const ticket = ++node.restartTicket;
    const { restartMs } = this.simulation.nowUs < this.scenario.chaosToMs * 1000 ? this.limits : USUAL_LIMITS;
    this.later(restartMs * 1000, () => {
      if (node.restartTicket === ticket && !node.running) this.startNode(node);
    });
  }

  controllerNode(): SimNode | null {
    return this.checker.controllerNode();
  }

  leaderNode(choice: number): SimNode | null {
    return this.checker.leaderNode(choice);
  }

  followerNode(choice: number): SimNode | null {
    return this.checker.followerNode(choice);
  }

  afterEvent(event: SimEvent): void {
    this.checker.afterEvent(event);
  }

  /** Ends a node's process in the middle of its turn, and restarts it later. */
  protected crash(process: SimProcess, reason: string): void {
    const node = this.nodes[process.machine.index];
    const ticket = node.restartTicket;
    this.stopNode(node, reason, false);
    this.onStoppedOnItsOwn(node, false, node.restartTicket !== ticket);
  }

  onThrown(process: SimProcess, error: unknown): void {
    if (error instanceof Violation) throw error;
    if (error instanceof InjectedError) {
      this.count("injected error stopped its node");
      this.crash(process, error.message);
      return;
    }
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
    throw new Violation(0, `${process.name} threw: ${text}`);
  }
}

function asViolation(error: unknown): Violation {
  if (error instanceof Violation) return error;
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
  return new Violation(0, `thrown outside of a turn: ${text}`);
}
