import type { CleaningReport } from "../tombstone-agreement.ts";

const MAX_EPOCH = 2147483647;

/** What the leader's session remembers of one partition. The fields keep their last values once it has left. */
export class SessionEntry {
  readonly topicId: string;
  readonly index: number;
  isInSession = false;
  offset = -1;
  durableOffset = -1;
  leaderEpoch = -1;
  lastEpoch = -1;
  logStart = -1;
  throttleBytes: number = Number.POSITIVE_INFINITY;
  cleaning: CleaningReport | null = null;

  constructor(topicId: string, index: number) {
    this.topicId = topicId;
    this.index = index;
  }
}

/**
 * A follower's view of its fetch session at one leader (KIP-227; Kafka: FetchSessionHandler). The first request lists
 * all partitions. Later ones list only those that have changed, and those that the leader must forget.
 */
export class FollowerSession {
  id = 0;
  epoch = 0;
  /** Whether the leader has offered to take notices in this session, and to tell fetched from durable records. */
  takesNotices = false;
  private readonly members = new Set<SessionEntry>();
  /** Members whose partitions are no longer followed. */
  private unfollowed: SessionEntry[] = [];
  private readonly forgotten = new Map<string, number[]>();

  /** Whether the next request begins a new session. */
  get isFull(): boolean {
    return this.epoch === 0;
  }

  /** Records a partition's fields for the next request. Returns false if the leader has them already. */
  update(
    entry: SessionEntry,
    offset: number,
    durableOffset: number,
    leaderEpoch: number,
    lastEpoch: number,
    logStart: number,
    throttleBytes: number,
    cleaning: CleaningReport | null,
  ): boolean {
    const isSame =
      entry.offset === offset &&
      entry.durableOffset === durableOffset &&
      entry.leaderEpoch === leaderEpoch &&
      entry.lastEpoch === lastEpoch &&
      entry.logStart === logStart &&
      entry.throttleBytes === throttleBytes &&
      entry.cleaning?.cleanBelow === cleaning?.cleanBelow &&
      entry.cleaning?.expiredBelow === cleaning?.expiredBelow;
    if (isSame && entry.isInSession && !this.isFull) return false;
    if (!entry.isInSession) this.members.add(entry);
    entry.isInSession = true;
    entry.offset = offset;
    entry.durableOffset = durableOffset;
    entry.leaderEpoch = leaderEpoch;
    entry.lastEpoch = lastEpoch;
    entry.logStart = logStart;
    entry.throttleBytes = throttleBytes;
    entry.cleaning = cleaning;
    return true;
  }

  /** Makes the next request list the partition again. */
  invalidate(entry: SessionEntry): void {
    entry.isInSession = false;
    this.members.delete(entry);
  }

  /** Makes the request that is being built remove the partition from the session. */
  forget(entry: SessionEntry): void {
    this.invalidate(entry);
    const indexes = this.forgotten.get(entry.topicId);
    if (indexes === undefined) this.forgotten.set(entry.topicId, [entry.index]);
    else indexes.push(entry.index);
  }

  onUnfollowed(entry: SessionEntry): void {
    if (entry.isInSession) this.unfollowed.push(entry);
  }

  /** Returns the partitions to forget. `currentOf` finds the entry of a partition that is followed again. */
  takeForgotten(
    currentOf: (entry: SessionEntry) => SessionEntry | undefined,
  ): { topicId: string; partitions: number[] }[] {
    for (const entry of this.unfollowed.splice(0)) {
      if (currentOf(entry)?.isInSession === true) this.invalidate(entry);
      else this.forget(entry);
    }
    if (this.forgotten.size === 0) return [];
    const topics = [...this.forgotten].map(([topicId, partitions]) => ({ topicId, partitions }));
    this.forgotten.clear();
    return topics;
  }

  /** Called for a response without an error. Its `sessionId` is 0 if the leader has no room for a session. */
  onResponse(sessionId: number, allowsFetchingAhead: boolean): void {
    if (this.isFull) {
      this.id = sessionId;
      this.takesNotices = allowsFetchingAhead && sessionId !== 0;
    }
    if (this.id !== 0) this.epoch = this.epoch === MAX_EPOCH ? 1 : this.epoch + 1;
  }

  /** Makes the next fetch start a new session, which also closes the old one at the leader. */
  end(): void {
    this.epoch = 0;
    this.takesNotices = false;
    this.unfollowed = [];
    for (const entry of this.members) entry.isInSession = false;
    this.members.clear();
  }

  /** The leader closes a session when its connection breaks. */
  onDisconnected(): void {
    this.end();
    this.id = 0;
  }
}
