import { type BrokerEvent, EventFeed } from "../../base/events.ts";
import { brokerConfigOf } from "../../config/testing/broker-config.ts";
import { TestCoordinatorLogs } from "../../coordinator/testing/coordinator-logs.ts";
import { GROUP_COORDINATOR } from "../../metadata/coordinator-types.ts";
import { emptyImage } from "../../metadata/image.ts";
import { encode } from "../../protocol/codec.ts";
import { ConsumerProtocolSubscription } from "../../protocol/consumer-protocol/subscription.ts";
import { errorName } from "../../protocol/errors.ts";
import { asciiBytes } from "../../storage/files/checkpoint-file.ts";
import { GroupCoordinator } from "../group-coordinator.ts";
import type { JoinResponse, LeaveResponse, SyncResponse } from "../group-request.ts";
import { GROUP_TYPES } from "../group-types.ts";

export const TOPIC_ID = "6Vh0P7GgQ0y1bGd0Lk9pzA";

/**
 * Holder for the response to a client's request. `value` is undefined until the response arrives.
 */
export interface PendingResponse<T> {
  value: T | undefined;
}

/**
 * Runs a group coordinator on an in-memory log with a single partition, and sends it requests like
 * a client.
 */
export class GroupLab {
  readonly logs = new TestCoordinatorLogs(GROUP_COORDINATOR.topic);
  /** Events that the coordinator has published. */
  readonly published: BrokerEvent[] = [];
  coordinator: GroupCoordinator;
  /** Group types of the next coordinator that starts. */
  types = GROUP_TYPES;
  private readonly events = new EventFeed();
  private readonly properties: Record<string, string>;
  private epoch = 0;

  constructor(properties: Record<string, string> = {}) {
    this.properties = {
      "offsets.topic.num.partitions": "1",
      "group.initial.rebalance.delay.ms": "3000",
      ...properties,
    };
    this.events.subscribe({ onEvent: (event) => this.published.push(event) });
    this.coordinator = this.start();
    this.lead();
  }

  /** Starts a new coordinator with empty state, as if on another broker. */
  start(): GroupCoordinator {
    const coordinator = new GroupCoordinator(
      this.logs.ports,
      brokerConfigOf(this.properties),
      this.logs,
      this.events,
      this.types,
    );
    coordinator.start(emptyImage());
    return coordinator;
  }

  lead(): void {
    this.logs.lead(0, ++this.epoch);
  }

  /** Moves the coordinator to another broker that has the same log. */
  moveCoordinator(): void {
    this.logs.resign(0);
    this.coordinator.stop();
    this.coordinator = this.start();
    this.lead();
  }

  /** Advances the clock by `ms` in small steps. */
  advance(ms: number): void {
    this.logs.advance(ms);
  }

  member(clientId: string, options: Partial<MemberOptions> = {}): LabMember {
    return new LabMember(this, clientId, { ...DEFAULT_MEMBER, ...options });
  }

  commit(
    groupId: string,
    topic: string,
    offsets: Record<number, number>,
    by: { memberId?: string; generation?: number; instanceId?: string; retentionMs?: number; metadata?: string } = {},
    version = 9,
  ): string {
    let outcome = "nothing";
    const partitions = Object.entries(offsets).map(([partition, offset]) => ({
      partitionIndex: Number(partition),
      committedOffset: offset,
      committedLeaderEpoch: 5,
      committedMetadata: by.metadata ?? "",
    }));
    this.coordinator.commitOffsets(
      version,
      {
        groupId,
        memberId: by.memberId ?? "",
        generationIdOrMemberEpoch: by.generation ?? -1,
        groupInstanceId: by.instanceId ?? null,
        retentionTimeMs: by.retentionMs ?? -1,
        topics: [{ name: topic, topicId: TOPIC_ID, partitions }],
      },
      (error, results) => {
        const errors = results.flatMap((result) => result.partitions.map(({ errorCode }) => errorName(errorCode)));
        outcome = error === 0 ? errors.join(" ") : errorName(error);
      },
    );
    this.logs.settle();
    return outcome;
  }

  /**
   * Returns the group's committed offsets by topic-partition, or the error name if the request
   * fails.
   */
  committedOffsets(groupId: string): Record<string, number> | string {
    let outcome: Record<string, number> | string = "nothing";
    const request = { groupId, memberId: null, memberEpoch: -1, topics: null };
    this.coordinator.fetchOffsets(request, false, ({ errorCode, topics }) => {
      if (errorCode !== 0) {
        outcome = errorName(errorCode);
        return;
      }
      outcome = Object.fromEntries(
        topics.flatMap(({ name, partitions }) =>
          partitions.map(({ partitionIndex, committedOffset }) => [`${name}-${partitionIndex}`, committedOffset]),
        ),
      );
    });
    this.logs.settle();
    return outcome;
  }

  deleteGroup(groupId: string): string {
    let outcome = "nothing";
    this.coordinator.deleteGroups([groupId], (errors) => {
      outcome = errorName(errors.get(groupId) ?? 0);
    });
    this.logs.settle();
    return outcome;
  }

