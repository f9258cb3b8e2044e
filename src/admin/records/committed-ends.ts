import type { TopicPartition } from "../../core/base/topic-partition.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { isRetriable } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import { LATEST, offsetsAt } from "./partition-offsets.ts";

/** Maximum time to wait for markers, in ms. A partition without enough replicas never accepts its marker. */
const MARKER_TIMEOUT_MS = 10_000;
const RESPONSE_TIMEOUT_MS = 2_000;
const POLL_MS = 5;
const ENDING = { stateFilters: ["PrepareCommit", "PrepareAbort"] };

/**
 * Returns the last stable offsets by partition name, once they include the transactions that their
 * producers have ended. A coordinator confirms a commit before it writes the markers.
 */
export async function committedEnds(admin: Admin, partitions: readonly TopicPartition[]): Promise<Map<string, number>> {
  const { runtime } = admin;
  const highWatermarks = await offsetsAt(admin, partitions, LATEST);
  const deadline = runtime.monotonicNs() + MARKER_TIMEOUT_MS * 1e6;
  for (let mayAdvance = true; ;) {
    const ends = await offsetsAt(admin, partitions, LATEST, "read_committed");
    if (!mayAdvance || [...ends].every(([name, end]) => end >= (highWatermarks.get(name) ?? 0))) return ends;
    mayAdvance = runtime.monotonicNs() < deadline && (await mayHaveEndingTransactions(admin));
    if (mayAdvance) await runtime.pause(POLL_MS);
  }
}

/** Returns whether a coordinator is writing markers, or cannot report that yet. */
async function mayHaveEndingTransactions(admin: Admin): Promise<boolean> {
  const isEnding = async ({ nodeId }: { nodeId: number }): Promise<boolean> => {
    try {
      const link = await admin.broker(nodeId);
      if (link.versionOf(Apis.ListTransactions) === null) return false;
      const { errorCode, transactionStates } = await link.call(Apis.ListTransactions, ENDING, RESPONSE_TIMEOUT_MS);
      return isRetriable(errorCode) || transactionStates.length > 0;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      return true;
    }
  };
  const { brokers } = await admin.metadata([]);
  return (await Promise.all(brokers.map(isEnding))).includes(true);
}
