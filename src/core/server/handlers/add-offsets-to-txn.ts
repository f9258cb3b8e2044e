import { GROUP_COORDINATOR } from "../../metadata/coordinator-types.ts";
import { Apis } from "../../protocol/apis.ts";
import { handler } from "../front/handler.ts";
import { producerError } from "./producer-error.ts";

/** First version whose clients support PRODUCER_FENCED. */
const FENCED_FROM = 2;

/**
 * AddOffsetsToTxn (key 25): adds the partition that stores a group's offsets to the transaction.
 */
export const addOffsetsToTxn = handler({
  api: Apis.AddOffsetsToTxn,
  onBroker(request, scope) {
    const { version, body } = request;
    const { transactions, groups } = scope;
    const partitions = new Map([[GROUP_COORDINATOR.topic, new Set([groups.partitionFor(body.groupId)])]]);
    const reply = request.wrapCallback((error: number) => {
      request.respond({ errorCode: producerError(error, version, FENCED_FROM) });
    });
    transactions.coordinator.noteConnection(body.transactionalId, request.connection.id);
    transactions.coordinator.addPartitions(body.transactionalId, body, partitions, false, reply);
  },
});
