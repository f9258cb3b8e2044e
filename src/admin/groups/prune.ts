// Finds and deletes idle groups and transactional ids, one partition of their topic at a time.

import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, isRetriable } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import { onCluster, onGroup } from "../access/rights.ts";
import { type Admin, throwIfError } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import { requestDeletion, retry, treatSilenceAsUnavailable } from "./groups.ts";

const GROUPS_PER_REQUEST = 50;
/** Errors for a group that has changed since it was found idle. */
const CHANGED: readonly number[] = [ErrorCode.NON_EMPTY_GROUP, ErrorCode.GROUP_ID_NOT_FOUND];

export interface PruneOrder {
  readonly prefix: string;
  /** Time for which an id must have been unused; with 0, it must only be unused now. */
  readonly idleMs: number;
  readonly dryRun: boolean;
}

type Operation = "listIdleGroups" | "listIdleTransactions" | "pruneTransactions";

/** Deletes idle groups with their offsets, and returns their ids. */
export async function pruneGroups(admin: Admin, order: PruneOrder): Promise<string[]> {
  const deleted: string[] = [];
  await forEachShard(admin, "listIdleGroups", order, async (ids, link) => {
    for (let at = 0; at < ids.length; at += GROUPS_PER_REQUEST) {
      const some = ids.slice(at, at + GROUPS_PER_REQUEST);
      const errors = order.dryRun ? null : await requestDeletion(link, some);
      deleted.push(...some.filter((id) => !errors?.get(id)));
      for (const [id, errorCode] of errors ?? []) {
        if (CHANGED.includes(errorCode)) continue;
        if (isRetriable(errorCode)) return errorCode;
        throwIfError(
          errorCode,
          null,
          `Could not delete group ${id}, after ${deleted.length} others`,
          onGroup("delete", id),
        );
      }
    }
    return ErrorCode.NONE;
  });
  return deleted.sort();
}

/** Deletes idle transactional ids as if they had expired, and returns them. */
export async function pruneTransactionalIds(admin: Admin, order: PruneOrder): Promise<string[]> {
  const deleted: (readonly string[])[] = [];
  await forEachShard(admin, order.dryRun ? "listIdleTransactions" : "pruneTransactions", order, async (ids) => {
    deleted.push(ids);
    return ErrorCode.NONE;
  });
  return deleted.flat().sort();
}

/** Runs an operation on each shard. `visit` returns an ErrorCode, and the shard is repeated if that is retriable. */
async function forEachShard(
  admin: Admin,
  operation: Operation,
  { prefix, idleMs }: PruneOrder,
  visit: (ids: readonly string[], link: BrokerLink) => Promise<number>,
): Promise<void> {
  const subject = operation === "listIdleGroups" ? "groups" : "transactional ids";
  const what = `Could not prune the ${subject}`;
  const ask = async (link: BrokerLink, partition: number) => {
    const request = { [operation]: { partition, prefix, idleMs } };
    if ((link.versionOf(Apis.DescribeCluster) ?? 0) >= 2) {
      const { errorCode, errorMessage, idle } = await link.call(Apis.DescribeCluster, request);
      if (idle !== null || isRetriable(errorCode)) return idle;
      throwIfError(errorCode, errorMessage, what, onCluster(operation === "pruneTransactions" ? "alter" : "describe"));
    }
    throw new Failure(
      `A broker cannot tell which ${subject} are idle: it runs Apache Kafka or an earlier release of Holdfast.`,
    );
  };
  const unavailable = { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE, result: 0 };
  /** The result is the number of shards. */
  const attempt = async (partition: number): Promise<{ errorCode: number; result: number }> => {
    const { brokers } = await admin.metadata([]);
    for (let id: number | undefined = brokers[0]?.nodeId, hops = 0; id !== undefined && id >= 0 && hops < 2; hops++) {
      const link = await admin.broker(id);
      const idle = await ask(link, partition);
      if (idle?.coordinator === id || idle?.partitionCount === 0)
        return { errorCode: await visit(idle.ids, link), result: idle.partitionCount };
      id = idle?.coordinator;
    }
    return unavailable;
  };
  for (let partition = 0, count = 1; partition < count; partition++)
    count = await retry(admin, what, () => treatSilenceAsUnavailable(() => attempt(partition)));
}
