import { awakeMs } from "../base/awake-time.ts";
import { areCurrent, leadershipsOf } from "../coordinator/leaderships.ts";
import { GROUP_COORDINATOR, SHARE_COORDINATOR, shardIndex } from "../metadata/coordinator-types.ts";
import { NO_LEADER } from "../metadata/image.ts";
import type { Ports, Timer, TurnTask } from "../ports/index.ts";
import { Apis } from "../protocol/apis.ts";
import { ErrorCode } from "../protocol/errors.ts";
import type { Leadership } from "../protocol/header/request-header.ts";
import type { BrokerLinks } from "../transactions/broker-links.ts";
import type { ShareCoordinator } from "./share-coordinator.ts";
import {
  coordinatorKey,
  failedResult,
  NO_STATE_RESULT,
  type ShareKey,
  type StateOperation,
  type StateResult,
  type StateStore,
} from "./state-operations.ts";

/** Time after which an operation fails if no coordinator is available, in ms. Clients wait 30 s by default. */
const GIVE_UP_MS = 15_000;
const FIRST_RETRY_MS = 10;
const LONGEST_RETRY_MS = 250;

const APIS = {
  initialize: Apis.InitializeShareGroupState,
  read: Apis.ReadShareGroupState,
  write: Apis.WriteShareGroupState,
  delete: Apis.DeleteShareGroupState,
  summary: Apis.ReadShareGroupStateSummary,
} as const;

interface Call {
  readonly key: ShareKey;
  operation: StateOperation;
  readonly callbacks: ((result: StateResult) => void)[];
  /** For a deletion, which has no epoch: the leadership of the group's coordinator, with which the call ends. */
  readonly authority: readonly Leadership[];
  readonly deadlineMs: number;
  retryMs: number;
}

/**
 * Sends operations to the share coordinators, and retries them while a coordinator moves (Kafka:
 * PersisterStateManager). The operations on one share partition run one at a time, in order. Writes
 * that wait for their turn are combined, so one round trip serves all members of a group.
 */
export class Persister implements StateStore, TurnTask {
  private readonly ports: Ports;
  private readonly nodeId: number;
  private readonly links: BrokerLinks;
  private readonly coordinator: ShareCoordinator;
  private readonly createStateTopic: () => void;
  /** Calls by `coordinatorKey`. The first call of each queue is in progress. */
  private readonly queues = new Map<string, Call[]>();
  /** Calls to send at the end of this turn. */
  private ready: Call[] = [];
  private readonly retryTimers = new Set<Timer>();
  private isStopped = false;

  constructor(
    ports: Ports,
    nodeId: number,
    links: BrokerLinks,
    coordinator: ShareCoordinator,
    createStateTopic: () => void,
  ) {
    this.ports = ports;
    this.nodeId = nodeId;
    this.links = links;
    this.coordinator = coordinator;
    this.createStateTopic = createStateTopic;
  }

  submit(key: ShareKey, operation: StateOperation, done: (result: StateResult) => void): void {
    const id = coordinatorKey(key);
    const queue = this.queues.get(id) ?? [];
    const waiting = queue.length > 1 ? queue[queue.length - 1] : null;
    const combined = waiting && combine(waiting.operation, operation);
    if (waiting !== null && combined !== null) {
      waiting.operation = combined;
      waiting.callbacks.push(done);
      return;
    }
    const deadlineMs = awakeMs(this.ports) + GIVE_UP_MS;
    const { image } = this.coordinator;
    const shards = operation.kind === "delete" ? [shardIndex(GROUP_COORDINATOR, key.groupId, image)] : [];
    const authority = leadershipsOf(image, GROUP_COORDINATOR.topic, shards);
    const call = { key, operation, callbacks: [done], authority, deadlineMs, retryMs: FIRST_RETRY_MS };
    if (queue.push(call) > 1) return;
    this.queues.set(id, queue);
    this.sendSoon(call);
  }

  /** Abandons all operations, because their clients' connections close with the broker. */
  stop(): void {
    this.isStopped = true;
    for (const timer of this.retryTimers) timer.cancel();
  }

  private sendSoon(call: Call): void {
    if (this.ready.push(call) === 1) this.ports.loop.atTurnEnd(this);
  }

