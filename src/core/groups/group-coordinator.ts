import { EventFeed } from "../base/events.ts";
import { randomUuid } from "../base/uuid.ts";
import { parseSkippedRecords, SKIP_RECORDS } from "../config/emergency/skipped-records.ts";
import { ADMIT_ALL, type StateAdmission } from "../config/memory/state-kinds.ts";
import type { NodeConfig } from "../config/node-config.ts";
import type { Coordinator } from "../coordinator/coordinator.ts";
import {
  type CoordinatorRecord,
  type CoordinatorResult,
  EMPTY_RESULT,
  resultOf,
} from "../coordinator/coordinator-result.ts";
import { CoordinatorRuntime } from "../coordinator/runtime.ts";
import type { ShardOperation } from "../coordinator/shard.ts";
import type { TransactionalWriter, TransactionEnd } from "../coordinator/shard-host.ts";
import { GROUP_COORDINATOR, shardIndex } from "../metadata/coordinator-types.ts";
import type { MetadataDelta } from "../metadata/delta.ts";
import type { MetadataImage } from "../metadata/image.ts";
import type { Ports } from "../ports/index.ts";
import type { Random } from "../ports/random.ts";
import { ErrorCode } from "../protocol/errors.ts";
import type { CoordinatorPort } from "../replication/coordinator-port.ts";
import { describeGroup } from "./classic/description.ts";
import type { LeaveResult } from "./classic/leave.ts";
import { joinErrorResponse } from "./classic/rebalance.ts";
import { ConsumerGroups } from "./consumer/consumer-groups.ts";
import { type DescribedConsumerGroup, describeConsumerGroup } from "./consumer/description.ts";
import { heartbeatRejection } from "./consumer/request-checks.ts";
import type { Group } from "./group.ts";
import { GroupConfigs } from "./group-configs.ts";
import {
  type DescribedGroup,
  errorDescription,
  type ListedGroup,
  matches,
  toListedGroup,
} from "./group-description.ts";
import type { GroupType } from "./group-manager.ts";
import type {
  CommitRequest,
  CommitTopicResult,
  ConsumerHeartbeatRequest,
  ConsumerHeartbeatResponse,
  FetchedTopic,
  FetchRequest,
  FetchResult,
  GroupClient,
  HeartbeatBody,
  JoinRequest,
  JoinResponse,
  LeaveRequest,
  LeaveResponse,
  Reply,
  SyncRequest,
  SyncResponse,
} from "./group-request.ts";
import { coordinatorSettings, type GroupSettings } from "./group-settings.ts";
import { GroupShard } from "./group-shard.ts";
import { GROUP_TYPES } from "./group-types.ts";
import { MemberTimeouts } from "./member-timeouts.ts";
import { modernMemberBytes } from "./modern/content-bytes.ts";
import { fetchOffsets } from "./offsets/fetch.ts";
import type { ByPartition, CommittedOffset } from "./offsets/table.ts";

export interface OffsetDeleteTopic {
  readonly name: string;
  readonly partitions: readonly { readonly partitionIndex: number }[];
}

export interface OffsetDeleteResult {
  readonly errorCode: number;
  readonly topics: {
    readonly name: string;
    readonly partitions: { readonly partitionIndex: number; readonly errorCode: number }[];
  }[];
}

/**
 * The group coordinator of one broker (Kafka: GroupCoordinatorService). It coordinates the groups
 * that are stored in the partitions of `__consumer_offsets` that this broker leads. Responses
 * contain only committed state, with two exceptions: `describe` and `list` return the state in
 * memory, and the generation in a JoinGroup response takes effect only when its assignment is
 * committed. NOT_COORDINATOR makes clients look up the coordinator again, and
 * COORDINATOR_LOAD_IN_PROGRESS makes them retry.
 */
export class GroupCoordinator implements Coordinator {
  readonly memberTimeouts: MemberTimeouts;
  private readonly settings: GroupSettings;
  private readonly random: Random;
  private readonly logs: CoordinatorPort;
  private readonly runtime: CoordinatorRuntime<GroupShard>;

  /** Creates the coordinator. It publishes each new state or generation of a group to `events`. */
  constructor(
    ports: Ports,
    config: NodeConfig,
    logs: CoordinatorPort,
    events: EventFeed = new EventFeed(),
    types: readonly GroupType[] = GROUP_TYPES,
    admission: StateAdmission = ADMIT_ALL,
  ) {
    const settings = coordinatorSettings(config);
    const configs = new GroupConfigs(config);
    this.settings = settings;
    this.random = ports.random;
    this.logs = logs;
    this.memberTimeouts = new MemberTimeouts(ports);
    this.runtime = new CoordinatorRuntime(ports, logs, {
      topic: GROUP_COORDINATOR.topic,
      skipped: parseSkippedRecords(config.list(SKIP_RECORDS)),
      newShard: (context) => new GroupShard(context, settings, configs, events, this.memberTimeouts, types, admission),
      commitTimeoutMs: settings.commitTimeoutMs,
      codec: settings.offsetsCodec,
    });
  }

