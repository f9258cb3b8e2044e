import type { Uuid } from "../base/uuid.ts";
import type { JoinGroupRequest, JoinGroupResponse } from "../protocol/messages/11-join-group.ts";
import type { HeartbeatRequest } from "../protocol/messages/12-heartbeat.ts";
import type { LeaveGroupRequest, LeaveGroupResponse } from "../protocol/messages/13-leave-group.ts";
import type { SyncGroupRequest, SyncGroupResponse } from "../protocol/messages/14-sync-group.ts";
import type {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
} from "../protocol/messages/68-consumer-group-heartbeat.ts";
import type { Input } from "../protocol/schema.ts";

/** The client that sent a request. */
export interface GroupClient {
  readonly clientId: string;
  /** Address of the client in Kafka's format, which begins with "/". */
  readonly clientHost: string;
  /** Version of the client's request. */
  readonly version: number;
  /**
   * Returns whether the client is allowed to describe the topic, for subscriptions by regular
   * expression. If undefined, all topics are allowed.
   */
  readonly mayDescribe?: (topic: string) => boolean;
}

/** Receives the response to a request, immediately or later. Must be called exactly once. */
export type Reply<R> = (response: R) => void;

export type JoinRequest = JoinGroupRequest;
export type JoinResponse = Input<typeof JoinGroupResponse>;
export type SyncRequest = SyncGroupRequest;
export type SyncResponse = Input<typeof SyncGroupResponse>;
export type HeartbeatBody = HeartbeatRequest;
export type LeaveRequest = LeaveGroupRequest;
export type LeaveResponse = Input<typeof LeaveGroupResponse>;

export type ConsumerHeartbeatRequest = ConsumerGroupHeartbeatRequest;
export type ConsumerHeartbeatResponse = Input<typeof ConsumerGroupHeartbeatResponse>;

/**
 * Offsets to commit. The request handler has already checked that the topics and partitions exist.
 */
export interface CommitRequest {
  readonly groupId: string;
  readonly generationIdOrMemberEpoch: number;
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  /** Retention time of the offsets, in ms; −1 for the broker's default. */
  readonly retentionTimeMs: number;
  readonly topics: readonly CommitTopic[];
}

export interface CommitTopic {
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitions: readonly {
    readonly partitionIndex: number;
    readonly committedOffset: number;
    readonly committedLeaderEpoch: number;
    readonly committedMetadata: string | null;
  }[];
}

export interface CommitTopicResult {
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitions: { readonly partitionIndex: number; readonly errorCode: number }[];
}

export interface FetchTopic {
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitionIndexes: readonly number[];
}

/** The offsets to fetch. If `topics` is null, all offsets of the group are fetched. */
export interface FetchRequest {
  readonly groupId: string;
  readonly memberId: string | null;
  readonly memberEpoch: number;
  readonly topics: readonly FetchTopic[] | null;
}

export interface FetchedTopic {
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitions: FetchedOffset[];
}

export interface FetchedOffset {
  readonly partitionIndex: number;
  /** Committed offset; −1 if there is none. */
  readonly committedOffset: number;
  readonly committedLeaderEpoch: number;
  readonly metadata: string | null;
  readonly errorCode: number;
}

export interface FetchResult {
  readonly groupId: string;
  readonly errorCode: number;
  readonly topics: readonly FetchedTopic[];
}
