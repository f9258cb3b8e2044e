import { isFinished } from "../../core/shares/state-batches.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import type { CommittedOffset } from "./committed-offsets.ts";
import { ShareStateLog } from "./share-state-log.ts";

export interface GroupPosition extends CommittedOffset {
  /** Upper limit for the records from `committed` on that a share group has finished. */
  readonly finishedAhead?: number;
}

/**
 * Moves a share group's positions past the finished records that follow them, according to the share coordinator's log.
 * If that cannot be read, the positions stay, and their `finishedAhead` shows it.
 */
export async function skipFinished(
  admin: Admin,
  group: string,
  positions: readonly GroupPosition[],
): Promise<readonly GroupPosition[]> {
  const behind = positions.filter(({ finishedAhead = 0 }) => finishedAhead > 0);
  if (behind.length === 0) return positions;
  const { topics } = await admin.metadata([...new Set(behind.map(({ topic }) => topic))]);
  const ids = new Map(topics.map(({ name, topicId }) => [name, topicId]));
  const placeOf = ({ topic, partition }: GroupPosition) => ({ topicId: ids.get(topic) ?? "", partition });
  const log = new ShareStateLog(group, ({ deliveryState }) => isFinished(deliveryState));
  try {
    await log.read(admin, await admin.runtime.recordPorts(), behind.map(placeOf));
  } catch (error) {
    if (error instanceof Failure) return positions;
    throw error;
  }
  return positions.map((each) => {
    if (!each.finishedAhead) return each;
    let { committed } = each;
    for (const { firstOffset, lastOffset } of log.batchesOf(placeOf(each)))
      if (firstOffset <= committed) committed = Math.max(committed, lastOffset + 1);
    return { ...each, committed, finishedAhead: Math.max(0, each.finishedAhead - (committed - each.committed)) };
  });
}
