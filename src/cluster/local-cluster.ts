import { randomBytes } from "node:crypto";
import { rename, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import type { ClientRuntime } from "../admin/client/client-runtime.ts";
import type { Loss } from "../admin/reports.ts";
import { ExitCode, Failure, ListenFailure, messageOf } from "../runtime/failure.ts";
import { FAULTS_VARIABLE, type FaultState, NO_FAULTS } from "../runtime/faults/fault-state.ts";
import { readingToken } from "../runtime/faults/reading-token.ts";
import type { Discarded } from "../runtime/faults/volatile-disk.ts";
import { setTimeout, wallMs } from "../runtime/time/real-time.ts";
import { SkippingClock } from "../runtime/time/skipping-clock.ts";
import { BrokerDirectories } from "./broker-directories.ts";
import { explainEnd } from "./broker-end.ts";
import { sendPut } from "./broker-http.ts";
import { BrokerProcess } from "./broker-process.ts";
import { type Engine, loadEngine } from "./engine.ts";
import { ClusterFaults } from "./faults/cluster-faults.ts";
import type { Corruption, CorruptionSpec } from "./faults/corruption.ts";
import { type PowerLoss, PowerLosses, powerLossOf } from "./faults/power-losses.ts";
import { Guardian } from "./guardian.ts";
import type { ClusterObserver, LocalClusterOptions } from "./local-cluster-options.ts";
import { hasLogBytes } from "./log-bytes.ts";
import { makePlan, releaseResources, writeConfiguration } from "./make-plan.ts";
import { placementOf } from "./placement.ts";
import { bootstrapServersOf, type ClusterPlan } from "./plan.ts";
import { retryOnOtherPorts } from "./port-race.ts";
import { type RunningCluster, requireBroker } from "./running-cluster.ts";
import { createClusterUser, ownRuntime } from "./security/cluster-login.ts";
import type { ClusterSnapshot } from "./snapshots/cluster-snapshot.ts";
import { stopCleanly } from "./stop-in-order.ts";
import { asFailure } from "./system-failure.ts";

export { type ClusterObserver, DEFAULT_OPTIONS, type LocalClusterOptions } from "./local-cluster-options.ts";

/** Delay between attempts to reach a starting broker, in ms. */
const RETRY_MS = 20;

/** A cluster of broker processes on this machine, supervised by this process. */
export class LocalCluster implements RunningCluster {
  plan: ClusterPlan;
  readonly engine: Engine;
  readonly brokers: readonly BrokerProcess[];
  readonly faults: ClusterFaults;
  readonly losses: Loss[] = [];
  /** Always null, because broker processes publish their events over HTTP. */
  readonly subscribe = null;
  runtime: ClientRuntime | undefined;
  readonly httpToken: string;
  /** Guardian that cleans up if this process is killed. */
  readonly guardian: Guardian;
  private directories: BrokerDirectories;
  private readonly faultToken: string;
  private readonly powerLosses: PowerLosses;
  private readonly observer: ClusterObserver;
  private readonly clock: SkippingClock;
  /** Whether brokers that exit unexpectedly are restarted. */
  private restartsBrokers = false;
  private stopping: Promise<void> | null = null;

  private constructor(
    plan: ClusterPlan,
    engine: Engine,
    guardian: Guardian,
    brokers: readonly BrokerProcess[],
    directories: BrokerDirectories,
    observer: ClusterObserver,
    clock: SkippingClock,
  ) {
    this.plan = plan;
    this.engine = engine;
    this.guardian = guardian;
    this.brokers = brokers;
    this.directories = directories;
    this.observer = observer;
    this.clock = clock;
    this.faultToken = randomBytes(24).toString("hex");
    this.httpToken = readingToken(this.faultToken);
    this.faults = new ClusterFaults(plan.brokers, (broker, state) => this.applyFaults(broker, state));
    this.powerLosses = new PowerLosses(plan.ephemeral ? null : plan.directory, brokers);
    for (const broker of brokers) this.setInitialFaults(broker, NO_FAULTS);
  }

  /**
   * Starts the processes and waits until clients can produce with acks=all. Cleans up if that
   * fails.
   */
  static start(
    options: LocalClusterOptions,
    observer: ClusterObserver = {},
    cancel: AbortSignal | null = null,
  ): Promise<LocalCluster> {
    return retryOnOtherPorts(options, async (ignoresSavedPorts) => {
      const cluster = await LocalCluster.launch({ ...options, ignoresSavedPorts }, observer, cancel);
      try {
        await cluster.waitUntilReady(options, cancel);
      } catch (error) {
        await cluster.stopNow();
        throw error;
      }
      return cluster;
    });
  }

  /** Like `start`, but resolves as soon as the processes exist. */
  static async launch(
    options: LocalClusterOptions,
    observer: ClusterObserver = {},
    cancel: AbortSignal | null = null,
  ): Promise<LocalCluster> {
    try {
      return await LocalCluster.launchProcesses(options, observer, cancel);
    } catch (error) {
      throw asFailure(error, options.dataDir ?? tmpdir());
    }
  }

  private static async launchProcesses(
    requested: LocalClusterOptions,
    observer: ClusterObserver,
    cancel: AbortSignal | null,
  ): Promise<LocalCluster> {
    const { from = null } = requested;
    const options = from === null ? requested : withSnapshot(requested, from);
    const engine = await loadEngine(options.engine);
    await engine.prepare(cancel);
    cancel?.throwIfAborted();
    const guardian = new Guardian();
    let plan: ClusterPlan;
    try {
      plan = await makePlan(options, engine, guardian, observer);
    } catch (error) {
      guardian.close();
      throw error;
    }
    let cluster: LocalCluster | null = null;
    try {
      await writeConfiguration(plan, engine);
      const clock = new SkippingClock(from?.skips);
      if (from !== null) (await import("./snapshots/write-directories.ts")).writeDirectories(from, plan.brokers, clock);
      const directories = new BrokerDirectories(plan, engine);
      await directories.format();
      cancel?.throwIfAborted();
      const brokers = plan.brokers.map((each) => new BrokerProcess(each, engine.command(each), guardian));
      cluster = new LocalCluster(plan, engine, guardian, brokers, directories, observer, clock);
      cluster.restartsBrokers = options.respawn;
      for (const broker of brokers) {
        broker.onDied = () =>
          void cluster?.handleDeath(broker).catch((error) => observer.onWarning?.(messageOf(error)));
      }
      await Promise.all(brokers.map((broker) => broker.start()));
      return cluster;
    } catch (error) {
      if (cluster !== null) await cluster.stopNow();
      else {
        await releaseResources(plan);
        guardian.close();
      }
      throw error;
    }
  }

  get bootstrapServers(): string {
    return bootstrapServersOf(this.plan);
  }

  broker(id: number): BrokerProcess {
    return requireBroker(this.brokers, id);
  }

  /**
   * Waits until every broker sees all other brokers as unfenced, and the topics exist with all
   * replicas in sync. Rejects if `cancel` is aborted.
   */
  async waitUntilReady(
    options: Pick<LocalClusterOptions, "topics" | "readyTimeoutMs" | "from">,
    cancel: AbortSignal | null = null,
  ): Promise<void> {
    const ready = this.waitForBrokersAndTopics(options);
    if (cancel === null) return ready;
    const cancelled = new Promise<never>((_, reject) => {
      if (cancel.aborted) reject(cancel.reason);
      else cancel.addEventListener("abort", () => reject(cancel.reason), { once: true });
    });
    // If both promises reject, the second rejection must not count as unhandled.
    for (const each of [ready, cancelled]) each.catch(() => undefined);
    return Promise.race([cancelled, ready]);
  }

  private async waitForBrokersAndTopics(
    options: Pick<LocalClusterOptions, "topics" | "readyTimeoutMs" | "from">,
  ): Promise<void> {
    const timeoutMs = options.readyTimeoutMs > 0 ? options.readyTimeoutMs : this.engine.readyTimeoutMs;
    const deadline = wallMs() + timeoutMs;
    const watch = { deadline, clusterId: this.plan.clusterId, check: () => this.requireAlive() };
    const addresses = this.plan.brokers.map(({ port }) => ({ host: this.plan.host, port }));
    // This module imports the protocol definitions, which is slow, so load it while the brokers
    // start.
    const { waitForBrokers, waitForTopics } = await import("../admin/readiness.ts");
    const { security = null, ownLogin } = this.plan;
    if (ownLogin) this.runtime ??= await ownRuntime(ownLogin);
    if (security !== null) this.runtime = await createClusterUser(this.plan, security, watch);
    const securedWatch = { ...watch, runtime: this.runtime };
    const missing = await waitForBrokers(addresses, securedWatch);
    if (missing === null && options.from && placementOf(this.plan) !== null)
      await (await import("../admin/topics/preferred-leaders.ts")).restorePreferredLeaders(addresses, securedWatch);
    if (missing === null && options.topics.length === 0) return;
    const unready =
      missing ??
      (await waitForTopics(addresses, options.topics, securedWatch, (text) => this.observer.onWarning?.(text)));
    if (unready === null) return;
    await this.requireAlive();
    throw new Failure(
      `The cluster was not ready within ${timeoutMs / 1000} s: ${unready}.`,
      await this.whereToLook(),
      ExitCode.notReady,
    );
  }

  private async whereToLook(): Promise<string> {
    if (!this.plan.ephemeral) return `The brokers' logs are in ${join(this.plan.directory, "logs")}.`;
    // The temporary directory is about to be deleted.
    const [first] = this.brokers;
    const { text } = this.engine.lastLogLines(await first.readLogTail(), "");
    return `With --data-dir, the brokers' logs are kept. End of the log of broker ${first.plan.id}:\n${text}`;
  }

  /** Throws a `Failure` if the engine is Apache Kafka, which supports only process faults. */
  requireFaults(): void {
    if (this.engine.hasHttp) return;
    throw new Failure(
      "Apache Kafka brokers cannot be partitioned, slowed down or made to return errors. This requires the holdfast engine.",
      "They can be killed, stopped, restarted, paused and wiped.",
      ExitCode.usage,
    );
  }

  /** Returns the time on the brokers' clocks, in ms since 1970. */
  now(): number {
    return this.clock.wallMs();
  }

  /** Returns a snapshot of all brokers. They are paused while their files are read. */
  async snapshot(): Promise<ClusterSnapshot> {
    if (this.engine.name === "kafka") {
      const text = "Snapshots of Apache Kafka brokers are not supported. This requires the holdfast engine.";
      throw new Failure(text, "", ExitCode.usage);
    }
    if (process.platform === "win32") {
      const advice = "Run the cluster with --data-dir, stop it, and use `holdfast snapshot save FILE --data-dir DIR`.";
      throw new Failure(
        "On Windows, a snapshot cannot be taken while the broker processes are running.",
        advice,
        ExitCode.usage,
      );
    }
    this.powerLosses.requireAllStarted();
    const { snapshotFromFiles } = await import("./snapshots/stored-cluster.ts");
    const { clusterId, properties, brokers } = this.plan;
    const resumes = this.brokers.filter(({ state }) => state === "running").map((broker) => broker.pause());
    try {
      return snapshotFromFiles({
        clusterId,
        properties,
        brokerIds: brokers.map(({ id }) => id),
        directories: brokers.map(({ dataDir }) => dataDir),
        takenAt: this.clock.wallMs(),
        skips: this.clock.skips,
      });
    } finally {
      for (const resume of resumes) resume();
    }
  }

  hasRecords(id: number, topic: string, partition: number): Promise<boolean> {
    return hasLogBytes(join(this.broker(id).plan.dataDir, `${topic}-${partition}`));
  }

  async recordLosses(id: number): Promise<void> {
    // This module imports the protocol definitions, so load it only when needed.
    const { findSoleReplicas } = await import("./faults/losses.ts");
    this.losses.push(...(await findSoleReplicas(this, id)));
  }

  async wipe(id: number): Promise<void> {
    const broker = this.broker(id);
    await broker.kill();
    await this.directories.deleteData(broker.plan);
  }

  /**
   * Replaces the data of a temporary cluster with that of cluster `clusterId`, which was restored into `directory` on
   * the same file system. Kills the brokers, moves their folders, and starts them on the same ports.
   */
  async startFrom(directory: string, clusterId: string): Promise<void> {
    if (!this.plan.ephemeral) throw new Failure("The data of a cluster with a data directory cannot be replaced.");
    for (const broker of this.brokers) {
      const { dataDir } = broker.plan;
      await broker.kill();
      await rm(dataDir, { recursive: true, force: true, maxRetries: 5 });
      await rename(join(directory, basename(dataDir)), dataDir);
    }
    this.plan = { ...this.plan, clusterId };
    this.directories = new BrokerDirectories(this.plan, this.engine);
    await this.directories.format();
    if (this.stopping !== null) throw new Failure("The cluster was stopped during startup.");
    for (const broker of this.brokers) broker.command = this.engine.command(broker.plan);
    await Promise.all(this.brokers.map((broker) => broker.start()));
  }

  async corrupt(id: number, spec: CorruptionSpec): Promise<Corruption> {
    const { dataDir } = this.broker(id).plan;
    const [{ corruptLog }, { NodeDisk }] = await Promise.all([
      import("./faults/corrupt-log.ts"),
      import("../runtime/disk/disk.ts"),
    ]);
    return corruptLog(new NodeDisk(), id, dataDir, spec);
  }

  async cutPower(ids: readonly number[]): Promise<PowerLoss[]> {
    if (!this.engine.hasHttp) {
      const text = "Apache Kafka brokers cannot lose power. This requires the holdfast engine.";
      throw new Failure(text, "They can be killed, stopped, restarted, paused and wiped.", ExitCode.usage);
    }
    const brokers = ids.map((id) => this.broker(id));
    await this.powerLosses.add(ids);
    for (const broker of brokers) this.setInitialFaults(broker, this.faults.stateOf(broker.plan.id));
    // Each broker freezes once it has responded, so none of them sees another one die.
    const discarding = brokers.map((broker) => this.discardUnsynced(broker));
    await Promise.allSettled(discarding);
    await Promise.all(brokers.filter(({ isUp }) => isUp).map((broker) => broker.kill()));
    this.powerLosses.onDown(ids);
    return (await Promise.all(discarding)).map((discarded, index) => powerLossOf(ids[index], discarded));
  }

  /** Makes a broker discard its unsynced data, which only it knows. Returns null if it is down. */
  private async discardUnsynced(broker: BrokerProcess): Promise<Discarded | null> {
    const { id, httpPort } = broker.plan;
    if (httpPort === null || !broker.isUp) return null;
    const sent = this.sendToBroker(broker, httpPort, "/faults/power-loss", () => "");
    broker.resume();
    const response = await sent;
    if (response === null) return null;
    if (response.status === 200) return JSON.parse(response.text) as Discarded;
    throw new Failure(`Broker ${id} was killed, but its unsynced data could not be discarded: ${response.text}.`);
  }

  private setInitialFaults(broker: BrokerProcess, state: FaultState): void {
    if (!this.engine.hasHttp) return;
    const { skips } = this.clock;
    const powerLosses = this.powerLosses.countOf(broker.plan.id);
    broker.environment[FAULTS_VARIABLE] = JSON.stringify({ token: this.faultToken, state, skips, powerLosses });
  }

  private async applyFaults(id: number, state: FaultState): Promise<void> {
    const broker = this.broker(id);
    this.setInitialFaults(broker, state);
    // A stopped broker receives its faults when it starts, and a paused one when it resumes.
    if (broker.plan.httpPort === null || !broker.isUp) return;
    // The faults may change between attempts, so each attempt sends the current faults.
    const sent = this.sendToBroker(broker, broker.plan.httpPort, "/faults", () =>
      JSON.stringify(this.faults.stateOf(id)),
    );
    if (broker.state === "paused") return;
    const response = await sent;
    if (response !== null && response.status !== 200)
      throw new Failure(`Could not apply faults to broker ${id}: ${response.text}.`);
  }

  /**
   * Sends a request to a broker's HTTP port. Retries if the broker is still starting, because it
   * may not be listening yet. Returns null if its process has exited, and status 0 with the reason
   * if there is no response.
   */
  private async sendToBroker(
    broker: BrokerProcess,
    port: number,
    path: string,
    body: () => string,
  ): Promise<{ status: number; text: string } | null> {
    const { pid } = broker;
    const headers = { authorization: `Bearer ${this.faultToken}` };
    for (
      const deadline = wallMs() + this.engine.readyTimeoutMs;
      ;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
    ) {
      try {
        return await sendPut({ host: this.plan.host, port }, path, headers, body());
      } catch (error) {
        if (broker.pid !== pid) return null;
        const isStarting = (error as NodeJS.ErrnoException).code === "ECONNREFUSED";
        if (!isStarting || wallMs() > deadline) return { status: 0, text: messageOf(error) };
      }
    }
  }

  /** Formats empty directories. Call this before starting a wiped broker. */
  format(): Promise<void> {
    return this.directories.format();
  }

  async restart(id: number): Promise<void> {
    const broker = this.broker(id);
    await broker.stop();
    await broker.start();
  }

  /** Performs a controlled shutdown of all brokers, and deletes temporary data. Idempotent. */
  stop(): Promise<void> {
    this.stopping ??= stopCleanly(this.brokers).then(() => this.cleanUp());
    return this.stopping;
  }

  /** Kills the running brokers and cleans up like `stop`. */
  async stopNow(): Promise<void> {
    this.stopping ??= Promise.resolve();
    await Promise.all(this.brokers.map((broker) => broker.kill()));
    await this.cleanUp();
  }

  private async cleanUp(): Promise<void> {
    await releaseResources(this.plan);
    this.guardian.close();
  }

  /**
   * Returns whether all brokers are down and restarting them would not help, because at least one
   * has a permanent failure.
   */
  get areAllPermanentlyDown(): boolean {
    const isExplained = this.brokers.every(
      ({ isUp, state, explanation }) => !isUp && (state !== "died" || explanation !== null),
    );
    return isExplained && this.brokers.some(({ explanation }) => explanation?.isPermanent === true);
  }

  /**
   * Reports why a broker's process exited unexpectedly, and restarts it if restarts are enabled and
   * could help.
   */
  private async handleDeath(broker: BrokerProcess): Promise<void> {
    const end = await explainEnd(this.engine, await broker.collectEvidence());
    if (broker.state !== "died") return;
    broker.explanation = end;
    const startsAgain = this.restartsBrokers && !end.isPermanent && this.stopping === null;
    this.observer.onBrokerDied?.(broker, end, startsAgain);
    if (startsAgain) await broker.start();
  }

  /**
   * Throws a `Failure` with the reason if a broker has exited and will not be restarted, because
   * the cluster would never become ready.
   */
  private async requireAlive(): Promise<void> {
    if (this.stopping !== null) throw new Failure("The cluster was stopped during startup.");
    const dead = this.brokers.find((broker) => broker.state === "died");
    if (dead === undefined) return;
    const { reason, isPermanent, lastLogLines, exitCode } = await explainEnd(this.engine, await dead.collectEvidence());
    if (this.restartsBrokers && !isPermanent) return;
    const what = `Broker ${dead.plan.id} exited during startup`;
    const text = reason === "" ? `${what} (${dead.lastEnd}). End of its log:\n${lastLogLines}` : `${what}. ${reason}`;
    throw exitCode === ExitCode.portTaken ? new ListenFailure(text, "", exitCode) : new Failure(text, "", exitCode);
  }
}

/**
 * Returns `options` merged with the values that the snapshot dictates. Throws a `Failure` if an
 * option contradicts the snapshot.
 */
function withSnapshot(options: LocalClusterOptions, from: ClusterSnapshot): LocalClusterOptions {
  const count = from.disks.length;
  if (options.engine === "kafka") {
    const text = "Apache Kafka brokers cannot start from a snapshot. This requires the holdfast engine.";
    throw new Failure(text, "", ExitCode.usage);
  }
  if (options.dataDir !== null) {
    const advice = "Omit the data directory. The restored data is deleted when the cluster stops.";
    throw new Failure("A snapshot and a data directory cannot be combined.", advice, ExitCode.usage);
  }
  if (options.isBrokerCountExplicit === true && options.brokers !== count) {
    const text = `The number of brokers in the snapshot is ${count}, not ${options.brokers}.`;
    throw new Failure(text, "Omit the number of brokers.", ExitCode.usage);
  }
  return {
    ...options,
    brokers: count,
    brokerIds: from.brokerIds,
    properties: { ...from.properties, ...options.properties },
  };
}
