import { Apis, type RequestOf, type ResponseOf } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { type BrokerLink, buildFetchRequest, type ClusterClient, FETCH_VERSION } from "../workload/client.ts";
import { readRecords } from "../workload/records.ts";

export const HEARTBEAT_MS = 500;
/** Kafka's default for `auto.commit.interval.ms`. */
const COMMIT_MS = 5_000;
const FETCH_WAIT_MS = 1_000;
const RESPONSE_TIMEOUT_MS = 2_000;
const VERSIONS = { ConsumerGroupHeartbeat: 1, OffsetFetch: 9, OffsetCommit: 9 } as const;
type GroupApis = Pick<typeof Apis, keyof typeof VERSIONS>;

export interface ConsumerOptions {
  readonly group: string;
  readonly topic: string;
  readonly partitionCount: number;
  onRead(value: string): void;
  onCommitted(partition: number, offset: number): void;
}

interface Position {
  /** Next offset to read; null until the committed offset is known. */
  offset: number | null;
  isFetching: boolean;
  /** Time until which a slow consumer works on the previous record, in ms. */
  busyUntilMs: number;
}

/** A member of a consumer group. It uses the consumer protocol, and commits its offsets at intervals. */
export class Consumer {
  readonly owned = new Map<number, Position>();
  /** Time that each record takes, in ms. The partitions take turns. */
  processingMs = 0;
  private readonly memberId: string;
  private readonly options: ConsumerOptions;
  private readonly client: ClusterClient;
  /** A client for each partition, because a fetch that waits for records blocks its connection. */
  private readonly fetchers: readonly ClusterClient[];
  private coordinator: BrokerLink | null = null;
  private isCalling = false;
  private topicId = "";
  private epoch = 0;
  private heartbeatDueMs = 0;
  private commitDueMs = 0;

  constructor(memberId: string, options: ConsumerOptions, createClient: () => ClusterClient) {
    this.memberId = memberId;
    this.options = options;
    this.client = createClient();
    this.fetchers = Array.from({ length: options.partitionCount }, createClient);
  }

  /** Sends the requests that are due. */
  poll(): void {
    for (const [partition, position] of this.owned) this.fetch(partition, position);
    if (this.isCalling) return;
    const nowMs = this.client.ports.clock.monotonicMs();
    if (this.coordinator === null) this.findCoordinator();
    else if (nowMs >= this.heartbeatDueMs) {
      this.heartbeatDueMs = nowMs + HEARTBEAT_MS;
      this.heartbeat();
    } else if ([...this.owned.values()].some(({ offset }) => offset === null)) this.fetchOffsets();
    else if (nowMs >= this.commitDueMs) {
      this.commitDueMs = nowMs + COMMIT_MS;
      this.commit();
    }
  }

  private findCoordinator(): void {
    const onFound = ({ nodeId }: { nodeId: number }): void => {
      this.isCalling = false;
      this.coordinator = this.client.link(nodeId);
    };
    this.isCalling = true;
    this.client.findCoordinator(0, this.options.group, onFound, () => onFound({ nodeId: -1 }));
  }

  private call<Name extends keyof GroupApis>(
    name: Name,
    request: RequestOf<GroupApis[Name]>,
    onResponse: (response: ResponseOf<GroupApis[Name]>) => void,
  ): void {
    this.isCalling = true;
    const onAnswer = (response: ResponseOf<GroupApis[Name]>): void => {
      this.isCalling = false;
      onResponse(response);
    };
    this.coordinator?.send<GroupApis[Name]>(Apis[name], VERSIONS[name], request, RESPONSE_TIMEOUT_MS, onAnswer, () => {
      this.isCalling = false;
      this.coordinator = null;
    });
  }

