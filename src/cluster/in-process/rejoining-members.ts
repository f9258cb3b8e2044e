import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import type { ClientConnection, Request } from "../../core/server/front/request.ts";
import { isRequestFor, withResponseHook } from "./requests.ts";

/** First version of JoinGroup in which a broker can give a client its member id (KIP-394). */
const MEMBER_ID_REQUIRED_FROM = 4;

/**
 * Follows the consumers that return to their groups after a restore has removed them.
 *
 * kafkajs has a fetcher for each broker, and each one rejoins by itself if its partitions have moved. Without a member
 * id, each would become a new member, which waits a whole rebalance timeout for the others, because they all share one
 * connection. The consumer can neither read nor disconnect until then. So all joins on such a connection get one id.
 */
export class RejoiningMembers {
  /** Called once for each member that is still running after a restore has removed it. */
  onReturned = (_group: string, _clientId: string): void => undefined;
  /** Ids of the removed members that have sent no request since. */
  private readonly removed = new Set<string>();
  /** Group and client id of the members that have returned. */
  private readonly returned = new Set<string>();
  /** The member that has last joined on each connection of those clients. */
  private readonly joined = new WeakMap<ClientConnection, { readonly group: string; readonly memberId: string }>();

  onRemoved(memberIds: readonly string[]): void {
    for (const id of memberIds) this.removed.add(id);
  }

  /** Returns the request to handle in place of `request`; null if this method has responded. */
  admit(request: Request): Request | null {
    const { groupId: group = "", memberId = "" } = request.body as { groupId?: string; memberId?: string };
    const clientId = request.clientId ?? "";
    if (this.removed.delete(memberId)) {
      this.returned.add(keyOf(group, clientId));
      this.onReturned(group, clientId);
    }
    if (!isRequestFor(Apis.JoinGroup, request) || !this.returned.has(keyOf(group, clientId))) return request;
    if (request.body.groupInstanceId !== null || request.version < MEMBER_ID_REQUIRED_FROM) return request;
    const { connection } = request;
    const known = this.joined.get(connection);
    if (memberId === "" && known?.group === group) {
      request.respond({ errorCode: ErrorCode.MEMBER_ID_REQUIRED, generationId: -1, memberId: known.memberId });
      return null;
    }
    return withResponseHook(request, (response) => {
      if (response.errorCode === ErrorCode.MEMBER_ID_REQUIRED)
        this.joined.set(connection, { group, memberId: response.memberId ?? "" });
      else if (response.errorCode === ErrorCode.UNKNOWN_MEMBER_ID && memberId === known?.memberId)
        this.joined.delete(connection);
      return response;
    });
  }
}

function keyOf(group: string, clientId: string): string {
  return JSON.stringify([group, clientId]);
}
