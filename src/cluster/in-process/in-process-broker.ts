import type { Socket } from "node:net";
import { EventFeed } from "../../core/base/events.ts";
import type { NodeConfig } from "../../core/config/node-config.ts";
import { nodeConfigFrom } from "../../core/config/node-config-from.ts";
import { usesTls } from "../../core/config/security/login-settings.ts";
import type { LeaveRequest } from "../../core/groups/group-request.ts";
import { ShareGroup } from "../../core/groups/share/group.ts";
import { ShareGroups } from "../../core/groups/share/share-groups.ts";
import { StreamsGroup } from "../../core/groups/streams/group.ts";
import { StreamsGroups } from "../../core/groups/streams/streams-groups.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import type { Disk, Network } from "../../core/ports/index.ts";
import type { ReplicaManager } from "../../core/replication/replica-manager.ts";
import { HoldfastNode } from "../../core/server/node.ts";
import { readNewestImage } from "../../core/server/recovery/metadata-salvage.ts";
import { adoptProducer, applyDelayedMetadata, runDueChecks } from "../../core/server/test-hooks.ts";
import type { AdoptedProducer } from "../../core/transactions/rules.ts";
import { NodeCompression } from "../../runtime/codecs/compression.ts";
import { loadDigest } from "../../runtime/codecs/digest.ts";
import { NodeWorker } from "../../runtime/codecs/node-worker.ts";
import { RE2 } from "../../runtime/codecs/re2.ts";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { type FaultState, NO_FAULTS } from "../../runtime/faults/fault-state.ts";
import { NodeFaults } from "../../runtime/faults/node-faults.ts";
import { type Discarded, VolatileDisk } from "../../runtime/faults/volatile-disk.ts";
import { resolveHost } from "../../runtime/network/host-names.ts";
import { NodeNetwork, networkSettings } from "../../runtime/network/network.ts";
import { TlsContexts } from "../../runtime/network/tls-contexts.ts";
import { TlsSettingError } from "../../runtime/network/tls-setting-error.ts";
import { NodeOAuth } from "../../runtime/oauth/node-oauth.ts";
import { AuditFile } from "../../runtime/process/audit-file.ts";
import { containsBugs } from "../../runtime/process/bugs.ts";
import { PROCESS_FILES } from "../../runtime/process/config-files.ts";
import { NodeRandom } from "../../runtime/process/random.ts";
import { NodeSecrets } from "../../runtime/process/secrets.ts";
import { RELEASE } from "../../runtime/release.ts";
import { NodeLoop } from "../../runtime/time/loop.ts";
import { clearTimeout, setImmediate, setTimeout } from "../../runtime/time/real-time.ts";
import { SkippingClock } from "../../runtime/time/skipping-clock.ts";
import { NodeTimers } from "../../runtime/time/timers.ts";
import type { BrokerPlan } from "../plan.ts";
import { removeTree } from "../remove-tree.ts";
import type { RequestTap } from "../requests/request-tap.ts";
import { type BrokerState, type RunningBroker, STOP_LIMIT_MS } from "../running-cluster.ts";
import type { ConnectedClients } from "./connected-clients.ts";
import { forceRebalance, type RebalanceOutcome } from "./forced-rebalance.ts";
import { GatedNetwork, OpenSockets } from "./gated-network.ts";
import { GatedDisk, GatedLoop, GatedSecrets, GatedTimers, GatedWorker } from "./gated-ports.ts";
import { GatedRegistry } from "./gated-registry.ts";
import { MemoryNetwork } from "./memory-network.ts";
import { ProcessGate } from "./process-gate.ts";
import { RecentLines, type WarningListener } from "./recent-lines.ts";

const CATCH_UP_POLL_MS = 10;
const CATCH_UP_ATTEMPTS = 1500;

