import type { Ports } from "../../ports/index.ts";
import type { BrokerRegistration } from "../image.ts";
import { BrokerClocks } from "./broker-clocks.ts";
import type { ControllerState } from "./state.ts";

/**
 * Broker state that the active controller keeps only in memory: the time of each broker's last
 * contact, the offset up to which it has applied the metadata log, and whether it is shutting down
 * (Kafka: BrokerHeartbeatManager and BrokerHeartbeatTracker). This state is lost when the
 * controller resigns.
 */
export class BrokerSessions {
  readonly clocks: BrokerClocks;
  private readonly ports: Ports;
  private readonly timeoutMs: number;
  private readonly sessions = new Map<number, Session>();
  private readonly brokers = new Map<number, BrokerContact>();
  /** Monotonic times of the registrations that this controller has accepted. */
  private readonly registeredMs = new Map<number, number>();

  constructor(ports: Ports, timeoutMs: number) {
    this.clocks = new BrokerClocks(ports.clock);
    this.ports = ports;
    this.timeoutMs = timeoutMs;
  }

  /**
   * Adds a broker when this controller becomes active. An unfenced broker gets a full session,
   * although it has not sent this controller a heartbeat yet.
   */
  activate(broker: BrokerRegistration): void {
    this.brokers.set(broker.id, newContact(broker));
    if (!broker.fenced) {
      this.sessions.set(broker.id, {
        epoch: broker.epoch,
        contactMs: this.ports.clock.monotonicMs(),
        stalledMs: this.ports.loop.stalledMs(),
        hasHeartbeat: false,
        isConnectionBroken: false,
      });
    }
  }

  onRegistered(brokerId: number): void {
    this.registeredMs.set(brokerId, this.ports.clock.monotonicMs());
  }

  /** Returns whether the broker has a session, or has just registered and is about to get one. */
  isAlive(brokerId: number, epoch: number): boolean {
    if (this.sessions.get(brokerId)?.epoch === epoch) return this.hasValidSession(brokerId, epoch);
    return this.ports.clock.monotonicMs() < (this.registeredMs.get(brokerId) ?? Number.NaN) + this.timeoutMs;
  }

  /** Records a heartbeat, regardless of the state that the broker requests. */
  touch(brokerId: number, epoch: number): void {
    this.registeredMs.delete(brokerId);
    this.sessions.set(brokerId, {
      epoch,
      contactMs: this.ports.clock.monotonicMs(),
      stalledMs: this.ports.loop.stalledMs(),
      hasHeartbeat: true,
      isConnectionBroken: false,
    });
  }

  onConnectionBroken(brokerId: number): void {
    const session = this.sessions.get(brokerId);
    if (session !== undefined) session.isConnectionBroken = true;
  }

  end(brokerId: number): void {
    this.sessions.delete(brokerId);
  }

  hasValidSession(brokerId: number, epoch: number): boolean {
    const session = this.sessions.get(brokerId);
    return session !== undefined && session.epoch === epoch && !this.isExpired(session);
  }

  /**
   * Returns whether a new incarnation of the broker may replace this session immediately. A running
   * process locks its directories, so if the directories are the same, the old incarnation is
   * considered dead if its connection broke or it has never contacted this controller. If the
   * directories differ, replacement requires that the old incarnation has never contacted this
   * controller and that this controller has been active for a quarter of the session timeout.
   */
  mayReplace(brokerId: number, hasSameDirectories: boolean): boolean {
    const session = this.sessions.get(brokerId);
    if (session === undefined) return true;
    if (session.hasHeartbeat) return session.isConnectionBroken && hasSameDirectories;
    return hasSameDirectories || this.silentMs(session) >= this.timeoutMs / 4;
  }

  /**
   * Notes that a new process wants to replace a broker. Returns all unfenced brokers that are known to have restarted
   * since before this controller became active, or null while others may yet turn out to have.
   */
  gatherRestarted(brokerId: number): number[] | null {
    const own = this.sessions.get(brokerId);
    if (own === undefined || own.hasHeartbeat) return [];
    own.hasSuccessor = true;
    const unheard = [...this.sessions].filter(([, { hasHeartbeat }]) => !hasHeartbeat);
    const restarted = unheard.filter(([, { hasSuccessor }]) => hasSuccessor).map(([id]) => id);
    return restarted.length < unheard.length && this.silentMs(own) < this.timeoutMs / 4 ? null : restarted;
  }

  /** Ends the expired sessions. Returns the ids of their brokers. */
  endExpired(): number[] {
    const expired: number[] = [];
    for (const [brokerId, session] of this.sessions) if (this.isExpired(session)) expired.push(brokerId);
    for (const brokerId of expired) this.sessions.delete(brokerId);
    return expired;
  }

