import { listTasks, toTaskSet } from "../../core/groups/streams/tasks.ts";
import { Apis, type RequestOf, type ResponseOf } from "../../core/protocol/apis.ts";
import { ErrorCode, errorName, isRetriable } from "../../core/protocol/errors.ts";
import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import type { Membership, RunningTasks, StreamsChecker } from "../checkers/streams-checker.ts";
import { Violation } from "../checkers/violation.ts";
import type { SimProcess } from "../kernel/process.ts";
import { type BrokerLink, type ClusterClient, clientFor } from "./client.ts";

const API = Apis.StreamsGroupHeartbeat;
const NOTHING: RunningTasks = { active: new Set(), standby: new Set() };
/** Errors after which a member rejoins. An empty group without offsets is deleted, and then not found. */
const FENCED: readonly number[] = [
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.GROUP_ID_NOT_FOUND,
];

/** The part of a streams group's workload that its members use. */
export interface StreamsApplication {
  readonly world: CheckedCluster;
  readonly groupId: string;
  readonly checker: StreamsChecker;
  readonly topology: RequestOf<typeof API>["topology"];
}

/** A stream thread (KIP-1071) that takes and gives up tasks, but processes no records. */
export class StreamsMember {
  readonly memberId: string;
  private readonly application: StreamsApplication;
  private readonly client: ClusterClient;
  private readonly processId: string;
  private readonly unanswered: RunningTasks[] = [];
  private coordinator: BrokerLink | null = null;
  private membership: Membership;
  private epoch = 0;
  private assigned = NOTHING;
  /** The tasks in the last request that succeeded; null if the next request must list them. */
  private reported: RunningTasks | null = null;
  /** Number of heartbeats for which the member is still closing revoked tasks. */
  private closingFor = 0;
  private isLeaving = false;

  constructor(application: StreamsApplication, process: SimProcess, memberId: string, processId: string) {
    this.application = application;
    this.memberId = memberId;
    this.processId = processId;
    this.client = clientFor(application.world, process, memberId);
    this.membership = this.newMembership();
  }

  start(): void {
    this.onTimer();
  }

  leave(onLeft: () => void): void {
    if (this.isLeaving) return;
    this.isLeaving = true;
    this.onKilled();
    const request = { groupId: this.application.groupId, memberId: this.memberId, memberEpoch: -1 };
    if (this.coordinator === null) onLeft();
    else this.coordinator.send(API, 0, request, 2000, onLeft, onLeft);
  }

  onKilled(): void {
    this.application.checker.memberships.delete(this.membership);
  }

  onTimer(): void {
    if (this.isLeaving) return;
    const { client, memberId, processId, epoch } = this;
    const { world, groupId, topology } = this.application;
    if (this.coordinator === null) {
      const onFound = ({ nodeId }: { nodeId: number }) => {
        this.coordinator = client.link(nodeId);
        this.onTimer();
      };
      client.findCoordinator(0, groupId, onFound, () => this.retry());
      return;
    }
    const { tasks } = this.membership;
    const request = {
      ...{ groupId, memberId, memberEpoch: epoch },
      ...(epoch === 0 ? { topology, processId, rebalanceTimeoutMs: 4000 } : {}),
      ...(tasks === this.reported ? {} : listTasks(tasks)),
    };
    const sentUs = world.simulation.nowUs;
    const onNoResponse = () => {
      this.unanswered.push(tasks);
      this.retry();
    };
    this.coordinator.send(API, 0, request, 2000, (response) => this.onResponse(response, sentUs), onNoResponse);
  }

  private onResponse(response: ResponseOf<typeof API>, sentUs: number): void {
    if (this.isLeaving) return;
    const { errorCode, activeTasks, standbyTasks } = response;
    const { world, checker } = this.application;
    if (FENCED.includes(errorCode)) {
      world.count("streams member fenced");
      this.onKilled();
      this.membership = this.newMembership();
      this.epoch = 0;
      this.assigned = NOTHING;
    } else if (errorCode !== ErrorCode.NONE && !isRetriable(errorCode)) {
      throw new Violation(31, `${this.memberId} received ${errorName(errorCode)}, which ends a real stream thread`);
    }
    if (errorCode !== ErrorCode.NONE) {
      this.retry();
      return;
    }
    checker.onConfirmed(this.membership, sentUs);
    this.epoch = response.memberEpoch;
    this.reported = this.membership.tasks;
    if (activeTasks !== null)
      this.assigned = { active: toTaskSet(activeTasks), standby: toTaskSet(standbyTasks ?? []) };
    this.reconcile();
    this.client.ports.timers.schedule(response.heartbeatIntervalMs, this);
  }

  /** Runs the assigned tasks. Closing tasks takes up to two heartbeats, which must not count as confirmations. */
  private reconcile(): void {
    const { membership, assigned } = this;
    const { world, checker } = this.application;
    const before = membership.tasks;
    if (before === assigned) return;
    const roles = ["active", "standby"] as const;
    const revokes = roles.some((role) => [...before[role]].some((task) => !assigned[role].has(task)));
    if (revokes && this.closingFor++ < 2 && this.client.ports.random.below(3) > 0) return;
    if (revokes) world.count("streams task revoked");
    this.closingFor = 0;
    membership.tasks = assigned;
    for (const role of roles)
      for (const task of assigned[role]) if (!before[role].has(task)) checker.onStarted(membership, task, role);
  }

  private retry(): void {
    this.coordinator = null;
    this.reported = null;
    this.client.ports.timers.schedule(100, this);
  }

  private newMembership(): Membership {
    const { memberId, processId, unanswered } = this;
    const membership = { memberId, processId, tasks: NOTHING, confirmedUs: 0, unanswered };
    this.application.checker.memberships.add(membership);
    return membership;
  }
}
