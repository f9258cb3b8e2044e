import { Apis } from "../../protocol/apis.ts";
import { OWN_SOFTWARE, TOOL_CLIENT_ID } from "../../protocol/messages/18-api-versions.ts";
import { REGISTRY_CLIENT } from "../../replication/conditional-append.ts";
import type { ClientConnection, Request } from "../front/request.ts";

/**
 * Client ids of brokers, quorum members and Holdfast's own tools. These clients are affected only
 * by faults that name them.
 */
export const OWN_CLIENT = /^(broker-\d+-|node-\d+-link-probe$|raft-client-\d+$|holdfast-cli$)/;

/**
 * Returns whether Holdfast itself has opened a connection, whichever client id it uses. Nodes and tools name their
 * software in the first request after the login.
 */
export function isOwnSoftware(
  { clientSoftwareName }: Pick<ClientConnection, "clientSoftwareName">,
  clientId: string | null,
): boolean {
  return clientSoftwareName === OWN_SOFTWARE || clientId === TOOL_CLIENT_ID;
}

/** First version of AddPartitionsToTxn that brokers send. */
const BROKERS_ADD_PARTITIONS_FROM = 4;

/** Returns whether a request comes from another node, the schema registry or Holdfast's own tools. */
export function isOwnRequest({ api, version, clientId, connection }: Request): boolean {
  if (connection.listener.kind !== "broker" || api.key === Apis.WriteTxnMarkers.key) return true;
  if (api.key === Apis.AddPartitionsToTxn.key && version >= BROKERS_ADD_PARTITIONS_FROM) return true;
  return clientId !== null && (clientId === REGISTRY_CLIENT || OWN_CLIENT.test(clientId));
}
