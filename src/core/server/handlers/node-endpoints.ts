import type { FetchResponse } from "../../protocol/messages/01-fetch.ts";
import type { Input } from "../../protocol/schema.ts";
import type { ServerScope } from "../front/scope.ts";

type NodeEndpoint = NonNullable<Input<typeof FetchResponse>["nodeEndpoints"]>[number];

/**
 * Returns the addresses of the brokers in `ids` on `listener`, for responses that name a new leader
 * (KIP-951).
 */
export function nodeEndpoints(scope: ServerScope, ids: ReadonlySet<number>, listener: string): NodeEndpoint[] {
  const endpoints: NodeEndpoint[] = [];
  for (const nodeId of ids) {
    const broker = scope.image.cluster.brokers.get(nodeId);
    const endpoint = broker?.listeners.get(listener);
    if (broker === undefined || broker.fenced || endpoint === undefined) continue;
    endpoints.push({ nodeId, host: endpoint.host, port: endpoint.port, rack: broker.rack });
  }
  return endpoints;
}
