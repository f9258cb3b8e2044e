import type { Uuid } from "../../base/uuid.ts";
import type { ControllerChannel } from "../../client/controller-channel.ts";
import type { NoResponse } from "../../client/peer-link.ts";
import type { ListenerConfig, NodeConfig } from "../../config/node-config.ts";
import type { ReplicaReport } from "../../metadata/controller/replica-evidence.ts";
import { SUPPORTED_FEATURES, supportsCordonedDirectories, unsupportedFeatures } from "../../metadata/feature-levels.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { Ports, Timer, TimerTask } from "../../ports/index.ts";
import { Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode, errorName } from "../../protocol/errors.ts";
import type { LogDirectoryInfo } from "../../storage/log-manager.ts";
import type { RoomReporter } from "../state/room-report.ts";
import { ClockCheck } from "./clock-check.ts";
import type { RetentionAgreement } from "./retention-agreement.ts";

/** Heartbeat interval while the broker waits for a state change, in ms. */
const EAGER_INTERVAL_MS = 10;
/** Delay before a rejected registration is retried, in ms. */
const REGISTRATION_RETRY_MS = 50;

/**
 * State of the broker as reported to the controller (Kafka: BrokerLifecycleManager).
 *
 * | state | transition | next |
 * |---------------|-----------------------------------------|---------------|
 * | registering | the controller assigned a broker epoch | catching-up |
 * | catching-up | the broker applied its own registration | recovering |
 * | recovering | logs are loaded and damage is reported (`setReadyToUnfence`) | unfencing |
 * | unfencing | the controller unfenced the broker | running |
 * | running | the controller fenced the broker, or the broker asked for that (`isAside`) | unfencing |
 * | any | the broker epoch is stale | registering, then the previous state |
 * | any | `shutdown` | leaving |
 * | leaving | the broker leads no partitions | gone |
 */
export type LifecycleState =
  "registering" | "catching-up" | "recovering" | "unfencing" | "running" | "leaving" | "gone";

export interface LifecycleHost {
  readonly clusterId: string;
  /** The latest published metadata image. */
  readonly image: MetadataImage;
  readonly retention: Pick<RetentionAgreement, "takeDefaults" | "fileDefaults" | "onResponse">;
  readonly room: Pick<RoomReporter, "report">;
  /** Whether the broker must be fenced, because its disk hangs or is far too slow. */
  readonly isAside: boolean;
  directories(): readonly LogDirectoryInfo[];
  /** Returns the brokers that this broker needs but cannot reach. */
  silentBrokers(): readonly number[];
  /** Returns the replicas that the controller must compare before it can elect one. */
  replicaReports(): readonly ReplicaReport[];
  /** Returns the advertised listeners, with the ports that were actually bound. */
  advertisedListeners(): readonly ListenerConfig[];
  /** Broker epoch of the previous run; −1 if records may have been lost since then. */
  readonly previousBrokerEpoch: number;
  /** Called after each registration. */
  onRegistered(brokerEpoch: number): void;
  /** Called once, when the metadata includes this broker's registration. */
  onCaughtUp(): void;
  /** Called when the controller fences or unfences the broker. */
  onFenced(isFenced: boolean): void;
  /** Called when the broker leads no partitions and may stop. */
  onReadyToStop(): void;
  /** Called when registration times out. The node must stop. */
  onRegistrationTimeout(reason: string): void;
  /** Called when the cluster has a feature level that this release lacks. The node must stop. */
  onUnsupportedFeature(problem: string): void;
}

/** Registers the broker, sends its heartbeats and performs its controlled shutdown. */
export class BrokerLifecycle implements TimerTask {
  state: LifecycleState = "registering";
  readonly incarnationId: Uuid;
  readonly clockCheck: ClockCheck;
  /** Monotonic time of the last heartbeat response, in ms. */
  respondedMs = 0;
  /** Ids of the failed directories in the last heartbeat that the controller accepted. */
  reportedOffline: readonly Uuid[] = [];
  private readonly ports: Ports;
  private readonly config: NodeConfig;
  private readonly channel: ControllerChannel;
  private readonly host: LifecycleHost;
  private readonly sessionMs: number;
  private readonly intervalMs: number;
  /** State that follows `registering`. */
  private stateAfterRegistration: LifecycleState = "catching-up";
  private hasRegistered = false;
  /** Why the last registration failed; "" if it did not. */
  private registrationFailure = "";
  private registrationDeadlineMs = 0;
  private isRequestPending = false;
  /**
   * Whether the next heartbeat is due immediately, because the state changed while a heartbeat was
   * in flight.
   */
  private isDue = false;
  private timer: Timer | null = null;