  private heartbeat(): void {
    const { memberId, epoch, topicId, owned } = this;
    const request = {
      groupId: this.options.group,
      memberId,
      memberEpoch: epoch,
      rebalanceTimeoutMs: 60_000,
      subscribedTopicNames: [this.options.topic],
      topicPartitions: owned.size === 0 ? [] : [{ topicId, partitions: [...owned.keys()] }],
    };
    this.call("ConsumerGroupHeartbeat", request, ({ errorCode, memberEpoch, assignment }) => {
      if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.FENCED_MEMBER_EPOCH) {
        this.epoch = 0;
        owned.clear();
      } else if (errorCode !== ErrorCode.NONE) this.coordinator = null;
      else {
        this.epoch = memberEpoch;
        if (assignment === null) return;
        this.topicId = assignment.topicPartitions[0]?.topicId ?? topicId;
        this.assign(assignment.topicPartitions.flatMap(({ partitions }) => partitions));
      }
    });
  }

  private assign(partitions: readonly number[]): void {
    const revoked = [...this.owned.keys()].filter((each) => !partitions.includes(each));
    // The next owner continues at the committed offset.
    if (revoked.length > 0) this.commit();
    for (const each of revoked) this.owned.delete(each);
    for (const each of partitions)
      if (!this.owned.has(each)) this.owned.set(each, { offset: null, isFetching: false, busyUntilMs: 0 });
  }

  private fetchOffsets(): void {
    const topics = [{ name: this.options.topic, partitionIndexes: [...this.owned.keys()] }];
    const groups = [{ groupId: this.options.group, memberId: this.memberId, memberEpoch: this.epoch, topics }];
    this.call("OffsetFetch", { groups, requireStable: false }, ({ groups: [group] }) => {
      if (group.errorCode !== ErrorCode.NONE) return;
      for (const { partitionIndex, committedOffset, errorCode } of group.topics[0].partitions) {
        const position = this.owned.get(partitionIndex);
        if (position !== undefined && errorCode === ErrorCode.NONE) position.offset ??= Math.max(0, committedOffset);
      }
    });
  }

  private commit(): void {
    const partitions = [...this.owned].flatMap(([partitionIndex, { offset }]) =>
      offset === null ? [] : [{ partitionIndex, committedOffset: offset, committedMetadata: "" }],
    );
    if (partitions.length === 0) return;
    const member = { groupId: this.options.group, memberId: this.memberId, generationIdOrMemberEpoch: this.epoch };
    // The next commit replaces one that fails.
    this.call("OffsetCommit", { ...member, topics: [{ name: this.options.topic, partitions }] }, ({ topics }) => {
      if (topics[0]?.partitions.every(({ errorCode }) => errorCode === ErrorCode.NONE))
        for (const each of partitions) this.options.onCommitted(each.partitionIndex, each.committedOffset);
    });
  }

  private fetch(partition: number, position: Position): void {
    const { offset } = position;
    const { clock } = this.client.ports;
    if (offset === null || position.isFetching || clock.monotonicMs() < position.busyUntilMs) return;
    const client = this.fetchers[partition];
    const info = client.partitionInfo(this.options.topic, partition);
    const link = client.link(info?.leader ?? -1);
    const retry = (): void => {
      position.isFetching = false;
      client.refresh();
    };
    if (info === null || link === null) {
      retry();
      return;
    }
    const onResponse = ({ responses }: ResponseOf<typeof Apis.Fetch>): void => {
      if (this.owned.get(partition) !== position) return;
      const result = responses[0]?.partitions[0];
      if (result?.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) position.offset = 0;
      const records = readRecords(result?.records ?? new Uint8Array(), [], offset);
      for (const record of records) {
        this.options.onRead(record.value);
        position.offset = record.offset + 1;
        if (this.processingMs === 0) continue;
        position.busyUntilMs = clock.monotonicMs() + this.processingMs * this.owned.size;
        break;
      }
      // An empty response may come from a leader that does not know that it was replaced.
      if (records.length === 0) retry();
      else {
        position.isFetching = false;
        this.fetch(partition, position);
      }
    };
    position.isFetching = true;
    const request = buildFetchRequest(info, partition, offset, 0, FETCH_WAIT_MS);
    link.send(Apis.Fetch, FETCH_VERSION, request, RESPONSE_TIMEOUT_MS, onResponse, retry);
  }
}
