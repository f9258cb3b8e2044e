import { type Uuid, ZERO_UUID } from "../base/uuid.ts";
import { type CoordinatorResult, EMPTY_RESULT, resultOf } from "../coordinator/coordinator-result.ts";
import type { GroupCoordinator } from "../groups/group-coordinator.ts";
import type { GroupHost } from "../groups/group-manager.ts";
import type { GroupClient, Reply } from "../groups/group-request.ts";
import { Rejection } from "../groups/modern/rejection.ts";
import { ShareGroup } from "../groups/share/group.ts";
import { heartbeatRejection } from "../groups/share/heartbeat.ts";
import { groupEpochRecord, stateTopicsRecord } from "../groups/share/records.ts";
import {
  type HeartbeatOutcome,
  type Initialization,
  ShareGroups,
  type ShareHeartbeatResponse,
} from "../groups/share/share-groups.ts";
import {
  listedTopicIds,
  otherPartitions,
  type StateTopic,
  type StateTopics,
  withDeleted,
  withDeleting,
  withInitialized,
  withInitializing,
} from "../groups/share/state-topics.ts";
import type { MetadataImage, TopicsImage } from "../metadata/image.ts";
import { ErrorCode, errorMessage } from "../protocol/errors.ts";
import type { ShareGroupHeartbeatRequest } from "../protocol/messages/76-share-group-heartbeat.ts";
import type { AlterShareGroupOffsetsRequest } from "../protocol/messages/91-alter-share-group-offsets.ts";
import { gather } from "./gather.ts";
import { type StateOperation, type StateStore, UNKNOWN_OFFSET } from "./state-operations.ts";

export interface Outcome {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

export interface TopicOutcome extends Outcome {
  readonly topicName: string;
  readonly topicId: Uuid;
}

export interface AlteredTopic {
  readonly topicName: string;
  readonly topicId: Uuid;
  readonly partitions: readonly (Outcome & { readonly partitionIndex: number })[];
}

/** Error codes of the share coordinator by topic id, in the order of the topic's partitions. */
type Errors = ReadonlyMap<Uuid, readonly number[]>;

/**
 * The requests for share groups that involve both coordinators. Each takes three steps: the group
 * coordinator records its intent, the share coordinator changes the state, and the group
 * coordinator records the result.
 */
export class ShareGroupService {
  private readonly groups: GroupCoordinator;
  private readonly store: StateStore;
  private readonly metadata: { readonly image: MetadataImage };
  /** Number of initializations in progress, by group id. */
  private readonly initializing = new Map<string, number>();

  constructor(groups: GroupCoordinator, store: StateStore, metadata: { readonly image: MetadataImage }) {
    this.groups = groups;
    this.store = store;
    this.metadata = metadata;
  }

  heartbeat(client: GroupClient, request: ShareGroupHeartbeatRequest, reply: Reply<ShareHeartbeatResponse>): void {
    const { groupId } = request;
    const rejection = heartbeatRejection(request);
    if (rejection !== null) {
      reply(rejection);
      return;
    }
    let outcome: HeartbeatOutcome;
    this.groups.writeIfCurrent(
      groupId,
      (shard) => {
        outcome = shard.manager(ShareGroups).heartbeat(client, request);
        return outcome.result;
      },
      () => {
        const { response, initialization } = outcome;
        reply(response);
        // Each heartbeat asks for the missing partitions, so a failed initialization is retried.
        if (initialization !== null && !this.initializing.has(groupId)) this.initialize(groupId, initialization, false);
      },
      (error) => reply(rejectionOf(error)),
    );
  }

  /** Handles AlterShareGroupOffsets, which also creates the group. */
  alterOffsets(
    groupId: string,
    requested: AlterShareGroupOffsetsRequest["topics"],
    reply: Reply<Rejection | AlteredTopic[]>,
  ): void {
    this.decideIfEmpty(
      groupId,
      true,
      (group, host) => {
        const plan = planAlteration(group, requested, this.metadata.image.topics);
        return host.admitGroup(groupId, group.addedBytes(plan.topics)) ?? plan;
      },
      (initialization) => {
        this.initialize(groupId, initialization, true, (errors) => {
          const byName = new Map(
            initialization.topics.map(({ topicName, topicId, partitions }) => {
              const byIndex = new Map(partitions.map((index, i) => [index, errors.get(topicId)?.[i]]));
              return [topicName, { topicId, byIndex }];
            }),
          );
          const altered = requested.map(({ topicName, partitions }) => {
            const { topicId = ZERO_UUID, byIndex } = byName.get(topicName) ?? {};
            const outcomes = partitions.map(({ partitionIndex }) => ({
              partitionIndex,
              ...outcomeOf(byIndex?.get(partitionIndex) ?? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION),
            }));
            return { topicName, topicId, partitions: outcomes };
          });
          reply(altered);
        });
      },
      reply,
    );
  }

