import { awakeTimers } from "../../base/awake-time.ts";
import type { EventFeed } from "../../base/events.ts";
import type { MajorityView } from "../../base/majority.ts";
import type { Uuid } from "../../base/uuid.ts";
import type { ControllerChannel } from "../../client/controller-channel.ts";
import { ConfigRules } from "../../config/config-rules.ts";
import type { StateAdmission } from "../../config/memory/state-kinds.ts";
import type { ListenerConfig, NodeConfig } from "../../config/node-config.ts";
import { Controller } from "../../metadata/controller.ts";
import type { MetadataDelta } from "../../metadata/delta.ts";
import { SUPPORTED_FEATURES, supportsControllerRegistration } from "../../metadata/feature-levels.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { MetadataLoader, MetadataPublisher } from "../../metadata/loader.ts";
import { changedNotes, UNDO_WINDOW } from "../../metadata/undo-notes.ts";
import type { Ports, Timer, TimerTask, TurnTask } from "../../ports/index.ts";
import { Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode, errorName } from "../../protocol/errors.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import { livenessTimes } from "../../raft/liveness-times.ts";
import type { RaftNode } from "../../raft/raft-node.ts";
import { portsToBrokers } from "../../security/login/peer-ports.ts";
import { META_PROPERTIES } from "../../storage/directories/meta-properties.ts";
import { BrokerRooms } from "../state/broker-rooms.ts";
import { FailureDetector } from "./failure-detector.ts";
import { MetadataPropagation } from "./metadata-propagation.ts";
import { RetentionWitnesses } from "./retention-witnesses.ts";
import { SilenceDetector } from "./silence-detector.ts";
import { TokenExpiry } from "./token-expiry.ts";
import { UndoExpiry } from "./undo-decisions.ts";

/**
 * Minimum and maximum delay between checks for due work, in ms. The minimum avoids a busy loop, and
 * the maximum ensures that new deadlines are noticed.
 */
const TICK_MIN_MS = 10;
const TICK_MAX_MS = 500;
const REGISTRATION_RETRY_MS = 100;

export interface ControllerServiceOptions {
  readonly config: NodeConfig;
  readonly clusterId: string;
  readonly events: EventFeed;
  readonly incarnationId: Uuid;
  readonly state: StateAdmission;
  /** Initial records to write if the metadata log is empty. */
  readonly bootstrap: readonly MetadataRecord[];
  /** Returns the addresses of this controller, with the ports that were actually bound. */
  controllerListeners(): readonly ListenerConfig[];
}

/**
 * The controller role of a node. The controller is active while the node leads the quorum. Every
 * controller registers with the active controller.
 */
export class ControllerService implements MetadataPublisher, TimerTask, TurnTask {
  readonly controller: Controller;
  readonly failureDetector: FailureDetector;
  readonly propagation: MetadataPropagation;
  readonly witnesses: RetentionWitnesses;
  readonly rooms: BrokerRooms;
  readonly tokenExpiry: TokenExpiry;
  private readonly undoExpiry: UndoExpiry;
  private readonly silenceDetector: SilenceDetector;
  private readonly ports: Ports;
  private readonly options: ControllerServiceOptions;
  private readonly loader: MetadataLoader;
  private readonly channel: ControllerChannel;
  private readonly standing: RaftNode["standing"];
  private timer: Timer | null = null;
  private isStopped = false;
  private canRegister = false;
  private isRegistering = false;
  private isRegistered = false;

  constructor(
    ports: Ports,
    options: ControllerServiceOptions,
    raft: RaftNode,
    loader: MetadataLoader,
    channel: ControllerChannel,
  ) {
    const { config } = options;
    this.ports = ports;
    this.options = options;
    this.loader = loader;
    this.standing = raft.standing;
    this.channel = channel;
    const rebalances = config.boolean("auto.leader.rebalance.enable");
    this.controller = new Controller(
      ports,
      {
        nodeId: config.nodeId,
        clusterId: options.clusterId,
        supportedFeatures: SUPPORTED_FEATURES,
        voterIds: () => raft.voterIds(),
        kraftVersion: () => raft.kraftVersion,
        upgradeKraftVersion: (level, validateOnly) => raft.voterChanges.upgrade(level, validateOnly),
        sessionTimeoutMs: config.number("broker.session.timeout.ms"),
        numPartitions: config.number("num.partitions"),
        placement: config.number("holdfast.placement"),
        defaultReplicationFactor: () => raft.reports.defaultReplicationFactor(this.controller.state?.brokers.size ?? 1),
        leaderImbalanceCheckMs: rebalances ? config.number("leader.imbalance.check.interval.seconds") * 1000 : 0,
        confirmsUncleanElections: () => raft.reports.confirmsUncleanElections,
        uncleanElectionIntervalMs: config.number("unclean.leader.election.interval.ms"),
        maxIdleIntervalMs: config.number("metadata.max.idle.interval.ms"),
        hasTieredStorage: config.boolean("remote.log.storage.system.enable"),
        retentionInFiles: () => this.witnesses.retentionInFiles,
        isDiskCaseInsensitive: ports.disk.exists(`${config.metadataLogDir}/${META_PROPERTIES.toUpperCase()}`),
        isolationGraceMs: livenessTimes(config).fenceAfterMs ?? 0,
        isFetching: (brokerId) => this.silenceDetector.isFetching(brokerId),
        configs: new ConfigRules(config, ports.patterns),
        events: options.events,
        admit: (records) => this.controller.state && this.rooms.admit(this.controller.state, records),
        undo: {
          windowMs: config.number(UNDO_WINDOW),
          timeMs: () => Math.floor(this.witnesses.time(config.nodeId, loader.image).upper),
        },
      },
      raft,
    );
    this.failureDetector = new FailureDetector(ports, this.controller, config.interBrokerListenerName);
    this.silenceDetector = new SilenceDetector(portsToBrokers(ports, config), config, this.controller, raft);
    this.propagation = new MetadataPropagation(awakeTimers(ports), config.nodeId);
    this.rooms = new BrokerRooms(config.nodeId, options.state);
    this.witnesses = new RetentionWitnesses(ports.clock, config);
    const time = (): MajorityView => this.witnesses.time(config.nodeId, loader.image);
    this.tokenExpiry = new TokenExpiry(ports, config, this.controller, this.propagation, () => time().lower);
    this.undoExpiry = new UndoExpiry(ports.clock, this.controller, () => {
      const { lower, hasMajority } = time();
      return hasMajority ? lower : null;
    });
    raft.fetches.listener = this.propagation;
  }

