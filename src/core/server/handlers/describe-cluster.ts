import { supportsControllerRegistration } from "../../metadata/feature-levels.ts";
import { Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode, errorMessage } from "../../protocol/errors.ts";
import { handler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";
import type { ServerScope } from "../front/scope.ts";
import { clusterOperations, NO_OPERATIONS } from "./authorized-operations.ts";
import { brokerNodes, randomAliveBrokerId } from "./cluster-view.ts";
import { PRIVATE_OPERATIONS, servePrivately } from "./private-operations.ts";

type Node = ResponseOf<typeof Apis.DescribeCluster>["brokers"][number];

/** EndpointType ids (KIP-919). */
const BROKERS = 1;
const CONTROLLERS = 2;

export const describeCluster = handler({
  api: Apis.DescribeCluster,
  onBroker(request, scope) {
    if (!servePrivately(PRIVATE_OPERATIONS.broker, request, scope)) describe(request, scope);
  },
  onController(request, scope) {
    if (!servePrivately(PRIVATE_OPERATIONS.controller, request, scope)) describe(request, scope);
  },
});

function describe(request: Request<typeof Apis.DescribeCluster>, scope: ServerScope): void {
  const { version, body, connection } = request;
  const { kind, name: listener } = connection.listener;
  const respondWithError = (errorCode: number, message: string) =>
    request.respond({ errorCode: version === 0 ? ErrorCode.INVALID_REQUEST : errorCode, errorMessage: message });
  if (kind === "controller" && !supportsControllerRegistration(scope.image.features.metadataVersion)) {
    request.respond({
      errorCode: ErrorCode.UNSUPPORTED_VERSION,
      errorMessage: errorMessage(ErrorCode.UNSUPPORTED_VERSION),
    });
    return;
  }
  const expected = kind === "broker" ? BROKERS : CONTROLLERS;
  if (body.endpointType !== BROKERS && body.endpointType !== CONTROLLERS) {
    respondWithError(ErrorCode.UNSUPPORTED_ENDPOINT_TYPE, `Unsupported endpoint type ${body.endpointType}`);
    return;
  }
  if (body.endpointType !== expected) {
    respondWithError(
      ErrorCode.MISMATCHED_ENDPOINT_TYPE,
      kind === "broker"
        ? "The request was sent to an endpoint of type BROKER, but we wanted an endpoint of type CONTROLLER"
        : "The request was sent to an endpoint of type CONTROLLER, but we wanted an endpoint of type BROKER",
    );
    return;
  }
  const nodes = kind === "broker" ? brokers(listener, body.includeFencedBrokers, scope) : controllers(listener, scope);
  const controllerId =
    kind === "broker" ? randomAliveBrokerId(scope.image, scope.ports.random) : controllerToReport(scope);
  request.respond({
    endpointType: expected,
    clusterId: scope.clusterId,
    // Clients would be confused by the id of a controller that is not among the listed nodes.
    controllerId: nodes.some(({ brokerId }) => brokerId === controllerId) ? controllerId : -1,
    brokers: nodes,
    clusterAuthorizedOperations: body.includeClusterAuthorizedOperations
      ? clusterOperations(request, scope)
      : NO_OPERATIONS,
  });
}

/**
 * Returns the controller to report to clients. If the leader is unknown, returns this node, so that
 * clients retry soon. Without any controller in the response, Java clients would wait for minutes.
 */
function controllerToReport({ raft, config }: ServerScope): number {
  return raft.epochLeaderId ?? config.nodeId;
}

function brokers(listener: string, includesFenced: boolean, scope: ServerScope): Node[] {
  return brokerNodes(scope.image, listener)
    .filter(({ isFenced }) => includesFenced || !isFenced)
    .map(({ nodeId, host, port, rack, isFenced }) => ({ brokerId: nodeId, host, port, rack, isFenced }));
}

function controllers(listener: string, scope: ServerScope): Node[] {
  const nodes: Node[] = [];
  for (const { id, listeners } of scope.image.cluster.controllers.values()) {
    const endpoint = listeners.get(listener);
    if (endpoint === undefined) continue;
    nodes.push({ brokerId: id, host: endpoint.host, port: endpoint.port, rack: null, isFenced: false });
  }
  return nodes.sort((a, b) => a.brokerId - b.brokerId);
}