  start(image: MetadataImage): void {
    this.runtime.start(image);
  }

  stop(): void {
    this.runtime.stop();
  }

  onMetadata(delta: MetadataDelta, image: MetadataImage): void {
    this.runtime.onMetadata(delta, image);
  }

  /**
   * Returns the partition of `__consumer_offsets` that stores a group. The leader of that partition
   * is the group's coordinator.
   */
  partitionFor(groupId: string): number {
    return shardIndex(GROUP_COORDINATOR, groupId, this.runtime.image, this.settings.offsetsTopicPartitions);
  }

  join(client: GroupClient, request: JoinRequest, reply: Reply<JoinResponse>): void {
    const { groupId, memberId, sessionTimeoutMs } = request;
    const { minSessionTimeoutMs, maxSessionTimeoutMs } = this.settings;
    if (groupId === "") {
      reply(joinErrorResponse(memberId, ErrorCode.INVALID_GROUP_ID));
      return;
    }
    if (sessionTimeoutMs < minSessionTimeoutMs || sessionTimeoutMs > maxSessionTimeoutMs) {
      reply(joinErrorResponse(memberId, ErrorCode.INVALID_SESSION_TIMEOUT));
      return;
    }
    // The group itself responds, either immediately or when the rebalance is complete. `reply` is
    // called here only if the request did not reach the group.
    this.write(
      groupId,
      (shard) => shard.join(client, request, reply),
      NO_OP,
      (error) => reply(joinErrorResponse("", error)),
    );
  }

  sync(request: SyncRequest, reply: Reply<SyncResponse>): void {
    if (request.groupId === "") {
      reply({ errorCode: ErrorCode.INVALID_GROUP_ID });
      return;
    }
    this.write(
      request.groupId,
      (shard) => shard.sync(request, reply),
      NO_OP,
      (errorCode) => reply({ errorCode }),
    );
  }

  /** Handles Heartbeat. Replies with an ErrorCode. */
  heartbeat(request: HeartbeatBody, reply: Reply<number>): void {
    if (request.groupId === "") {
      reply(ErrorCode.INVALID_GROUP_ID);
      return;
    }
    let errorCode: number = ErrorCode.NONE;
    this.writeIfCurrent(
      request.groupId,
      (shard) => {
        errorCode = shard.heartbeat(request);
        return EMPTY_RESULT;
      },
      () => reply(errorCode),
      // Return no error while the group is loading, because no member's session can expire during
      // that time.
      (error) => reply(error === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS ? ErrorCode.NONE : error),
    );
  }

  leave(request: LeaveRequest, reply: Reply<LeaveResponse>): void {
    if (request.groupId === "") {
      reply({ errorCode: ErrorCode.INVALID_GROUP_ID });
      return;
    }
    const members: LeaveResult[] = [];
    this.write(
      request.groupId,
      (shard) => shard.leave(request, members),
      () => reply({ members }),
      (errorCode) => reply({ errorCode }),
    );
  }

  /**
   * Handles OffsetCommit. A non-zero `error` applies to all partitions. Otherwise, each partition
   * has its own result.
   */
  commitOffsets(
    version: number,
    request: CommitRequest,
    reply: (error: number, results: readonly CommitTopicResult[]) => void,
  ): void {
    const results: CommitTopicResult[] = [];
    let requestError = 0;
    this.write(
      request.groupId,
      (shard) => {
        requestError = shard.commitError(request, version) || shard.admitCommit(request);
        return requestError === 0 ? shard.commit(request, results) : EMPTY_RESULT;
      },
      () => reply(requestError, results),
      (error) => reply(error, results),
    );
  }

  /**
   * Handles TxnOffsetCommit (KIP-447). Works like `commitOffsets`, but the offsets take effect only
   * when the producer's transaction commits.
   */
  commitTransactionalOffsets(
    writer: TransactionalWriter,
    request: CommitRequest,
    reply: (error: number, results: readonly CommitTopicResult[]) => void,
  ): void {
    if (request.groupId === "") {
      reply(ErrorCode.INVALID_GROUP_ID, []);
      return;
    }
    const results: CommitTopicResult[] = [];
    let requestError = 0;
    this.runtime.writeTransactional(this.partitionFor(request.groupId), writer, {
      decide: (shard) => {
        requestError = shard.transactionalCommitError(request) || shard.admitCommit(request);
        return requestError === 0 ? shard.commit(request, results) : EMPTY_RESULT;
      },
      onCommitted: () => reply(requestError, results),
      onFailed: (error) => reply(error, results),
    });
  }