  /** Starts registering the controller. Call this method once the listeners are bound. */
  start(): void {
    this.canRegister = true;
    this.registerIfNeeded(this.loader.image);
  }

  onLeading(epoch: number): void {
    const { inTransaction, image } = this.loader;
    const { mayHaveGoneBack } = this.standing;
    this.controller.activate(image, epoch, { bootstrap: this.options.bootstrap, inTransaction, mayHaveGoneBack });
    this.rooms.onActivated();
    this.witnesses.onActivated();
    this.failureDetector.onActivated();
    this.silenceDetector.onActivated();
    this.tokenExpiry.onActivated();
    this.scheduleTick();
  }

  onResigned(): void {
    this.controller.resign();
    this.failureDetector.onResigned();
    this.silenceDetector.onResigned();
    this.tokenExpiry.onResigned();
    this.propagation.onResigned();
    this.timer?.cancel();
    this.timer = null;
  }

  onCommitted(offset: number): void {
    this.controller.onCommitted(offset);
  }

  stop(): void {
    this.isStopped = true;
    this.onResigned();
    this.silenceDetector.stop();
  }

  /**
   * Schedules due work for the end of the turn, because heartbeats that have already arrived on the
   * sockets must be read first.
   */
  onTimer(): void {
    this.timer = null;
    this.ports.loop.atTurnEnd(this);
  }

  onTurnEnd(): void {
    if (!this.controller.active || this.isStopped) return;
    this.controller.tick();
    this.undoExpiry.checkIfDue();
    this.scheduleTick();
  }

  private scheduleTick(): void {
    const delayMs = Math.min(TICK_MAX_MS, Math.max(TICK_MIN_MS, this.controller.untilDueMs()));
    this.timer ??= this.ports.timers.schedule(delayMs, this);
  }

  onMetadata(delta: MetadataDelta, image: MetadataImage): void {
    if (delta.brokersChanged.size > 0) {
      this.silenceDetector.onMetadata(image);
      this.propagation.onBrokersChanged(image);
    }
    this.undoExpiry.mayHaveNotes ||= changedNotes(delta).length > 0;
    const { config, incarnationId } = this.options;
    const [before, now] = [delta.image, image].map(({ cluster }) => cluster.controllers.get(config.nodeId));
    // A running controller registers again if an operator has unregistered it, or a request of its previous run was late.
    if (this.isRegistered && now !== before && now?.incarnationId !== incarnationId) {
      this.isRegistered = false;
      this.isRegistering = false;
    }
    this.registerIfNeeded(image);
  }

  private registerIfNeeded(image: MetadataImage): void {
    const { config, incarnationId } = this.options;
    if (this.isRegistered || this.isRegistering || this.isStopped || !this.canRegister) return;
    if (!supportsControllerRegistration(image.features.metadataVersion)) return;
    this.isRegistering = true;
    this.channel.call(
      Apis.ControllerRegistration,
      {
        controllerId: config.nodeId,
        incarnationId,
        zkMigrationReady: false,
        listeners: this.options.controllerListeners(),
        features: [...SUPPORTED_FEATURES].map(([name, { min, max }]) => ({
          name,
          minSupportedVersion: min,
          maxSupportedVersion: max,
        })),
      },
      {
        onResponse: (response) => this.onRegistration(response),
        onNoResponse: (why) => this.registerLater(why),
      },
    );
  }

  private onRegistration(response: ResponseOf<typeof Apis.ControllerRegistration>): void {
    if (response.errorCode === ErrorCode.NONE) this.isRegistered = true;
    else this.registerLater(errorName(response.errorCode));
  }

  private registerLater(reason: string): void {
    if (this.isStopped) return;
    this.ports.logger.warn("Controller registration failed; retrying.", { reason });
    this.ports.timers.schedule(REGISTRATION_RETRY_MS, {
      onTimer: () => {
        this.isRegistering = false;
        this.registerIfNeeded(this.loader.image);
      },
    });
  }
}
