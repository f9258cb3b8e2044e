import { COORDINATOR_TYPES } from "../../metadata/coordinator-types.js";
import { Apis } from "../../protocol/apis.js";
import { ErrorCode, errorMessage } from "../../protocol/errors.js";
import { API_RULES, type Rule } from "../../security/authorizer-rules.js";
import { authorize } from "../front/access.js";
import { handler } from "../front/handler.js";
import type { Request } from "../front/request.js";
import type { BrokerScope } from "../front/scope.js";
import { brokerNode } from "./cluster-view.js";

/** Authorization rules by key type. */
const RULES: readonly Rule[] = [
  API_RULES.FindCoordinator.group,
  API_RULES.FindCoordinator.transaction,
  API_RULES.FindCoordinator.share,
];

interface Coordinator {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  readonly errorCode: number;
  readonly errorMessage: string;
}

/** First version that supports several keys. */
const KEYS_FROM = 4;

/**
 * FindCoordinator (key 10): hashes the key to a partition of the coordinator's topic, and returns
 * that partition's leader.
 */
export const findCoordinator = handler({
  api: Apis.FindCoordinator,
  onBroker(request, scope) {
    const { keyType, key, coordinatorKeys } = request.body;
    const rule = RULES[keyType];
    const type = COORDINATOR_TYPES.find((known) => known.keyType === keyType);
    const { topicCreation } = scope.services;
    const keys = request.version < KEYS_FROM ? [key] : coordinatorKeys;
    const denied = new Set(keys.filter((each) => rule !== undefined && !authorize(request, scope, rule, each)));
    const isReady = type?.isServed !== true || scope.image.topics.byName.has(type.topic);
    if (isReady || (denied.size > 0 && keys.every((each) => denied.has(each)))) {
      respond(request, scope, denied);
      return;
    }
    topicCreation.createInternal(type.topic);
    topicCreation.whenCreated(
      [type.topic],
      scope.image,
      request.wrapCallback(() => respond(request, scope, denied)),
    );
  },
});

type FindCoordinatorRequest = Request<typeof Apis.FindCoordinator>;

function respond(request: FindCoordinatorRequest, scope: BrokerScope, denied: ReadonlySet<string>): void {
  const { version, body, caller } = request;
  const coordinator = (key: string): Coordinator =>
    denied.has(key)
      ? noCoordinator(RULES[body.keyType].errorCode)
      : lookUpCoordinator(body.keyType, key, caller.listener, scope);
  if (version < KEYS_FROM) {
    request.respond(coordinator(body.key));
    return;
  }
  const coordinators = body.coordinatorKeys.map((key) => ({ ...coordinator(key), key }));
  request.respond({ coordinators });
}

function lookUpCoordinator(keyType: number, key: string, listener: string, scope: BrokerScope): Coordinator {
  const type = COORDINATOR_TYPES.find((known) => known.keyType === keyType);
  if (type === undefined) return noCoordinator(ErrorCode.INVALID_REQUEST, `Unknown coordinator type ${keyType}.`);
  if (!type.isServed)
    return noCoordinator(ErrorCode.UNSUPPORTED_VERSION, `This broker does not support ${type.subject}.`);
  const { image } = scope;
  const topic = image.topics.byName.get(type.topic);
  if (topic === undefined) return noCoordinator(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  const partition = topic.partitions[type.partitionOf(key, topic.partitions.length)];
  const node = brokerNode(image, partition.leader, listener);
  if (node === null || node.isFenced) return noCoordinator(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  return { nodeId: node.nodeId, host: node.host, port: node.port, errorCode: ErrorCode.NONE, errorMessage: "" };
}

function noCoordinator(errorCode: number, message: string = errorMessage(errorCode)): Coordinator {
  return { nodeId: -1, host: "", port: -1, errorCode, errorMessage: message };
}
