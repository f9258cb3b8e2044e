import type { Uuid } from "../../../base/uuid.ts";
import type { Rejection } from "../../../groups/modern/rejection.ts";
import type { Apis } from "../../../protocol/apis.ts";
import { ErrorCode } from "../../../protocol/errors.ts";
import type { Input } from "../../../protocol/schema.ts";
import type { ShareRead } from "../../../shares/share-read.ts";
import type { BrokerScope } from "../../front/scope.ts";
import { nodeEndpoints } from "../node-endpoints.ts";

interface PartitionResult {
  read: ShareRead | null;
  /** Why the acknowledgements failed; null if they did not. */
  rejection: Rejection | null;
}

interface Leader {
  readonly leaderId: number;
  readonly leaderEpoch: number;
}

/** The leader in the result of a partition whose leader has not changed. */
const SAME_LEADER: Leader = { leaderId: 0, leaderEpoch: 0 };
const UNKNOWN_LEADER: Leader = { leaderId: -1, leaderEpoch: -1 };

/** Collects the partitions' results for a ShareFetch or ShareAcknowledge response. */
export class ShareResponse {
  private readonly scope: BrokerScope;
  private readonly listener: string;
  private readonly lockDurationMs: number;
  private readonly topics = new Map<Uuid, Map<number, PartitionResult>>();

  constructor(scope: BrokerScope, listener: string, groupId: string) {
    this.scope = scope;
    this.listener = listener;
    this.lockDurationMs = scope.shares.leader.configOf(groupId).lockDurationMs;
  }

  addAcknowledged(topicId: Uuid, index: number, rejection: Rejection | null): void {
    this.resultOf(topicId, index).rejection ??= rejection;
  }

  /** Adds a partition unless the session's client has nothing to learn about it. */
  addFetched(read: ShareRead): void {
    const { entry, errorCode, acquired, isVisited } = read;
    if (!isVisited || (acquired.length === 0 && errorCode === ErrorCode.NONE && entry.lastError === errorCode)) return;
    entry.lastError = errorCode;
    this.resultOf(entry.topicId, entry.index).read = read;
  }

  toFetchResponse(): Input<typeof Apis.ShareFetch.response> {
    return this.build(({ read, rejection }) => ({
      errorCode: read?.errorCode ?? ErrorCode.NONE,
      acknowledgeErrorCode: rejection?.errorCode ?? ErrorCode.NONE,
      acknowledgeErrorMessage: rejection?.errorMessage ?? null,
      records: read?.chunks ?? [],
      acquiredRecords: read?.acquired ?? [],
    }));
  }

  toAcknowledgeResponse(): Input<typeof Apis.ShareAcknowledge.response> {
    return this.build(({ rejection }) => ({
      errorCode: rejection?.errorCode ?? ErrorCode.NONE,
      errorMessage: rejection?.errorMessage ?? null,
    }));
  }

  private build<Fields extends { readonly errorCode: number }>(fieldsOf: (result: PartitionResult) => Fields) {
    const leaders = new Set<number>();
    const responses = Array.from(this.topics, ([topicId, results]) => ({
      topicId,
      partitions: Array.from(results, ([partitionIndex, result]) => {
        const fields = fieldsOf(result);
        const hasMoved = fields.errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER;
        const currentLeader = hasMoved ? this.leaderOf(topicId, partitionIndex) : SAME_LEADER;
        if (hasMoved) leaders.add(currentLeader.leaderId);
        return { partitionIndex, ...fields, currentLeader };
      }),
    }));
    const endpoints = nodeEndpoints(this.scope, leaders, this.listener);
    return { acquisitionLockTimeoutMs: this.lockDurationMs, responses, nodeEndpoints: endpoints };
  }

  /** If the metadata still names this broker, the client must ask for newer metadata. */
  private leaderOf(topicId: Uuid, index: number): Leader {
    const { image, config } = this.scope;
    const partition = image.topics.byId.get(topicId)?.partitions[index];
    if (partition === undefined || partition.leader < 0 || partition.leader === config.nodeId) return UNKNOWN_LEADER;
    return { leaderId: partition.leader, leaderEpoch: partition.leaderEpoch };
  }

  private resultOf(topicId: Uuid, index: number): PartitionResult {
    const results = this.topics.get(topicId) ?? new Map<number, PartitionResult>();
    const result = results.get(index) ?? { read: null, rejection: null };
    this.topics.set(topicId, results.set(index, result));
    return result;
  }
}
