import { type Uuid, ZERO_UUID } from "../../base/uuid.ts";
import { type ReplicaKey, sameReplica, type Voter, type VoterSet } from "../voters/voter-set.ts";
import type { EpochState } from "./epoch-state.ts";

const OBSERVER_SESSION_MS = 300_000;
const CHECK_QUORUM_FACTOR = 1.5;
/**
 * If a majority of the voters has fetched within this time (in ms), the leader assumes that they
 * can elect a successor immediately. Healthy voters fetch more often, because a fetch waits at most
 * 250 ms.
 */
const MAX_MAJORITY_AGE_MS = 800;
const CAUGHT_UP_RECENTLY_MS = 3_600_000;

/** The progress of another replica, as the leader sees it. */
export class ReplicaProgress {
  readonly id: number;
  directoryId: Uuid;
  /** End offset of the replica's log on disk (exclusive); −1 if unknown. */
  endOffset = -1;
  /** Time of the last fetch on the `AwakeClock`, used for timeouts; −∞ if there was none. */
  lastFetchMs: number = Number.NEGATIVE_INFINITY;
  /** Wall-clock time of the last fetch, used for DescribeQuorum; −1 if there was none. */
  lastFetchTimestamp = -1;
  lastCaughtUpTimestamp = -1;
  /** End offset of the leader's log at the time of the last fetch. */
  leaderEndAtFetch = -1;

  constructor(id: number, directoryId: Uuid) {
    this.id = id;
    this.directoryId = directoryId;
  }
}

/**
 * The state of the replica that leads the epoch.
 *
 * | event                                               | next                   |
 * |-----------------------------------------------------|------------------------|
 * | 1.5 × fetch timeout without fetches from a majority | resigned               |
 * | removed from the committed voters, or shut down     | resigned               |
 * | higher epoch                                        | unattached or follower |
 */
export class Leader implements EpochState {
  readonly name = "leader";
  readonly epoch: number;
  readonly leaderId: number;
  readonly voted: ReplicaKey | null;
  readonly local: ReplicaKey;
  /** Offset of the first batch in the epoch. */
  readonly epochStartOffset: number;
  readonly grantingVoters: readonly number[];
  /**
   * End offset of the committed records (exclusive); −1 until a record of this epoch is committed.
   */
  highWatermark = -1;
  voters: VoterSet;
  /** Progress of the other voters, by id. */
  readonly followers = new Map<number, ReplicaProgress>();
  readonly observers = new Map<string, ReplicaProgress>();
  /** End offset of this replica's log on disk. */
  localEndOffset = -1;
  /**
   * Endpoints and versions that voters have sent to this leader, by id. Under kraft.version 0, the
   * log cannot store them.
   */
  readonly volatileVoters = new Map<number, Voter>();
  checkQuorumAtMs: number;
  beginEpochAtMs: number;
  private readonly fetchTimeoutMs: number;
  private readonly votersInContact = new Set<number>();

  constructor(
    epoch: number,
    local: ReplicaKey,
    voted: ReplicaKey | null,
    voters: VoterSet,
    granting: readonly number[],
    epochStartOffset: number,
    fetchTimeoutMs: number,
    nowMs: number,
  ) {
    this.epoch = epoch;
    this.leaderId = local.id;
    this.voted = voted;
    this.local = local;
    this.epochStartOffset = epochStartOffset;
    this.grantingVoters = granting;
    this.voters = voters;
    this.fetchTimeoutMs = fetchTimeoutMs;
    this.checkQuorumAtMs = nowMs + fetchTimeoutMs * CHECK_QUORUM_FACTOR;
    this.beginEpochAtMs = nowMs;
    for (const voter of voters.voters) {
      if (voter.id !== local.id) this.followers.set(voter.id, new ReplicaProgress(voter.id, voter.directoryId));
    }
  }

  canGrantVote(): boolean {
    return false;
  }

  /**
   * Replaces the set of voters. Replicas that switch between observer and voter keep their
   * progress.
   */
  setVoters(voters: VoterSet, nowMs: number): void {
    this.voters = voters;
    // Until now there were no other voters, so the timeout for their fetches starts now.
    if (this.followers.size === 0) this.checkQuorumAtMs = nowMs + this.fetchTimeoutMs * CHECK_QUORUM_FACTOR;
    for (const progress of [...this.followers.values()]) {
      const voter = voters.find(progress.id);
      // When a static quorum becomes dynamic, the directories of its voters become known.
      if (progress.directoryId === ZERO_UUID && voter !== undefined) progress.directoryId = voter.directoryId;
      const key = { id: progress.id, directoryId: progress.directoryId };
      if (voters.isVoter(key)) continue;
      this.followers.delete(progress.id);
      this.votersInContact.delete(progress.id);
      if (progress.endOffset >= 0) this.observers.set(observerKey(key), progress);
    }
    for (const voter of voters.voters) {
      if (voter.id === this.local.id || this.followers.has(voter.id)) continue;
      const observer = this.observers.get(observerKey(voter));
      this.observers.delete(observerKey(voter));
      this.followers.set(voter.id, observer ?? new ReplicaProgress(voter.id, voter.directoryId));
    }
  }