export interface InProcessBrokerOptions {
  readonly plan: BrokerPlan;
  readonly clusterId: string;
  readonly properties: Readonly<Record<string, string>>;
  readonly disk: Disk;
  readonly clients: ConnectedClients;
  readonly tap: RequestTap;
  /** Returns the number of power losses that were injected into the broker. */
  readonly powerLosses: () => number;
  /** Called when the broker has stopped and its locks and files are released. */
  readonly onEnded: () => void;
}

/** Event loop, timers, network and other services of this process, which all its brokers share. */
export class SharedPorts {
  readonly clock = new SkippingClock();
  readonly timers: NodeTimers;
  readonly loop: NodeLoop;
  readonly network: Network;
  readonly random = new NodeRandom();
  readonly compression = new NodeCompression();
  readonly secrets = new NodeSecrets();
  readonly worker = new NodeWorker();
  readonly digest: ReturnType<typeof loadDigest>;
  readonly sockets = new OpenSockets();

  constructor() {
    this.timers = new NodeTimers(this.clock);
    this.loop = new NodeLoop(this.clock);
    this.network = new MemoryNetwork(new NodeNetwork(this.loop, this.timers), this.loop);
    this.digest = loadDigest();
    this.loop.startProbe();
  }

  close(): void {
    this.loop.stopProbe();
  }
}

/** One broker of a cluster that runs inside this process. */
export class InProcessBroker implements RunningBroker {
  readonly plan: BrokerPlan;
  /** Always null, because the broker has no separate process. */
  readonly pid: null = null;
  /** Events of the broker, across restarts. */
  readonly events = new EventFeed();
  readonly stateListeners: RunningBroker["stateListeners"] = new Set();
  /** Listeners for the warnings in the broker's log, across restarts. */
  readonly warningListeners: Set<WarningListener> = new Set();
  state: BrokerState = "stopped";
  node: HoldfastNode | null = null;
  /** Reason why the broker stopped unexpectedly; "" if it did not, or has been restarted. */
  lastEnd = "";
  /** Latest metadata of the previous run; null if there was none. */
  private lastImage: MetadataImage | null = null;
  private readonly options: InProcessBrokerOptions;
  private readonly shared: SharedPorts;
  private gate: ProcessGate | null = null;
  private registry: GatedRegistry | null = null;
  private faults: NodeFaults | null = null;
  private faultState: FaultState = NO_FAULTS;
  /** Disk of the current run; null if the broker is down. */
  private volatileDisk: VolatileDisk | null = null;
  private isLosingPower = false;
  private recentLines = new RecentLines();
  /** Whether time was skipped while the broker was paused. */
  private hasMissedDueChecks = false;
  private onStopped: (() => void) | null = null;
  private readonly readyWaiters: { resolve(): void; reject(error: Failure): void }[] = [];

  constructor(options: InProcessBrokerOptions, shared: SharedPorts) {
    this.plan = options.plan;
    this.options = options;
    this.shared = shared;
  }

  /**
   * Returns the broker's latest metadata or, if the broker is down, the metadata that it had when
   * it stopped.
   */
  get image(): MetadataImage | null {
    return this.node?.image ?? this.lastImage;
  }

  /** Forgets the metadata of the previous run. Call this after replacing the broker's disk. */
  forgetImage(): void {
    this.lastImage = null;
  }

  get disk(): Disk {
    return this.options.disk;
  }

  get isUp(): boolean {
    return this.gate !== null;
  }

