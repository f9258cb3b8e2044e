import { counted } from "../../base/text.ts";
import { nameOf } from "../../base/topic-partition.ts";
import type { HoldfastNode } from "../node.ts";

/**
 * Checks whether a node has caught up since its start, which a rolling restart must wait for. The result is then
 * final, so that the failure of other nodes cannot take this one out of service.
 */
export class CatchUpCheck {
  private readonly node: HoldfastNode;
  private hasCaughtUp = false;

  constructor(node: HoldfastNode) {
    this.node = node;
  }

  /** Returns what the node has yet to catch up with; null if nothing. */
  obstacle(): string | null {
    if (this.hasCaughtUp) return null;
    const { unreadiness, raft, image, config } = this.node;
    if (unreadiness !== null) return unreadiness;
    if (image === null || raft?.standing.state !== "whole" || raft.contact.mayBeOutdated)
      return "behind the metadata log";
    const id = config.nodeId;
    const behind: string[] = [];
    let awaitsLeader = false;
    for (const { name, partitions } of image.topics.byId.values())
      for (const { index, replicas, addingReplicas, isr, leader } of partitions) {
        // A replica that is still being added is not needed yet, and may be throttled for hours.
        if (!replicas.includes(id) || addingReplicas.includes(id) || isr.includes(id)) continue;
        if (leader < 0) awaitsLeader = true;
        else behind.push(nameOf({ topic: name, partition: index }));
      }
    if (behind.length > 0) return `${counted(behind.length, "replica")} out of sync, such as ${behind[0]}`;
    // A partition without a leader waits for another node or an operator, so it counts only once it has one.
    this.hasCaughtUp = !awaitsLeader;
    return null;
  }
}
