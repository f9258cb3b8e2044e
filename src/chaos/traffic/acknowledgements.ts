// Reads which records of the input a share consumer declares handled.

import { isRequestFor } from "../../cluster/in-process/requests.ts";
import type { ClientRequest } from "../../cluster/requests/client-request.ts";
import { Apis } from "../../core/protocol/apis.ts";
import type { Request } from "../../core/server/front/request.ts";
import { AcknowledgeType, forEachRun } from "../../core/shares/acknowledgements.ts";
import { type Input, placeOf } from "../ledger.ts";

/** Consecutive offsets of an input partition. */
export interface OffsetRun {
  readonly topic: string;
  readonly partition: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
}

/** Records that a member has accepted or rejected. The group delivers neither again. */
export interface FinishedRun extends OffsetRun {
  readonly topicId: string;
}

/** The fields that the responses to ShareFetch and ShareAcknowledge have for acknowledgements. */
export interface AcknowledgeResponse {
  readonly responses?: readonly {
    readonly topicId: string;
    readonly partitions: readonly {
      readonly partitionIndex: number;
      readonly errorCode: number;
      readonly acknowledgeErrorCode?: number;
    }[];
  }[];
}

/** Returns the records of `topics` that a request accepts or rejects. */
export function finishedIn(summary: ClientRequest, request: Request, topics: readonly string[]): FinishedRun[] {
  if (!isRequestFor(Apis.ShareFetch, request) && !isRequestFor(Apis.ShareAcknowledge, request)) return [];
  const runs: FinishedRun[] = [];
  let at = 0;
  for (const { topicId, partitions } of request.body.topics) {
    for (const { partitionIndex: partition, acknowledgementBatches } of partitions) {
      const { topic } = summary.partitions[at++];
      if (!topics.includes(topic)) continue;
      for (const batch of acknowledgementBatches)
        forEachRun(batch, (firstOffset, lastOffset, type) => {
          if (type === AcknowledgeType.accept || type === AcknowledgeType.reject)
            runs.push({ topic, topicId, partition, firstOffset, lastOffset });
        });
    }
  }
  return runs;
}

/** Returns whether the response confirms that the run's acknowledgement is stored. */
export function isStored({ topicId, partition }: FinishedRun, { responses }: AcknowledgeResponse): boolean {
  const { partitions = [] } = responses?.find((each) => each.topicId === topicId) ?? {};
  const result = partitions.find(({ partitionIndex }) => partitionIndex === partition);
  return result !== undefined && (result.acknowledgeErrorCode ?? result.errorCode) === 0;
}

export function contains(runs: readonly OffsetRun[], at: Input): boolean {
  return runs.some(
    (run) => placeOf(run) === placeOf(at) && run.firstOffset <= at.offset && at.offset <= run.lastOffset,
  );
}