  /**
   * Starts the broker without waiting for it to become ready. Throws a `Failure` with a remedy if
   * the broker cannot start.
   */
  start(): void {
    if (this.gate !== null) return;
    if (this.isLosingPower)
      throw new Failure(`Broker ${this.plan.id} is still losing power.`, "Wait for the power loss before starting it.");
    const { options, shared } = this;
    const properties = new Map(Object.entries(options.properties).map(([name, value]) => [name, { value, line: 0 }]));
    const result = nodeConfigFrom({
      properties,
      files: PROCESS_FILES,
      workingDirectory: process.cwd().replaceAll("\\", "/"),
    });
    if (result.config === null) {
      throw new Failure(result.problems.map(({ message }) => message).join("\n"), "", ExitCode.usage);
    }
    const { network, tlsStores } = networkOf(result.config, shared);
    const audit = AuditFile.open(result.config);
    if (typeof audit === "string") throw new Failure(audit, "", ExitCode.usage);
    this.recentLines = new RecentLines((message, fields) => {
      for (const listener of this.warningListeners) listener(message, fields);
    });
    const gate = new ProcessGate((error) => this.handleFailure(gate, `uncaught error: ${formatStack(error)}`));
    const volatileDisk = new VolatileDisk(options.disk, options.powerLosses());
    const logger = this.recentLines.child({ broker: this.plan.id });
    const load = () => import("../../runtime/oauth/tokens.ts");
    const oauth = new NodeOAuth({ load, logger, run: (turn) => gate.run(turn) });
    gate.addResource({ onProcessKilled: () => oauth.close() });
    const gated = {
      clock: shared.clock,
      timers: new GatedTimers(shared.timers, gate),
      loop: new GatedLoop(shared.loop, gate),
      disk: new GatedDisk(volatileDisk, gate),
      network: new GatedNetwork(network, gate, shared.sockets),
      resolveHost: (host: string, done: (addresses: readonly string[]) => void) =>
        resolveHost(host, (addresses) => gate.run(() => done(addresses))),
      random: shared.random,
      compression: shared.compression,
      digest: shared.digest,
      patterns: RE2,
      secrets: new GatedSecrets(shared.secrets, gate),
      oauth,
      logger,
      worker: new GatedWorker(shared.worker, gate),
    };
    gate.addResource({ onProcessKilled: () => options.clients.connections.onBrokerEnded(gated.timers) });
    const faults = new NodeFaults(gated, this.faultState);
    const node: HoldfastNode = new HoldfastNode(faults.wrap(gated), {
      config: result.config,
      clusterId: options.clusterId,
      release: RELEASE,
      containsBugs: containsBugs(),
      events: this.events,
      tlsStores,
      readNewestImage,
      audit,
      interceptor: options.tap.interceptor(
        this.plan.id,
        (turn) => gate.run(turn),
        options.clients.interceptor(faults.requests, gated.timers, () => node.replicas as ReplicaManager),
      ),
      onReady: () => this.resolveWaiters(gate),
      onStopped: (reason, clean) => this.handleSelfStop(gate, reason, clean),
    });
    this.gate = gate;
    this.faults = faults;
    this.volatileDisk = volatileDisk;
    this.node = node;
    this.state = "running";
    this.lastEnd = "";
    try {
      node.start();
    } catch (error) {
      gate.kill();
      this.finishRun("died");
      throw new Failure(`Broker ${this.plan.id} could not be started: ${messageOf(error)}`);
    }
    this.registry = new GatedRegistry(node, gate, tlsStores, options.clients.schemas);
    this.notifyState();
  }

  /**
   * Resolves when the broker is unfenced and caught up. Rejects with a `Failure` if the broker
   * stops first.
   */
  waitUntilReady(): Promise<void> {
    if (this.node?.status.ready) return Promise.resolve();
    if (this.gate === null) return Promise.reject(this.notRunningFailure());
    return new Promise((resolve, reject) => this.readyWaiters.push({ resolve, reject }));
  }

  /** Returns whether the broker is ready, and its metadata lists `count` unfenced brokers. */
  sees(count: number): boolean {
    const { node } = this;
    if (!node?.image || !node.status.ready) return false;
    return [...node.image.cluster.brokers.values()].filter(({ fenced }) => !fenced).length === count;
  }

  /** Throws a `Failure` with the reason if the broker is not running. */
  requireUp(): void {
    if (this.gate === null) throw this.notRunningFailure();
  }

  /**
   * Acts like SIGKILL: the broker's code stops, its connections break, and data already written is
   * kept.
   */
  kill(): void {
    if (this.gate === null) return;
    this.gate.kill();
    this.finishRun("killed");
  }

