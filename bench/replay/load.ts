import { Apis } from "../../src/core/protocol/apis.ts";
import { encodeRequest } from "../../src/core/protocol/frames.ts";
import { batchOf } from "../../src/core/storage/testing/batches.ts";
import { PARTITIONS, RECORD_BYTES } from "../instruments.ts";

/** Produce requests with acks=all, which one connection sends to one leader. */
export interface Load {
  /** Number of batches in a request, each for another partition. */
  readonly batches: number;
  readonly recordsPerBatch: number;
  readonly recordBytes: number;
  /** Maximum number of unanswered requests. */
  readonly inFlight: number;
  readonly requestsPerBurst: number;
}

/** What Java's producer sends to a broker at full speed: batches of 16 KB, and five requests in flight. */
export const FULL: Load = {
  batches: 4,
  recordsPerBatch: 16,
  recordBytes: RECORD_BYTES,
  inFlight: 5,
  requestsPerBurst: 400,
};
/** A producer that waits for each record. */
export const SMALL: Load = { batches: 1, recordsPerBatch: 1, recordBytes: 100, inFlight: 1, requestsPerBurst: 600 };

export const TOPIC = "replay";
export const PRODUCE_VERSION = 12;

/** Running processes that take a load. */
export interface Target {
  readonly pids: readonly number[];
  /** Resolves when that many requests have been answered. */
  send(requests: number): Promise<void>;
  /** Returns how many Fetch requests the leader has received; absent if it does not count them. */
  fetches?(): Promise<number>;
  /**
   * Returns how many batches got NOT_LEADER_OR_FOLLOWER. A leader that was paused responds with it
   * until it has heard from a controller or a follower.
   */
  redirects?(): number;
  stop(): Promise<void>;
}

/** Returns requests of equal size that together cover all partitions once. */
export function framesOf({ batches, recordsPerBatch, recordBytes }: Load): Buffer[] {
  const records = batchOf(new Array(recordsPerBatch).fill("x".repeat(recordBytes)), { timestamp: Date.now() });
  return Array.from({ length: PARTITIONS / batches }, (_, frame) => {
    const partitionData = Array.from({ length: batches }, (_, at) => ({ index: frame * batches + at, records }));
    const body = { acks: -1, timeoutMs: 30_000, topicData: [{ name: TOPIC, partitionData }] };
    return Buffer.concat(encodeRequest(Apis.Produce, PRODUCE_VERSION, frame, "bench", body));
  });
}
