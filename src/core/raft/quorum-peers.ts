import type { NodeAddress } from "../ports/index.ts";
import type { Peer, Peers } from "./peers.ts";
import type { Quorum } from "./quorum.ts";
import type { RaftRequest } from "./raft-request.ts";
import type { VoterHistory } from "./voters/voter-history.ts";
import type { RaftEndpoint, Voter } from "./voters/voter-set.ts";

/** Provides the endpoints of the leader and of the voters, and the connections to them. */
export class QuorumPeers {
  /** Name of the first listener in `controller.listener.names`. */
  readonly listenerName: string;
  private readonly quorum: Quorum;
  private readonly history: VoterHistory;
  private readonly localVoter: Voter;
  private readonly peers: Peers;

  constructor(quorum: Quorum, history: VoterHistory, localVoter: Voter, listenerName: string, peers: Peers) {
    this.quorum = quorum;
    this.history = history;
    this.localVoter = localVoter;
    this.listenerName = listenerName;
    this.peers = peers;
  }

  /** Returns the connection to an endpoint. The connection may not be established yet. */
  at(endpoint: NodeAddress): Peer {
    return this.peers.at(endpoint);
  }

  /** Returns the connection to the node at `endpoints`, or null if the list is empty. */
  peerFor(nodeId: number, endpoints: readonly RaftEndpoint[]): Peer | null {
    const endpoint = this.endpointOf(endpoints);
    return endpoint === null ? null : this.peers.at({ nodeId, host: endpoint.host, port: endpoint.port });
  }

  /**
   * Returns the connection to a voter, or null if the voter is this node or its endpoint is
   * unknown.
   */
  peerForVoter(voterId: number): Peer | null {
    return voterId === this.quorum.local.id ? null : this.peerFor(voterId, this.history.voters.endpointsOf(voterId));
  }

  /**
   * Returns the id of the voter at the other end of a connection, or −1 if that node is not a
   * voter.
   */
  voterIdOf(peer: Peer): number {
    for (const id of this.history.voters.ids) if (this.peerForVoter(id) === peer) return id;
    return -1;
  }

  /**
   * Returns the endpoint of the listener `listenerName`, or the first endpoint if there is none for
   * that listener.
   */
  endpointOf(endpoints: readonly RaftEndpoint[], listenerName = this.listenerName): RaftEndpoint | null {
    return endpoints.find((endpoint) => endpoint.name === listenerName) ?? endpoints[0] ?? null;
  }

  /**
   * Returns the leader's endpoint, even if this node is the leader. Returns null if the endpoint is
   * unknown.
   */
  leaderEndpoint(listenerName = this.listenerName): RaftEndpoint | null {
    return this.endpointOf(this.leaderEndpoints(), listenerName);
  }

  /**
   * Returns the `nodeEndpoints` for a response, with the leader's address on the listener that
   * received the request.
   */
  nodeEndpoints(request: RaftRequest): NodeAddress[] {
    const { leaderId } = this.quorum.state;
    if (leaderId === null) return [];
    const endpoint = this.leaderEndpoint(request.connection.listener.name);
    return endpoint === null ? [] : [{ nodeId: leaderId, host: endpoint.host, port: endpoint.port }];
  }

  /**
   * Returns the leader's endpoints in the `nodeEndpoints` of a response. The result is empty if the
   * leader is not listed.
   */
  endpointsFrom(leaderId: number, nodes: readonly NodeAddress[]): readonly RaftEndpoint[] {
    const node = nodes.find((each) => each.nodeId === leaderId);
    return node === undefined ? [] : [{ name: this.listenerName, host: node.host, port: node.port }];
  }

  close(): void {
    this.peers.close();
  }

  private leaderEndpoints(): readonly RaftEndpoint[] {
    const { state } = this.quorum;
    switch (state.name) {
      case "leader":
      case "resigned":
        return this.localVoter.endpoints;
      case "follower":
      case "prospective":
        return state.leaderEndpoints;
      default:
        return [];
    }
  }
}
