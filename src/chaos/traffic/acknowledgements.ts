// Reads which records of the input a share consumer declares handled.

import { isRequestFor } from "../../cluster/in-process/requests.js";
import type { ClientRequest } from "../../cluster/requests/client-request.js";
import { Apis } from "../../core/protocol/apis.js";
import type { Request } from "../../core/server/front/request.js";
import { AcknowledgeType, forEachRun } from "../../core/shares/acknowledgements.js";

/** Consecutive offsets of an input partition. */
export interface OffsetRun {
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

/** Returns the records of `topic` that a request accepts or rejects. */
export function finishedIn(summary: ClientRequest, request: Request, topic: string | undefined): FinishedRun[] {
  if (!isRequestFor(Apis.ShareFetch, request) && !isRequestFor(Apis.ShareAcknowledge, request)) return [];
  const runs: FinishedRun[] = [];
  let at = 0;
  for (const { topicId, partitions } of request.body.topics) {
    for (const { partitionIndex: partition, acknowledgementBatches } of partitions) {
      if (summary.partitions[at++].topic !== topic) continue;
      for (const batch of acknowledgementBatches)
        forEachRun(batch, (firstOffset, lastOffset, type) => {
          if (type === AcknowledgeType.accept || type === AcknowledgeType.reject)
            runs.push({ topicId, partition, firstOffset, lastOffset });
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

export function contains(runs: readonly OffsetRun[], at: { partition: number; offset: number }): boolean {
  return runs.some(
    (run) => run.partition === at.partition && run.firstOffset <= at.offset && at.offset <= run.lastOffset,
  );
}
