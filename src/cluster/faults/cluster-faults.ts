import type { RequestFault } from "../../core/server/front/request-faults.ts";
import { type FaultState, NO_FAULTS } from "../../runtime/faults/fault-state.ts";
import type { DiskDelay } from "../../runtime/faults/faultable-disk.ts";
import type { BrokerPlan } from "../plan.ts";

/**
 * A network, disk or request fault in a cluster. Process faults, such as a crash, are not included.
 */
export type ClusterFault =
  | {
      readonly kind: "partition";
      readonly a: readonly number[];
      readonly b: readonly number[];
      /** Whether only data from `a` to `b` is lost. */
      readonly oneWay: boolean;
    }
  | { readonly kind: "slow-disk"; readonly broker: number; readonly msPerWrite: number }
  | { readonly kind: "disk-delay"; readonly broker: number; readonly delay: DiskDelay }
  | {
      readonly kind: "requests";
      /** Id of the broker; null for all brokers. */
      readonly broker: number | null;
      readonly fault: Omit<RequestFault, "id">;
    };

/** A broker with the ports on which it accepts connections. */
type FaultTarget = Pick<BrokerPlan, "id" | "port" | "controllerPort">;

/** Tracks the active faults of a cluster, and derives the fault state of each broker from them. */
export class ClusterFaults {
  private readonly brokers: readonly FaultTarget[];
  private readonly apply: (broker: number, state: FaultState) => Promise<void>;
  private readonly active = new Map<number, ClusterFault>();
  private lastId = 0;
  private isSuspended = false;

  /**
   * `apply` sends a broker its complete fault state. A stopped broker receives the state when it
   * starts.
   */
  constructor(brokers: readonly FaultTarget[], apply: (broker: number, state: FaultState) => Promise<void>) {
    this.brokers = brokers;
    this.apply = apply;
  }

  /** Adds a fault. Once the fault is in effect, resolves to a function that heals it. */
  async add(fault: ClusterFault): Promise<() => Promise<void>> {
    const id = ++this.lastId;
    this.active.set(id, fault);
    try {
      await this.applyAll(affectedBrokers(fault));
    } catch (error) {
      this.active.delete(id);
      throw error;
    }
    return async () => {
      if (this.active.delete(id)) await this.applyAll(affectedBrokers(fault));
    };
  }

  /** Heals all faults that affect `broker`, or all faults in the cluster if `broker` is null. */
  async heal(broker: number | null): Promise<void> {
    for (const [id, fault] of [...this.active]) {
      const brokers = affectedBrokers(fault);
      if (broker === null || brokers === null || brokers.includes(broker)) this.active.delete(id);
    }
    await this.applyAll(null);
  }

  /** Runs `work` without any faults. Afterwards, the faults that were not healed take effect again. */
  async suspendDuring(work: () => Promise<void>): Promise<void> {
    this.isSuspended = true;
    try {
      await this.applyAll(null);
      await work();
    } finally {
      this.isSuspended = false;
      await this.applyAll(null);
    }
  }

  /** Returns whether a network partition lies between two brokers, in at least one direction. */
  separates(first: number, second: number): boolean {
    return [...this.active.values()].some((fault) => {
      if (fault.kind !== "partition") return false;
      const { a, b } = fault;
      return (a.includes(first) && b.includes(second)) || (a.includes(second) && b.includes(first));
    });
  }

  stateOf(broker: number): FaultState {
    if (this.active.size === 0 || this.isSuspended) return NO_FAULTS;
    const cuts: { ports: readonly number[]; out: boolean; in: boolean }[] = [];
    const requests: RequestFault[] = [];
    const diskDelays: DiskDelay[] = [];
    let msPerWrite = 0;
    for (const [id, fault] of this.active) {
      if (fault.kind === "slow-disk") msPerWrite += fault.broker === broker ? fault.msPerWrite : 0;
      else if (fault.kind === "disk-delay") {
        if (fault.broker === broker) diskDelays.push(fault.delay);
      } else if (fault.kind === "requests") {
        if (fault.broker === null || fault.broker === broker) requests.push({ ...fault.fault, id });
      } else {
        const isA = fault.a.includes(broker);
        if (!isA && !fault.b.includes(broker)) continue;
        const others = isA ? fault.b : fault.a;
        const ports = this.brokers
          .filter(({ id }) => others.includes(id))
          .flatMap(({ port, controllerPort }) => [port, controllerPort]);
        cuts.push({ ports, out: isA || !fault.oneWay, in: !isA || !fault.oneWay });
      }
    }
    return { cuts, msPerWrite, requests, ...(diskDelays.length > 0 && { diskDelays }) };
  }

  private async applyAll(ids: readonly number[] | null): Promise<void> {
    const affected = this.brokers.filter(({ id }) => ids === null || ids.includes(id));
    await Promise.all(affected.map(({ id }) => this.apply(id, this.stateOf(id))));
  }
}

/** Returns the ids of the brokers that the fault affects; null for all brokers. */
function affectedBrokers(fault: ClusterFault): readonly number[] | null {
  if (fault.kind === "partition") return [...fault.a, ...fault.b];
  return fault.broker === null ? null : [fault.broker];
}
