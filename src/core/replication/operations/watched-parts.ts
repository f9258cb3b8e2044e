import type { FetchOperation } from "./fetch-operation.ts";
import type { FetchPart } from "./fetch-part.ts";

/**
 * The partitions of a fetch session. Each partition reports its changes, so a fetch
 * checks only the partitions that changed or are listed in the request. The cost of a fetch
 * therefore depends on the amount of new data, not on the number of partitions.
 */
export class WatchedParts {
  /** The partitions that the current or next fetch must check. The list may grow during a fetch. */
  due: FetchPart[] = [];
  /** The fetch in progress; null if there is none. */
  operation: FetchOperation | null = null;
  /** Time of the last fetch, measured with `ReplicaManager.activeMs`. */
  fetchedMs = 0;
  readonly isFollower: boolean;
  readonly all = new Set<FetchPart>();
  /** The value last passed to `markAllIfChanged`. */
  private condition: unknown = null;

  constructor(isFollower: boolean) {
    this.isFollower = isFollower;
  }

  add(part: FetchPart): void {
    this.all.add(part);
    part.watched = this;
    part.markStale();
  }

  /** Removes partitions that the client no longer fetches. */
  remove(parts: readonly FetchPart[]): void {
    for (const part of parts) {
      this.all.delete(part);
      part.leaveSession();
    }
    if (parts.length > 0) this.due = this.due.filter((part) => part.watched === this);
  }

  /** Removes all partitions, because the session has ended. */
  close(): void {
    for (const part of this.all) part.leaveSession();
    this.all.clear();
    this.due = [];
    this.operation = null;
  }

  begin(operation: FetchOperation, nowMs: number): void {
    this.operation = operation;
    this.fetchedMs = nowMs;
    if (this.isFollower) this.markAllIfChanged(operation.replicaEpoch);
  }

  /**
   * Makes all partitions due if something has changed that each of them depends on: a follower's
   * broker epoch, or a consumer's rights.
   */
  markAllIfChanged(condition: unknown): void {
    if (condition === this.condition) return;
    this.condition = condition;
    for (const part of this.all) part.markStale();
  }

  /**
   * Updates `due` before the response is sent. Partitions that must be checked again stay due.
   * Partitions that returned data move to the end, because one response may not have room for all
   * partitions.
   */
  updateDue(): void {
    this.operation = null;
    const rest: FetchPart[] = [];
    const filled: FetchPart[] = [];
    for (const part of this.due) {
      if (part.bytes > 0) filled.push(part);
      else if (part.isStale || part.mustRespondNow || !part.isUpToDate) rest.push(part);
      else part.isDue = false;
    }
    this.due = rest.concat(filled);
  }
}
