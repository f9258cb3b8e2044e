import { Contact, currentAwakeMoment, elapsedMs } from "../client/contact.ts";
import type { Ports } from "../ports/index.ts";
import { STALE_CONTACT_MS } from "./liveness-times.ts";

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
  private readonly ports: Pick<Ports, "clock" | "loop">;
  private readonly byNode = new Map<number, Contact>();

  constructor(ports: Pick<Ports, "clock" | "loop">) {
    this.ports = ports;
  }

  find(nodeId: number): Contact | null {
    return this.byNode.get(nodeId) ?? null;
  }

  onFetch(nodeId: number): void {
    const known = this.byNode.get(nodeId);
    if (known !== undefined) known.onRequest();
    else if (nodeId >= 0 && this.byNode.size < MAX_NODES)
      this.byNode.set(nodeId, new Contact(currentAwakeMoment(this.ports)));
  }

  onResponse(nodeId: number): void {
    this.byNode.get(nodeId)?.onResponse(currentAwakeMoment(this.ports));
  }

  /** Returns whether the node's fetch must get a response now, so that its next fetch proves recent contact. */
  isStale(nodeId: number): boolean {
    const contact = this.byNode.get(nodeId);
    return contact !== undefined && elapsedMs(this.ports.clock, contact.confirmedAt) > STALE_CONTACT_MS;
  }

  /**
   * Returns the time at which a node's next fetch became due, measured by `AwakeClock`. Returns ∞
   * while a fetch from the node is pending, and −∞ if the node has never fetched.
   */
  fetchDueSince(nodeId: number): number {
    return this.byNode.get(nodeId)?.respondedMs ?? Number.NEGATIVE_INFINITY;
  }
}
