import { PeerLink } from "../../client/peer-link.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { NodeAddress, Ports } from "../../ports/index.ts";
import { Apis } from "../../protocol/apis.ts";
import type { RaftNode } from "../../raft/raft-node.ts";
import { portsToBrokers, portsToControllers } from "../../security/login/peer-ports.ts";
import { NO_LATENCY, PROBE_TIMEOUT_MS } from "./disk-probe.ts";

/** Factor by which a peer's disk must be faster than this node's. */
const FASTER_FACTOR = 10;

/** Has the peers probe their disks. A broker's peers are the other brokers, and a controller's the other voters. */
export class PeerDisks {
  private readonly ports: Ports;
  private readonly config: NodeConfig;
  private readonly links = new Map<string, PeerLink>();
  private peerCount = 0;
  /** The responses to the latest question, in ms. */
  private latencies: number[] = [];

  constructor(ports: Ports, config: NodeConfig) {
    this.ports = config.isBroker ? portsToBrokers(ports, config) : portsToControllers(ports, config);
    this.config = config;
  }

  ask(image: MetadataImage, raft: RaftNode): void {
    const peers = this.config.isBroker ? this.otherBrokers(image) : otherVoters(raft);
    const latencies: number[] = [];
    this.peerCount = peers.length;
    this.latencies = latencies;
    for (const peer of peers) {
      const link = peer === null ? null : this.linkTo(peer);
      if (link === null || link.pendingCount > 0) continue;
      link.callNewest(
        Apis.DescribeCluster,
        { probeDisks: true },
        {
          onResponse: ({ diskLatencyMs }) => {
            if (diskLatencyMs !== NO_LATENCY) latencies.push(diskLatencyMs);
          },
          // A peer that does not respond cannot take over either.
          onNoResponse: () => {},
        },
      );
    }
  }

  /** Returns whether at least half of all nodes have just shown disks far faster than `latencyMs`. */
  areFasterThan(latencyMs: number): boolean {
    return this.latencies.filter((each) => each * FASTER_FACTOR <= latencyMs).length * 2 > this.peerCount;
  }

  close(): void {
    for (const link of this.links.values()) link.close();
    this.links.clear();
    this.latencies = [];
  }

  private otherBrokers({ cluster }: MetadataImage): (NodeAddress | null)[] {
    const others = [...cluster.brokers.values()].filter(({ id }) => id !== this.config.nodeId);
    return others.map(({ id, listeners }) => {
      const endpoint = listeners.get(this.config.interBrokerListenerName);
      return endpoint === undefined ? null : { ...endpoint, nodeId: id };
    });
  }

  private linkTo({ nodeId, host, port }: NodeAddress): PeerLink {
    const key = `${nodeId}@${host}:${port}`;
    let link = this.links.get(key);
    if (link === undefined) {
      const clientId = `node-${this.config.nodeId}-disk-probe`;
      const requestTimeoutMs = 2 * PROBE_TIMEOUT_MS;
      link = new PeerLink(this.ports, { host, port, clientId, requestTimeoutMs, nodeId });
      this.links.set(key, link);
    }
    return link;
  }
}

function otherVoters({ history, peers, nodeId }: RaftNode): (NodeAddress | null)[] {
  return history.voters.ids.filter((id) => id !== nodeId).map((id) => peers.peerForVoter(id)?.endpoint ?? null);
}
