import { currentMoment, elapsedMs, type Moment } from "../client/contact.js";
import type { Clock } from "../ports/index.js";
import type { FetchContacts } from "./fetch-contacts.js";
import type { Quorum } from "./quorum.js";
import type { RaftListener } from "./raft-listener.js";
import type { Leader } from "./states/leader.js";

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
  private readonly clock: Clock;
  private readonly quorum: Quorum;
  private readonly fetchContacts: FetchContacts;
  private readonly listener: RaftListener;
  /** Shortest silence that counts as lost contact, in ms. */
  private readonly isolatedMs: number;
  private contactAt: Moment;
  /** Time at which the last long silence ended, in monotonic ms. */
  private restoredMs: number = Number.NEGATIVE_INFINITY;
  /** Voters whose processes are down, with the time when each was last found to be down. */
  private readonly downVoters = new Map<number, Moment>();

  constructor(clock: Clock, quorum: Quorum, fetchContacts: FetchContacts, listener: RaftListener, isolatedMs: number) {
    this.clock = clock;
    this.quorum = quorum;
    this.fetchContacts = fetchContacts;
    this.listener = listener;
    this.isolatedMs = isolatedMs;
    this.contactAt = currentMoment(clock);
  }

  get silentMs(): number {
    const { state } = this.quorum;
    // Lost contact does not matter if no other node can become the leader, which is the case when
    // the other running voters are not a majority.
    if (state.name === "leader" && state.followers.size === 0) return 0;
    if (this.downVoters.size > 0 && this.otherVoters < this.quorum.voters.majority) return 0;
    return elapsedMs(this.clock, this.contactAt);
  }

  /**
   * Whether other nodes may act on metadata that this node lacks. That is so during a silence, even if a
   * voter has died since, and while the node catches up after it.
   */
  get mayBeOutdated(): boolean {
    const isRecovering = this.clock.monotonicMs() - this.restoredMs < this.isolatedMs;
    return (isRecovering || this.isSilent) && this.otherVoters > 0;
  }

  private get isSilent(): boolean {
    return elapsedMs(this.clock, this.contactAt) >= this.isolatedMs;
  }

  private setContact(at: Moment): void {
    if (this.isSilent) this.restoredMs = this.clock.monotonicMs();
    this.contactAt = at;
  }

  onVoterDown(voterId: number): void {
    this.downVoters.set(voterId, currentMoment(this.clock));
  }

  /** Number of other voters that may be running. */
  private get otherVoters(): number {
    let left = 0;
    for (const id of this.quorum.voters.ids) {
      const downAt = this.downVoters.get(id);
      const isDown = downAt !== undefined && elapsedMs(this.clock, downAt) < VOTER_DOWN_MS;
      if (id !== this.quorum.local.id && !isDown) left++;
    }
    return left;
  }

  /** Called when the leader has responded to a fetch that was sent at `sentAt`. */
  onFetched(sentAt: Moment): void {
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
    this.setContact(currentMoment(this.clock));
  }

  /** Called on the leader when a voter has fetched from it. */
  onFetchedFrom(state: Leader): void {
    const contacts: Moment[] = [];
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
