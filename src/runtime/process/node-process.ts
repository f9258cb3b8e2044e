import { isatty } from "node:tty";
import { EventFeed } from "../../core/base/events.ts";
import { hostPortText } from "../../core/base/network-address.ts";
import { budgetWarning, heapPartScale } from "../../core/config/memory/budget.ts";
import type { NodeConfig } from "../../core/config/node-config.ts";
import { describeIgnoredConfigs } from "../../core/config/unsupported.ts";
import type { Logger } from "../../core/ports/index.ts";
import type { TieredStorage } from "../../core/ports/remote-store.ts";
import type { LogLevelName } from "../../core/server/log-levels.ts";
import { HoldfastNode } from "../../core/server/node.ts";
import { readNewestImage } from "../../core/server/recovery/metadata-salvage.ts";
import { META_PROPERTIES } from "../../core/storage/directories/meta-properties.ts";
import { INVENTORY_FILE } from "../../core/storage/inventory/inventory.ts";
import { StorageError } from "../../core/storage/storage-error.ts";
import { processDescriptors } from "../disk/descriptors.ts";
import { MIN_OPEN_FILES, openFilesAdvice } from "../disk/open-file-limit.ts";
import { type FaultPermit, NodeFaults, takeFaultPermit } from "../faults/node-faults.ts";
import { readingToken } from "../faults/reading-token.ts";
import { VolatileDisk } from "../faults/volatile-disk.ts";
import type { HttpServer } from "../http/http-server.ts";
import { LazyRegistry, type RegistryOptions } from "../http/lazy-registry.ts";
import { resolveHost } from "../network/host-names.ts";
import { LinkedStores } from "../network/linked-stores.ts";
import { type NetworkSettings, networkSettings } from "../network/network.ts";
import { TlsContexts } from "../network/tls-contexts.ts";
import { TlsSettingError } from "../network/tls-setting-error.ts";
import { NodeOAuth, type NodeOAuthOptions } from "../oauth/node-oauth.ts";
import { RELEASE } from "../release.ts";
import { LongTurnLog } from "../time/long-turn-log.ts";
import { performance } from "../time/real-time.ts";
import { SkippingClock } from "../time/skipping-clock.ts";
import {
  forgetSourceProtection,
  isAdoption,
  requireRecordedProtection,
  requireSourceProtection,
} from "./adoption-check.ts";
import { AuditFile } from "./audit-file.ts";
import { containsBugs, crashReport } from "./bugs.ts";
import { machineProblem, reportEnd } from "./end-report.ts";
import { checkClusterId, formatDirectories } from "./format-command.ts";
import { heapMeter } from "./heap-meter.ts";
import { checkFormatOnServe, type InitialControllers, outgrownFounderAdvice } from "./initial-voters.ts";
import { LOG_LEVELS } from "./logger.ts";
import { createNodePorts, type NodePorts } from "./ports.ts";
import { processLimits, processUsage } from "./process-usage.ts";
import { type ConfigOptions, type LoadedConfig, loadConfig } from "./properties-file.ts";
import { mapStackTrace } from "./source-positions.ts";
import { ExitCode, StartFailure } from "./start-failure.ts";
import { followSupervisor } from "./supervisor-messages.ts";

export interface ServeOptions extends ConfigOptions, InitialControllers {
  /** Cluster id with which to format empty directories. */
  readonly clusterId?: string;
  /** Whether a config may have been left behind, so that any data is checked like Apache Kafka's. */
  readonly hasUnusedConfig?: boolean;
  /** Sentences about settings that differ from Apache Kafka's, where its metadata cannot show it. They stop an adoption. */
  readonly lostSettings?: readonly string[];
  /** Called when the node is ready to serve. */
  onReady?(config: NodeConfig, logger: Logger): void;
}

// Most nodes never use these parts of the program.
const loadRegistry: RegistryOptions["load"] = () => import("../../registry/server.ts");
const loadOAuth: NodeOAuthOptions["load"] = () => import("../oauth/tokens.ts");
const loadTiers = (): Promise<TieredStorage> => import("../tiers/open.ts");

/** Timeout for a controlled shutdown, in ms. */
const STOP_LIMIT_MS = 10_000;
const VOTER_CHECK_MS = 5000;
/** Maximum time that a slow log reader may delay process exit, in ms. */
const LOG_DRAIN_TIMEOUT_MS = 500;
const LOG_DESCRIPTOR = 2;

