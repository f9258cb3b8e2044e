import { SimCluster } from "./cluster.ts";
import { ClientTraffic } from "./judge/client-traffic.ts";
import { Judge } from "./judge/judge.ts";
import { START_WALL_MS } from "./kernel/simulation.ts";
import { type Limits, USUAL_LIMITS } from "./limits.ts";
import { replicationOf, type Scenario } from "./scenario.ts";

/** The changes that operators have requested, which may take effect at any moment. */
interface RequestedChanges {
  /** The last change of each voter, if it has had no final response. */
  readonly voterChanges: Map<number, "add" | "remove">;
  /** The partitions whose last reassignment may give them fewer replicas than their replication factor. */
  readonly shrunkPartitions: Set<string>;
  /** Whether the cluster's default `min.insync.replicas` may ever have been lowered to 1. */
  hasMinimumOfOne: boolean;
  /** Whether the nodes' files or a request have ever asked for acknowledgements without fsync. */
  hasWriteAcks: boolean;
}

/** The cluster of a scenario. Checkers depend on this class, and `World` adds clients and faults. */
export abstract class ScenarioCluster extends SimCluster {
  readonly scenario: Scenario;
  readonly limits: Limits;
  /**
   * Number of occurrences of each kind of event. The summary of a batch of seeds prints these
   * counts, and the batch fails if a required event never occurred.
   */
  readonly counters = new Map<string, number>();
  readonly judge: Judge;
  readonly traffic: ClientTraffic;
  /** Whether every acknowledged record must be on disk, so that a power loss is no damage. */
  isDurable: boolean;
  readonly requested: RequestedChanges = {
    voterChanges: new Map(),
    shrunkPartitions: new Set(),
    hasMinimumOfOne: false,
    hasWriteAcks: false,
  };

  constructor(scenario: Scenario, verbose: boolean) {
    super({ ...scenario, clientCount: 2 }, verbose);
    this.scenario = scenario;
    this.limits = scenario.limits ?? USUAL_LIMITS;
    this.network.lateness.tcp = this.limits.tcp;
    this.network.lateness.healedUs = scenario.chaosToMs * 1000;
    this.isDurable = scenario.ackAfter === "fsync";
    this.requested.hasWriteAcks = !this.isDurable;
    const nowMs = (): number => START_WALL_MS + this.simulation.nowUs / 1000;
    this.judge = new Judge({
      nowMs,
      skips: () => this.skipped.skips,
      wasDamaged: (id) => this.nodes[id - 1].wasEverDamaged,
    });
    this.traffic = new ClientTraffic(this.judge, nowMs);
  }

  get replicationFactor(): number {
    return replicationOf(this.scenario).replicationFactor;
  }

  get isRestorePending(): boolean {
    return this.simulation.nowUs < (this.scenario.restore?.atMs ?? 0) * 1000;
  }

  /** Runs a client's step `ms` after that client's start. A client that has waited for a restore skips that time. */
  onClientTime(ms: number, body: () => void): void {
    const delayMs = ms - (this.scenario.restore?.atMs ?? 0);
    if (delayMs >= 0) this.later(delayMs * 1000, body);
  }

  count(name: string, times = 1): void {
    this.counters.set(name, (this.counters.get(name) ?? 0) + times);
  }
}
