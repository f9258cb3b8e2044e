import { EMPTY_BYTES, equalBytes } from "../../base/bytes.ts";
import { ENTRY_BYTES, textSize } from "../../config/memory/state-kinds.ts";
import type { JoinResponse, Reply, SyncResponse } from "../group-request.ts";

/**
 * An assignment strategy that a member supports, with the metadata that the member sends to the
 * group leader.
 */
export interface MemberProtocol {
  readonly name: string;
  readonly metadata: Uint8Array;
}

/** Returns the memory of a member, in bytes. Its id contains the client's id. */
export function memberBytes(clientId: string, protocols: readonly MemberProtocol[]): number {
  const bytes = ENTRY_BYTES.member + 2 * textSize(clientId);
  return protocols.reduce((sum, { name, metadata }) => sum + textSize(name) + metadata.length, bytes);
}

/** A member of a classic group (Kafka: ClassicGroupMember). */
export class ClassicMember {
  readonly memberId: string;
  /** Instance id of a static member (`group.instance.id`, KIP-345); null for a dynamic member. */
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly protocolType: string;
  rebalanceTimeoutMs: number;
  sessionTimeoutMs: number;
  /**
   * Supported protocols in order of preference. The coordinator does not interpret their metadata.
   */
  protocols: readonly MemberProtocol[];
  assignment: Uint8Array;
  /**
   * Pending JoinGroup request. Set it with `ClassicGroup.setAwaitingJoin`, which counts such
   * requests.
   */
  awaitingJoin: Reply<JoinResponse> | null = null;
  /** Pending SyncGroup request, which waits for the leader's assignment. */
  awaitingSync: Reply<SyncResponse> | null = null;
  /**
   * Whether the member is still waiting for its first JoinGroup response. Until then, it cannot
   * send heartbeats.
   */
  isNew = false;

  constructor(
    memberId: string,
    instanceId: string | null,
    clientId: string,
    clientHost: string,
    protocolType: string,
    rebalanceTimeoutMs: number,
    sessionTimeoutMs: number,
    protocols: readonly MemberProtocol[],
    assignment: Uint8Array = EMPTY_BYTES,
  ) {
    this.memberId = memberId;
    this.instanceId = instanceId;
    this.clientId = clientId;
    this.clientHost = clientHost;
    this.protocolType = protocolType;
    this.rebalanceTimeoutMs = rebalanceTimeoutMs;
    this.sessionTimeoutMs = sessionTimeoutMs;
    this.protocols = protocols;
    this.assignment = assignment;
  }

  get isStatic(): boolean {
    return this.instanceId !== null;
  }

  /**
   * Whether the member is exempt from heartbeats because it has a pending request. A new member is
   * never exempt, because its client may be gone.
   */
  get hasSatisfiedHeartbeat(): boolean {
    return !this.isNew && (this.awaitingJoin !== null || this.awaitingSync !== null);
  }

  /**
   * Returns the member's metadata for a protocol, or null if the member does not support the
   * protocol.
   */
  metadata(protocolName: string | null): Uint8Array | null {
    for (const protocol of this.protocols) if (protocol.name === protocolName) return protocol.metadata;
    return null;
  }

  /**
   * Returns the member's preferred protocol among the candidates, or null if it supports none of
   * them.
   */
  vote(candidates: ReadonlySet<string>): string | null {
    for (const protocol of this.protocols) if (candidates.has(protocol.name)) return protocol.name;
    return null;
  }

  /** Returns whether the member joined with exactly these protocols. */
  matches(protocols: readonly MemberProtocol[]): boolean {
    if (protocols.length !== this.protocols.length) return false;
    return protocols.every((protocol, i) => {
      const current = this.protocols[i];
      return current.name === protocol.name && equalBytes(current.metadata, protocol.metadata);
    });
  }

  /** Responds to the member's pending SyncGroup. Returns false if there is none. */
  respondToSync(response: SyncResponse): boolean {
    const reply = this.awaitingSync;
    if (reply === null) return false;
    this.awaitingSync = null;
    reply(response);
    return true;
  }
}

/** Copies a request's protocols, because their bytes are views of the request's buffer. */
export function copyProtocols(protocols: readonly MemberProtocol[]): MemberProtocol[] {
  return protocols.map(({ name, metadata }) => ({ name, metadata: metadata.slice() }));
}