/**
 * Runs one node as a process, handling signals, shutdown and the exit code. An error that no job
 * has contained terminates the process, because the core's state can no longer be trusted.
 */
export class NodeProcess {
  private readonly ports: NodePorts;
  private readonly config: NodeConfig;
  private readonly node: HoldfastNode;
  private readonly events = new EventFeed();
  private readonly permit: FaultPermit | null;
  private readonly faults: NodeFaults | null;
  private readonly volatileDisk: VolatileDisk | null;
  private readonly audit: AuditFile | undefined;
  private readonly registryOptions: RegistryOptions;
  private registry: LazyRegistry | null = null;
  private http: HttpServer | null = null;
  private readonly initialControllers: InitialControllers["initialControllers"];
  private isStopping = false;
  private hasBeenReady = false;
  private readonly onReady: () => void;

  /**
   * Creates the node from its configuration. Throws a StartFailure if the configuration is invalid.
   * Calls `onReady` when the node is ready to serve.
   */
  constructor(options: ServeOptions, onReady: (config: NodeConfig) => void) {
    this.onReady = () => {
      forgetSourceProtection(this.ports, this.config);
      onReady(this.config);
      options.onReady?.(this.config, this.ports.logger);
    };
    const { limit: openFiles } = processDescriptors();
    const advice = openFilesAdvice(openFiles);
    if (advice !== null && openFiles < MIN_OPEN_FILES) throw new StartFailure(advice, ExitCode.failure);
    if (options.clusterId !== undefined) checkClusterId(options.clusterId);
    const loaded = loadConfig(options);
    this.config = loaded.config;
    this.initialControllers = options.initialControllers;
    const isSynced = this.config.boolean("holdfast.sync");
    this.permit = takeFaultPermit(process.env);
    const network = loadNetworkSettings(loaded);
    this.ports = createNodePorts({
      // The node filters log lines itself, because its log levels can change at runtime.
      logLevel: "debug",
      logFormat: isatty(LOG_DESCRIPTOR) ? "text" : "json",
      logDescriptor: LOG_DESCRIPTOR,
      network,
      workerBytes: this.config.memory.shares.workers,
      needsSync: () => isSynced || this.acksAfterSync,
      ...(this.permit === null ? {} : { clock: new SkippingClock(this.permit.skips) }),
    });
    if (isAdoption(this.ports.disk, this.config))
      requireRecordedProtection(this.ports, this.config, { lostSettings: options.lostSettings ?? [] });
    else if (options.hasUnusedConfig) requireRecordedProtection(this.ports, this.config);
    requireSourceProtection(this.ports, this.config);
    if (options.clusterId !== undefined) {
      const { disk } = this.ports;
      const hasQuorum = options.initialControllers !== undefined;
      // The node restores a lost meta.properties from the inventory.
      const isNew = ![META_PROPERTIES, INVENTORY_FILE].some((name) =>
        disk.exists(`${this.config.metadataLogDir}/${name}`),
      );
      if (!hasQuorum) checkFormatOnServe(this.config, () => !isNew);
      if (isNew && (hasQuorum || loaded.scramUsers.length > 0))
        formatDirectories({ ...options, clusterId: options.clusterId, ignoreFormatted: true });
    }
    const logger = this.ports.logger.child({ broker: this.config.nodeId });
    const tieredStorage: TieredStorage = {
      open: (host, done) => void loadTiers().then(({ open }) => open(host, done)),
    };
    this.ports = {
      ...this.ports,
      logger,
      oauth: new NodeOAuth({ load: loadOAuth, logger }),
      tieredStorage,
      resolveHost,
      refreshHost: this.ports.network.hostNames.refresh,
    };
    this.volatileDisk = this.permit === null ? null : new VolatileDisk(this.ports.disk, this.permit.powerLosses);
    if (this.volatileDisk !== null) this.ports = { ...this.ports, disk: this.volatileDisk };
    this.faults = this.permit === null ? null : new NodeFaults(this.ports, this.permit.state);
    const audit = AuditFile.open(this.config);
    if (typeof audit === "string") throw new StartFailure(audit, ExitCode.usage);
    this.audit = audit;
    this.node = new HoldfastNode(this.faults?.wrap(this.ports) ?? this.ports, {
      config: this.config,
      clusterId: options.clusterId ?? null,
      release: RELEASE,
      events: this.events,
      tlsStores: network.tls,
      readNewestImage,
      processUsage: () => processUsage(this.config.memory.limitBytes),
      heapMeter: heapMeter(this.config.memory.shares.heap),
      containsBugs: containsBugs(),
      formatStack: mapStackTrace,
      audit,
      ...(this.faults === null ? {} : { interceptor: this.faults.requests }),
      logLevel: resolveLogLevel(this.config),
      onReady: () => this.onNodeReady(),
      onStopped: (reason, clean) => this.onNodeStopped(reason, clean),
    });
    this.registryOptions = { tls: network.tls, load: loadRegistry, run: (turn) => turn() };
    if (network.tls !== undefined) new LinkedStores(network.tls, logger).watch();
    const error = network.tls?.probeProblem;
    if (error !== undefined)
      logger.warn("This controller cannot probe brokers, so a silent one is fenced only when its session expires.", {
        component: "process",
        error,
      });
    this.warn(loaded);
    if (advice !== null) this.ports.logger.warn(advice, { component: "process", openFiles });
  }