  /**
   * Writes a transaction marker to a partition of `__consumer_offsets` (WriteTxnMarkers). The
   * offsets in the transaction then take effect or are discarded. Replies with an ErrorCode.
   */
  endTransaction(partition: number, end: TransactionEnd, reply: Reply<number>): void {
    this.runtime.endTransaction(partition, end, {
      onCommitted: () => reply(ErrorCode.NONE),
      onFailed: (error) => reply(error),
    });
  }

  fetchOffsets(request: FetchRequest, requireStable: boolean, reply: Reply<FetchResult>): void {
    const { groupId } = request;
    let topics: FetchedTopic[] = [];
    let requestError = 0;
    this.writeIfCurrent(
      groupId,
      (shard) => {
        requestError = shard.fetchError(request);
        if (requestError === 0) topics = fetchOffsets(request, shard.offsets, requireStable, shard.context.image);
        return EMPTY_RESULT;
      },
      () => reply({ groupId, errorCode: requestError, topics }),
      (errorCode) => reply({ groupId, errorCode, topics: [] }),
    );
  }

  /** Handles OffsetDelete. The request handler has already checked that the partitions exist. */
  deleteOffsets(groupId: string, topics: readonly OffsetDeleteTopic[], reply: Reply<OffsetDeleteResult>): void {
    if (groupId === "") {
      reply({ errorCode: ErrorCode.INVALID_GROUP_ID, topics: [] });
      return;
    }
    const result: OffsetDeleteResult["topics"] = [];
    let requestError = 0;
    this.write(
      groupId,
      (shard) => {
        requestError = shard.offsetDeleteError(groupId);
        return requestError === 0 ? resultOf(offsetDeleteRecords(shard, groupId, topics, result)) : EMPTY_RESULT;
      },
      () => reply({ errorCode: requestError, topics: result }),
      (errorCode) => reply({ errorCode, topics: [] }),
    );
  }

  /** Handles DeleteGroups. Replies with an ErrorCode for each group. */
  deleteGroups(groupIds: readonly string[], reply: (errors: ReadonlyMap<string, number>) => void): void {
    const errors = new Map<string, number>();
    const uniqueIds = new Set(groupIds);
    if (uniqueIds.size === 0) {
      reply(errors);
      return;
    }
    const recordError = (groupId: string, error: number) => {
      errors.set(groupId, error);
      if (errors.size === uniqueIds.size) reply(errors);
    };
    for (const groupId of uniqueIds) {
      let requestError = 0;
      this.write(
        groupId,
        (shard) => {
          requestError = shard.deleteError(groupId);
          if (requestError !== 0) return EMPTY_RESULT;
          const records: CoordinatorRecord[] = [];
          shard.deleteRecords(groupId, records);
          return resultOf(records);
        },
        () => recordError(groupId, requestError),
        (error) => recordError(groupId, error),
      );
    }
  }

  /**
   * Handles ConsumerGroupHeartbeat. In version 0 of the request, the coordinator chooses the member
   * id.
   */
  consumerHeartbeat(
    client: GroupClient,
    request: ConsumerHeartbeatRequest,
    reply: Reply<ConsumerHeartbeatResponse>,
  ): void {
    const needsMemberId = client.version === 0 && request.memberId === "" && request.memberEpoch === 0;
    const identified = needsMemberId ? { ...request, memberId: randomUuid(this.random) } : request;
    const rejection = heartbeatRejection(identified, this.settings.consumerAssignors);
    if (rejection !== null) {
      const { errorCode, errorMessage } = rejection;
      reply({ errorCode, errorMessage });
      return;
    }
    let response: ConsumerHeartbeatResponse = {};
    this.writeIfCurrent(
      request.groupId,
      (shard) => {
        const noRoom =
          request.memberEpoch === 0
            ? shard.admitMember(request.groupId, identified.memberId, modernMemberBytes(request))
            : null;
        if (noRoom === null)
          return shard.manager(ConsumerGroups).heartbeat(client, identified, (result) => {
            response = result;
          });
        response = noRoom;
        return EMPTY_RESULT;
      },
      () => reply(response),
      (errorCode) => reply({ errorCode }),
    );
  }

  describe(groupIds: readonly string[], version: number): DescribedGroup[] {
    return groupIds.map((groupId) => {
      const group = this.find(groupId);
      return typeof group === "number" ? errorDescription(groupId, group) : describeGroup(group, groupId, version);
    });
  }

  describeConsumerGroups(groupIds: readonly string[]): DescribedConsumerGroup[] {
    return groupIds.map((groupId) => {
      const group = groupId === "" ? ErrorCode.INVALID_GROUP_ID : this.find(groupId);
      if (typeof group === "number") return { groupId, errorCode: group };
      return describeConsumerGroup(group, groupId, this.settings.consumerAssignors[0], this.runtime.image.topics);
    });
  }

