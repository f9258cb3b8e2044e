import { ErrorCode } from "../../protocol/errors.ts";

/**
 * Returns the error code to send to a client that uses this version of the API. Before version
 * `minFencedVersion`, clients get INVALID_PRODUCER_EPOCH instead of PRODUCER_FENCED (KIP-588).
 */
export function producerError(errorCode: number, version: number, minFencedVersion: number): number {
  return errorCode === ErrorCode.PRODUCER_FENCED && version < minFencedVersion
    ? ErrorCode.INVALID_PRODUCER_EPOCH
    : errorCode;
}
