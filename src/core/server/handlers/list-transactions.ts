import { expandedSize, MATCHES_PER_SLICE, MAX_REGEX_SIZE, matchCost } from "../../base/regex-size.js";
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
 * match all filters. Matching many ids against a pattern takes several turns of the event loop.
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
    const candidates: Pick<Transaction, "id" | "fields">[] = [];
    for (const shard of scope.transactions.coordinator.shards()) {
      if (shard === null) {
        request.respond({ errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS });
        return;
      }
      const nowMs = scope.ports.clock.wallMs();
      for (const transaction of shard.transactions.values()) {
        if (matchesFilters(transaction, body, nowMs))
          candidates.push({ id: transaction.id, fields: transaction.fields });
      }
    }
    const sliceLength = pattern === null ? candidates.length : Math.ceil(MATCHES_PER_SLICE / matchCost(size));
    const transactionStates: { transactionalId: string; producerId: number; transactionState: string }[] = [];
    const listSlice = (from: number): void => {
      const to = from + sliceLength;
      for (const { id, fields } of candidates.slice(from, to)) {
        if (pattern?.matches(id) === false) continue;
        if (!isAuthorized(request, scope, API_RULES.ListTransactions.transaction, id)) continue;
        transactionStates.push({ transactionalId: id, producerId: fields.producerId, transactionState: fields.state });
      }
      if (to >= candidates.length) request.respond({ unknownStateFilters, transactionStates });
      else if (!request.connection.isOpen) request.finish();
      else scope.ports.timers.schedule(0, { onTimer: () => request.run(() => listSlice(to)) });
    };
    listSlice(0);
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
