// The brokers' side of `holdfast group prune` and `holdfast transaction prune`. A request covers only one shard.

import type { ShardContext } from "../../coordinator/shard.ts";
import { idleSinceMs } from "../../groups/offsets/expiry.ts";
import { type CoordinatorType, GROUP_COORDINATOR, TRANSACTION_COORDINATOR } from "../../metadata/coordinator-types.ts";
import { NO_LEADER } from "../../metadata/image.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { TransactionShard } from "../../transactions/transaction-shard.ts";
import type { Audit, BrokerCall } from "../front/private-call.ts";

type Call = BrokerCall<"listIdleGroups" | "listIdleTransactions" | "pruneTransactions">;
type Respond = (ids: string[]) => void;

export function listIdleGroups(call: Call): void {
  onShard(call, GROUP_COORDINATOR, call.scope.groups.shards(), ({ groups, offsets }, sinceMs, respond) => {
    const idle = [...groups.values()].filter(
      (group) => group.isEmpty && group.groupId.startsWith(call.order.prefix) && idleSinceMs(group, offsets) <= sinceMs,
    );
    respond(idle.map(({ groupId }) => groupId));
  });
}

export function listIdleTransactions(call: Call): void {
  onShard(call, TRANSACTION_COORDINATOR, call.scope.transactions.coordinator.shards(), (shard, sinceMs, respond) =>
    respond(idleIds(shard, call.order.prefix, sinceMs)),
  );
}

export function pruneTransactions(call: Call, audit: Audit): void {
  const { request, order, scope } = call;
  const { coordinator } = scope.transactions;
  onShard(call, TRANSACTION_COORDINATOR, coordinator.shards(), (shard, sinceMs, respond) => {
    const ids = idleIds(shard, order.prefix, sinceMs);
    const onDeleted = (errorCode: number): void => {
      if (ids.length > 0) audit(errorCode, `delete ${ids.length} `);
      if (errorCode === ErrorCode.NONE) respond(ids);
      else request.respond({ errorCode });
    };
    coordinator.deleteIds(order.partition, ids, request.wrapCallback(onDeleted));
  });
}

function idleIds({ transactions }: TransactionShard, prefix: string, sinceMs: number): string[] {
  const idle = [...transactions.values()].filter((each) => each.id.startsWith(prefix) && each.isUnusedSince(sinceMs));
  return idle.map(({ id }) => id);
}

/** Runs `work` if this broker has the shard, and otherwise responds with its coordinator or an error. */
function onShard<S extends { readonly context: ShardContext }>(
  { request, order: { partition, idleMs }, scope }: Call,
  { topic }: CoordinatorType,
  shards: readonly (S | null)[],
  work: (shard: S, sinceMs: number, respond: Respond) => void,
): void {
  const partitions = scope.image.topics.byName.get(topic)?.partitions ?? [];
  const coordinator = partitions[partition]?.leader ?? NO_LEADER;
  const respond: Respond = (ids) => request.respond({ idle: { partitionCount: partitions.length, coordinator, ids } });
  const shard = shards.find((each) => each?.context.partition === partition);
  // One broker's clock must not decide what is deleted.
  const nowMs = idleMs === 0 ? Number.POSITIVE_INFINITY : shard?.context.retention?.nowMs;
  if (coordinator !== scope.config.nodeId) respond([]);
  else if (!shard) request.respond({ errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS });
  else if (nowMs !== undefined) work(shard, nowMs - Math.max(0, idleMs), respond);
  else {
    const errorMessage = "Retention is held, or too few brokers confirm the time. Only an idle time of 0 works now.";
    request.respond({ errorCode: ErrorCode.POLICY_VIOLATION, errorMessage });
  }
}