  /** Handles DeleteShareGroupOffsets. If `names` is null, deletes the state of all the group's topics. */
  deleteOffsets(groupId: string, names: readonly string[] | null, reply: Reply<Rejection | TopicOutcome[]>): void {
    this.decideIfEmpty(
      groupId,
      false,
      (group) => planDeletion(group, names, this.metadata.image.topics),
      ({ topics }) => {
        const onDeleted = (errors: Errors) => {
          const ids = new Map(topics.map(({ topicName, topicId }) => [topicName, topicId]));
          const outcomes = [...new Set(names ?? ids.keys())].map((topicName) => {
            const topicId = ids.get(topicName);
            if (topicId === undefined) return { topicName, ...NOTHING_TO_DELETE };
            return { topicName, topicId, ...outcomeOf(errors.get(topicId)?.find(Boolean) ?? ErrorCode.NONE) };
          });
          const deleted = outcomes.filter(({ errorCode }) => errorCode === 0).map(({ topicId }) => topicId);
          const onRecorded = (error: number) => reply(error === 0 ? outcomes : rejectionOf(error));
          this.changeStateTopics(groupId, (state) => withDeleted(state, deleted), onRecorded);
        };
        this.submitAll(groupId, topics, () => ({ kind: "delete" }), onDeleted);
      },
      reply,
    );
  }

  /**
   * Deletes the state of the share groups among `groupIds`, which precedes the deletion of the groups.
   * Replies with an ErrorCode for each group that must not be deleted.
   */
  deleteState(groupIds: readonly string[], reply: Reply<ReadonlyMap<string, number>>): void {
    const errors = new Map<string, number>();
    gather(
      groupIds.filter((groupId) => this.groups.find(groupId) instanceof ShareGroup),
      (groupId, done: (nothing: null) => void) =>
        this.deleteOffsets(groupId, null, (result) => {
          const failed = result instanceof Rejection ? result : result.find(({ errorCode }) => errorCode !== 0);
          if (failed !== undefined) errors.set(groupId, failed.errorCode);
          done(null);
        }),
      () => reply(errors),
    );
  }

  private initialize(
    groupId: string,
    { stateEpoch, topics }: Initialization,
    isAlteration: boolean,
    done?: (errors: Errors) => void,
  ): void {
    this.initializing.set(groupId, (this.initializing.get(groupId) ?? 0) + 1);
    // For a heartbeat, state with a newer epoch is as good as its own.
    const isDone = (error: number) => error === 0 || (!isAlteration && error === ErrorCode.FENCED_STATE_EPOCH);
    const onInitialized = (errors: Errors) => {
      // A topic counts only as a whole. Its missing partitions would later be taken for new ones, and start at 0.
      const finished = topics.filter(({ topicId }) => errors.get(topicId)?.every(isDone));
      const onRecorded = (error: number) => {
        const count = (this.initializing.get(groupId) as number) - 1;
        if (count === 0) this.initializing.delete(groupId);
        else this.initializing.set(groupId, count);
        done?.(error === 0 ? errors : new Map(Array.from(errors, ([id, all]) => [id, all.map(() => error)])));
      };
      if (finished.length === 0) onRecorded(0);
      else this.changeStateTopics(groupId, (state) => withInitialized(state, finished), onRecorded);
    };
    this.submitAll(
      groupId,
      topics,
      ({ startOffsets }, i) => ({ kind: "initialize", stateEpoch, startOffset: startOffsets[i] }),
      onInitialized,
    );
  }

  private submitAll<T extends StateTopic>(
    groupId: string,
    topics: readonly T[],
    operationOf: (topic: T, position: number) => StateOperation,
    done: (errors: Errors) => void,
  ): void {
    gather(
      topics,
      (topic, onTopic: (errors: number[]) => void) =>
        gather(
          topic.partitions.map((partition, i) => ({ partition, operation: operationOf(topic, i) })),
          ({ partition, operation }, onPartition: (error: number) => void) =>
            this.store.submit({ groupId, topicId: topic.topicId, partition }, operation, ({ errorCode }) =>
              onPartition(errorCode),
            ),
          onTopic,
        ),
      (errors) => done(new Map(topics.map(({ topicId }, i) => [topicId, errors[i]]))),
    );
  }