  /**
   * Returns the time until the next session may expire, in ms; Infinity if there are no sessions.
   */
  untilExpiryMs(): number {
    let untilMs = Number.POSITIVE_INFINITY;
    for (const session of this.sessions.values()) untilMs = Math.min(untilMs, this.timeoutMs - this.silentMs(session));
    return untilMs;
  }

  /** Returns the offset up to which the broker has applied the metadata log; −1 if unknown. */
  metadataOffset(brokerId: number): number {
    return this.brokers.get(brokerId)?.metadataOffset ?? -1;
  }

  setMetadataOffset(brokerId: number, offset: number): void {
    const broker = this.brokers.get(brokerId);
    if (broker !== undefined) broker.metadataOffset = offset;
  }

  /** Records whether a broker's heartbeat reports several silent brokers. */
  setCutOff(brokerId: number, isCutOff: boolean): void {
    const broker = this.brokers.get(brokerId);
    if (broker !== undefined)
      broker.cutOffSinceMs = isCutOff ? (broker.cutOffSinceMs ?? this.ports.clock.monotonicMs()) : null;
  }

  /** Returns the time for which all heartbeats of a broker have reported several silent brokers, in ms. */
  cutOffMs(brokerId: number): number {
    const nowMs = this.ports.clock.monotonicMs();
    return nowMs - (this.brokers.get(brokerId)?.cutOffSinceMs ?? nowMs);
  }

  isShuttingDown(brokerId: number): boolean {
    return this.shutdownOffset(brokerId) >= 0;
  }

  /**
   * Returns the metadata offset at which the broker's controlled shutdown started, or −1 if the
   * broker is not shutting down.
   */
  shutdownOffset(brokerId: number): number {
    return this.brokers.get(brokerId)?.shutdownOffset ?? -1;
  }

  enterShutdown(brokerId: number, offset: number): void {
    const broker = this.brokers.get(brokerId);
    if (broker !== undefined && broker.shutdownOffset < 0) broker.shutdownOffset = offset;
  }

  /**
   * Returns the offset up to which all active brokers have applied the metadata log; Infinity if no
   * broker is active.
   */
  lowestActiveOffset(state: ControllerState): number {
    let lowest = Number.POSITIVE_INFINITY;
    for (const [id, broker] of this.brokers) {
      if (broker.shutdownOffset < 0 && state.brokers.get(id)?.fenced === false) {
        lowest = Math.min(lowest, broker.metadataOffset);
      }
    }
    return lowest;
  }

  /**
   * Updates the sessions after records were replayed. A new incarnation of a broker starts without
   * a session, and a fenced broker is no longer shutting down.
   */
  onReplayed(state: ControllerState): void {
    for (const id of this.brokers.keys()) if (!state.brokers.has(id)) this.forget(id);
    for (const broker of state.brokers.values()) {
      const contact = this.brokers.get(broker.id);
      if (contact === undefined || contact.epoch !== broker.epoch) {
        if (contact !== undefined) this.sessions.delete(broker.id);
        this.brokers.set(broker.id, newContact(broker));
      } else if (broker.fenced) {
        contact.shutdownOffset = -1;
      }
    }
  }

  private forget(brokerId: number): void {
    this.brokers.delete(brokerId);
    this.sessions.delete(brokerId);
  }

  private isExpired(session: Session): boolean {
    return this.silentMs(session) > this.timeoutMs;
  }

  /**
   * Returns the time in ms since the last contact with the broker, excluding stalls of this
   * controller.
   */
  private silentMs(session: Session): number {
    const stalledMs = this.ports.loop.stalledMs() - session.stalledMs;
    return this.ports.clock.monotonicMs() - session.contactMs - stalledMs;
  }
}

interface Session {
  epoch: number;
  contactMs: number;
  /**
   * Value of `Loop.stalledMs()` at the last contact, used as the baseline for measuring later
   * stalls.
   */
  stalledMs: number;
  hasHeartbeat: boolean;
  isConnectionBroken: boolean;
  /** Whether a new process has asked to register in place of this one. */
  hasSuccessor?: true;
}

interface BrokerContact {
  readonly epoch: number;
  metadataOffset: number;
  shutdownOffset: number;
  cutOffSinceMs: number | null;
}

function newContact(broker: BrokerRegistration): BrokerContact {
  return { epoch: broker.epoch, metadataOffset: -1, shutdownOffset: -1, cutOffSinceMs: null };
}