  constructor(ports: Ports, config: NodeConfig, channel: ControllerChannel, host: LifecycleHost, incarnationId: Uuid) {
    this.ports = ports;
    this.config = config;
    this.channel = channel;
    this.host = host;
    this.incarnationId = incarnationId;
    this.clockCheck = new ClockCheck(ports);
    this.sessionMs = config.number("broker.session.timeout.ms");
    this.intervalMs = config.number("broker.heartbeat.interval.ms");
  }

  start(): void {
    this.registrationDeadlineMs =
      this.ports.clock.monotonicMs() + this.config.number("initial.broker.registration.timeout.ms");
    this.sendNow();
  }

  /**
   * Starts requesting unfencing. Call this method once the logs are loaded, the initial metadata is
   * applied and any damage is reported.
   */
  setReadyToUnfence(): void {
    if (this.state === "recovering") this.state = "unfencing";
    if (this.stateAfterRegistration === "recovering") this.stateAfterRegistration = "unfencing";
    this.sendNow();
  }

  /**
   * Sends the next heartbeat without delay, for example because a directory failed or the
   * controller is waiting for this broker to apply metadata.
   */
  sendImmediately(): void {
    if (this.state !== "gone") this.sendNow();
  }

  /**
   * Starts a controlled shutdown. Calls `host.onReadyToStop` when the shutdown is complete, or
   * immediately if the broker never registered.
   */
  shutdown(): void {
    if (this.state === "leaving" || this.state === "gone") return;
    if (!this.hasRegistered) {
      this.stop();
      this.host.onReadyToStop();
      return;
    }
    this.state = "leaving";
    this.sendNow();
  }

  stop(): void {
    this.state = "gone";
    this.timer?.cancel();
    this.timer = null;
  }

  onTimer(): void {
    this.timer = null;
    this.sendNow();
  }

  private sendNow(): void {
    if (this.isRequestPending) {
      this.isDue = true;
      return;
    }
    this.isDue = false;
    this.timer?.cancel();
    this.timer = null;
    if (this.state === "gone") return;
    this.isRequestPending = true;
    if (this.state === "registering") this.register();
    else this.heartbeat();
  }

  private scheduleNext(delayMs: number): void {
    this.isRequestPending = false;
    if (this.state === "gone") return;
    if (this.isDue) this.sendNow();
    else this.timer ??= this.ports.timers.schedule(delayMs, this);
  }

  private register(): void {
    const { config, host } = this;
    const features = [...SUPPORTED_FEATURES].map(([name, { min, max }]) => ({
      name,
      minSupportedVersion: min,
      maxSupportedVersion: max,
    }));
    const online = host.directories().filter((directory) => directory.online);
    this.channel.heartbeats.call(
      Apis.BrokerRegistration,
      {
        brokerId: config.nodeId,
        clusterId: host.clusterId,
        incarnationId: this.incarnationId,
        listeners: host.advertisedListeners(),
        features,
        rack: config.rack,
        isMigratingZkBroker: false,
        logDirs: online.map(({ id }) => id).sort(),
        previousBrokerEpoch: this.hasRegistered ? this.channel.brokerEpoch : host.previousBrokerEpoch,
      },
      {
        onResponse: (response) => this.onRegistration(response),
        onNoResponse: (why) => this.onRegistrationNoResponse(why),
      },
      this.sessionMs,
    );
  }

  private onRegistration(response: ResponseOf<typeof Apis.BrokerRegistration>): void {
    if (this.state !== "registering") {
      this.scheduleNext(EAGER_INTERVAL_MS);
      return;
    }
    // The controller does not say which feature is the problem, but the metadata shows it once it has arrived.
    const isUnsupported = response.errorCode === ErrorCode.UNSUPPORTED_VERSION;
    const problem = isUnsupported ? unsupportedFeatures(this.host.image.features) : null;
    if (problem !== null) {
      this.stop();
      this.host.onUnsupportedFeature(problem);
      return;
    }
    if (response.errorCode !== ErrorCode.NONE) {
      this.onRegistrationFailed(errorName(response.errorCode));
      return;
    }
    this.channel.brokerEpoch = response.brokerEpoch;
    this.hasRegistered = true;
    this.registrationFailure = "";
    this.state = this.stateAfterRegistration;
    this.ports.logger.info("Registered the broker.", { brokerEpoch: response.brokerEpoch });
    this.host.onRegistered(response.brokerEpoch);
    this.isDue = true;
    this.scheduleNext(EAGER_INTERVAL_MS);
  }

  private onRegistrationNoResponse(why: NoResponse): void {
    if (this.state === "registering") this.onRegistrationFailed(why);
    else this.scheduleNext(EAGER_INTERVAL_MS);
  }

  private onRegistrationFailed(reason: string): void {
    if (reason !== this.registrationFailure)
      this.ports.logger.warn("Broker registration failed; retrying.", { reason });
    this.registrationFailure = reason;
    if (!this.hasRegistered && this.ports.clock.monotonicMs() > this.registrationDeadlineMs) {
      this.stop();
      this.host.onRegistrationTimeout(reason);
      return;
    }
    this.scheduleNext(REGISTRATION_RETRY_MS);
  }