  /** Returns a group's state in memory, undefined if it does not exist, or an ErrorCode if its shard is not loaded. */
  find(groupId: string): Group | undefined | number {
    const partition = this.partitionFor(groupId);
    return this.runtime.errorOf(partition) || this.runtime.shard(partition)?.groups.get(groupId);
  }

  /**
   * Returns the groups that this broker coordinates. If some of them are still loading, returns
   * COORDINATOR_LOAD_IN_PROGRESS and no groups.
   */
  list(states: readonly string[], types: readonly string[]): { errorCode: number; groups: ListedGroup[] } {
    const groups: ListedGroup[] = [];
    for (const shard of this.runtime.shards()) {
      if (shard === null) return { errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, groups: [] };
      for (const group of shard.groups.values()) if (matches(group, states, types)) groups.push(toListedGroup(group));
    }
    return { errorCode: ErrorCode.NONE, groups };
  }

  /**
   * Returns the partitions of `__consumer_offsets` that this broker coordinates, for inspection.
   */
  coordinatedPartitions(): ReturnType<CoordinatorRuntime<GroupShard>["activeHosts"]> {
    return this.runtime.activeHosts();
  }

  /** Returns a group's offsets in memory, by topic and partition. Some may not be replicated yet. */
  committedOffsets(groupId: string): Iterable<[string, ByPartition<CommittedOffset>]> {
    return this.runtime.shard(this.partitionFor(groupId))?.offsets.committed.topicsOf(groupId) ?? [];
  }

  /** Returns the member ids of each group that this broker coordinates. */
  memberIds(): Map<string, string[]> {
    const ids = new Map<string, string[]>();
    for (const shard of this.runtime.shards()) {
      for (const { groupId, members } of shard?.groups.values() ?? []) {
        if (members.size > 0) ids.set(groupId, [...members.keys()]);
      }
    }
    return ids;
  }

  /**
   * Deletes expired offsets now instead of at the next periodic check. Returns whether the deletion
   * is committed.
   */
  expireNow(): boolean {
    return this.runtime.runCheck((shard) => shard.expireNow());
  }

  /** Commits the offsets that one shard has kept for a topic that is being restored. Replies with their groups, or an ErrorCode. */
  restoreOffsets(partition: number, topicId: string, reply: Reply<string[] | number>): void {
    const groups = new Set<string>();
    this.runtime.write(partition, {
      decide: (shard) => shard.restoreOffsets(topicId, groups),
      onCommitted: () => reply([...groups]),
      onFailed: (error) => reply(error),
    });
  }

  /** Returns the shards of this broker, with null for those that are still loading. */
  shards(): (GroupShard | null)[] {
    return this.runtime.shards();
  }

  /** Runs `decide` on the group's shard and writes its records. `shard.manager` gives access to each group type. */
  write(
    groupId: string,
    decide: (shard: GroupShard) => CoordinatorResult,
    onCommitted: () => void,
    onFailed: (error: number) => void,
  ): void {
    const operation: ShardOperation<GroupShard> = { decide, onCommitted, onFailed };
    this.runtime.write(this.partitionFor(groupId), operation);
  }

  /**
   * Like `write`, but fails with NOT_COORDINATOR while this broker is isolated. Most heartbeats write
   * nothing, so they would keep a member here while a new coordinator reassigns its partitions.
   * Likewise, OffsetFetch would return offsets that the new coordinator has advanced.
   */
  writeIfCurrent(
    groupId: string,
    decide: (shard: GroupShard) => CoordinatorResult,
    onCommitted: () => void,
    onFailed: (error: number) => void,
  ): void {
    const confirm = (): void => {
      if (this.logs.mayBeReplaced(GROUP_COORDINATOR.topic, this.partitionFor(groupId)))
        onFailed(ErrorCode.NOT_COORDINATOR);
      else onCommitted();
    };
    this.write(groupId, decide, confirm, onFailed);
  }
}

function offsetDeleteRecords(
  shard: GroupShard,
  groupId: string,
  topics: readonly OffsetDeleteTopic[],
  result: OffsetDeleteResult["topics"],
): CoordinatorRecord[] {
  const records: CoordinatorRecord[] = [];
  for (const { name, partitions } of topics) {
    const errorCode = shard.offsetDeleteTopicError(groupId, name);
    result.push({ name, partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })) });
    if (errorCode !== 0) continue;
    for (const { partitionIndex } of partitions) {
      const record = shard.offsetDeleteRecord(groupId, name, partitionIndex);
      if (record !== null) records.push(record);
    }
  }
  return records;
}

const NO_OP = () => {};
