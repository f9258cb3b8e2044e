import { DeniedFailure, onTopic } from "../admin/access/rights.ts";
import { Admin } from "../admin/admin.ts";
import type { ClientRuntime } from "../admin/client/client-runtime.ts";
import { isInSync, waitOnEveryBroker } from "../admin/every-broker.ts";
import { ownRegistry } from "../admin/registry/own-registry.ts";
import { closableRuntime } from "../cluster/awake-runtime.ts";
import { ErrorCode } from "../core/protocol/errors.ts";
import { NoResponseFailure } from "../runtime/failure.ts";
import { servedMs } from "../runtime/time/served-time.ts";
import { WAIT_TIMEOUT_MS } from "./default-timeout.ts";
import { HoldfastError } from "./error.ts";
import type { ClusterAccess, WaitViews } from "./lifecycle/cluster-access.ts";

/** The way to a cluster that another program runs. */
export class RemoteAccess implements ClusterAccess {
  readonly size: number;
  readonly clusterId: string;
  readonly views: WaitViews;
  readonly events = null;
  readonly registry: ClusterAccess["registry"];
  readonly #admin: Admin;
  readonly #state: { isOpen: boolean };

  private constructor(
    admin: Admin,
    state: { isOpen: boolean },
    size: number,
    clusterId: string,
    registry: ClusterAccess["registry"],
  ) {
    this.registry = registry;
    this.size = size;
    this.clusterId = clusterId;
    this.views = viewsThrough(admin);
    this.#admin = admin;
    this.#state = state;
  }

  /** Connects to the cluster. Waits for silent brokers, but not for ones that refuse the connection or the login. */
  static async open(bootstrapServers: string, runtime: ClientRuntime, registryUrl = ""): Promise<RemoteAccess> {
    const registry = ownRegistry(registryUrl.split(","), runtime);
    const state = { isOpen: false };
    const isOpen = (): boolean => state.isOpen;
    for (const deadline = servedMs() + WAIT_TIMEOUT_MS; ;) {
      let admin: Admin | undefined;
      try {
        admin = await Admin.connect(bootstrapServers, undefined, undefined, closableRuntime(runtime, isOpen), isOpen);
        const { brokers, clusterId } = await admin.metadata([]);
        state.isOpen = true;
        return new RemoteAccess(admin, state, brokers.length, clusterId ?? "", registry);
      } catch (error) {
        admin?.close();
        const isSilent = error instanceof NoResponseFailure && error.code === "TIMEOUT";
        if (!isSilent || servedMs() > deadline) throw error;
      }
    }
  }

  async admin(): Promise<Admin> {
    return this.#admin;
  }

  isCurrent(): boolean {
    return this.#state.isOpen;
  }

  isKnownToRun(): boolean {
    return this.#state.isOpen;
  }

  requireOpen(): void {
    if (!this.#state.isOpen) throw new HoldfastError("STOPPED", "The connection to the cluster was closed.");
  }

  async waitUntilInSync(topic: string, timeoutMs: number): Promise<void> {
    const left = await waitOnEveryBroker(this.#admin, [topic], isInSync, timeoutMs);
    if (left.length > 0) throw new HoldfastError("NOT_READY", `Timed out waiting for topic ${topic} to be in sync.`);
  }

  close(): void {
    this.#state.isOpen = false;
    this.#admin.close();
  }
}

function viewsThrough(admin: Admin): WaitViews {
  return {
    any: () => admin.any(),
    link: (id) => admin.broker(id),
    async partition(topic, partition) {
      const [{ errorCode, partitions }] = (await admin.metadata([topic])).topics;
      if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED)
        throw new DeniedFailure(`Topic ${topic}`, onTopic("describe", topic));
      const found = partitions.find(({ partitionIndex }) => partitionIndex === partition);
      if (found === undefined) return null;
      return { leader: found.leaderId, epoch: found.leaderEpoch, isr: found.isrNodes, replicas: found.replicaNodes };
    },
  };
}