  private changeStateTopics(
    groupId: string,
    change: (state: StateTopics) => StateTopics,
    done: (error: number) => void,
  ): void {
    this.groups.write(
      groupId,
      (shard) => shard.manager(ShareGroups).changeStateTopics(groupId, change),
      () => done(ErrorCode.NONE),
      done,
    );
  }

  private decideIfEmpty<Plan extends { readonly result: CoordinatorResult }>(
    groupId: string,
    creates: boolean,
    plan: (group: ShareGroup, host: GroupHost) => Plan | Rejection,
    onCommitted: (plan: Plan) => void,
    onRejected: (rejection: Rejection) => void,
  ): void {
    if (groupId === "") {
      onRejected(rejectionOf(ErrorCode.INVALID_GROUP_ID));
      return;
    }
    const decide = (host: GroupHost): Plan | Rejection => {
      const group = host.manager(ShareGroups).find(groupId, creates);
      if (group instanceof Rejection) return group;
      return group.isEmpty ? plan(group, host) : new Rejection(ErrorCode.NON_EMPTY_GROUP, "The group is not empty.");
    };
    let decided: Plan | Rejection;
    this.groups.write(
      groupId,
      (shard) => {
        decided = decide(shard);
        return decided instanceof Rejection ? EMPTY_RESULT : decided.result;
      },
      () => (decided instanceof Rejection ? onRejected(decided) : onCommitted(decided)),
      (error) => onRejected(rejectionOf(error)),
    );
  }
}

const NOTHING_TO_DELETE = {
  topicId: ZERO_UUID,
  errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  errorMessage: "There is no offset information to delete.",
};

/** Raises the group epoch, because the new state epoch must fence leaders that still have the old state. */
function planAlteration(
  { groupId, epoch, metadataHash, stateTopics }: ShareGroup,
  requested: AlterShareGroupOffsetsRequest["topics"],
  image: TopicsImage,
): Initialization & { readonly result: CoordinatorResult } {
  const offsetsByTopic = new Map<string, Map<number, number>>();
  for (const { topicName, partitions } of requested) {
    const offsets = offsetsByTopic.get(topicName) ?? new Map<number, number>();
    for (const { partitionIndex, startOffset } of partitions) {
      if (image.byName.get(topicName)?.partitions[partitionIndex] === undefined) continue;
      offsetsByTopic.set(topicName, offsets.set(partitionIndex, Math.max(startOffset, UNKNOWN_OFFSET)));
    }
  }
  const added: StateTopic[] = [];
  const topics = Array.from(offsetsByTopic, ([topicName, offsets]) => {
    const { id: topicId, partitions: all } = image.byName.get(topicName) as { id: Uuid; partitions: ArrayLike<object> };
    const initialized = new Set(stateTopics.initialized.get(topicId)?.partitions);
    // The other partitions of a new topic must follow `share.auto.offset.reset`, not count as added later.
    if (initialized.size === 0)
      for (const index of otherPartitions(all.length, [...offsets.keys()])) offsets.set(index, UNKNOWN_OFFSET);
    const partitions = [...offsets.keys()];
    added.push({ topicId, topicName, partitions: partitions.filter((index) => !initialized.has(index)) });
    return { topicId, topicName, partitions, startOffsets: [...offsets.values()] };
  });
  const result = resultOf([
    groupEpochRecord(groupId, epoch + 1, metadataHash),
    stateTopicsRecord(groupId, withInitializing(stateTopics, added)),
  ]);
  return { result, stateEpoch: epoch + 1, topics };
}

function planDeletion(
  { groupId, stateTopics }: ShareGroup,
  names: readonly string[] | null,
  image: TopicsImage,
): { readonly result: CoordinatorResult; readonly topics: readonly StateTopic[] } {
  const wanted = names && new Set(names);
  const topics = [...listedTopicIds(stateTopics)].flatMap((topicId) => {
    const topic = image.byId.get(topicId);
    if (topic === undefined || wanted?.has(topic.name) === false) return [];
    return { topicId, topicName: topic.name, partitions: otherPartitions(topic.partitions.length, []) };
  });
  const records = topics.length === 0 ? [] : [stateTopicsRecord(groupId, withDeleting(stateTopics, topics))];
  return { result: resultOf(records), topics };
}

function outcomeOf(errorCode: number): Outcome {
  return { errorCode, errorMessage: errorCode === ErrorCode.NONE ? null : errorMessage(errorCode) };
}

function rejectionOf(errorCode: number): Rejection {
  return new Rejection(errorCode, errorMessage(errorCode));
}
