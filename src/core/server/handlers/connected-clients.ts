import { CLUSTER_NAME } from "../../metadata/acls.js";
import type { Apis } from "../../protocol/apis.js";
import { ErrorCode } from "../../protocol/errors.js";
import { API_RULES } from "../../security/authorizer-rules.js";
import { identityOf } from "../clients/connected-settings.js";
import { authorize } from "../front/access.js";
import type { Request } from "../front/request.js";
import type { BrokerScope } from "../front/scope.js";

/** Responds to a DescribeCluster request of `holdfast status --clients`. */
export function respondWithClients(request: Request<typeof Apis.DescribeCluster>, scope: BrokerScope): void {
  if (!authorize(request, scope, API_RULES.DescribeCluster.clients, CLUSTER_NAME)) {
    request.respond({ errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED });
    return;
  }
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
