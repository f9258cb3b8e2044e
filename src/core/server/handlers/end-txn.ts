import { Apis } from "../../protocol/apis.ts";
import { handler } from "../front/handler.ts";
import { producerError } from "./producer-error.ts";

/** First version whose clients support PRODUCER_FENCED. */
const FENCED_FROM = 2;
/** First version in which the response contains the producer's next epoch. */
const NEXT_EPOCH_FROM = 5;

/** EndTxn (key 26): responds once the outcome is committed. The markers are written later. */
export const endTxn = handler({
  api: Apis.EndTxn,
  onBroker(request, scope) {
    const { version, body } = request;
    const { transactionalId, producerId, producerEpoch, committed: isCommit } = body;
    const end = {
      producerId,
      producerEpoch,
      isCommit,
      isV2: version >= NEXT_EPOCH_FROM,
      connection: request.connection.id,
    };
    const { coordinator } = scope.transactions;
    const decide = (): void =>
      coordinator.endTransaction(
        transactionalId,
        end,
        request.wrapCallback((result) => {
          request.respond({ ...result, errorCode: producerError(result.errorCode, version, FENCED_FROM) });
        }),
      );
    if (isCommit) coordinator.commits.pass(() => request.run(decide));
    else decide();
  },
});