  /** Returns the group's state, or the error name if the request fails. */
  stateOf(groupId: string): string {
    const [group] = this.coordinator.describe([groupId], 6);
    return group.errorCode === 0 ? group.groupState : errorName(group.errorCode);
  }
}

export interface MemberOptions {
  readonly group: string;
  readonly instanceId: string | null;
  readonly version: number;
  readonly sessionMs: number;
  readonly rebalanceMs: number;
  readonly protocols: readonly string[];
  readonly topics: readonly string[];
  /** Metadata to send instead of a subscription to `topics`. */
  readonly metadata?: Uint8Array;
}

const DEFAULT_MEMBER: MemberOptions = {
  group: "g",
  instanceId: null,
  version: 9,
  sessionMs: 10_000,
  rebalanceMs: 30_000,
  protocols: ["range"],
  topics: ["orders"],
};

/** A member of a group, as its client sees it. */
export class LabMember {
  memberId = "";
  generation = -1;
  options: MemberOptions;
  readonly clientId: string;
  private readonly lab: GroupLab;

  constructor(lab: GroupLab, clientId: string, options: MemberOptions) {
    this.lab = lab;
    this.clientId = clientId;
    this.options = options;
  }

  /**
   * Sends JoinGroup. If the response only assigns a member id, sends another JoinGroup with that
   * id, unless `onlyRequestsId` is true.
   */
  join(onlyRequestsId = false): PendingResponse<JoinResponse> {
    const pending: PendingResponse<JoinResponse> = { value: undefined };
    const { group, instanceId, version, sessionMs, rebalanceMs, protocols, topics } = this.options;
    const subscription = encode(ConsumerProtocolSubscription, 0, { topics: [...topics] });
    const metadata = new Uint8Array(2 + subscription.length);
    metadata.set(subscription, 2);
    const request = {
      groupId: group,
      sessionTimeoutMs: sessionMs,
      rebalanceTimeoutMs: rebalanceMs,
      memberId: this.memberId,
      groupInstanceId: instanceId,
      protocolType: "consumer",
      protocols: protocols.map((name) => ({ name, metadata: this.options.metadata ?? metadata })),
      reason: null,
    };
    const client = { clientId: this.clientId, clientHost: "/127.0.0.1", version };
    const receive = (response: JoinResponse) => {
      if (errorName(response.errorCode ?? 0) === "MEMBER_ID_REQUIRED") {
        this.memberId = response.memberId ?? "";
        if (onlyRequestsId) pending.value = response;
        else this.lab.coordinator.join(client, { ...request, memberId: this.memberId }, receive);
        return;
      }
      if (pending.value !== undefined) return;
      pending.value = response;
      if (response.errorCode) return;
      this.memberId = response.memberId ?? "";
      this.generation = response.generationId ?? -1;
    };
    this.lab.coordinator.join(client, request, receive);
    this.lab.logs.settle();
    return pending;
  }

  /** Sends SyncGroup. A leader passes the members' assignments, by member id. */
  sync(assignments: Readonly<Record<string, string | Uint8Array>> = {}): PendingResponse<SyncResponse> {
    const pending: PendingResponse<SyncResponse> = { value: undefined };
    this.lab.coordinator.sync(
      {
        groupId: this.options.group,
        generationId: this.generation,
        memberId: this.memberId,
        groupInstanceId: this.options.instanceId,
        protocolType: null,
        protocolName: null,
        assignments: Object.entries(assignments).map(([memberId, value]) => ({
          memberId,
          assignment: typeof value === "string" ? asciiBytes(value) : value,
        })),
      },
      (response) => {
        pending.value ??= response;
      },
    );
    this.lab.logs.settle();
    return pending;
  }

  heartbeat(): string {
    let outcome = "nothing";
    this.lab.coordinator.heartbeat(
      {
        groupId: this.options.group,
        generationId: this.generation,
        memberId: this.memberId,
        groupInstanceId: this.options.instanceId,
      },
      (error) => {
        outcome = errorName(error);
      },
    );
    this.lab.logs.settle();
    return outcome;
  }

  leave(): string {
    let outcome: LeaveResponse = {};
    this.lab.coordinator.leave(
      {
        groupId: this.options.group,
        memberId: "",
        members: [{ memberId: this.memberId, groupInstanceId: this.options.instanceId, reason: null }],
      },
      (response) => {
        outcome = response;
      },
    );
    this.lab.logs.settle();
    return errorName(outcome.errorCode || outcome.members?.[0]?.errorCode || 0);
  }

  commit(topic: string, offsets: Record<number, number>): string {
    const { memberId, generation } = this;
    const instanceId = this.options.instanceId ?? undefined;
    return this.lab.commit(this.options.group, topic, offsets, { memberId, generation, instanceId });
  }
}

/**
 * Returns the assignment string that the leader sent for the member, or the error name if the
 * request failed.
 */
export function assignmentOf(pending: PendingResponse<SyncResponse>): string | undefined {
  const { value } = pending;
  if (value === undefined) return undefined;
  if (value.errorCode) return errorName(value.errorCode);
  return String.fromCharCode(...(value.assignment ?? []));
}

export function errorOf(pending: PendingResponse<{ readonly errorCode?: number }>): string | undefined {
  return pending.value === undefined ? undefined : errorName(pending.value.errorCode ?? 0);
}
