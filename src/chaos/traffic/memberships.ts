import { readSubscription } from "../../core/groups/consumer/embedded-protocol.ts";
import type { Request } from "../../core/server/front/request.ts";
import { awakeMs } from "../../runtime/time/awake-time.ts";

/** The fields in which the requests of both group protocols describe a member. */
interface MemberRequest {
  readonly memberId?: string;
  readonly memberEpoch?: number;
  readonly members?: readonly { readonly memberId: string }[];
  readonly rebalanceTimeoutMs?: number;
  readonly sessionTimeoutMs?: number;
  readonly protocolType?: string;
  readonly protocols?: readonly { readonly metadata: Uint8Array }[];
  readonly subscribedTopicNames?: readonly string[] | null;
}

/** Number of overruns without a commit in between that make an endless loop. */
const MAX_OVERRUNS = 3;

/** Returns the topics to which a request subscribes, or null if it does not say. */
export function subscriptionOf({ body }: Request): readonly string[] | null {
  const { protocolType, protocols, subscribedTopicNames = null } = body as MemberRequest;
  if (protocolType !== "consumer" || !protocols?.length) return subscribedTopicNames;
  return readSubscription(protocols[0].metadata)?.topics ?? null;
}

/** Notices members that drop out of their group because their handler takes too long. */
export class Memberships {
  /** The consumer's max.poll.interval.ms, which it sends as its rebalance timeout; null if it is unknown. */
  pollIntervalMs: number | null = null;
  /** Number of times that the program has dropped out since its last commit. */
  overruns = 0;
  lastOverrunMs = 0;
  private sessionTimeoutMs = Number.POSITIVE_INFINITY;
  private readonly joinedMs = new Map<string, number>();

  get isLooping(): boolean {
    return this.overruns >= MAX_OVERRUNS;
  }

  /** Takes a JoinGroup, LeaveGroup or ConsumerGroupHeartbeat request. */
  onRequest({ api, body }: Request): void {
    const { memberId = "", memberEpoch = 1, members = [], ...timeouts } = body as MemberRequest;
    const { rebalanceTimeoutMs = -1, sessionTimeoutMs = this.sessionTimeoutMs } = timeouts;
    if (rebalanceTimeoutMs > 0) this.pollIntervalMs = rebalanceTimeoutMs;
    this.sessionTimeoutMs = sessionTimeoutMs;
    if (memberEpoch === 0) this.onJoined(memberId);
    if (api.name !== "LeaveGroup" && memberEpoch >= 0) return;
    for (const id of [memberId, ...members.map((member) => member.memberId)]) this.onGone(id, this.pollIntervalMs);
  }

  onJoined(memberId: string): void {
    this.joinedMs.set(memberId, awakeMs());
  }

  /** Notes that the coordinator no longer knows a member. Some clients send no heartbeats while a handler runs. */
  onUnknown(memberId: string): void {
    this.onGone(memberId, this.sessionTimeoutMs);
  }

  /** Forgets the current members, so that a fault that removes them does not count as an overrun. */
  forget(): void {
    this.joinedMs.clear();
    this.overruns = 0;
  }

  private onGone(memberId: string, limitMs: number | null): void {
    const joinedMs = this.joinedMs.get(memberId);
    // Members that drop out together count once.
    if (joinedMs === undefined || joinedMs < this.lastOverrunMs) return;
    if (limitMs === null || awakeMs() - joinedMs < limitMs) return;
    this.overruns++;
    this.lastOverrunMs = awakeMs();
  }
}