  /** Kills the broker immediately, and discards its unsynced data. Resolves to null if it was down. */
  async cutPower(): Promise<Discarded | null> {
    const { volatileDisk, disk } = this;
    if (volatileDisk === null) return null;
    this.kill();
    this.isLosingPower = true;
    try {
      await volatileDisk.turnOff();
      const directories: string[] = [];
      const discarded = volatileDisk.discard((path) => directories.push(path));
      for (const path of directories) await removeTree(disk, path);
      return discarded;
    } finally {
      this.isLosingPower = false;
    }
  }

  /** Performs a controlled shutdown, and kills the broker if that takes too long. */
  async stop(limitMs = STOP_LIMIT_MS): Promise<void> {
    const { gate, node } = this;
    if (gate === null || node === null) return;
    gate.resume();
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, limitMs);
      this.onStopped = () => {
        clearTimeout(timer);
        resolve();
      };
      gate.run(() => node.shutdown());
    });
    this.onStopped = null;
    if (this.gate === gate) {
      gate.kill();
      this.finishRun("stopped");
    }
  }

  pause(): () => void {
    const { gate } = this;
    if (gate === null) throw this.notRunningFailure();
    gate.pause();
    this.state = "paused";
    this.notifyState();
    return () => {
      if (this.gate === gate && this.state === "paused") this.resume();
    };
  }

  resume(): void {
    if (this.gate === null) throw this.notRunningFailure();
    if (this.state === "running") return;
    this.state = "running";
    this.gate.resume();
    this.notifyState();
    if (this.hasMissedDueChecks) this.catchUpWithDueChecks(this.gate, CATCH_UP_ATTEMPTS);
  }

  /**
   * Repeats the periodic checks that the broker missed while it was paused, until no work is left.
   */
  private catchUpWithDueChecks(gate: ProcessGate | null, attempts: number): void {
    if (this.gate !== gate || attempts === 0 || this.runDueChecks() === null) return;
    setTimeout(() => this.catchUpWithDueChecks(gate, attempts - 1), CATCH_UP_POLL_MS).unref();
  }

  /**
   * See `runDueChecks` in test-hooks.ts. Does nothing if the broker is down. A paused broker runs the
   * checks when it resumes.
   */
  runDueChecks(): string | null {
    const { gate, node } = this;
    this.hasMissedDueChecks = gate?.isPaused === true;
    let unfinished: string | null = null;
    if (gate !== null && node !== null && !gate.isPaused) {
      gate.run(() => {
        unfinished = runDueChecks(node);
      });
    }
    return unfinished;
  }

  /** See `LogCheckpointer.checkpointNow`. Does nothing if the broker is down or paused. */
  checkpointNow(): void {
    if (this.state !== "running") return;
    this.gate?.run(() => {
      // A snapshot takes its metadata from the brokers' images.
      if (this.node !== null) applyDelayedMetadata(this.node);
      this.node?.logs?.checkpointNow();
    });
  }

  /**
   * Removes members from a group. Resolves to false if this broker is not the group's coordinator,
   * or is paused.
   */
  removeMembers(groupId: string, members: LeaveRequest["members"]): Promise<boolean> {
    const { gate, node } = this;
    if (gate === null || gate.isPaused || !node?.groups) return Promise.resolve(false);
    const { groups } = node;
    return new Promise((resolve) => {
      gate.run(() => {
        // LeaveGroup does not apply to share and streams groups.
        const group = groups.find(groupId);
        const reason = members[0].reason ?? "";
        if (group instanceof ShareGroup || group instanceof StreamsGroup) {
          const memberIds = members.map(({ memberId }) => memberId);
          groups.write(
            groupId,
            (shard) =>
              group instanceof ShareGroup
                ? shard.manager(ShareGroups).removeAllMembers(groupId, reason)
                : shard.manager(StreamsGroups).remove(groupId, memberIds, reason),
            () => resolve(true),
            () => resolve(false),
          );
        } else groups.leave({ groupId, memberId: "", members }, ({ errorCode = 0 }) => resolve(errorCode === 0));
      });
    });
  }

  /** See `forceRebalance`. A broker that is down or paused is not a coordinator. */
  rebalance(groupId: string): Promise<RebalanceOutcome> {
    const { gate, node } = this;
    if (gate === null || gate.isPaused || !node?.groups) return Promise.resolve("not-coordinator");
    const { groups } = node;
    return new Promise((resolve) => {
      const resource = { onProcessKilled: () => resolve("not-coordinator") };
      gate.addResource(resource);
      gate.run(() =>
        forceRebalance(groups, groupId, (outcome) => {
          gate.removeResource(resource);
          resolve(outcome);
        }),
      );
    });
  }

  /** See `adoptProducer` in test-hooks.ts. Does nothing if the broker is down or paused. */
  adoptProducer(transactionalId: string, producer: AdoptedProducer, onAdopted: () => void): void {
    if (this.state === "running")
      this.gate?.run(() => this.node && adoptProducer(this.node, transactionalId, producer, onAdopted));
  }

  /** Ends all share sessions, which releases their records. Does nothing if the broker is down or paused. */
  closeShareSessions(): void {
    if (this.state === "running") this.gate?.run(() => this.node?.shares?.leader.closeAllSessions());
  }

  acceptRegistryClient(socket: Socket): void {
    if (this.registry === null) socket.destroy();
    else this.registry.accept(socket);
  }

  /** Sets the broker's complete fault state, which persists across restarts. */
  setFaults(state: FaultState): void {
    this.faultState = state;
    this.faults?.set(state);
  }

  private resolveWaiters(gate: ProcessGate): void {
    if (this.gate !== gate) return;
    for (const waiter of this.readyWaiters.splice(0)) waiter.resolve();
  }

  private handleSelfStop(gate: ProcessGate, reason: string, clean: boolean): void {
    // The broker's current task must finish first.
    setImmediate(() => {
      if (this.gate !== gate) return;
      gate.kill();
      if (clean) this.finishRun("stopped");
      else this.handleFailure(gate, reason);
    });
  }

  private handleFailure(gate: ProcessGate, reason: string): void {
    if (this.gate !== gate) return;
    this.lastEnd = reason;
    this.finishRun("died");
  }

  private finishRun(state: BrokerState): void {
    this.gate = null;
    this.registry = null;
    this.faults = null;
    this.volatileDisk = null;
    this.lastImage = this.image;
    this.node = null;
    this.state = state;
    this.options.tap.onBrokerEnded(this.plan.id);
    this.options.onEnded();
    for (const waiter of this.readyWaiters.splice(0)) waiter.reject(this.notRunningFailure());
    this.onStopped?.();
    this.notifyState();
  }

  private notifyState(): void {
    for (const each of this.stateListeners) each(this, null);
  }

  private notRunningFailure(): Failure {
    const why = this.lastEnd === "" ? this.state : this.lastEnd;
    return new Failure(`Broker ${this.plan.id} is not running (${why}). End of its log:
${this.recentLines.tail(12)}`);
  }
}

function formatStack(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

/**
 * Returns the shared network, or a network with the broker's own certificates if a listener uses
 * TLS.
 */
function networkOf(config: NodeConfig, shared: SharedPorts): { network: Network; tlsStores?: TlsContexts } {
  if (!config.listeners.some(({ securityProtocol }) => usesTls(securityProtocol))) return { network: shared.network };
  try {
    const settings = { ...networkSettings(config), tls: TlsContexts.of(config) };
    return { network: new NodeNetwork(shared.loop, shared.timers, settings), tlsStores: settings.tls };
  } catch (error) {
    if (!(error instanceof TlsSettingError)) throw error;
    throw new Failure(error.message, "", ExitCode.usage);
  }
}
