import { CLUSTER_NAME } from "../../metadata/acls.ts";
import { TRANSACTION_COORDINATOR } from "../../metadata/coordinator-types.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { NO_PRODUCER_EPOCH, NO_PRODUCER_ID } from "../../protocol/records/batch.ts";
import type { StandardAuthorizer } from "../../security/authorizer.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { transactionBytes } from "../../transactions/transaction.ts";
import type { ProducerIdReceiver } from "../broker/producer-id-pool.ts";
import { authorize, logDenial } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";
import type { BrokerScope } from "../front/scope.ts";
import { whenCoordinated } from "../front/when-coordinated.ts";
import { producerError } from "./producer-error.ts";

type InitProducerIdApi = typeof Apis.InitProducerId;

const RULES = API_RULES.InitProducerId;

/** First version whose clients support PRODUCER_FENCED. */
const FENCED_FROM = 4;

/**
 * InitProducerId (key 22): assigns a new id to an idempotent producer, or the next epoch to a
 * transactional producer.
 */
export const initProducerId = handler({
  api: Apis.InitProducerId,
  onBroker(request, scope) {
    const { transactionalId, producerId, producerEpoch } = request.body;
    const denial = scope.authorizer === null ? ErrorCode.NONE : authorizationError(request, scope, scope.authorizer);
    if (denial !== ErrorCode.NONE) respondWithError(request, denial);
    else if ((producerId === NO_PRODUCER_ID) !== (producerEpoch === NO_PRODUCER_EPOCH) || transactionalId === "") {
      respondWithError(request, ErrorCode.INVALID_REQUEST);
    } else if (transactionalId !== null) {
      initTransactional(request, transactionalId, scope);
    } else {
      scope.services.producerIds.take(new IdempotentInitRequest(request));
    }
  },
});

/**
 * Checks whether the client may use idempotence or this transactional id. Returns an error code.
 */
function authorizationError(
  request: Request<InitProducerIdApi>,
  scope: BrokerScope,
  authorizer: StandardAuthorizer,
): number {
  const { transactionalId } = request.body;
  if (transactionalId !== null) {
    const isAllowed = authorize(request, scope, RULES.transaction, transactionalId);
    return isAllowed ? ErrorCode.NONE : RULES.transaction.errorCode;
  }
  const [topic, cluster] = RULES.idempotence.rights;
  if (authorizer.allows(request.caller, cluster.operation, cluster.resourceType, CLUSTER_NAME)) return ErrorCode.NONE;
  if (authorizer.allowsOnAny(request.caller, topic.operation, topic.resourceType)) return ErrorCode.NONE;
  logDenial(request, scope, RULES.idempotence, CLUSTER_NAME);
  return RULES.idempotence.errorCode;
}

function initTransactional(request: Request<InitProducerIdApi>, id: string, scope: BrokerScope): void {
  const { transactions } = scope;
  const { producerId, producerEpoch, transactionTimeoutMs: timeoutMs } = request.body;
  const producer = { producerId, producerEpoch, timeoutMs };
  const begin = request.wrapCallback(() => {
    if (transactions.coordinator.isNew(id) && scope.state?.admit("transactions", transactionBytes(id))) {
      respondWithError(request, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
      return;
    }
    transactions.coordinator.initProducerId(
      id,
      producer,
      request.wrapCallback((result) => {
        request.respond({ ...result, errorCode: producerError(result.errorCode, request.version, FENCED_FROM) });
      }),
    );
  });
  whenCoordinated(TRANSACTION_COORDINATOR, scope, begin);
}

function respondWithError(request: Request<InitProducerIdApi>, errorCode: number): void {
  request.respond({ errorCode, producerId: NO_PRODUCER_ID, producerEpoch: NO_PRODUCER_EPOCH });
}

class IdempotentInitRequest implements ProducerIdReceiver {
  private readonly request: Request<InitProducerIdApi>;

  constructor(request: Request<InitProducerIdApi>) {
    this.request = request;
  }

  onProducerId(producerId: number): void {
    this.request.run(() => this.request.respond({ producerId, producerEpoch: 0 }));
  }

  /**
   * Fails the request with the retriable error that Apache Kafka returns when it has no block of
   * producer ids.
   */
  onNoProducerId(): void {
    this.request.run(() => respondWithError(this.request, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS));
  }
}
