import { expandedSize, MATCHES_PER_SLICE, MAX_REGEX_SIZE, matchCost } from "../../base/regex-size.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { elementSchema } from "../../protocol/schema.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { isTransactionState, type Transaction } from "../../transactions/transaction.ts";
import { isAuthorized } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";
import { ENTRIES_PER_SLICE, respondInSlices } from "../front/sliced-response.ts";

type Body = Request<typeof Apis.ListTransactions>["body"];

const TRANSACTION = elementSchema(Apis.ListTransactions.response, "transactionStates");

/**
 * ListTransactions (key 66): lists the transactional ids that this broker coordinates and that
 * match all filters.
 */
export const listTransactions = handler({
  api: Apis.ListTransactions,
  onBroker(request, scope) {
    const { body } = request;
    const regex = body.transactionalIdPattern ?? "";
    const size = expandedSize(regex);
    const pattern = regex === "" ? null : size > MAX_REGEX_SIZE ? "too large" : scope.ports.patterns.compile(regex);
    if (typeof pattern === "string") {
      request.respond({ errorCode: ErrorCode.INVALID_REGULAR_EXPRESSION });
      return;
    }
    const unknownStateFilters = body.stateFilters.filter((name) => !isTransactionState(name));
    const shards = scope.transactions.coordinator.shards();
    if (shards.includes(null)) {
      request.respond({ errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS });
      return;
    }
    const all = shards.flatMap((shard) => [...(shard?.transactions.values() ?? [])]);
    const nowMs = scope.ports.clock.wallMs();
    const cost = pattern === null ? 1 : Math.max(1, (ENTRIES_PER_SLICE * matchCost(size)) / MATCHES_PER_SLICE);
    const describe = (transaction: Transaction): object | null => {
      const { id, fields } = transaction;
      if (!matchesFilters(transaction, body, nowMs) || pattern?.matches(id) === false) return null;
      if (!isAuthorized(request, scope, API_RULES.ListTransactions.transaction, id)) return null;
      return { transactionalId: id, producerId: fields.producerId, transactionState: fields.state };
    };
    respondInSlices(request, scope.ports.timers, function* (slices) {
      return { unknownStateFilters, transactionStates: yield* slices.encode(TRANSACTION, all, describe, () => cost) };
    });
  },
});

function matchesFilters(
  { fields }: Transaction,
  { producerIdFilters, stateFilters, durationFilter }: Body,
  nowMs: number,
) {
  if (producerIdFilters.length > 0 && !producerIdFilters.includes(fields.producerId)) return false;
  if (stateFilters.length > 0 && !stateFilters.includes(fields.state)) return false;
  return durationFilter < 0 || nowMs - fields.startMs > durationFilter;
}