  onTurnEnd(): void {
    const { ready, coordinator } = this;
    this.ready = [];
    if (this.isStopped) return;
    const topic = coordinator.image.topics.byName.get(SHARE_COORDINATOR.topic);
    const requests = new Map<string, { readonly brokerId: number; readonly calls: Call[] }>();
    for (const call of ready) {
      const { key, operation } = call;
      const brokerId = topic?.partitions[coordinator.partitionFor(key)].leader ?? NO_LEADER;
      if (!areCurrent(coordinator.image, call.authority)) this.finish(call, failedResult(ErrorCode.NOT_COORDINATOR));
      else if (topic === undefined) this.runWithoutTopic(call);
      else if (brokerId === NO_LEADER) this.onResult(call, failedResult(ErrorCode.COORDINATOR_NOT_AVAILABLE));
      else if (brokerId === this.nodeId) coordinator.run(key, operation, (result) => this.onResult(call, result));
      else {
        const id = `${brokerId} ${operation.kind} ${key.groupId}`;
        const request = requests.get(id) ?? { brokerId, calls: [] };
        request.calls.push(call);
        requests.set(id, request);
      }
    }
    for (const { brokerId, calls } of requests.values()) this.send(brokerId, calls);
  }

  /** Only an initialization creates the state topic, so that a cluster without share groups never has one. */
  private runWithoutTopic(call: Call): void {
    const { kind } = call.operation;
    // An initialization may wait behind a read, which cannot end before the topic exists.
    const queue = this.queues.get(coordinatorKey(call.key)) as Call[];
    if (queue.some(({ operation }) => operation.kind === "initialize")) this.createStateTopic();
    const isAnswered = kind === "summary" || kind === "delete";
    this.onResult(call, isAnswered ? NO_STATE_RESULT : failedResult(ErrorCode.COORDINATOR_NOT_AVAILABLE));
  }

  /** Sends calls of one kind and group in one request. */
  private send(brokerId: number, calls: readonly Call[]): void {
    const [{ key, operation, authority }] = calls;
    const byTopic = new Map<string, object[]>();
    for (const call of calls) {
      const partitions = byTopic.get(call.key.topicId) ?? [];
      partitions.push({ leaderEpoch: -1, ...call.operation, partition: call.key.partition });
      byTopic.set(call.key.topicId, partitions);
    }
    const topics = Array.from(byTopic, ([topicId, partitions]) => ({ topicId, partitions }));
    const unanswered = failedResult(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    const { image } = this.coordinator;
    const shards = calls.map((call) => this.coordinator.partitionFor(call.key));
    this.links.call(
      brokerId,
      image,
      APIS[operation.kind],
      { groupId: key.groupId, topics },
      {
        leaderships: [...authority, ...leadershipsOf(image, SHARE_COORDINATOR.topic, shards)],
        onResponse: ({ results }) => {
          const found = new Map<string, StateResult>();
          for (const { topicId, partitions } of results)
            for (const each of partitions) found.set(`${topicId} ${each.partition}`, { ...NO_STATE_RESULT, ...each });
          for (const call of calls)
            this.onResult(call, found.get(`${call.key.topicId} ${call.key.partition}`) ?? unanswered);
        },
        onNoResponse: () => {
          for (const call of calls) this.onResult(call, unanswered);
        },
      },
    );
  }

  private onResult(call: Call, result: StateResult): void {
    if (this.isStopped) return;
    if (!this.isTemporary(call, result.errorCode)) this.finish(call, result);
    else if (awakeMs(this.ports) < call.deadlineMs) this.retryLater(call);
    else this.finish(call, failedResult(ErrorCode.COORDINATOR_NOT_AVAILABLE));
  }

  private finish(call: Call, result: StateResult): void {
    const id = coordinatorKey(call.key);
    const queue = this.queues.get(id) as Call[];
    queue.shift();
    if (queue.length === 0) this.queues.delete(id);
    else this.sendSoon(queue[0]);
    for (const done of call.callbacks) done(result);
  }

  private isTemporary({ key }: Call, errorCode: number): boolean {
    // The coordinator's metadata may not have the topic yet.
    if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
      return this.coordinator.image.topics.byId.get(key.topicId)?.partitions[key.partition] !== undefined;
    return (
      errorCode === ErrorCode.COORDINATOR_NOT_AVAILABLE ||
      errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS ||
      errorCode === ErrorCode.NOT_COORDINATOR
    );
  }

  private retryLater(call: Call): void {
    const timer = this.ports.timers.schedule(call.retryMs, {
      onTimer: () => {
        this.retryTimers.delete(timer);
        this.sendSoon(call);
      },
    });
    this.retryTimers.add(timer);
    call.retryMs = Math.min(2 * call.retryMs, LONGEST_RETRY_MS);
  }
}

/** Returns one operation with the effect of both, or null if there is none. */
function combine(first: StateOperation, second: StateOperation): StateOperation | null {
  if (first.kind === "summary" && second.kind === "summary") return first;
  if (first.kind !== "write" || second.kind !== "write") return null;
  if (first.stateEpoch !== second.stateEpoch || first.leaderEpoch !== second.leaderEpoch) return null;
  return { ...second, stateBatches: [...first.stateBatches, ...second.stateBatches] };
}
