import { IdPattern, PatternError } from "../../base/id-pattern.js";
import { Apis } from "../../protocol/apis.js";
import { ErrorCode } from "../../protocol/errors.js";
import { API_RULES } from "../../security/authorizer-rules.js";
import { isTransactionState, type Transaction } from "../../transactions/transaction.js";
import { isAuthorized } from "../front/access.js";
import { handler } from "../front/handler.js";
import type { Request } from "../front/request.js";

type Body = Request<typeof Apis.ListTransactions>["body"];

/**
 * ListTransactions (key 66): lists the transactional ids that this broker coordinates and that
 * match all filters.
 */
export const listTransactions = handler({
  api: Apis.ListTransactions,
  onBroker(request, scope) {
    const { body } = request;
    const pattern = compilePattern(body.transactionalIdPattern);
    if (pattern === undefined) {
      request.respond({ errorCode: ErrorCode.INVALID_REGULAR_EXPRESSION });
      return;
    }
    const unknownStateFilters = body.stateFilters.filter((name) => !isTransactionState(name));
    const listed: Transaction[] = [];
    for (const shard of scope.transactions.coordinator.shards()) {
      if (shard === null) {
        request.respond({ errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS });
        return;
      }
      const nowMs = scope.ports.clock.wallMs();
      for (const transaction of shard.transactions.values()) {
        if (!matchesFilters(transaction, body, nowMs) || pattern?.matches(transaction.id) === false) continue;
        if (isAuthorized(request, scope, API_RULES.ListTransactions.transaction, transaction.id)) {
          listed.push(transaction);
        }
      }
    }
    request.respond({
      unknownStateFilters,
      transactionStates: listed.map(({ id, fields }) => ({
        transactionalId: id,
        producerId: fields.producerId,
        transactionState: fields.state,
      })),
    });
  },
});

/** Returns the compiled pattern, null if there is none, or undefined if it is invalid. */
function compilePattern(text: string | null): IdPattern | null | undefined {
  if (text === null || text === "") return null;
  try {
    return new IdPattern(text);
  } catch (error) {
    if (error instanceof PatternError) return undefined;
    throw error;
  }
}

function matchesFilters(
  { fields }: Transaction,
  { producerIdFilters, stateFilters, durationFilter }: Body,
  nowMs: number,
) {
  if (producerIdFilters.length > 0 && !producerIdFilters.includes(fields.producerId)) return false;
  if (stateFilters.length > 0 && !stateFilters.includes(fields.state)) return false;
  return durationFilter < 0 || nowMs - fields.startMs > durationFilter;
}
