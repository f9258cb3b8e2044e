import { randomUuid, type Uuid } from "../base/uuid.ts";
import { ControllerChannel } from "../client/controller-channel.ts";
import type { ListenerConfig } from "../config/node-config.ts";
import type { MetadataLoader } from "../metadata/loader.ts";
import { MetadataEvents } from "../metadata/metadata-events.ts";
import type { Ports } from "../ports/index.ts";
import { openMetadataLog } from "../raft/open-metadata-log.ts";
import type { RaftListener } from "../raft/raft-listener.ts";
import { RaftNode } from "../raft/raft-node.ts";
import { createAuthorizer } from "../security/authorizer.ts";
import { createTokenSecrets } from "../security/delegation-tokens.ts";
import { portsToBrokers, portsToControllers } from "../security/login/peer-ports.ts";
import { StartupLogin } from "../security/startup-login.ts";
import type { CreateTopic } from "../shares/dead-letters/topics.ts";
import { LogManager, type LogManagerListener } from "../storage/log-manager.ts";
import { AckAfterPublisher, withAckAfter } from "./ack-after.ts";
import { loadBootstrap } from "./bootstrap-file.ts";
import { BrokerService, type BrokerServiceHost } from "./broker/broker-service.ts";
import { ProducerIdPool } from "./broker/producer-id-pool.ts";
import { TransactionalAppends } from "./broker/transactional-appends.ts";
import { ControllerService } from "./controller/controller-service.ts";
import { ElectionCounter } from "./controller/election-counter.ts";
import { ForwardedRequests } from "./controller/forwarded-requests.ts";
import { DiskWatch } from "./disks/disk-watch.ts";
import type { TimedDisk } from "./disks/timed-disk.ts";
import type { BrokerScope, ControllerScope, NodeScopes, ServerScope } from "./front/scope.ts";
import { ServerFront } from "./front/server-front.ts";
import { FrontServices } from "./front-services.ts";
import { HANDLERS } from "./handlers/registry.ts";
import { NodeHealth, type WatchedNode } from "./health/node-health.ts";
import { LinkWatch } from "./links/link-watch.ts";
import { WrongAddresses } from "./links/wrong-addresses.ts";
import type { LogLevels } from "./log-levels.ts";
import type { MetadataDelay } from "./metadata-delay.ts";
import type { NodeListeners } from "./node-listeners.ts";
import type { NodeOptions } from "./node-options.ts";
import { metadataLogConfig, storageConfig } from "./node-storage.ts";
import { PeerNames } from "./peer-names.ts";
import { connectSources } from "./state/sources.ts";
import { StateGuard } from "./state/state-guard.ts";
import { StorageSettings } from "./storage-settings.ts";
import { TlsStoreSettings } from "./tls-store-settings.ts";
import { withUndoWindow } from "./undo-window.ts";

/** What a node has before it starts. */
export interface NodeBase {
  readonly options: NodeOptions;
  readonly ports: Ports;
  readonly disk: TimedDisk;
  readonly loggers: LogLevels;
  readonly loader: MetadataLoader;
  readonly delay: MetadataDelay;
  readonly listeners: NodeListeners;
}

/** The node, as its parts see it. */
type NodeHost = RaftListener & BrokerServiceHost & WatchedNode;

/** The parts of a started node. */
export interface NodeParts {
  readonly loader: MetadataLoader;
  readonly delay: MetadataDelay;
  readonly clusterId: string;
  readonly incarnationId: Uuid;
  readonly logs: LogManager;
  /**
   * Manager of the metadata log. This is the same object as `logs`, unless the metadata log has its
   * own directory.
   */
  readonly metadataLogs: LogManager;
  readonly raft: RaftNode;
  readonly diskWatch: DiskWatch;
  readonly links: LinkWatch;
  readonly wrongAddresses: WrongAddresses;
  readonly channel: ControllerChannel;
  readonly controllerService: ControllerService | null;
  /** The reason why this node cannot write a cluster's first records; null if it can. */
  readonly bootstrapProblem: Error | null;
  readonly broker: BrokerService | null;
  readonly scope: ServerScope;
  readonly brokerScope: BrokerScope | null;
  readonly front: ServerFront;
  readonly services: FrontServices;
  readonly electionCounter: ElectionCounter;
  readonly health: NodeHealth;
  readonly state: StateGuard;
}

