import type { LinkReport } from "../../protocol/messages/18-api-versions.ts";

/** Time for which a node's own word that it has joined the quorum outweighs the other nodes' reports, in ms. */
const JOINED_MS = 10_000;

/**
 * Remembers the nodes that have stopped because the quorum lacks their committed metadata (`HistoryCheck`). Such a node
 * says so in its last report. The others repeat that in theirs, so that it outlasts their restarts, until the node joins.
 */
export class OtherHistories {
  private readonly ids = new Set<number>();
  private readonly joinedMs = new Map<number, number>();
  private readonly isPeer: (nodeId: number) => boolean;

  constructor(isPeer: (nodeId: number) => boolean) {
    this.isPeer = isPeer;
  }

  get nodeIds(): number[] {
    return [...this.ids].filter(this.isPeer);
  }

  onReport({ nodeId, hasJoined, otherHistories }: LinkReport, nowMs: number): void {
    if (hasJoined) {
      this.joinedMs.set(nodeId, nowMs);
      this.ids.delete(nodeId);
    } else this.joinedMs.delete(nodeId);
    for (const id of otherHistories) {
      const hasReturned = nowMs - (this.joinedMs.get(id) ?? Number.NEGATIVE_INFINITY) < JOINED_MS;
      if (this.isPeer(id) && !hasReturned) this.ids.add(id);
    }
  }
}
