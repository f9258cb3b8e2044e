import { Apis } from "../../protocol/apis.ts";
import type { ProduceRequest } from "../../protocol/messages/00-produce.ts";
import type { FetchRequest } from "../../protocol/messages/01-fetch.ts";
import type { JoinGroupRequest } from "../../protocol/messages/11-join-group.ts";
import type { TxnOffsetCommitRequest } from "../../protocol/messages/28-txn-offset-commit.ts";
import { BATCH_HEADER_BYTES, NO_PRODUCER_ID, producerId } from "../../protocol/records/batch.ts";
import type { Request } from "../front/request.ts";

/** The settings of a client that its requests have revealed. */
export class ObservedSettings {
  hasProduced = false;
  /** Weakest `acks` of any Produce request: 0, 1 or −1 for all. */
  acks = -1;
  /** Whether all batches had a producer id. */
  isIdempotent = true;
  isTransactional = false;
  hasFetched = false;
  /** Whether any Fetch request had the isolation level read_uncommitted. */
  readsUncommitted = false;
  /** Latest group that the client joined or committed offsets for; "" if there is none. */
  groupId = "";
  /** Session timeout in a classic group, in ms; −1 if it is unknown. */
  sessionTimeoutMs = -1;
  /** Whether the client has committed offsets with OffsetCommit. */
  commitsDirectly = false;
  /** Whether the client has committed offsets with TxnOffsetCommit. */
  commitsInTransactions = false;
  /** Whether a TxnOffsetCommit lacked the group's generation, by which the coordinator fences zombies (KIP-447). */
  omitsGeneration = false;

  update({ api, body }: Request): void {
    switch (api.key) {
      case Apis.Produce.key:
        this.onProduce(body as ProduceRequest);
        break;
      case Apis.Fetch.key:
        this.hasFetched = true;
        if ((body as FetchRequest).isolationLevel === 0) this.readsUncommitted = true;
        break;
      case Apis.JoinGroup.key: {
        const { groupId, protocolType, sessionTimeoutMs } = body as JoinGroupRequest;
        if (protocolType !== "consumer") break;
        this.groupId = groupId;
        this.sessionTimeoutMs = sessionTimeoutMs;
        break;
      }
      case Apis.ConsumerGroupHeartbeat.key:
      case Apis.StreamsGroupHeartbeat.key:
      case Apis.ShareGroupHeartbeat.key:
        this.groupId = (body as { groupId: string }).groupId;
        break;
      case Apis.OffsetCommit.key:
        this.groupId = (body as { groupId: string }).groupId;
        this.commitsDirectly = true;
        break;
      case Apis.TxnOffsetCommit.key:
        this.groupId = (body as TxnOffsetCommitRequest).groupId;
        this.commitsInTransactions = true;
        if ((body as TxnOffsetCommitRequest).generationId < 0) this.omitsGeneration = true;
    }
  }

  private onProduce(request: ProduceRequest): void {
    const { acks, transactionalId } = request;
    this.hasProduced = true;
    if (acks === 0 || (acks === 1 && this.acks !== 0)) this.acks = acks;
    if (transactionalId !== null) this.isTransactional = true;
    const batch = firstBatch(request);
    if (batch !== null && producerId(batch, 0) === NO_PRODUCER_ID) this.isIdempotent = false;
  }
}

/** Returns the records that begin with the request's first batch; null if it has none. */
export function firstBatch({ topicData }: ProduceRequest): Uint8Array | null {
  const batch = topicData[0]?.partitionData[0]?.records;
  return batch && batch.length >= BATCH_HEADER_BYTES ? batch : null;
}
