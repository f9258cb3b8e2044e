import { ErrorCode } from "../../core/protocol/errors.ts";

/**
 * Keeps static members of classic groups from fencing themselves. A removed member rejoins under a
 * new id, but librdkafka may still retry a commit under the old one, and treats FENCED_INSTANCE_ID
 * as fatal.
 */
export class StaticMembers {
  /** Member ids since the last removal. */
  private readonly current = new Set<string>();
  private readonly removed = new Set<string>();

  /** Call this when all members are removed from their groups. */
  onAllRemoved(): void {
    for (const id of this.current) this.removed.add(id);
    this.current.clear();
  }

  /** Call this when a static member asks for its assignment. */
  onSync(memberId: string): void {
    this.current.add(memberId);
  }

  /** Returns the error for a member's commit. A removed member's commit still fails, but harmlessly. */
  commitError(memberId: string, errorCode: number): number {
    // UNKNOWN_MEMBER_ID would make the client drop its new id too. Its heartbeat tells it to rejoin.
    const isHarmful = errorCode === ErrorCode.FENCED_INSTANCE_ID || errorCode === ErrorCode.UNKNOWN_MEMBER_ID;
    return isHarmful && this.removed.has(memberId) ? ErrorCode.REBALANCE_IN_PROGRESS : errorCode;
  }
}