/** Throws StorageError. */
export function openLogs(
  ports: Ports,
  options: NodeOptions,
  listener: LogManagerListener,
): { logs: LogManager; metadataLogs: LogManager } {
  const { config } = options;
  const { logDirs, metadataLogDir } = config;
  const logs = LogManager.open(
    ports,
    storageConfig(config, options.clusterId),
    logDirs,
    listener,
    options.release,
    metadataLogDir,
  );
  if (logDirs.includes(metadataLogDir)) return { logs, metadataLogs: logs };
  try {
    const forMetadata = storageConfig(config, logs.clusterId);
    return { logs, metadataLogs: LogManager.open(ports, forMetadata, [metadataLogDir], listener, options.release) };
  } catch (error) {
    logs.abandon();
    throw error;
  }
}

/** Creates and connects the parts of a node, without starting any. */
export function assembleNode(node: NodeHost, base: NodeBase, logs: LogManager, metadataLogs: LogManager): NodeParts {
  const { options, loader, delay, listeners } = base;
  const { config, events, tlsStores = null, processUsage, heapMeter } = options;
  const { clusterId } = logs;
  const wrongAddresses = new WrongAddresses(base.ports, clusterId, config.nodeId);
  const ports: Ports = { ...base.ports, membership: wrongAddresses };
  const incarnationId = randomUuid(ports.random);
  const { log, memory } = openMetadataLog(metadataLogs, config.metadataLogDir, metadataLogConfig(config));
  const isNew = log.appendEndOffset === 0 && log.damage === null;
  const { records, problem: bootstrapProblem } = config.isController
    ? loadBootstrap(config.metadataLogDir, ports, isNew)
    : { records: [], problem: null };
  // Unreadable records may be those of a restore, which an empty controller must not replace unnoticed.
  const isRestored =
    isNew && (bootstrapProblem !== null || records.some(({ kind }) => kind === "RegisterBrokerRecord"));
  const toControllers = portsToControllers(ports, config);
  const raft = new RaftNode(
    toControllers,
    { config, clusterId, memory: { ...memory, isRestored }, incarnationId },
    log,
    node,
  );
  const channel = new ControllerChannel(toControllers, config, raft, incarnationId);
  const diskWatch = new DiskWatch(ports, config, base.disk, {
    raft,
    source: loader,
    directories: () =>
      [...new Set([logs, metadataLogs])]
        .flatMap((each) => each.directories())
        .flatMap(({ online, path }) => (online ? path : [])),
    onAsideChanged: () => broker?.lifecycle.sendImmediately(),
  });
  const links: LinkWatch = new LinkWatch(ports, config, { raft, source: loader, broker: () => broker });
  const isComplete = ({ offset }: { offset: number }): boolean => raft.hasLeader && offset + 1 >= raft.highWatermark;
  const startupLogin = new StartupLogin(ports, config, isComplete);
  loader.addPublisher(startupLogin);
  const authorizer = createAuthorizer(config, isComplete);
  if (authorizer !== null) loader.addPublisher(authorizer);
  loader.addPublisher(new AckAfterPublisher(ports, config, logs, incarnationId));
  loader.addPublisher(new PeerNames(ports, config));
  loader.addPublisher(new StorageSettings(config, logs));
  if (tlsStores !== null) {
    const settings = new TlsStoreSettings(ports.logger, config, tlsStores, {
      isComplete,
      readNewestImage: () => options.readNewestImage?.(ports, config.metadataLogDir) ?? null,
      closeConnections: (names) => front.closeConnections(names),
    });
    loader.addPublisher(settings);
  }
  const producerIds = new ProducerIdPool(ports, config, channel);
  const state = new StateGuard(ports, config.nodeId, heapMeter ?? config.memory.shares.heap);
  let broker: BrokerService | null = null;
  if (config.isBroker) {
    const parts = { config, clusterId, events, incarnationId, logs, loader, raft, diskWatch, channel, producerIds };
    const createInternalTopic: CreateTopic = (name, configs) =>
      scope.services.topicCreation.createInternal(name, configs);
    broker = new BrokerService(portsToBrokers(ports, config), { ...parts, links, state, createInternalTopic }, node);
    loader.addPublisher(broker);
  }
  connectSources(state, { nodeId: config.nodeId, loader, logs, broker });
  loader.addPublisher(new MetadataEvents(events, { nodeId: config.nodeId, incarnationId }));
  const electionCounter = new ElectionCounter(
    raft,
    () => ports.clock.wallMs() - loader.lastAppendTimestamp < config.number("holdfast.health.event.ms"),
  );
  loader.addPublisher(electionCounter);
  let controllerService: ControllerService | null = null;
  if (config.isController) {
    const controllerListeners = (): ListenerConfig[] => listeners.controllerListeners();
    const bootstrap = withUndoWindow(withAckAfter(records, config), config);
    const parts = { config, clusterId, events, incarnationId, bootstrap, controllerListeners, state };
    controllerService = new ControllerService(ports, parts, raft, loader, channel);
    loader.addPublisher(controllerService);
  }
  const services = new FrontServices(ports, config, channel, base.loggers, producerIds, options.audit);
  const sources = {
    logs,
    metadataLogs,
    raft,
    broker,
    links,
    wrongAddresses,
    tlsStores,
    processUsage,
    state,
    clients: services.connectedSettings,
    applications: services,
  };
  const health = new NodeHealth(ports.clock, node, sources);
  const scope: ServerScope = {
    ports,
    config,
    clusterId,
    incarnationId,
    events,
    get image() {
      return loader.image;
    },
    authorizer,
    startupLogin,
    tokenSecrets: createTokenSecrets(ports, config, () => loader.image),
    tlsStores,
    raft,
    health,
    state,
    diskWatch,
    links,
    channel,
    services,
  };
  // This publisher is added after the broker, because requests waiting for a topic must not
  // resume until this broker serves the topic.
  loader.addPublisher(services.topicCreation);
  const scopes = nodeScopes(scope, broker, controllerService);
  const front = new ServerFront(scopes, HANDLERS);
  loader.addPublisher(front);
  front.dispatcher.interceptor = options.interceptor ?? null;
  return {
    loader,
    delay,
    clusterId,
    incarnationId,
    logs,
    metadataLogs,
    raft,
    diskWatch,
    links,
    wrongAddresses,
    channel,
    controllerService,
    bootstrapProblem,
    broker,
    scope,
    brokerScope: scopes.broker,
    front,
    services,
    electionCounter,
    health,
    state,
  };
}

/** Adds the parts of each role to `server`. The scopes are one object, so shared code stays monomorphic. */
function nodeScopes(
  server: ServerScope,
  broker: BrokerService | null,
  controller: ControllerService | null,
): NodeScopes {
  const brokerScope = (service: BrokerService): BrokerScope => {
    const { replicas, groups, transactions, shares, undo, groupWatch, watchedLogs } = service;
    const appends = new TransactionalAppends(server.config, replicas, transactions.verifier);
    return Object.assign(server, { replicas, groups, transactions, shares, undo, groupWatch, watchedLogs, appends });
  };
  const controllerScope = ({
    controller,
    failureDetector,
    propagation,
    witnesses,
    rooms,
  }: ControllerService): ControllerScope =>
    Object.assign(server, {
      controller,
      failureDetector,
      propagation,
      witnesses,
      rooms,
      forwarded: new ForwardedRequests(),
    });
  return { server, broker: broker && brokerScope(broker), controller: controller && controllerScope(controller) };
}
