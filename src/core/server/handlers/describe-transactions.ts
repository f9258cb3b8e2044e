import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { DescribeTransactionsResponse } from "../../protocol/messages/65-describe-transactions.ts";
import type { ElementOf, Input } from "../../protocol/schema.ts";
import { elementSchema } from "../../protocol/schema.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import type { TransactionCoordinator } from "../../transactions/transaction-coordinator.ts";
import { authorize, isAuthorized } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import { respondInSlices } from "../front/sliced-response.ts";

type TransactionResponse = ElementOf<Input<typeof DescribeTransactionsResponse>["transactionStates"]>;

const TRANSACTION = elementSchema(Apis.DescribeTransactions.response, "transactionStates");
const RULES = API_RULES.DescribeTransactions;

/**
 * DescribeTransactions (key 65): describes transactions that this broker coordinates, by
 * transactional id.
 */
export const describeTransactions = handler({
  api: Apis.DescribeTransactions,
  onBroker(request, scope) {
    const { coordinator } = scope.transactions;
    const showsTopic = (topic: string): boolean => isAuthorized(request, scope, RULES.topic, topic);
    respondInSlices(request, scope.ports.timers, function* (slices) {
      const transactionStates = yield* slices.encode(TRANSACTION, request.body.transactionalIds, (transactionalId) =>
        authorize(request, scope, RULES.transaction, transactionalId)
          ? describe(coordinator, transactionalId, showsTopic)
          : { transactionalId, errorCode: ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED },
      );
      return { transactionStates };
    });
  },
});

function describe(
  coordinator: TransactionCoordinator,
  transactionalId: string,
  showsTopic: (topic: string) => boolean,
): TransactionResponse {
  if (transactionalId === "") return { transactionalId, errorCode: ErrorCode.INVALID_REQUEST };
  const shard = coordinator.shardOf(transactionalId);
  if (typeof shard === "number") return { transactionalId, errorCode: shard };
  const transaction = shard.transactions.get(transactionalId);
  if (transaction === undefined) return { transactionalId, errorCode: ErrorCode.TRANSACTIONAL_ID_NOT_FOUND };
  const { state, producerId, producerEpoch, timeoutMs, startMs } = transaction.fields;
  return {
    transactionalId,
    errorCode: ErrorCode.NONE,
    transactionState: state,
    transactionTimeoutMs: timeoutMs,
    transactionStartTimeMs: startMs,
    producerId,
    producerEpoch,
    topics: [...shard.partitionsOf(transaction)]
      .filter(([topic]) => showsTopic(topic))
      .map(([topic, partitions]) => ({ topic, partitions: [...partitions] })),
  };
}
