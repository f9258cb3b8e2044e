import { ErrorCode } from "../../protocol/errors.ts";
import type { AllocateProducerIdsRequest } from "../../protocol/messages/67-allocate-producer-ids.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import { brokerEpochError } from "./broker-registration.ts";
import type { HandlerScope } from "./handler.ts";
import type { ControllerDecision } from "./options.ts";
import type { ControllerState } from "./state.ts";

const PRODUCER_ID_BLOCK = 1000;
const SKIPPED_IDS = 1_000_000_000;
const IDS_PER_MS = 100;

/**
 * Returns a record that skips the producer ids which a cluster may have given out after it was copied. If two
 * producers had one id, the records of one would be acknowledged as the other's retries. The time separates two
 * starts from the same copy.
 */
export function skipProducerIds(state: ControllerState, nowMs: number): MetadataRecord {
  const nextProducerId = Math.max(state.nextProducerId + SKIPPED_IDS, Math.floor(nowMs) * IDS_PER_MS);
  return { kind: "ProducerIdsRecord", version: 0, value: { brokerId: -1, brokerEpoch: -1, nextProducerId } };
}

/** Handles AllocateProducerIds, which reserves a block of producer ids for a broker (KIP-730). */
export function allocateProducerIds(
  scope: HandlerScope,
  _version: number,
  request: AllocateProducerIdsRequest,
): ControllerDecision {
  const { brokerId, brokerEpoch } = request;
  const epochError = brokerEpochError(scope, brokerId, brokerEpoch);
  if (epochError !== null) return { records: [], response: { errorCode: epochError } };
  const first = scope.state.nextProducerId;
  const nextProducerId = first + PRODUCER_ID_BLOCK;
  if (!Number.isSafeInteger(nextProducerId)) {
    return { records: [], response: { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR } };
  }
  const record: MetadataRecord = {
    kind: "ProducerIdsRecord",
    version: 0,
    value: { brokerId, brokerEpoch, nextProducerId },
  };
  return {
    records: [record],
    response: { errorCode: ErrorCode.NONE, producerIdStart: first, producerIdLen: PRODUCER_ID_BLOCK },
  };
}
