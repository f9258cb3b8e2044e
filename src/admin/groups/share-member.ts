import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, isRetriable } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import { onGroup, onTopic, type Right } from "../access/rights.ts";
import type { Admin } from "../admin.ts";
import { errorFailure } from "../error-failure.ts";
import { callCoordinator } from "./groups.ts";

const RESPONSE_TIMEOUT_MS = 5_000;
/** Time between heartbeats, in ms. It is shorter than the coordinator asks for, so that partitions arrive sooner. */
const HEARTBEAT_MS = 1_000;
const UNASSIGNED_HEARTBEAT_MS = 100;
const LEAVE_EPOCH = -1;

/** The membership of a share consumer that subscribes to one topic. */
export class ShareMember {
  readonly groupId: string;
  readonly memberId: string;
  /** Partitions that the coordinator has assigned. */
  assigned: readonly { readonly topicId: string; readonly partitions: readonly number[] }[] = [];
  private readonly admin: Admin;
  private readonly topic: string;
  private epoch = 0;
  private lastHeartbeatMs = Number.NEGATIVE_INFINITY;

  constructor(admin: Admin, groupId: string, topic: string, memberId: string) {
    this.admin = admin;
    this.groupId = groupId;
    this.topic = topic;
    this.memberId = memberId;
  }

  /** Sends a heartbeat if one is due, and returns whether it was. Throws a `Failure` if the group rejects the member. */
  async heartbeatIfDue(): Promise<boolean> {
    const nowMs = this.admin.runtime.monotonicNs() / 1e6;
    if (nowMs - this.lastHeartbeatMs < (this.assigned.length > 0 ? HEARTBEAT_MS : UNASSIGNED_HEARTBEAT_MS))
      return false;
    this.lastHeartbeatMs = nowMs;
    const { errorCode, errorMessage, memberEpoch, assignment } = await this.send(this.epoch);
    if (errorCode === ErrorCode.NONE) {
      this.epoch = memberEpoch;
      this.assigned = assignment?.topicPartitions ?? this.assigned;
    } else if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND && this.epoch === 0) {
      throw new Failure(`Group ${this.groupId} is not a share group.`, "Use --group, or choose another name.");
    } else if (REJOIN_ERRORS.has(errorCode)) {
      this.epoch = 0;
      this.assigned = [];
    } else {
      throw errorFailure(errorCode, errorMessage, `Group ${this.groupId}`, ...this.rights);
    }
    return true;
  }

  get rights(): Right[] {
    return [onGroup("read", this.groupId), onTopic("read", this.topic)];
  }

  async leave(): Promise<void> {
    if (this.epoch > 0) await this.send(LEAVE_EPOCH);
  }

  private send(memberEpoch: number) {
    const { groupId, memberId } = this;
    const request = { groupId, memberId, memberEpoch, subscribedTopicNames: [this.topic] };
    return callCoordinator(this.admin, groupId, async (link) => {
      const result = await link.call(Apis.ShareGroupHeartbeat, request, RESPONSE_TIMEOUT_MS);
      return { errorCode: isRetriable(result.errorCode) ? result.errorCode : ErrorCode.NONE, result };
    });
  }
}

const REJOIN_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.GROUP_ID_NOT_FOUND,
]);
