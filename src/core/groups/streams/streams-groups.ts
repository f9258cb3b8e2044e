import {
  type CoordinatorRecord,
  type CoordinatorResult,
  EMPTY_RESULT,
  resultOf,
} from "../../coordinator/coordinator-result.ts";
import type { ShardContext } from "../../coordinator/shard.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type {
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
} from "../../protocol/messages/88-streams-group-heartbeat.ts";
import type { Input } from "../../protocol/schema.ts";
import { ClassicGroup } from "../classic/group.ts";
import { ConsumerTimeouts } from "../consumer/timeouts.ts";
import type { GroupHost, GroupManager } from "../group-manager.ts";
import type { GroupClient } from "../group-request.ts";
import { modernMemberBytes } from "../modern/content-bytes.ts";
import { Rejection } from "../modern/rejection.ts";
import { streamsGroupConfig } from "./config.ts";
import { partitionsByEndpoint } from "./endpoints.ts";
import { StreamsGroup } from "./group.ts";
import {
  type Circumstances,
  delayedAssignmentRecords,
  type HeartbeatPlan,
  planHeartbeat,
  removalRecords,
  unknownMember,
} from "./heartbeat.ts";
import { MemberState, type StreamsMember } from "./member.ts";
import { currentAssignmentRecord, groupEpochRecord } from "./records.ts";
import { replayStreamsRecord, STREAMS_RECORDS, type StreamsGroupStore } from "./replay.ts";
import { afterLeaving, instanceRejection, LEFT_STATIC_EPOCH } from "./static-members.ts";
import { type Status, StatusCode } from "./status.ts";
import { listTasks } from "./tasks.ts";
import type { InternalTopic } from "./topology.ts";
import { NO_TOPOLOGY, topologyBytes } from "./topology.ts";

/** First version of the heartbeat whose clients know the status for missing client tags. */
const TAG_STATUS_VERSION = 1;

export type StreamsHeartbeatResponse = Input<typeof StreamsGroupHeartbeatResponse>;

/** The result of a heartbeat. The response and the creation of topics must wait until `result` is committed. */
export interface HeartbeatOutcome {
  readonly result: CoordinatorResult;
  readonly response: StreamsHeartbeatResponse;
  readonly missingTopics: readonly InternalTopic[];
}

/** Manages the streams groups of a shard: their heartbeats, timeouts and records. */
export class StreamsGroups implements GroupManager<StreamsGroup>, StreamsGroupStore {
  readonly type = "streams";
  readonly recordTypes = STREAMS_RECORDS;
  private readonly host: GroupHost;
  private readonly context: ShardContext;
  private readonly timeouts: ConsumerTimeouts;
  private isLoaded = false;

  constructor(host: GroupHost) {
    this.host = host;
    this.context = host.context;
    this.timeouts = new ConsumerTimeouts(host.context, (...expired) => this.removeExpired(...expired));
  }

  heartbeat(client: GroupClient, request: StreamsGroupHeartbeatRequest, version: number): HeartbeatOutcome {
    const { groupId, memberId, memberEpoch } = request;
    const existing = this.host.groups.get(groupId);
    const isNew =
      memberEpoch === 0 && (existing === undefined || (existing instanceof ClassicGroup && existing.isEmpty));
    const group = isNew ? new StreamsGroup(groupId) : existing;
    if (!(group instanceof StreamsGroup)) {
      const message =
        group === undefined ? `Streams group ${groupId} not found.` : `Group ${groupId} is not a streams group.`;
      return rejected(new Rejection(ErrorCode.GROUP_ID_NOT_FOUND, message));
    }
    if (memberEpoch < 0) return this.leave(group, request);

    const circumstances = this.circumstancesOf(group);
    const { config, isInitialDelay } = circumstances;
    const plan = planHeartbeat(group, client, request, circumstances);
    if (plan instanceof Rejection) return rejected(plan);
    const noRoom = memberEpoch === 0 ? this.admit(group, request, plan.member) : null;
    if (noRoom !== null) return rejected(noRoom);
    this.timeouts.restartSessionTimeout(groupId, memberId, config.sessionTimeoutMs);
    if (isInitialDelay && !this.context.timers.has(delayKey(groupId)))
      this.context.timers.schedule(delayKey(groupId), config.initialDelayMs, () => this.endInitialDelay(groupId));
    if (request.shutdownApplication) group.shutdownMemberId ??= memberId;
    const response = {
      memberId,
      memberEpoch: plan.member.epoch,
      heartbeatIntervalMs: config.heartbeatIntervalMs,
      taskOffsetIntervalMs: config.taskOffsetIntervalMs,
      acceptableRecoveryLagOffsets: config.acceptableRecoveryLag,
      status: [
        ...plan.status,
        ...shutdownStatus(group),
        ...(version >= TAG_STATUS_VERSION ? tagStatus(plan.member, config.tags) : []),
      ],
      ...(plan.hasNewTasks || plan.reportsOtherTasks ? listTasks(plan.member.assigned) : {}),
      partitionsByUserEndpoint: this.endpointsFor(group, plan, request.endpointInformationEpoch),
      // The replay of a new group's records creates another object, which starts at 0.
      endpointInformationEpoch: isNew ? 0 : group.endpointEpoch,
    };
    this.noteOffsets(group, request);
    const records = [...(isNew ? (existing?.tombstones() ?? []) : []), ...plan.records];
    return { result: this.published(groupId, records, plan.reason), response, missingTopics: plan.missingTopics };
  }

