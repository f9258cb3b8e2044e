import { TRANSACTION_COORDINATOR } from "../../metadata/coordinator-types.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { Timer } from "../../ports/index.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { handler } from "../front/handler.ts";

/** Time for which a marker's result waits for the results of the other markers in its request, in ms. */
const STRAGGLER_MS = 1000;

/**
 * WriteTxnMarkers (key 27): ends transactions in partitions led by this broker. Sent by
 * coordinators, and by operators to abort a hanging transaction.
 *
 * One partition that cannot commit must not hold back the results of the others. So a Holdfast coordinator, which stamps
 * its requests, gets REQUEST_TIMED_OUT for stragglers, and repeats them. That is safe, because a marker is appended
 * immediately or never.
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
    let timer: Timer | null = null;
    const respond = request.wrapCallback(() => {
      timer?.cancel();
      request.respond({ markers: results });
    });
    const completeOne = (): void => {
      if (--pendingCount === 0) respond();
    };
    const results = markers.map((marker) => ({
      producerId: marker.producerId,
      topics: marker.topics.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({
          partitionIndex,
          errorCode: ErrorCode.REQUEST_TIMED_OUT as number,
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
        return;
      }
      const end = { producerId, producerEpoch, commit, coordinatorEpoch, transactionVersion };
      for (const { name, partitions } of results[at].topics) {
        for (const result of partitions) {
          pendingCount++;
          writer.write(end, name, result.partitionIndex, (errorCode) => {
            result.errorCode = errorCode;
            completeOne();
            if (pendingCount > 0 && request.stamp !== undefined)
              timer ??= scope.ports.timers.schedule(STRAGGLER_MS, { onTimer: respond });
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
