import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, errorName, isRetriable } from "../../core/protocol/errors.ts";
import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import { Violation } from "../checkers/violation.ts";
import type { SimProcess } from "../kernel/process.ts";
import { type BrokerLink, type ClusterClient, clientFor } from "./client.ts";
import { type AssignedPartition, type FetchingMember, ShareFetcher } from "./share-fetcher.ts";

/** The part of a share group's workload that its members use. */
export interface MemberGroup {
  readonly world: CheckedCluster;
  readonly groupId: string;
  readonly topics: readonly string[];
  partitionOf(topicId: string, index: number): AssignedPartition;
}

/** A member of a share group (KIP-932), which lives as long as its process. */
export class ShareMember implements FetchingMember {
  readonly world: CheckedCluster;
  readonly client: ClusterClient;
  readonly groupId: string;
  readonly memberId: string;
  assigned: readonly AssignedPartition[] = [];
  private readonly group: MemberGroup;
  /** Heartbeats have their own connections, so that they do not wait behind fetches. */
  private readonly heartbeats: ClusterClient;
  private readonly fetchers: readonly ShareFetcher[];
  private coordinator: BrokerLink | null = null;
  private epoch = 0;
  private isLeaving = false;

  constructor(group: MemberGroup, process: SimProcess, memberId: string) {
    this.group = group;
    this.world = group.world;
    this.groupId = group.groupId;
    this.memberId = memberId;
    this.client = clientFor(this.world, process, memberId);
    this.heartbeats = clientFor(this.world, process, memberId);
    this.fetchers = this.world.nodes.map(({ id }) => new ShareFetcher(this, id));
  }

  start(): void {
    this.onTimer();
    for (const fetcher of this.fetchers) fetcher.onTimer();
  }

  leave(onLeft: () => void): void {
    if (this.isLeaving) return;
    this.isLeaving = true;
    let open = this.fetchers.length;
    const onClosed = () => {
      if (--open > 0) return;
      const request = { groupId: this.groupId, memberId: this.memberId, memberEpoch: -1 };
      if (this.coordinator === null) onLeft();
      else this.coordinator.send(Apis.ShareGroupHeartbeat, 1, request, 2000, onLeft, onLeft);
    };
    for (const fetcher of this.fetchers) fetcher.close(onClosed);
  }

  onTimer(): void {
    if (this.isLeaving) return;
    const { heartbeats, client, groupId, memberId } = this;
    if (this.assigned.some(({ checker }) => (client.partitionInfo(checker.topic, checker.partition)?.leader ?? -1) < 0))
      client.refresh();
    const retry = () => {
      this.coordinator = null;
      heartbeats.ports.timers.schedule(100, this);
    };
    if (this.coordinator === null) {
      const onFound = ({ nodeId }: { nodeId: number }) => {
        this.coordinator = heartbeats.link(nodeId);
        this.onTimer();
      };
      heartbeats.findCoordinator(0, groupId, onFound, retry);
      return;
    }
    this.coordinator.send(
      Apis.ShareGroupHeartbeat,
      1,
      { groupId, memberId, memberEpoch: this.epoch, subscribedTopicNames: [...this.group.topics] },
      2000,
      ({ errorCode, memberEpoch, heartbeatIntervalMs, assignment }) => {
        if (errorCode !== ErrorCode.NONE) {
          this.onError(errorCode);
          retry();
          return;
        }
        this.epoch = memberEpoch;
        this.assigned = (assignment?.topicPartitions ?? []).flatMap(({ topicId, partitions }) =>
          partitions.map((index) => this.group.partitionOf(topicId, index)),
        );
        heartbeats.ports.timers.schedule(heartbeatIntervalMs, this);
      },
      retry,
    );
  }

  private onError(errorCode: number): void {
    if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.FENCED_MEMBER_EPOCH) {
      this.world.count("share member fenced");
      this.epoch = 0;
      this.assigned = [];
    } else if (!isRetriable(errorCode)) {
      throw new Violation(31, `${this.memberId} received ${errorName(errorCode)}, which ends a real share consumer`);
    }
  }
}
