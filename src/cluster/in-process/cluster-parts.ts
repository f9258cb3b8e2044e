import { NodeDisk } from "../../runtime/disk/disk.ts";
import { MemoryDisk } from "../../runtime/disk/memory-disk.ts";
import { Failure } from "../../runtime/failure.ts";
import { ClusterFaults } from "../faults/cluster-faults.ts";
import { PowerLosses } from "../faults/power-losses.ts";
import { brokerProperties, type ClusterPlan } from "../plan.ts";
import { RequestTap } from "../requests/request-tap.ts";
import { requireBroker } from "../running-cluster.ts";
import { TaskQueue } from "../task-queue.ts";
import { ConnectedClients } from "./connected-clients.ts";
import { InProcessBroker, SharedPorts } from "./in-process-broker.ts";
import type { TopicAccess } from "./revived-topics.ts";

/** The brokers of an in-process cluster, and the state that its faults, restores and time skips share. */
export class ClusterParts {
  readonly plan: ClusterPlan;
  readonly readyTimeoutMs: number;
  readonly brokers: readonly InProcessBroker[];
  /** The brokers' disks; null if the cluster has a data directory. */
  readonly disks: readonly MemoryDisk[] | null;
  readonly faults: ClusterFaults;
  readonly powerLosses: PowerLosses;
  readonly shared = new SharedPorts();
  readonly tap = new RequestTap();
  readonly clients: ConnectedClients;
  /** Restores, snapshots and time skips, which must not overlap. */
  readonly changes = new TaskQueue();
  /** Power losses in progress, which must end before the disks are replaced or released. */
  powerCuts: Promise<unknown> = Promise.resolve();
  stopping: Promise<void> | null = null;

  constructor(plan: ClusterPlan, readyTimeoutMs: number, topics: TopicAccess) {
    this.clients = new ConnectedClients((...adoption) => {
      for (const broker of this.brokers) broker.adoptProducer(...adoption);
    }, topics);
    this.plan = plan;
    this.readyTimeoutMs = readyTimeoutMs;
    this.disks = plan.ephemeral ? plan.brokers.map(() => new MemoryDisk(plan.clusterId)) : null;
    this.brokers = plan.brokers.map((each, index) => {
      const properties = {
        ...brokerProperties(plan, each),
        "holdfast.ack.after": plan.ephemeral ? "write" : "fsync",
        "holdfast.sync": plan.ephemeral ? "false" : "true",
        "holdfast.schema.registry": "true",
        ...plan.properties,
        ...each.properties,
      };
      const options = {
        plan: each,
        clusterId: plan.clusterId,
        properties,
        disk: this.disks?.[index] ?? new NodeDisk(),
        clients: this.clients,
        tap: this.tap,
        powerLosses: () => this.powerLosses.countOf(each.id),
        onEnded: () => this.disks?.[index].releaseLocks(),
      };
      return new InProcessBroker(options, this.shared);
    });
    this.faults = new ClusterFaults(plan.brokers, async (id, state) =>
      requireBroker(this.brokers, id).setFaults(state),
    );
    this.powerLosses = new PowerLosses(plan.ephemeral ? null : plan.directory, this.brokers);
  }

  requireNotStopped(): void {
    if (this.stopping !== null) throw new Failure("The cluster was stopped.");
  }
}
