import { TRANSACTION_COORDINATOR } from "../../metadata/coordinator-types.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { handler } from "../front/handler.ts";

/**
 * WriteTxnMarkers (key 27): ends transactions in partitions led by this broker. Sent by
 * coordinators, and by operators to abort a hanging transaction.
 */
export const writeTxnMarkers = handler({
  api: Apis.WriteTxnMarkers,
  onBroker(request, scope) {
    const { markers } = request.body;
    if (markers.some(({ producerId }) => !Number.isSafeInteger(producerId))) {
      request.respondWithError(ErrorCode.INVALID_REQUEST);
      return;
    }
    const writer = scope.transactions.markers;
    let pendingCount = 1;
    const completeOne = request.wrapCallback(() => {
      pendingCount--;
      if (pendingCount === 0) request.respond({ markers: results });
    });
    const results = markers.map((marker) => ({
      producerId: marker.producerId,
      topics: marker.topics.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({
          partitionIndex,
          errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION as number,
        })),
      })),
    }));
    const highestEpoch = highestCoordinatorEpoch(scope.image);
    markers.forEach((marker, at) => {
      const { producerId, producerEpoch, transactionResult: commit, coordinatorEpoch, transactionVersion } = marker;
      if (coordinatorEpoch > highestEpoch) {
        scope.ports.logger.warn(
          "A transaction marker was rejected because its coordinator epoch is higher than that of any coordinator.",
          { producerId, coordinatorEpoch, highestEpoch },
        );
        for (const { partitions } of results[at].topics) {
          for (const result of partitions) result.errorCode = ErrorCode.REQUEST_TIMED_OUT;
        }
        return;
      }
      const end = { producerId, producerEpoch, commit, coordinatorEpoch, transactionVersion };
      for (const { name, partitions } of results[at].topics) {
        for (const result of partitions) {
          pendingCount++;
          writer.write(end, name, result.partitionIndex, (errorCode) => {
            result.errorCode = errorCode;
            completeOne();
          });
        }
      }
    });
    completeOne();
  },
});

/**
 * Returns the highest epoch of any transaction coordinator. Markers with a higher epoch are
 * rejected, because a tool that wrote such a marker would fence the coordinator, and the producer's
 * next transaction could never end. The error is retriable, because a real coordinator's metadata
 * may be newer than this broker's.
 */
function highestCoordinatorEpoch(image: MetadataImage): number {
  let highest = 0;
  for (const { leaderEpoch } of image.topics.byName.get(TRANSACTION_COORDINATOR.topic)?.partitions ?? []) {
    if (leaderEpoch > highest) highest = leaderEpoch;
  }
  return highest;
}