  /** Starts the node and handles signals. Throws a StartFailure if the node cannot start. */
  start(): void {
    process.on("uncaughtException", (error) => this.crash(error));
    process.on("unhandledRejection", (error) => this.crash(error));
    const isSupervised = followSupervisor(() => this.stop("SIGTERM"));
    process.on("SIGTERM", () => this.stop("SIGTERM"));
    process.on("SIGINT", () => {
      // Ctrl-C also reaches the supervisor, which stops its brokers one after the other.
      if (!isSupervised) this.stop("SIGINT");
    });
    // Keep serving even if the terminal closes or a pipe loses its reader.
    process.on("SIGHUP", () => {});
    process.on("SIGPIPE", () => {});
    this.ports.loop.startProbe(new LongTurnLog(this.ports.logger));
    try {
      this.node.start();
    } catch (error) {
      if (error instanceof StorageError) throw new StartFailure(error.message, ExitCode.failure);
      this.crash(error);
    }
    this.registry = LazyRegistry.attach(this.node, this.registryOptions);
    if (this.config.http !== null) this.serveHttp(this.config.http.host, this.config.http.port);
    if (this.config.registryListener !== null) {
      const { host, port } = this.config.registryListener;
      this.registry
        ?.listen(host, port)
        .once("error", (error) => this.onListenError("holdfast.schema.registry.listener", host, port, error));
    }
  }

  /**
   * Whether acknowledgements wait for fsync. Follows the cluster's setting once this node has
   * learned it.
   */
  private get acksAfterSync(): boolean {
    const node: HoldfastNode | undefined = this.node;
    return node?.acksAfterSync ?? this.config.ackAfter === "fsync";
  }

  private onListenError(name: string, host: string, port: number, error: NodeJS.ErrnoException): void {
    if (error.code === "EADDRINUSE") this.fail(`Port ${port} of ${name} is already in use.`, ExitCode.portTaken);
    else this.fail(`${name} cannot listen on ${hostPortText(host, port)}: ${error.message}`, ExitCode.failure);
  }

  private serveHttp(host: string, port: number): void {
    Promise.all([import("../http/http-server.ts"), import("../http/http-access.ts")]).then(
      ([{ HttpServer }, { HttpAccess }]) => {
        const { faults, volatileDisk, permit, node } = this;
        if (this.isStopping || node.parts === null) return;
        const access = new HttpAccess(node.parts.scope, {
          tls: this.registryOptions.tls,
          supervisorToken: permit && readingToken(permit.token),
          hasStarted: () => this.hasBeenReady,
        });
        const eventScale = heapPartScale("events", this.node.config.memory);
        this.http = new HttpServer(this.ports, this.node, this.events, host, access, undefined, eventScale);
        if (this.registry !== null) this.http.serveRegistry(this.registry);
        if (faults !== null && volatileDisk !== null && permit !== null)
          this.http.allowFaults({ faults, disk: volatileDisk, token: permit.token });
        this.http.listen(port, (error) => this.onListenError("http.listeners", host, port, error));
      },
      (error: unknown) => this.crash(error),
    );
  }

  private onNodeReady(): void {
    this.hasBeenReady = true;
    this.ports.logger.info("The node is ready.", {
      component: "process",
      startMs: Math.round(performance.now()),
      megabytes: Math.round(processDescriptors().open(() => process.memoryUsage.rss()) / 1048576),
    });
    if (typeof this.initialControllers === "string") this.watchVoters(null);
    this.onReady();
  }