  private admit(
    { groupId, storedBytes }: StreamsGroup,
    { topology }: StreamsGroupHeartbeatRequest,
    member: StreamsMember,
  ): Rejection | null {
    return (
      this.host.admitGroup(groupId, topologyBytes(topology ?? NO_TOPOLOGY) - storedBytes) ??
      this.host.admitMember(groupId, member.memberId, modernMemberBytes(member))
    );
  }

  /** Returns the result that removes those of `memberIds` that are members. */
  remove(groupId: string, memberIds: readonly string[], reason: string): CoordinatorResult {
    const group = this.groupNamed(groupId);
    const known = memberIds.filter((memberId) => group?.members.has(memberId));
    if (group === null || known.length === 0) return EMPTY_RESULT;
    return this.published(groupId, removalRecords(group, known, this.context.ports.clock.wallMs()), reason);
  }

  removeMembers({ groupId, members }: StreamsGroup, reason: string): CoordinatorResult {
    return this.remove(groupId, [...members.keys()], reason);
  }

  /** Returns the result that raises the group epoch although nothing has changed. */
  rebalance(group: StreamsGroup, reason: string): CoordinatorResult {
    return this.published(group.groupId, [groupEpochRecord(group.groupId, group.epoch + 1, group)], reason);
  }

  replay(type: number, key: Uint8Array, value: Uint8Array | null): void {
    replayStreamsRecord(this, type, key, value);
  }

  onLoaded(): void {
    this.isLoaded = true;
    const { image, leaderEpoch } = this.context;
    for (const group of this.host.groups.values()) {
      if (!(group instanceof StreamsGroup)) continue;
      // Members must not mistake this coordinator's endpoints for those that they got from another.
      group.endpointEpoch = (leaderEpoch % 0x7fff) << 16;
      const { sessionTimeoutMs } = streamsGroupConfig(this.host.configs, group.groupId, image);
      for (const member of group.members.values()) {
        this.timeouts.restartSessionTimeout(group.groupId, member.memberId, sessionTimeoutMs);
        this.onAssignment(group.groupId, member);
      }
      this.publishState(group, null);
    }
  }

  getOrCreateGroup(groupId: string, isTombstone: boolean): StreamsGroup | null {
    const existing = this.groupNamed(groupId);
    if (existing !== null || isTombstone) return existing;
    // If the group's offsets were replayed first, this replaces the simple group that they created.
    const group = new StreamsGroup(groupId);
    this.host.groups.set(groupId, group);
    return group;
  }

  deleteStreamsGroup(groupId: string): void {
    this.context.timers.cancel(delayKey(groupId));
    if (this.groupNamed(groupId) !== null) this.host.groups.delete(groupId);
  }

  onAssignment(groupId: string, { memberId, state, metadata: { rebalanceTimeoutMs } }: StreamsMember): void {
    if (!this.isLoaded) return;
    if (state === MemberState.unrevoked)
      this.timeouts.startRevocationTimeout(groupId, { memberId, rebalanceTimeoutMs });
    else this.timeouts.cancelRevocationTimeout(groupId, memberId);
  }

  onMemberRemoved(groupId: string, memberId: string): void {
    this.timeouts.cancelAll(groupId, memberId);
  }

  private groupNamed(groupId: string): StreamsGroup | null {
    const group = this.host.groups.get(groupId);
    return group instanceof StreamsGroup ? group : null;
  }

  private circumstancesOf({ groupId, isEmpty }: StreamsGroup): Circumstances {
    const { image, ports, timers } = this.context;
    const config = streamsGroupConfig(this.host.configs, groupId, image);
    const isInitialDelay = timers.has(delayKey(groupId)) || (isEmpty && config.initialDelayMs > 0);
    return { config, image: image.topics, nowMs: ports.clock.wallMs(), isInitialDelay };
  }

