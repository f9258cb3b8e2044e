import { identityOf } from "../clients/connected-settings.ts";
import type { BrokerCall } from "../front/private-call.ts";

/** Responds to a DescribeCluster request of `holdfast status --clients`. */
export function respondWithClients({ request, scope }: BrokerCall<"includeClients">): void {
  const { connectedSettings, telemetry } = scope.services;
  const connected = telemetry.clients().filter(({ connection }) => connection.isOpen);
  const instances = connected.map(({ instanceId, clientId, connection, series }) => ({
    ...{ ...identityOf(connection), clientId, instanceId, metricCount: series.size },
    metrics: (clientId === request.body.metricsOf ? [...series.values()] : []).map(({ name, labels, value }) => {
      const pairs = Object.entries(labels).map((pair) => pair.join("="));
      return { name, labels: pairs.join(", "), value };
    }),
  }));
  request.respond({ clients: { connections: connectedSettings.report(), instances } });
}
