import type { CoordinatorResult } from "../../coordinator/coordinator-result.ts";
import type { ShardContext } from "../../coordinator/shard.ts";
import type { ConsumerMember } from "./member.ts";

/** Removes a member that has exceeded a timeout. */
export type ExpireMember = (groupId: string, memberId: string, reason: string) => CoordinatorResult;

/**
 * The timeouts of consumer and streams group members. A member must send a heartbeat within the session
 * timeout, and confirm a revocation within the rebalance timeout. A member that uses the classic
 * protocol must also send JoinGroup and SyncGroup within the rebalance timeout.
 */
export class ConsumerTimeouts {
  private readonly context: ShardContext;
  private readonly expire: ExpireMember;

  constructor(context: ShardContext, expire: ExpireMember) {
    this.context = context;
    this.expire = expire;
  }

  restartSessionTimeout(groupId: string, memberId: string, timeoutMs: number): void {
    const reason = `the session of ${memberId} expired`;
    this.schedule(sessionKey(groupId, memberId), timeoutMs, groupId, memberId, reason);
  }

  startRevocationTimeout(
    groupId: string,
    { memberId, rebalanceTimeoutMs }: Pick<ConsumerMember, "memberId" | "rebalanceTimeoutMs">,
  ): void {
    const reason = `${memberId} did not revoke its partitions in time`;
    this.schedule(revocationKey(groupId, memberId), rebalanceTimeoutMs, groupId, memberId, reason);
  }

  cancelRevocationTimeout(groupId: string, memberId: string): void {
    this.context.timers.cancel(revocationKey(groupId, memberId));
  }

  /** Starts the timeout for a member to rejoin. Does nothing if that timeout is already running. */
  startJoinTimeout(groupId: string, { memberId, rebalanceTimeoutMs }: ConsumerMember): void {
    const key = joinKey(groupId, memberId);
    if (this.context.timers.has(key)) return;
    this.schedule(key, rebalanceTimeoutMs, groupId, memberId, `${memberId} did not rejoin in time`);
  }

  /** Starts the timeout for a member's SyncGroup. Called when the member has joined. */
  startSyncTimeout(groupId: string, { memberId, rebalanceTimeoutMs }: ConsumerMember): void {
    this.context.timers.cancel(joinKey(groupId, memberId));
    const reason = `${memberId} sent no SyncGroup in time`;
    this.schedule(syncKey(groupId, memberId), rebalanceTimeoutMs, groupId, memberId, reason);
  }

  cancelSyncTimeout(groupId: string, memberId: string): void {
    this.context.timers.cancel(syncKey(groupId, memberId));
  }

  /** Cancels the timeouts that apply only to members using the classic protocol. */
  cancelClassicTimeouts(groupId: string, memberId: string): void {
    this.context.timers.cancel(joinKey(groupId, memberId));
    this.cancelSyncTimeout(groupId, memberId);
  }

  cancelAll(groupId: string, memberId: string): void {
    this.context.timers.cancel(sessionKey(groupId, memberId));
    this.cancelRevocationTimeout(groupId, memberId);
    this.cancelClassicTimeouts(groupId, memberId);
  }

  private schedule(key: string, timeoutMs: number, groupId: string, memberId: string, reason: string): void {
    this.context.timers.schedule(key, timeoutMs, () => {
      // If the removal cannot be written to the log, retry after the same timeout. A successful
      // removal cancels this timer.
      this.schedule(key, timeoutMs, groupId, memberId, reason);
      return this.expire(groupId, memberId, reason);
    });
  }
}

function sessionKey(groupId: string, memberId: string): string {
  return `session\0${groupId}\0${memberId}`;
}

function joinKey(groupId: string, memberId: string): string {
  return `member-join\0${groupId}\0${memberId}`;
}

function syncKey(groupId: string, memberId: string): string {
  return `member-sync\0${groupId}\0${memberId}`;
}

function revocationKey(groupId: string, memberId: string): string {
  return `revocation\0${groupId}\0${memberId}`;
}
