import { concatBytes } from "../../base/bytes.ts";
import { type CallHandler, PeerLink } from "../../client/peer-link.ts";
import type { NodeAddress, Ports } from "../../ports/index.ts";
import { type Api, Apis, type ResponseOf } from "../../protocol/apis.ts";
import { decode } from "../../protocol/codec.ts";
import { decodeRequestHeader, encodeResponse } from "../../protocol/frames.ts";
import type { RelayedFrame } from "../../protocol/messages/53-begin-quorum-epoch.ts";
import { ProtocolError } from "../../protocol/protocol-error.ts";
import type { QuorumPeers } from "../quorum-peers.ts";
import type { RaftOptions } from "../raft-options.ts";
import type { RaftRequest } from "../raft-request.ts";
import type { Voter } from "../voters/voter-set.ts";

const LENGTH_BYTES = 4;
const TIMEOUT_MS = 2000;
const RELAYED: readonly Api[] = [
  Apis.ApiVersions,
  Apis.Vote,
  Apis.BeginQuorumEpoch,
  Apis.EndQuorumEpoch,
  Apis.Fetch,
  Apis.FetchSnapshot,
  Apis.UpdateRaftVoter,
];

/** The part of `RaftNode` that `RelayPolls` uses. */
export interface RelayPollsOwner {
  readonly ports: Ports;
  readonly options: RaftOptions;
  readonly localVoter: Voter;
  readonly peers: QuorumPeers;
  handle(request: RaftRequest): void;
}

/**
 * Collects the other voters' requests while they cannot connect to this voter. Otherwise they could get neither its
 * vote nor its records, so that only this voter could win an election. `RelayRoutes` is the other end.
 */
export class RelayPolls {
  private readonly node: RelayPollsOwner;
  private readonly polls = new Map<number, RelayPoll>();

  constructor(node: RelayPollsOwner) {
    this.node = node;
  }

  get isActive(): boolean {
    return this.polls.size > 0;
  }

  /** Polls exactly these voters. Call this method regularly, because it also resumes polls that have failed. */
  setVoters(voterIds: readonly number[]): void {
    for (const [id, poll] of this.polls) {
      if (voterIds.includes(id) && !poll.hasEnded) continue;
      poll.end();
      this.polls.delete(id);
    }
    for (const id of voterIds) {
      const peer = this.node.peers.peerForVoter(id);
      if (peer !== null && !this.polls.has(id)) this.polls.set(id, new RelayPoll(this.node, peer.endpoint));
    }
  }
}

/** Asks one voter for its next request, again and again. Each poll carries the response to the previous request. */
class RelayPoll implements CallHandler<typeof Apis.BeginQuorumEpoch> {
  hasEnded = false;
  private readonly node: RelayPollsOwner;
  private readonly link: PeerLink;

  constructor(node: RelayPollsOwner, { nodeId, host, port }: NodeAddress) {
    this.node = node;
    const clientId = `raft-client-${node.localVoter.id}`;
    this.link = new PeerLink(node.ports, { nodeId, host, port, clientId, requestTimeoutMs: TIMEOUT_MS });
    this.send(null);
  }

  end(): void {
    this.hasEnded = true;
    this.link.close();
  }

  onResponse({ errorCode, relayed }: ResponseOf<typeof Apis.BeginQuorumEpoch>): void {
    if (errorCode !== 0) this.end();
    else if (relayed === null) this.send(null);
    else this.serve(relayed);
  }

  onNoResponse(): void {
    this.hasEnded = true;
  }

  private send(relayed: RelayedFrame | null): void {
    if (this.hasEnded) return;
    const { options, localVoter } = this.node;
    const body = {
      clusterId: options.clusterId,
      leaderEndpoints: localVoter.endpoints,
      relayFor: localVoter.id,
      relayed,
    };
    this.link.call(Apis.BeginQuorumEpoch, 1, body, this);
  }

  private serve(relayed: RelayedFrame): void {
    const request = this.requestIn(relayed);
    if (request === null) this.end();
    else if (request.api !== Apis.ApiVersions) this.node.handle(request);
    else {
      const apiKeys = RELAYED.map(({ key: apiKey, minVersion, maxVersion }) => ({ apiKey, minVersion, maxVersion }));
      const responder = { clusterId: this.node.options.clusterId, nodeId: this.node.localVoter.id };
      request.respond({ apiKeys, responder });
    }
  }

  /** Returns null if the frame is not a valid request of a voter. */
  private requestIn({ ticket, frame }: RelayedFrame): RaftRequest | null {
    try {
      const bytes = frame.subarray(LENGTH_BYTES);
      const { apiKey, apiVersion: version, correlationId, bodyAt } = decodeRequestHeader(bytes);
      const api = RELAYED.find(({ key }) => key === apiKey);
      if (api === undefined || version < api.minVersion || version > api.maxVersion) return null;
      return {
        api,
        version,
        body: decode(api.request, version, bytes, bodyAt),
        connection: { listener: { name: this.node.peers.listenerName } },
        respond: (body) => this.send({ ticket, frame: concatBytes(encodeResponse(api, version, correlationId, body)) }),
      };
    } catch (error) {
      if (error instanceof ProtocolError) return null;
      throw error;
    }
  }
}
