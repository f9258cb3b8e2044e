import type { GroupClient } from "../../groups/group-request.ts";
import type { RequestContext } from "../front/request-context.ts";

/** Returns the client's identity as shown in group descriptions. */
export function groupClient(request: {
  readonly clientId: string | null;
  readonly caller: RequestContext;
  readonly version: number;
}): GroupClient {
  // Kafka shows addresses in Java's format, with a leading slash.
  const { host } = request.caller;
  const clientHost = host.startsWith("/") ? host : `/${host}`;
  return { clientId: request.clientId ?? "", clientHost, version: request.version };
}