  /** Warns as soon as the quorum outgrows the initial controllers, because the next start may have no volume. */
  private watchVoters(logged: string | null): void {
    const advice = outgrownFounderAdvice(this.initialControllers, this.node.raft?.history.voters.voters ?? []);
    if (advice !== null && advice !== logged) this.ports.logger.warn(advice, { component: "process" });
    this.ports.timers.schedule(VOTER_CHECK_MS, { onTimer: () => this.watchVoters(advice) });
  }

  private stop(signal: string): void {
    const { logger, timers } = this.ports;
    if (this.isStopping) {
      logger.warn("A second signal stopped the node immediately.", { component: "process", signal });
      this.exit(ExitCode.failure);
      return;
    }
    this.isStopping = true;
    logger.info("Starting a controlled shutdown.", { component: "process", signal });
    timers.schedule(STOP_LIMIT_MS, {
      onTimer: () => this.fail(`The controlled shutdown took longer than ${STOP_LIMIT_MS} ms.`, ExitCode.failure),
    });
    this.ports.network.hostNames.freeze();
    this.node.shutdown();
  }

  private onNodeStopped(reason: string, clean: boolean): void {
    if (!clean) this.fail(reason, reason.includes("EADDRINUSE") ? ExitCode.portTaken : ExitCode.failure);
    else {
      this.ports.logger.info("The node stopped.", { component: "process" });
      this.ports.logSink.drain(LOG_DRAIN_TIMEOUT_MS, () => this.exit(ExitCode.done));
    }
  }

  private fail(reason: string, code: ExitCode): void {
    this.ports.logger.error("Stopping the node.", { component: "process", reason });
    reportEnd(reason, true);
    this.exit(code);
  }

  private crash(error: unknown): void {
    const problem = machineProblem(error);
    if (problem !== null) {
      this.fail(problem, ExitCode.failure);
      return;
    }
    const bug = error instanceof Error ? error : new Error(String(error));
    const { name, message } = bug;
    this.ports.logger.error("Stopping the node because of a bug in Holdfast. Please report it.", {
      component: "process",
      ...crashReport(bug, this.node, this.ports.loop.watch.lastWork),
    });
    reportEnd(`This is a bug in Holdfast (${name}: ${message}). Please report it with the broker's log.`, false);
    this.exit(ExitCode.failure);
  }

  private exit(code: ExitCode): void {
    this.http?.close();
    this.audit?.flushSync();
    this.ports.logSink.flushSync();
    process.exit(code);
  }

  private warn({ warnings }: LoadedConfig): void {
    for (const { name, line, message } of warnings) {
      this.ports.logger.warn(message, { component: "config", name, ...(line > 0 ? { line } : {}) });
    }
    const overrun = budgetWarning(this.config.memory, processLimits().memoryBytes);
    if (overrun !== null) this.ports.logger.warn(overrun, { component: "config" });
    const ignored = describeIgnoredConfigs(this.config.properties.keys());
    if (ignored !== null) this.ports.logger.info(ignored, { component: "config" });
  }
}

/** Returns the log level from HOLDFAST_LOG_LEVEL, falling back to holdfast.log.level. */
function resolveLogLevel(config: NodeConfig): LogLevelName {
  const configured = process.env.HOLDFAST_LOG_LEVEL ?? config.text("holdfast.log.level");
  const level = LOG_LEVELS.find((each) => each === configured.toLowerCase());
  if (level === undefined) {
    const where = process.env.HOLDFAST_LOG_LEVEL === undefined ? "holdfast.log.level" : "HOLDFAST_LOG_LEVEL";
    throw new StartFailure(
      `${where}: unknown log level "${configured}". Use one of ${LOG_LEVELS.join(", ")}.`,
      ExitCode.usage,
    );
  }
  return level.toUpperCase() as LogLevelName;
}

/** Returns the network settings. Throws a StartFailure if a TLS setting cannot be used. */
function loadNetworkSettings({ config, origins }: LoadedConfig): NetworkSettings {
  try {
    return { ...networkSettings(config), tls: TlsContexts.of(config) };
  } catch (error) {
    if (!(error instanceof TlsSettingError)) throw error;
    const origin = origins.get(error.setting);
    throw new StartFailure(`${origin === undefined ? "" : `${origin}: `}${error.message}`, ExitCode.usage);
  }
}
