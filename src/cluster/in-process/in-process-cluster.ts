import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { ClientRuntime } from "../../admin/client/client-runtime.ts";
import { pause, waitForBrokers } from "../../admin/readiness.ts";
import type { Loss } from "../../admin/reports.ts";
import type { BrokerEvent, EventScope } from "../../core/base/events.ts";
import { GROUP_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import { ExitCode, Failure, ListenFailure } from "../../runtime/failure.ts";
import { setImmediate } from "../../runtime/time/real-time.ts";
import { servedMs } from "../../runtime/time/served-time.ts";
import { awakeRuntime } from "../awake-runtime.ts";
import { release } from "../data-directory.ts";
import type { ClusterFaults } from "../faults/cluster-faults.ts";
import type { Corruption, CorruptionSpec } from "../faults/corruption.ts";
import { type PowerLoss, powerLossOf } from "../faults/power-losses.ts";
import { hasLogBytes } from "../log-bytes.ts";
import type { ClusterPlan } from "../plan.ts";
import { releasePorts } from "../port-plan.ts";
import { retryOnOtherPorts } from "../port-race.ts";
import type { RequestTap } from "../requests/request-tap.ts";
import { type RunningCluster, requireBroker, subscribeToAll } from "../running-cluster.ts";
import { createClusterUser, ownRuntime } from "../security/cluster-login.ts";
import type { ClusterSnapshot } from "../snapshots/cluster-snapshot.ts";
import { stopCleanly } from "../stop-in-order.ts";
import { ClusterParts } from "./cluster-parts.ts";
import type { InProcessBroker } from "./in-process-broker.ts";
import { type InProcessOptions, withPlan } from "./in-process-plan.ts";
import { isKnownEmpty, latestImage } from "./restored-brokers.ts";
import { Restorer, takeSnapshot } from "./snapshots.ts";
import { advanceClocks } from "./time-skip.ts";
import { DUE_WORK_TIMEOUT_MS, POLL_MS, withTimeout } from "./work-limit.ts";

/** Number of event loop turns within which the brokers usually learn of each other. */
const QUICK_TURNS = 20;

/**
 * A cluster whose brokers run inside this process, for tests that need a cluster within
 * milliseconds.
 */
export class InProcessCluster implements RunningCluster {
  readonly plan: ClusterPlan;
  readonly engine = { name: "holdfast" } as const;
  readonly brokers: readonly InProcessBroker[];
  readonly faults: ClusterFaults;
  readonly tap: RequestTap;
  readonly losses: Loss[] = [];
  runtime: ClientRuntime | undefined;
  private readonly parts: ClusterParts;
  private readonly restorer: Restorer;

  private constructor(plan: ClusterPlan, readyTimeoutMs: number) {
    this.plan = plan;
    this.parts = new ClusterParts(plan, readyTimeoutMs, {
      exists: (topic) => latestImage(this.brokers)?.topics.byName.has(topic) ?? false,
      isEmpty: (topic) => isKnownEmpty(this.brokers, topic),
      tryDelete: (topic) => this.tryDelete(topic),
    });
    this.brokers = this.parts.brokers;
    this.faults = this.parts.faults;
    this.tap = this.parts.tap;
    this.restorer = new Restorer(this.parts, () => this.waitUntilReady());
  }

  /**
   * Starts a cluster. Resolves when clients can produce with acks=all, and cleans up on failure.
   */
  static start(options: InProcessOptions): Promise<InProcessCluster> {
    const choice = { anyPort: options.reservedPorts === undefined, dataDir: options.dataDir };
    return retryOnOtherPorts(choice, (ignoresSavedPorts) => InProcessCluster.startOnce(options, ignoresSavedPorts));
  }

  private static async startOnce(options: InProcessOptions, ignoresSavedPorts: boolean): Promise<InProcessCluster> {
    const create = (plan: ClusterPlan) => new InProcessCluster(plan, options.readyTimeoutMs);
    const cluster = await withPlan(options, ignoresSavedPorts, create);
    try {
      if (options.from === null) {
        for (const broker of cluster.brokers) broker.start();
        await withTimeout(options.readyTimeoutMs, "The cluster was not ready", () => cluster.waitUntilReady());
      } else await cluster.restore(options.from);
      return cluster;
    } catch (error) {
      const unbound = cluster.brokers.find(({ lastEnd }) => lastEnd.includes("EADDRINUSE"));
      await cluster.stopNow();
      if (unbound === undefined) throw error;
      throw new ListenFailure(`Broker ${unbound.plan.id} could not start. ${unbound.lastEnd}`, "", ExitCode.portTaken);
    }
  }

  broker(id: number): InProcessBroker {
    return requireBroker(this.brokers, id);
  }

  subscribe(listener: (broker: number, event: BrokerEvent) => void, scope?: EventScope): () => void {
    return subscribeToAll(this.brokers, listener, scope);
  }

  /** Waits until every broker is unfenced and sees all other brokers as unfenced. */
  async waitUntilReady(): Promise<void> {
    await Promise.all(this.brokers.map((broker) => broker.waitUntilReady()));
    for (let turns = 0; !this.brokers.every((broker) => broker.sees(this.brokers.length)); turns++) {
      this.requireAlive();
      await (turns < QUICK_TURNS ? new Promise((resolve) => setImmediate(resolve)) : pause(POLL_MS));
    }
    const { security = null, ownLogin } = this.plan;
    if (ownLogin) this.runtime ??= await ownRuntime(ownLogin);
    if (security === null) return;
    // The brokers must also know the cluster's user.
    const addresses = this.plan.brokers.map(({ port }) => ({ host: this.plan.host, port }));
    const watch = { deadline: Number.POSITIVE_INFINITY, check: async () => this.requireAlive() };
    this.runtime = await createClusterUser(this.plan, security, watch);
    await waitForBrokers(addresses, { ...watch, runtime: awakeRuntime(this.runtime) });
  }

  /** Sets the function to call when a consumer returns to its group after a restore. */
  onMemberReturned(listener: (group: string, clientId: string) => void): void {
    this.parts.clients.members.onReturned = listener;
  }

  private async tryDelete(topic: string): Promise<void> {
    const { host, advertisedHost = host, brokers } = this.plan;
    const servers = brokers.map(({ port }) => `${advertisedHost}:${port}`).join();
    const [{ Admin }, { deleteTopicAndWait }] = await Promise.all([
      import("../../admin/admin.ts"),
      import("../../admin/topics/topics.ts"),
    ]);
    let admin: Awaited<ReturnType<typeof Admin.connect>> | undefined;
    try {
      admin = await Admin.connect(servers, undefined, undefined, awakeRuntime(this.runtime));
      await deleteTopicAndWait(admin, topic);
    } catch (error) {
      // The topic may not exist. If it does, the request that wants it gone fails, and says why.
      if (!(error instanceof Failure)) throw error;
    } finally {
      admin?.close();
    }
  }

  private requireAlive(): void {
    if (this.parts.stopping !== null) throw new Failure("The cluster was stopped during startup.");
    for (const broker of this.brokers) broker.requireUp();
  }

  /** Returns the time on the brokers' clocks, in ms since 1970. */
  now(): number {
    return this.parts.shared.clock.wallMs();
  }

  advance(ms: number, areSilent: boolean): Promise<void> {
    return this.parts.changes.run(() => advanceClocks(this.parts, ms, areSilent));
  }

  /** Starts a rebalance of a group. Throws a `Failure` if the group has no consumers or no coordinator. */
  async rebalance(groupId: string): Promise<void> {
    const deadline = servedMs() + DUE_WORK_TIMEOUT_MS;
    for (let next = 0; servedMs() < deadline; next++) {
      this.parts.requireNotStopped();
      const hasGroups = latestImage(this.brokers)?.topics.byName.has(GROUP_COORDINATOR.topic);
      const outcome = hasGroups ? await this.brokers[next % this.brokers.length].rebalance(groupId) : "no-members";
      if (outcome === "started") return;
      if (outcome === "no-members") throw new Failure(`Group ${groupId} has no consumers.`, "", ExitCode.usage);
      await pause(POLL_MS);
    }
    throw new Failure(`Group ${groupId} has no coordinator.`, "Start the brokers that are down.", ExitCode.notReady);
  }

  snapshot(): Promise<ClusterSnapshot> {
    return this.parts.changes.run(() => takeSnapshot(this.parts));
  }

  restore(snapshot: ClusterSnapshot): Promise<void> {
    return this.restorer.restore(snapshot);
  }

  /** Throws only if the cluster was stopped, because in-process brokers support all faults. */
  requireFaults(): void {
    this.parts.requireNotStopped();
  }

  async hasRecords(id: number, topic: string, partition: number): Promise<boolean> {
    const index = this.brokers.indexOf(this.broker(id));
    const directory = `${this.plan.brokers[index].dataDir}/${topic}-${partition}`;
    const disk = this.parts.disks?.[index];
    if (disk === undefined) return hasLogBytes(directory);
    if (!disk.exists(directory)) return false;
    return disk.list(directory).some(({ name }) => {
      if (!name.endsWith(".log")) return false;
      const file = disk.open(`${directory}/${name}`, false);
      const size = file.size();
      file.close();
      return size > 0;
    });
  }

  async recordLosses(id: number): Promise<void> {
    // This module imports the protocol definitions, so load it only when needed.
    const { findSoleReplicas } = await import("../faults/losses.ts");
    this.losses.push(...(await findSoleReplicas(this, id)));
  }

  async wipe(id: number): Promise<void> {
    const broker = this.broker(id);
    broker.kill();
    if (this.parts.disks !== null) this.parts.disks[this.brokers.indexOf(broker)].wipe();
    else await rm(join(this.plan.directory, `broker-${id}`), { recursive: true, force: true, maxRetries: 5 });
  }

  async corrupt(id: number, spec: CorruptionSpec): Promise<Corruption> {
    const { disk, plan } = this.broker(id);
    const { corruptLog } = await import("../faults/corrupt-log.ts");
    return corruptLog(disk, id, plan.dataDir, spec);
  }

  cutPower(ids: readonly number[]): Promise<PowerLoss[]> {
    const brokers = ids.map((id) => this.broker(id));
    const cut = async (): Promise<PowerLoss[]> => {
      await this.parts.powerLosses.add(ids);
      const discarding = brokers.map(async (broker) => powerLossOf(broker.plan.id, await broker.cutPower()));
      this.parts.powerLosses.onDown(ids);
      return Promise.all(discarding);
    };
    const result = cut();
    this.parts.powerCuts = Promise.allSettled([this.parts.powerCuts, result]).then(() => undefined);
    return result;
  }

  async restart(id: number): Promise<void> {
    const broker = this.broker(id);
    await broker.stop();
    broker.start();
  }

  /**
   * Performs a controlled shutdown of all brokers, and closes persistent data cleanly. Idempotent.
   */
  stop(): Promise<void> {
    this.parts.stopping ??= stopCleanly(this.brokers).then(() => this.end());
    return this.parts.stopping;
  }

  /** Kills the running brokers, and releases the cluster's ports and directory. */
  stopNow(): Promise<void> {
    this.parts.stopping ??= this.end();
    return this.parts.stopping;
  }

  private async end(): Promise<void> {
    for (const broker of this.brokers) broker.kill();
    await this.parts.powerCuts;
    await this.plan.issuer?.close();
    this.parts.shared.close();
    await this.parts.shared.sockets.waitUntilNone();
    // Listeners close after the current task, without a notification.
    await new Promise((resolve) => setImmediate(resolve));
    releasePorts(this.plan.ports);
    if (!this.plan.ephemeral) await release(this.plan.directory);
  }
}
