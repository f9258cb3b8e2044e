import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../core/protocol/errors.ts";
import { AcknowledgeType } from "../../core/shares/acknowledgements.ts";
import { Failure } from "../../runtime/failure.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import type { ShareMember } from "./share-member.ts";

/** A fetch for exactly one record. */
const ONE_RECORD = { maxWaitMs: 500, minBytes: 1, maxBytes: 65_536, maxRecords: 1, batchSize: 1, shareAcquireMode: 1 };

/** Locks and acknowledges single records of partition 0 for a member. Calls must not overlap. */
export class ShareLocks {
  private readonly member: ShareMember;
  private session: { readonly link: BrokerLink; epoch: number } | null = null;

  constructor(member: ShareMember) {
    this.member = member;
  }

  /** Locks the next available record at its leader. Returns null if none arrives shortly. */
  async acquire(link: BrokerLink): Promise<{ offset: number; deliveryCount: number } | null> {
    if (this.session?.link !== link) this.session = { link, epoch: 0 };
    const { errorCode, responses } = await link.call(Apis.ShareFetch, {
      ...this.request(this.session, []),
      ...ONE_RECORD,
    });
    if (errorCode !== ErrorCode.NONE) this.session = null;
    const acquired = responses[0]?.partitions[0]?.acquiredRecords[0];
    return acquired === undefined ? null : { offset: acquired.firstOffset, deliveryCount: acquired.deliveryCount };
  }

  /** Accepts a record or renews its lock. Throws a `Failure` if the member no longer holds the record. */
  async acknowledge(offset: number, type: "accept" | "renew"): Promise<void> {
    const { session, member } = this;
    const lost = (code: number) =>
      new Failure(`${member.memberId} has lost the lock on offset ${offset}: ${errorName(code)}.`);
    if (session === null) throw lost(ErrorCode.SHARE_SESSION_NOT_FOUND);
    const batch = { firstOffset: offset, lastOffset: offset, acknowledgeTypes: [AcknowledgeType[type]] };
    const request = { ...this.request(session, [batch]), isRenewAck: type === "renew" };
    const { errorCode, responses } = await session.link.call(Apis.ShareAcknowledge, request);
    const error = errorCode || responses[0].partitions[0].errorCode;
    if (error !== ErrorCode.NONE) throw lost(error);
  }

  private request<Batch>(session: { epoch: number }, acknowledgementBatches: readonly Batch[]) {
    const { groupId, memberId, assigned } = this.member;
    const topics = [{ topicId: assigned[0]?.topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }];
    return { groupId, memberId, shareSessionEpoch: session.epoch++, topics };
  }
}