  private leave(group: StreamsGroup, request: StreamsGroupHeartbeatRequest): HeartbeatOutcome {
    const { memberId, memberEpoch } = request;
    const { groupId } = group;
    const member = group.members.get(memberId);
    const rejection = instanceRejection(group, request);
    if (rejection !== null || member === undefined) return rejected(rejection ?? unknownMember(group, memberId));
    if (request.shutdownApplication) group.shutdownMemberId ??= memberId;
    const result =
      memberEpoch === LEFT_STATIC_EPOCH
        ? this.published(groupId, [currentAssignmentRecord(groupId, afterLeaving(member))], null)
        : this.remove(groupId, [memberId], `${memberId} left`);
    return { result, response: { memberId, memberEpoch }, missingTopics: [] };
  }

  private noteOffsets(
    group: StreamsGroup,
    { memberId, taskOffsets, taskEndOffsets }: StreamsGroupHeartbeatRequest,
  ): void {
    if (taskOffsets === null && taskEndOffsets === null) return;
    const known = group.offsets.get(memberId);
    group.offsets.set(memberId, {
      taskOffsets: taskOffsets ?? known?.taskOffsets ?? [],
      taskEndOffsets: taskEndOffsets ?? known?.taskEndOffsets ?? [],
    });
  }

  private removeExpired(groupId: string, memberId: string, reason: string): CoordinatorResult {
    if (!this.groupNamed(groupId)?.members.has(memberId)) {
      this.timeouts.cancelAll(groupId, memberId);
      return EMPTY_RESULT;
    }
    this.host.memberTimeouts.report(groupId, memberId, reason);
    return this.remove(groupId, [memberId], reason);
  }

  private endInitialDelay(groupId: string): CoordinatorResult {
    const group = this.groupNamed(groupId);
    if (group === null) return EMPTY_RESULT;
    return this.published(groupId, delayedAssignmentRecords(group, this.circumstancesOf(group)), null);
  }

  /** Notes a change of the member's tasks. Returns all endpoints, or null if the member has them already. */
  private endpointsFor(
    group: StreamsGroup,
    { member, hasNewTasks, hasNewEndpoint, topology }: HeartbeatPlan,
    knownEpoch: number,
  ) {
    if (hasNewEndpoint || (hasNewTasks && member.metadata.userEndpoint !== null))
      group.endpointEpoch = (group.endpointEpoch + 1) | 0;
    if (knownEpoch === group.endpointEpoch) return null;
    const members = new Map(group.members).set(member.memberId, member);
    return partitionsByEndpoint(members.values(), topology, this.context.image.topics);
  }

  /** Returns a result that publishes the group's state once its records are committed. */
  private published(groupId: string, records: readonly CoordinatorRecord[], reason: string | null): CoordinatorResult {
    if (records.length === 0) return EMPTY_RESULT;
    if (reason !== null) this.context.ports.logger.info("A group is rebalancing.", { group: groupId, reason });
    const onCommitted = () => {
      const group = this.groupNamed(groupId);
      if (group !== null) this.publishState(group, reason);
    };
    return { ...resultOf(records), completion: { onCommitted, onFailed: () => {} } };
  }

  private publishState(group: StreamsGroup, reason: string | null): void {
    const { events } = this.host;
    if (!events.active) return;
    const { groupId, state, epoch: generation, members } = group;
    if (reason === null && state === group.publishedState) return;
    group.publishedState = state;
    const detail = { group: groupId, state, generation, members: members.size };
    if (reason === null) events.emit({ kind: "group", cause: "its members' tasks have changed", detail });
    else events.emit({ kind: "group", cause: reason, detail: { ...detail, rebalance: true } });
  }
}

function shutdownStatus({ shutdownMemberId }: StreamsGroup): Status[] {
  if (shutdownMemberId === null) return [];
  const statusDetail = `Streams group member ${shutdownMemberId} encountered a fatal error and requested a shutdown for the entire application.`;
  return [{ statusCode: StatusCode.shutdownApplication, statusDetail }];
}

function tagStatus({ metadata: { clientTags } }: StreamsMember, required: readonly string[]): Status[] {
  const missing = required.filter((tag) => !clientTags.some(({ key }) => key === tag));
  if (missing.length === 0) return [];
  const statusDetail = `Missing required client tags for rack-aware standby assignment: [${missing.join(", ")}]. Configure them via 'client.tag.<tagKey>' in your Streams config.`;
  return [{ statusCode: StatusCode.missingClientTags, statusDetail }];
}

function rejected({ errorCode, errorMessage }: Rejection): HeartbeatOutcome {
  return { result: EMPTY_RESULT, response: { errorCode, errorMessage }, missingTopics: [] };
}

function delayKey(groupId: string): string {
  return `streams-delay\0${groupId}`;
}
