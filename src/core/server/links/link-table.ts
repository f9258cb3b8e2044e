import type { LinkReport } from "../../protocol/messages/18-api-versions.ts";

/** Time without a sign of life after which a node may be down, in ms. While a link fails, there are two a second. */
const ALIVE_MS = 3000;

/** A link whose probes fail, although both of its nodes run. */
export interface BrokenLink {
  readonly from: number;
  readonly to: number;
  /** Whether it leads to the controller port, as opposed to the replication port. */
  readonly isController: boolean;
  readonly address: string;
  readonly reason: string;
  /** Whether `from` also fails to fetch partitions from `to`. */
  readonly blocksFetches: boolean;
  /** Time for which both nodes have shown signs of life while the link failed, in ms. */
  readonly brokenMs: number;
}

export type NodeLinks = Pick<LinkReport, "nodeId" | "isServing" | "heard" | "failures">;

interface SignOfLife {
  readonly isServing: boolean;
  readonly heardMs: number;
}

interface Entry extends BrokenLink {
  readonly noticedMs: number;
  /** Time by which both nodes had shown a sign of life after `noticedMs`; null until then. */
  readonly sinceMs: number | null;
}

/**
 * Tells broken links from nodes that are down, paused or busy. A failed probe alone cannot, so a link counts as broken
 * only for as long as this node or one of its peers keeps hearing from both ends, over any other link.
 */
export class LinkTable {
  private readonly nodes = new Map<number, { readonly links: NodeLinks; readonly heardMs: number }>();
  private entries = new Map<string, Entry>();

  get isEmpty(): boolean {
    return this.entries.size === 0;
  }

  isAlive(nodeId: number, nowMs: number): boolean {
    return nowMs - (this.nodes.get(nodeId)?.heardMs ?? Number.NEGATIVE_INFINITY) <= ALIVE_MS;
  }

  heard(nowMs: number): LinkReport["heard"] {
    return [...this.nodes].flatMap(([nodeId, { links, heardMs }]) =>
      this.isAlive(nodeId, nowMs) ? { nodeId, isServing: links.isServing, ageMs: Math.ceil(nowMs - heardMs) } : [],
    );
  }

  /** Records a sign of life of a node, with its failing links. */
  onHeard(links: NodeLinks, nowMs: number): void {
    this.nodes.set(links.nodeId, { links, heardMs: nowMs });
  }

  /** Judges the links by the latest reports. Returns those that have begun to fail. */
  update(nowMs: number): BrokenLink[] {
    for (const id of this.nodes.keys()) if (!this.isAlive(id, nowMs)) this.nodes.delete(id);
    const signs = this.signsOfLife(nowMs);
    const before = this.entries;
    this.entries = new Map();
    for (const [from, source] of this.nodes) {
      for (const { nodeId: to, ...failure } of source.links.failures) {
        const target = signs.get(to);
        // A broker's port is closed while it starts and stops.
        if (target === undefined || !(failure.isController || target.isServing)) continue;
        const key = `${from} ${to} ${failure.isController}`;
        const heardMs = Math.min(source.heardMs, target.heardMs);
        const noticedMs = before.get(key)?.noticedMs ?? nowMs;
        const sinceMs = before.get(key)?.sinceMs ?? (heardMs > noticedMs ? heardMs : null);
        this.entries.set(key, { from, to, ...failure, noticedMs, sinceMs, brokenMs: heardMs - (sinceMs ?? heardMs) });
      }
    }
    return [...this.entries].flatMap(([key, entry]) => (before.has(key) ? [] : entry));
  }

  /** Returns the links that have been broken for at least `minMs`. */
  broken(minMs: number): BrokenLink[] {
    return [...this.entries.values()].filter(({ brokenMs }) => brokenMs >= minMs);
  }

  /** Returns the latest sign of each node that is alive. */
  private signsOfLife(nowMs: number): Map<number, SignOfLife> {
    const signs = new Map<number, SignOfLife>();
    for (const { links, heardMs: reportedMs } of this.nodes.values()) {
      for (const { nodeId, isServing, ageMs } of [{ ...links, ageMs: 0 }, ...links.heard]) {
        const heardMs = reportedMs - Math.max(0, ageMs);
        if (heardMs >= (signs.get(nodeId)?.heardMs ?? nowMs - ALIVE_MS)) signs.set(nodeId, { isServing, heardMs });
      }
    }
    return signs;
  }
}

/** Returns the nodes at the other ends of those `links` that begin or end at `nodeId`. */
export function peersOf(nodeId: number, links: readonly BrokenLink[]): number[] {
  return [...new Set(links.flatMap(({ from, to }) => (from === nodeId ? to : to === nodeId ? from : [])))];
}

/** Returns the end of a link that alone has broken links with further nodes; null if the links do not single one out. */
export function nodeAtFault({ from, to }: BrokenLink, all: readonly BrokenLink[]): number | null {
  const suspects = [from, to].filter((id) => peersOf(id, all).length > 1);
  return suspects.length === 1 ? suspects[0] : null;
}