  private heartbeat(): void {
    const { host, state } = this;
    // A directory that could not be opened has no id, and is not part of the registration.
    const offline = host
      .directories()
      .filter(({ online, id }) => !online && id !== "")
      .map(({ id }) => id);
    const cordoned = host.directories().filter(({ cordoned, id }) => cordoned && id !== "");
    const isLoaded = state !== "catching-up" && state !== "recovering";
    this.channel.heartbeats.call(
      Apis.BrokerHeartbeat,
      {
        brokerId: this.config.nodeId,
        brokerEpoch: this.channel.brokerEpoch,
        currentMetadataOffset: host.image.offset,
        wantFence: state === "catching-up" || state === "recovering" || host.isAside,
        wantShutDown: state === "leaving",
        offlineLogDirs: offline,
        cordonedLogDirs:
          isLoaded && supportsCordonedDirectories(host.image.features.metadataVersion)
            ? cordoned.map(({ id }) => id)
            : null,
        silentBrokers: host.silentBrokers(),
        replicaReports: host.replicaReports(),
        timeMs: this.clockCheck.takeTime(),
        retentionDefaults: host.retention.takeDefaults(),
        fileDefaults: host.retention.fileDefaults,
        room: isLoaded ? host.room.report() : null,
      },
      {
        onResponse: (response) => this.onHeartbeat(response, offline),
        onNoResponse: (why) => this.onHeartbeatNoResponse(why),
      },
      this.sessionMs,
    );
  }

  private onHeartbeat(response: ResponseOf<typeof Apis.BrokerHeartbeat>, offline: readonly Uuid[]): void {
    const { errorCode } = response;
    this.respondedMs = this.ports.clock.monotonicMs();
    if (errorCode === ErrorCode.STALE_BROKER_EPOCH || errorCode === ErrorCode.BROKER_ID_NOT_REGISTERED) {
      this.onStaleEpoch(errorName(errorCode));
    } else if (errorCode !== ErrorCode.NONE) {
      this.ports.logger.warn("The controller rejected a heartbeat.", { reason: errorName(errorCode) });
      this.scheduleNext(REGISTRATION_RETRY_MS);
    } else {
      this.reportedOffline = offline;
      this.clockCheck.onVerdict(response.clockVerdict);
      this.host.retention.onResponse(response);
      this.scheduleNext(this.applyResponse(response));
    }
  }

  /** Applies a heartbeat response. Returns the delay until the next heartbeat, in ms. */
  private applyResponse(response: ResponseOf<typeof Apis.BrokerHeartbeat>): number {
    switch (this.state) {
      case "catching-up":
        if (!response.isCaughtUp) return EAGER_INTERVAL_MS;
        this.state = "recovering";
        this.host.onCaughtUp();
        return this.intervalMs;
      case "unfencing":
        // A broker stays fenced while it has stepped aside or cannot reach other brokers. It sends
        // the next heartbeat as soon as that changes.
        if (response.isFenced)
          return this.host.isAside || this.host.silentBrokers().length > 0 ? this.intervalMs : EAGER_INTERVAL_MS;
        this.state = "running";
        this.host.onFenced(false);
        // The controller compares the replicas of unfenced brokers only.
        return this.host.replicaReports().length > 0 ? 0 : this.intervalMs;
      case "running":
        if (!response.isFenced) return this.intervalMs;
        if (!this.host.isAside) this.ports.logger.warn("The controller fenced this broker; requesting to be unfenced.");
        this.state = "unfencing";
        this.host.onFenced(true);
        return EAGER_INTERVAL_MS;
      case "leaving":
        if (!response.shouldShutDown) return EAGER_INTERVAL_MS;
        this.stop();
        this.host.onReadyToStop();
        return EAGER_INTERVAL_MS;
      default:
        return this.intervalMs;
    }
  }

  private onHeartbeatNoResponse(why: NoResponse): void {
    if (why !== "disconnected") this.ports.logger.warn("A heartbeat got no response.", { reason: why });
    this.scheduleNext(EAGER_INTERVAL_MS);
  }

  /**
   * Handles a stale broker epoch. The epoch becomes stale if the broker is unregistered or another
   * process registers with the same id.
   */
  private onStaleEpoch(reason: string): void {
    if (this.state === "leaving") {
      this.stop();
      this.isRequestPending = false;
      this.host.onReadyToStop();
      return;
    }
    this.ports.logger.warn("The controller does not recognize this broker's epoch; registering again.", {
      reason,
      brokerEpoch: this.channel.brokerEpoch,
    });
    this.stateAfterRegistration = this.state === "running" ? "unfencing" : this.state;
    if (this.state === "running") this.host.onFenced(true);
    this.state = "registering";
    this.scheduleNext(REGISTRATION_RETRY_MS);
  }
}
