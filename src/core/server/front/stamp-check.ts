import { areCurrent } from "../../coordinator/leaderships.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Stamp } from "../../protocol/header/request-header.ts";
import type { ClientConnection, Request } from "./request.ts";
import type { ServerScope } from "./scope.ts";

/** Number of senders in a generation of `sequences`. A running node is about ten senders. */
const GENERATION_SIZE = 2000;

/**
 * Rejects a request of another node that arrives after its sender has given up on it (decision 91). Since then, the
 * sender has sent a newer request to this node, turned to another leader, or reported a timeout. There is one rule for
 * each of these.
 */
export class StampCheck {
  private readonly scope: ServerScope;
  /** Highest sequence by sender id. A sender is forgotten after a whole generation without a request. */
  private sequences = new Map<number, number>();
  private previousSequences = new Map<number, number>();

  constructor(scope: ServerScope) {
    this.scope = scope;
  }

  /** Returns whether the request may be handled. If not, ends it in a way that makes a waiting sender try again. */
  admit(request: Request, stamp: Stamp): boolean {
    if (!this.takeSequence(stamp)) request.abort("a later request of the same node has overtaken this one");
    else if (this.hasExpired(request.connection, stamp))
      request.abort(`the request was sent more than ${stamp.maxAgeMs} ms ago`);
    else if (!this.hasSameLeaders(stamp)) request.respondWithError(notLeaderError(request));
    else return true;
    return false;
  }

  /** Records the stamp's sequence. Returns false if it is not its sender's highest. */
  private takeSequence({ senderId, sequence }: Stamp): boolean {
    if (sequence <= (this.sequences.get(senderId) ?? this.previousSequences.get(senderId) ?? -1)) return false;
    if (this.sequences.size >= GENERATION_SIZE) {
      this.previousSequences = this.sequences;
      this.sequences = new Map();
    }
    this.sequences.set(senderId, sequence);
    return true;
  }

  /** Both nodes count from the handshake, which the sender sees later, so a request never looks younger than it is. */
  private hasExpired(connection: ClientConnection, { sentMs, maxAgeMs }: Stamp): boolean {
    const ageMs = this.scope.ports.clock.monotonicMs() - connection.handshakeMs - sentMs;
    // The sender's clock runs faster. If it runs slower, a request expires too early once, and a new connection begins.
    if (ageMs < 0) connection.handshakeMs += ageMs;
    return ageMs > maxAgeMs;
  }

  private hasSameLeaders({ controllerEpoch, leaderships }: Stamp): boolean {
    const { raft, image } = this.scope;
    return (controllerEpoch < 0 || controllerEpoch === raft.epoch) && areCurrent(image, leaderships);
  }
}

function notLeaderError({ api, connection }: Request): number {
  if (connection.listener.kind === "controller") return ErrorCode.NOT_CONTROLLER;
  return api === Apis.WriteTxnMarkers ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.NOT_COORDINATOR;
}
