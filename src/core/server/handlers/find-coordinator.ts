import { isUuid } from "../../base/uuid.ts";
import { COORDINATOR_TYPES, SHARE_COORDINATOR } from "../../metadata/coordinator-types.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode, errorMessage } from "../../protocol/errors.ts";
import { API_RULES, type Rule } from "../../security/authorizer-rules.ts";
import { authorize } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";
import type { BrokerScope } from "../front/scope.ts";
import { brokerNode } from "./cluster-view.ts";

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
const SHARE_KEYS_FROM = 6;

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
    const isRejected = (each: string) => denied.has(each) || !isValidKey(request, each);
    const isReady = type === undefined || scope.image.topics.byName.has(type.topic);
    if (isReady || (keys.length > 0 && keys.every(isRejected))) {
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
  const coordinator = (key: string): Coordinator => {
    if (denied.has(key)) return noCoordinator(RULES[body.keyType].errorCode);
    if (isValidKey(request, key)) return lookUpCoordinator(body.keyType, key, caller.listener, scope);
    return noCoordinator(ErrorCode.INVALID_REQUEST, "Share keys need version 6 and the form group:topicId:partition.");
  };
  if (version < KEYS_FROM) {
    request.respond(coordinator(body.key));
    return;
  }
  const coordinators = body.coordinatorKeys.map((key) => ({ ...coordinator(key), key }));
  request.respond({ coordinators });
}

function isValidKey({ version, body }: FindCoordinatorRequest, key: string): boolean {
  if (body.keyType !== SHARE_COORDINATOR.keyType) return true;
  return version >= SHARE_KEYS_FROM && isUuid(/.:([^:]+):\d+$/s.exec(key)?.[1] ?? "");
}

function lookUpCoordinator(keyType: number, key: string, listener: string, scope: BrokerScope): Coordinator {
  const type = COORDINATOR_TYPES.find((known) => known.keyType === keyType);
  if (type === undefined) return noCoordinator(ErrorCode.INVALID_REQUEST, `Unknown coordinator type ${keyType}.`);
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
