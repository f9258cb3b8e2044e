import { awakeMs } from "../base/awake-time.ts";
import { type AwakeMoment, currentAwakeMoment, currentMoment, elapsedMs, type Moment } from "../client/contact.ts";
import type { Clock, Ports } from "../ports/index.ts";
import type { FetchContacts } from "./fetch-contacts.ts";
import { STALE_CONTACT_MS } from "./liveness-times.ts";
import type { Quorum } from "./quorum.ts";
import type { RaftListener } from "./raft-listener.ts";
import type { Leader } from "./states/leader.ts";

/**
 * How long a voter counts as down after refusing a connection, in ms. The connection is retried at
 * shorter intervals.
 */
const VOTER_DOWN_MS = 5000;

/**
 * Measures the time since this node's last known contact with the quorum leader. A follower counts
 * from when it sent its last successful fetch, and a leader from its last contact with a majority.
 * The result is real time, including pauses of this process.
 */
export class QuorumContact {
  private readonly ports: Pick<Ports, "clock" | "loop">;
  private readonly clock: Clock;
  private readonly quorum: Quorum;
  private readonly fetchContacts: FetchContacts;
  private readonly listener: RaftListener;
  /** Shortest silence that counts as lost contact, in ms. */
  private readonly isolatedMs: number;
  private contactAt: AwakeMoment;
  /**
   * End of the metadata that this node may have missed during its last long silence. It is infinite until it is
   * known.
   */
  private missedEndOffset = 0;
  /** If a stall caused that silence, the `awakeMs` at which this node stops waiting for that metadata. */
  private doubtUntilMs: number = Number.NEGATIVE_INFINITY;
  /** Voters that seem to be down, with the time when each last ended or refused a connection. */
  private readonly downVoters = new Map<number, Moment>();
  /** Voters that have closed a connection, and have not responded to a probe since. */
  private readonly closedVoters = new Set<number>();
  /** Whether the present silence began so long before the other voters died that they may have replaced this node. */
  private wasCutOff = false;

  constructor(
    ports: Pick<Ports, "clock" | "loop">,
    quorum: Quorum,
    fetchContacts: FetchContacts,
    listener: RaftListener,
    isolatedMs: number,
  ) {
    this.ports = ports;
    this.clock = ports.clock;
    this.quorum = quorum;
    this.fetchContacts = fetchContacts;
    this.listener = listener;
    this.isolatedMs = isolatedMs;
    this.contactAt = currentAwakeMoment(ports);
  }

  get silentMs(): number {
    // Lost contact does not matter if no other node can become the leader, which is the case when
    // the other running voters are not a majority.
    if (this.leadsAlone) return 0;
    const silentMs = elapsedMs(this.clock, this.contactAt);
    if (silentMs < this.isolatedMs || this.downVoters.size === 0) return silentMs;
    return this.hasOtherMajority || this.wasCutOff ? silentMs : 0;
  }

  /**
   * Whether the controller may have elected other leaders without this node's knowledge. A response does not end
   * that: the node must also apply what it has missed.
   */
  get isIsolated(): boolean {
    return this.silentMs >= this.isolatedMs || this.isCatchingUp;
  }

  /**
   * Whether other nodes may act on metadata that this node lacks. That is so during a silence, even if a
   * voter has died since, and while the node catches up after it. It is not decided while `isInDoubt`.
   */
  get mayBeOutdated(): boolean {
    if (!this.isCatchingUp && !this.isSilent) return false;
    const othersMayRun = this.wasCutOff || this.hasOtherMajority || this.otherVoters.some((id) => !this.seemsDown(id));
    return othersMayRun && !this.isInDoubt;
  }

  /**
   * Whether this node has stalled for so long that it may have been replaced, and has not found out yet.
   * The doubt ends when it has applied all that the leader had after the stall, or has tried for too long.
   * A stall never shortens `silentMs`, because the other nodes may have run in the meantime.
   */
  get isInDoubt(): boolean {
    if (this.isSilentAfterStall) return true;
    return this.isCatchingUp && awakeMs(this.ports) < this.doubtUntilMs;
  }

  /** Whether the next fetch must not wait at the leader. */
  get isStale(): boolean {
    return elapsedMs(this.clock, this.contactAt) > STALE_CONTACT_MS;
  }

