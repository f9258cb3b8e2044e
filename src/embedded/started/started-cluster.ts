import { BrokerViews } from "../../admin/broker-views.ts";
import type { ClientRuntime } from "../../admin/client/client-runtime.ts";
import { ownRegistry } from "../../admin/registry/own-registry.ts";
import { awakeRuntime } from "../../cluster/awake-runtime.ts";
import { placementOf } from "../../cluster/placement.ts";
import { ClusterClient } from "../cluster-client.ts";
import { HoldfastError } from "../error.ts";
import { EventLog } from "../events.ts";
import { LazyAdmin } from "../lifecycle/lazy-admin.ts";
import { RestoreQueue } from "../lifecycle/restore-queue.ts";
import type { LocalOrInProcessCluster } from "../lifecycle/start-cluster.ts";
import type { ResolvedOptions } from "../options.ts";
import { FaultHistory } from "../waiting/fault-history.ts";
import { waitUntilInSync } from "./waits.ts";

/** A cluster that `Holdfast.start` has started, and the connections through which all parts of the API reach it. */
export class StartedCluster {
  readonly cluster: LocalOrInProcessCluster;
  readonly options: ResolvedOptions;
  readonly brokerIds: readonly number[];
  readonly placement: number | null;
  readonly warnings: string[] = [];
  readonly log: EventLog;
  readonly history: FaultHistory;
  readonly runtime: ClientRuntime;
  readonly views: BrokerViews;
  readonly admin: LazyAdmin;
  readonly restores = new RestoreQueue();
  readonly client: ClusterClient;
  stopping: Promise<void> | null = null;

  constructor(cluster: LocalOrInProcessCluster, options: ResolvedOptions, registryUrl: string) {
    const { host, advertisedHost = host, brokers } = cluster.plan;
    this.cluster = cluster;
    this.options = options;
    this.brokerIds = brokers.map(({ id }) => id);
    this.placement = placementOf(cluster.plan);
    this.log = new EventLog(cluster);
    this.history = new FaultHistory(cluster.brokers);
    if ("onMemberReturned" in cluster) {
      cluster.onMemberReturned((group, clientId) =>
        this.history.note(
          `The consumer "${clientId}" was left running before the restore, and returned to group ${group}`,
        ),
      );
    }
    const isUp = (id: number): boolean => cluster.broker(id).state === "running";
    this.runtime = awakeRuntime(cluster.runtime);
    this.views = new BrokerViews({ host, brokers, isUp, runtime: this.runtime });
    const ownAddresses = brokers.map(({ port }) => `${advertisedHost}:${port}`).join();
    this.admin = new LazyAdmin(ownAddresses, this.runtime, () => this.isMajorityRunning());
    this.client = new ClusterClient(
      {
        size: brokers.length,
        views: this.views,
        events: this.log,
        history: this.history,
        warn: (text, code) => this.warn(text, code),
        registry: ownRegistry([registryUrl], cluster.runtime),
        // A client that connected during a restore could still see the old data.
        admin: () =>
          this.restores.repeating(() => {
            this.requireRunning();
            return this.admin.connect();
          }),
        isCurrent: (admin) => admin === this.admin.current,
        isKnownToRun: () => this.isMajorityRunning(),
        requireOpen: () => this.requireRunning(),
        waitUntilInSync: (topic, timeoutMs) => waitUntilInSync(this, topic, timeoutMs),
      },
      async () => this.placement,
    );
  }

  /** Starts `work` after any pending restores, and reports its failure as a `HoldfastError`. */
  run<T>(work: () => Promise<T>, usage?: "UNSUPPORTED" | "INVALID_ARGUMENT"): Promise<T> {
    this.requireRunning();
    const start = (): Promise<T> => {
      this.requireRunning();
      return work();
    };
    return this.client.reporting(() => this.restores.after(start), usage);
  }

  isMajorityRunning(): boolean {
    return this.stopping === null && 2 * this.views.runningBrokers().length > this.brokerIds.length;
  }

  requireRunning(): void {
    if (this.stopping !== null) throw new HoldfastError("STOPPED", "The cluster was stopped.");
  }

  warn(text: string, code?: string): void {
    this.warnings.push(text);
    if (code === undefined) process.emitWarning(text);
    else process.emitWarning(text, { code });
  }

  disconnect(): Promise<void> {
    this.views.close();
    return this.admin.close();
  }
}
