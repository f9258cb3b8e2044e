import { Contact } from "../client/contact.js";
import type { Clock } from "../ports/index.js";

/**
 * Maximum number of nodes to track. This limits memory use, because requests can contain any node
 * id.
 */
const MAX_NODES = 10_000;

/**
 * Tracks when each node last fetched the metadata log from this node. Every node fetches again as
 * soon as it has a response, and a fetch waits at most 250 ms. If a node was sent a response but
 * does not fetch again, it is either down or did not receive the response.
 */
export class FetchContacts {
  private readonly clock: Clock;
  private readonly byNode = new Map<number, Contact>();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  find(nodeId: number): Contact | null {
    return this.byNode.get(nodeId) ?? null;
  }

  onFetch(nodeId: number): void {
    const known = this.byNode.get(nodeId);
    if (known !== undefined) known.onRequest();
    else if (nodeId >= 0 && this.byNode.size < MAX_NODES) this.byNode.set(nodeId, new Contact(this.clock));
  }

  onResponse(nodeId: number, awakeMs: number): void {
    this.byNode.get(nodeId)?.onResponse(this.clock, awakeMs);
  }

  /**
   * Returns the time at which a node's next fetch became due, measured by `AwakeClock`. Returns ∞
   * while a fetch from the node is pending, and −∞ if the node has never fetched.
   */
  fetchDueSince(nodeId: number): number {
    return this.byNode.get(nodeId)?.respondedMs ?? Number.NEGATIVE_INFINITY;
  }
}