  private get isSilentAfterStall(): boolean {
    const { silentMs, isolatedMs } = this;
    if (silentMs < isolatedMs) return false;
    const awakeSilentMs = awakeMs(this.ports) - this.contactAt.awakeMs;
    // Nodes that stalled together do not resume together, so a longer stall allows a longer wait.
    return awakeSilentMs < isolatedMs + Math.min(silentMs - awakeSilentMs, isolatedMs);
  }

  private get isCatchingUp(): boolean {
    const { appliedOffset = Number.POSITIVE_INFINITY } = this.listener;
    return appliedOffset < this.missedEndOffset && !this.leadsAlone;
  }

  private get leadsAlone(): boolean {
    const { state } = this.quorum;
    return state.name === "leader" && state.followers.size === 0;
  }

  private get isSilent(): boolean {
    return elapsedMs(this.clock, this.contactAt) >= this.isolatedMs;
  }

  private setContact(at: AwakeMoment): void {
    if (this.isSilent) {
      this.missedEndOffset = Number.POSITIVE_INFINITY;
      this.doubtUntilMs = this.isSilentAfterStall ? awakeMs(this.ports) + this.isolatedMs : Number.NEGATIVE_INFINITY;
    }
    this.contactAt = at;
    this.wasCutOff = false;
  }

  /**
   * Called after a fetch, with the end of the leader's log. Uncommitted records count, because one of them
   * may fence this broker.
   */
  onLeaderEndOffset(endOffset: number): void {
    if (this.missedEndOffset === Number.POSITIVE_INFINITY && !this.isSilent) this.missedEndOffset = endOffset;
  }

  onVoterDown(voterId: number): void {
    this.wasCutOff ||= this.hasOtherMajority && awakeMs(this.ports) - this.contactAt.awakeMs >= this.isolatedMs;
    this.downVoters.set(voterId, currentMoment(this.clock));
  }

  /** Called when a voter has closed a connection, as opposed to resetting it. */
  onVoterClosed(voterId: number): void {
    this.closedVoters.add(voterId);
  }

  onVoterRunning(voterId: number): void {
    this.closedVoters.delete(voterId);
  }

  /**
   * Whether enough other voters may run to elect a leader. A firewall can reset and refuse connections, but it closes
   * none, so a voter has exited only if it both closed one and refuses new ones.
   */
  private get hasOtherMajority(): boolean {
    const running = this.otherVoters.filter((id) => !(this.closedVoters.has(id) && this.seemsDown(id)));
    return running.length >= this.quorum.voters.majority;
  }

  private get otherVoters(): number[] {
    return this.quorum.voters.ids.filter((id) => id !== this.quorum.local.id);
  }

  private seemsDown(voterId: number): boolean {
    const downAt = this.downVoters.get(voterId);
    return downAt !== undefined && elapsedMs(this.clock, downAt) < VOTER_DOWN_MS;
  }

  /** Called when the leader has responded to a fetch that was sent at `sentAt`. */
  onFetched(sentAt: AwakeMoment): void {
    if (sentAt.monotonicMs <= this.contactAt.monotonicMs) return;
    const wasSilent = this.silentMs >= this.isolatedMs;
    this.setContact(sentAt);
    if (wasSilent && this.silentMs < this.isolatedMs) this.listener.onContactRestored?.();
  }

  /**
   * Called when this node becomes the leader, or when a leader without followers gets its first
   * follower.
   */
  onLeading(): void {
    this.setContact(currentAwakeMoment(this.ports));
  }

  /** Called on the leader when a voter has fetched from it. */
  onFetchedFrom(state: Leader): void {
    const contacts: AwakeMoment[] = [];
    for (const id of state.followers.keys()) {
      const contact = this.fetchContacts.find(id);
      if (contact !== null) contacts.push(contact.confirmedAt);
    }
    const others = state.voters.majority - (state.voters.isVoter(state.local) ? 1 : 0);
    if (others === 0 || contacts.length < others) return;
    contacts.sort((a, b) => b.monotonicMs - a.monotonicMs);
    this.onFetched(contacts[others - 1]);
  }
}
