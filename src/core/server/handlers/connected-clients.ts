import { CLUSTER_NAME } from "../../metadata/acls.js";
import type { Apis } from "../../protocol/apis.js";
import { ErrorCode } from "../../protocol/errors.js";
import { API_RULES } from "../../security/authorizer-rules.js";
import { authorize } from "../front/access.js";
import type { Request } from "../front/request.js";
import type { BrokerScope } from "../front/scope.js";

/** Responds to a DescribeCluster request of `holdfast status --clients`. */
export function respondWithClients(request: Request<typeof Apis.DescribeCluster>, scope: BrokerScope): void {
  if (authorize(request, scope, API_RULES.DescribeCluster.clients, CLUSTER_NAME))
    request.respond({ clients: { connections: scope.services.connectedSettings.report() } });
  else request.respond({ errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED });
}
