import { hostPortText } from "../../base/network-address.ts";
import { type Membership, type NodeAddress, type Ports, UNKNOWN_NODE, type WrongPeer } from "../../ports/index.ts";
import { type Finding, finding } from "../health/findings.ts";

/** Time for which a wrong address is reported without being seen again, in ms. Probes repeat more often. */
const REPORTED_MS = 10_000;

/** Remembers the addresses at which this node has found another node than it expected. */
export class WrongAddresses implements Membership {
  readonly clusterId: string;
  private readonly ports: Pick<Ports, "clock" | "logger">;
  private readonly nodeId: number;
  private readonly seen = new Map<string, { readonly message: string; readonly atMs: number }>();

  constructor(ports: Pick<Ports, "clock" | "logger">, clusterId: string, nodeId: number) {
    this.ports = ports;
    this.clusterId = clusterId;
    this.nodeId = nodeId;
  }

  onChecked({ nodeId, host, port }: NodeAddress, wrong: WrongPeer | null): void {
    const expected = `${nodeName(nodeId)} of its cluster at ${hostPortText(host, port)}`;
    // Every broker that restarts is another process until the metadata has its registration.
    if (wrong === null || wrong.kind === "other-process") {
      this.seen.delete(expected);
      return;
    }
    const message = `Node ${this.nodeId} expects ${expected}, but ${describe(wrong)} responds there.`;
    if (this.seen.get(expected)?.message !== message)
      this.ports.logger.warn("Closing connections that lead to the wrong node.", { expected, found: describe(wrong) });
    this.seen.set(expected, { message, atMs: this.ports.clock.monotonicMs() });
  }

  findings(): Finding[] {
    const nowMs = this.ports.clock.monotonicMs();
    for (const [key, { atMs }] of this.seen) if (nowMs - atMs > REPORTED_MS) this.seen.delete(key);
    return [...this.seen.values()].map(({ message }) => finding("address-wrong", this.nodeId, message));
  }
}

function nodeName(nodeId: number): string {
  return nodeId === UNKNOWN_NODE ? "a node" : `node ${nodeId}`;
}

function describe({ kind, clusterId, nodeId }: WrongPeer): string {
  if (kind !== "other-cluster") return nodeName(nodeId);
  return `${nodeName(nodeId)} of another cluster${clusterId === null ? "" : ` (${clusterId})`}`;
}