  /**
   * Records a valid fetch from `offset`. `leaderEnd` is the end offset of the leader's log. Returns
   * whether the high watermark may have advanced.
   */
  onFetch(replica: ReplicaKey, offset: number, leaderEnd: number, nowMs: number, wallMs: number): boolean {
    if (replica.id < 0 || replica.id === this.local.id) return false;
    const progress = this.getOrCreateProgress(replica);
    if (offset >= leaderEnd) progress.lastCaughtUpTimestamp = Math.max(progress.lastCaughtUpTimestamp, wallMs);
    else if (progress.leaderEndAtFetch > 0 && offset >= progress.leaderEndAtFetch) {
      progress.lastCaughtUpTimestamp = Math.max(progress.lastCaughtUpTimestamp, progress.lastFetchTimestamp);
    }
    progress.leaderEndAtFetch = leaderEnd;
    progress.endOffset = offset;
    progress.lastFetchMs = nowMs;
    progress.lastFetchTimestamp = Math.max(progress.lastFetchTimestamp, wallMs);
    this.recordContact(replica, nowMs);
    return this.isFollower(replica);
  }

  /**
   * Records that a replica is in contact. The leader does not resign as long as a majority of the
   * voters is in contact.
   */
  recordContact(replica: ReplicaKey, nowMs: number): void {
    if (!this.isFollower(replica)) return;
    this.votersInContact.add(replica.id);
    // A leader that is being removed no longer counts as a voter, so it needs a majority of the
    // other voters.
    const others = this.voters.majority - (this.voters.isVoter(this.local) ? 1 : 0);
    if (this.votersInContact.size < others) return;
    this.votersInContact.clear();
    this.checkQuorumAtMs = nowMs + this.fetchTimeoutMs * CHECK_QUORUM_FACTOR;
  }

  /** Returns whether a majority has been silent for so long that another node may be the leader. */
  hasLostQuorum(nowMs: number): boolean {
    return this.followers.size > 0 && nowMs >= this.checkQuorumAtMs;
  }

  /** Returns whether a majority fetched recently, so that another voter can take over. */
  hasSuccessor(nowMs: number): boolean {
    return this.hasRecentMajority(nowMs, MAX_MAJORITY_AGE_MS);
  }

  /** Returns whether a voter that fetched recently has all records below `offset`. */
  hasFollowerAt(offset: number, nowMs: number): boolean {
    const followers = [...this.followers.values()];
    return followers.some(
      ({ endOffset, lastFetchMs }) => endOffset >= offset && nowMs - lastFetchMs <= MAX_MAJORITY_AGE_MS,
    );
  }

  /**
   * Returns whether a majority fetched within the last `withinMs`, or this replica became the
   * leader within that time.
   */
  hasRecentMajority(nowMs: number, withinMs: number): boolean {
    const fetchedMs = this.checkQuorumAtMs - this.fetchTimeoutMs * CHECK_QUORUM_FACTOR;
    return this.followers.size === 0 || nowMs - fetchedMs <= withinMs;
  }

  /**
   * Advances the high watermark to the highest offset that a majority has on disk, unless that
   * offset belongs to an earlier epoch. Returns whether the high watermark advanced.
   */
  advanceHighWatermark(): boolean {
    const ends: number[] = [];
    for (const voter of this.voters.voters) {
      ends.push(voter.id === this.local.id ? this.localEndOffset : (this.followers.get(voter.id)?.endOffset ?? -1));
    }
    ends.sort((a, b) => b - a);
    const candidate = ends.length === 0 ? -1 : ends[Math.floor(ends.length / 2)];
    if (candidate <= this.epochStartOffset || candidate <= this.highWatermark) return false;
    this.highWatermark = candidate;
    return true;
  }

  /** Returns the voters that have not fetched recently. */
  silentVoters(nowMs: number): number[] {
    const since = nowMs - this.fetchTimeoutMs / 2;
    return [...this.followers.values()].filter((each) => each.lastFetchMs <= since).map((each) => each.id);
  }

  resetBeginEpoch(nowMs: number): void {
    this.beginEpochAtMs = nowMs + this.fetchTimeoutMs / 2;
  }

  /** Returns the other voters in order of preference, starting with the longest log. */
  preferredSuccessors(): ReplicaKey[] {
    return [...this.followers.values()]
      .sort((a, b) => b.endOffset - a.endOffset || a.id - b.id)
      .map(({ id, directoryId }) => ({ id, directoryId }));
  }

  liveObservers(nowMs: number): ReplicaProgress[] {
    for (const [key, observer] of this.observers) {
      if (nowMs - observer.lastFetchMs >= OBSERVER_SESSION_MS) this.observers.delete(key);
    }
    return [...this.observers.values()];
  }

  /**
   * Returns whether an observer may become a voter. It must have caught up and have fetched within
   * the last hour.
   */
  isCaughtUp(replica: ReplicaKey, nowMs: number): boolean {
    const observer = this.observers.get(observerKey(replica));
    if (observer === undefined) return false;
    return observer.lastCaughtUpTimestamp > 0 && nowMs - observer.lastFetchMs < CAUGHT_UP_RECENTLY_MS;
  }

  isFollower(replica: ReplicaKey): boolean {
    const progress = this.followers.get(replica.id);
    if (progress === undefined) return false;
    return progress.directoryId === ZERO_UUID || sameReplica(progress, replica);
  }

  private getOrCreateProgress(replica: ReplicaKey): ReplicaProgress {
    if (this.isFollower(replica)) return this.followers.get(replica.id) as ReplicaProgress;
    const key = observerKey(replica);
    let progress = this.observers.get(key);
    if (progress === undefined) {
      progress = new ReplicaProgress(replica.id, replica.directoryId);
      // Requests can contain any observer id, so limit the number of observers.
      if (this.observers.size >= MAX_OBSERVERS) {
        const oldest = this.observers.keys().next().value;
        if (oldest !== undefined) this.observers.delete(oldest);
      }
      this.observers.set(key, progress);
    }
    return progress;
  }
}

const MAX_OBSERVERS = 10_000;

function observerKey(replica: ReplicaKey): string {
  return `${replica.id}/${replica.directoryId}`;
}
