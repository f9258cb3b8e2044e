import { ZERO_UUID } from "../base/uuid.ts";
import { NO_LEADER } from "../metadata/image.ts";
import { Apis } from "../protocol/apis.ts";
import { ErrorCode } from "../protocol/errors.ts";
import type { DescribeShareGroupOffsetsResponse } from "../protocol/messages/90-describe-share-group-offsets.ts";
import type { Input } from "../protocol/schema.ts";
import { OffsetSpec } from "../replication/operations/list-offsets.ts";
import type { ReplicaManager } from "../replication/replica-manager.ts";
import type { BrokerLinks } from "../transactions/broker-links.ts";
import { gather } from "./gather.ts";
import { NO_STATE_RESULT, type StateResult, type StateStore } from "./state-operations.ts";

type DescribedGroup = NonNullable<Input<typeof DescribeShareGroupOffsetsResponse>["groups"]>[number];
export type DescribedTopic = NonNullable<DescribedGroup["topics"]>[number];

export interface NamedPartitions {
  readonly topicName: string;
  readonly partitions: readonly number[];
}

const CONSUMER_REPLICA_ID = -1;

/** Describes a share group's progress: start offsets from the share coordinators, and lag from the leaders. */
export class ShareOffsets {
  private readonly replicas: ReplicaManager;
  private readonly store: StateStore;
  private readonly links: BrokerLinks;

  constructor(replicas: ReplicaManager, store: StateStore, links: BrokerLinks) {
    this.replicas = replicas;
    this.store = store;
    this.links = links;
  }

  /** The lag is −1 for a partition without a start offset, or whose leader does not respond. */
  describe(groupId: string, topics: readonly NamedPartitions[], done: (topics: DescribedTopic[]) => void): void {
    const describeTopic = ({ topicName, partitions }: NamedPartitions, onTopic: (topic: DescribedTopic) => void) => {
      const topic = this.replicas.image.topics.byName.get(topicName);
      const topicId = topic?.id ?? ZERO_UUID;
      const summarize = (partition: number, onSummary: (summary: StateResult) => void) => {
        if (topic?.partitions[partition] === undefined) onSummary(NO_STATE_RESULT);
        else this.store.submit({ groupId, topicId, partition }, { kind: "summary" }, onSummary);
      };
      // The end offsets are requested last, so that the lag is never too low.
      gather(partitions, summarize, (summaries) => {
        const started = partitions.filter((_, i) => summaries[i].deliveryCompleteCount >= 0);
        this.endOffsets(topicName, started, (ends) => {
          const described = partitions.map((partitionIndex, i) => {
            const { startOffset, leaderEpoch, deliveryCompleteCount, errorCode, errorMessage } = summaries[i];
            const end = ends.get(partitionIndex);
            const lag = end === undefined ? -1 : end - startOffset - deliveryCompleteCount;
            return { partitionIndex, startOffset, leaderEpoch, lag, errorCode, errorMessage };
          });
          onTopic({ topicName, topicId, partitions: described });
        });
      });
    };
    gather(topics, describeTopic, done);
  }

  private endOffsets(name: string, indexes: readonly number[], done: (ends: Map<number, number>) => void): void {
    const { image, nodeId } = this.replicas;
    const ends = new Map<number, number>();
    const byLeader = new Map<number, { partitionIndex: number; timestamp: number }[]>();
    for (const index of new Set(indexes)) {
      const leader = image.topics.byName.get(name)?.partitions[index]?.leader ?? NO_LEADER;
      const local = this.replicas.partition(name, index);
      if (local?.isLeader) ends.set(index, local.highWatermark);
      else if (leader !== NO_LEADER && leader !== nodeId) {
        const partitions = byLeader.get(leader) ?? [];
        partitions.push({ partitionIndex: index, timestamp: OffsetSpec.LATEST });
        byLeader.set(leader, partitions);
      }
    }
    gather(
      [...byLeader],
      ([leader, partitions], onListed: (nothing: null) => void) => {
        const body = { replicaId: CONSUMER_REPLICA_ID, topics: [{ name, partitions }] };
        this.links.call(leader, image, Apis.ListOffsets, body, {
          onResponse: ({ topics }) => {
            for (const { partitionIndex, errorCode, offset } of topics[0]?.partitions ?? [])
              if (errorCode === ErrorCode.NONE) ends.set(partitionIndex, offset);
            onListed(null);
          },
          onNoResponse: () => onListed(null),
        });
      },
      () => done(ends),
    );
  }
}
