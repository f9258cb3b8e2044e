import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import type { Admin } from "../admin.ts";
import { callCoordinator } from "./groups.ts";

/**
 * Interval between heartbeats, in ms. It is shorter than the interval that the coordinator
 * requests. `GroupReader` uses the same value, so that members of both protocols notice a rebalance
 * equally quickly.
 */
const HEARTBEAT_MS = 1_000;
const REBALANCE_TIMEOUT_MS = 60_000;
const RESPONSE_TIMEOUT_MS = 5_000;
/** Errors after which a member has lost its partitions and must join again. */
const FENCING_ERRORS: ReadonlySet<number> = new Set([ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.FENCED_MEMBER_EPOCH]);

/**
 * A group member that uses the consumer protocol (KIP-848). It acquires and revokes the partitions
 * of one topic as its coordinator directs, but reads no records.
 */
export class HeartbeatMember {
  private readonly admin: Admin;
  private readonly group: string;
  private readonly topic: string;
  private readonly memberId: string;
  private epoch = 0;
  private owned: { topicId: string; partitions: readonly number[] }[] = [];
  private hasCrashed = false;

  constructor(admin: Admin, group: string, topic: string, memberId: string) {
    this.admin = admin;
    this.group = group;
    this.topic = topic;
    this.memberId = memberId;
  }

  /**
   * Sends heartbeats until `simulateCrash` is called, and reports each change to the member's
   * assignment. Throws a `Failure` if the coordinator rejects the member or does not respond.
   */
  async run(onPartitions: (partitions: readonly number[]) => void): Promise<void> {
    let reported: string | null = null;
    while (!this.hasCrashed) {
      await this.heartbeat();
      const partitions = this.owned.flatMap((each) => each.partitions);
      // The next heartbeat confirms a change immediately, because another member may be waiting for
      // a revoked partition.
      if (partitions.join() === reported) await this.admin.runtime.pause(HEARTBEAT_MS);
      else onPartitions(partitions);
      reported = partitions.join();
    }
  }

  /** Ends `run` without leaving the group. */
  simulateCrash(): void {
    this.hasCrashed = true;
  }

  private heartbeat(): Promise<void> {
    return callCoordinator(this.admin, this.group, async (link) => {
      // Each request contains all fields, so that a lost response does no harm.
      const request = {
        groupId: this.group,
        memberId: this.memberId,
        memberEpoch: this.epoch,
        rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
        subscribedTopicNames: [this.topic],
        topicPartitions: this.owned,
      };
      const response = await link.call(Apis.ConsumerGroupHeartbeat, request, RESPONSE_TIMEOUT_MS);
      const isFenced = FENCING_ERRORS.has(response.errorCode);
      if (isFenced) {
        this.epoch = 0;
        this.owned = [];
      } else if (response.errorCode === ErrorCode.NONE) {
        this.epoch = response.memberEpoch;
        this.owned = [...(response.assignment?.topicPartitions ?? this.owned)];
      }
      return { errorCode: isFenced ? ErrorCode.NONE : response.errorCode, result: undefined };
    });
  }
}
