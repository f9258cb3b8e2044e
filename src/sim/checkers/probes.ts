import type { MetadataImage } from "../../core/metadata/image.ts";

/** The state of a producer id in a replica's log. */
export interface ProducerProbe {
  readonly producerId: number;
  readonly epoch: number;
  readonly lastSequence: number;
  readonly lastOffset: number;
}

/** The part of a replica's log that the checkers read. The broker's `Log` implements it. */
export interface LogProbe {
  readonly topic: string;
  readonly partition: number;
  readonly topicId: string;
  /** Path of the log's folder. */
  readonly directory: string;
  readonly isUnverified?: boolean;
  /** The disk error that took the log out of service, if any. */
  readonly failure?: object | null;
  readonly logStartOffset: number;
  readonly localLogStartOffset: number;
  readonly highWatermark: number;
  readonly appendEndOffset: number;
  readonly logEndOffset: number;
  readonly durableOffset: number;
  readonly recovery: { readonly journalBytes: number; readonly flaw?: string };
  /** First offset at which durable records are damaged or missing; null if there is none. */
  readonly damage: { readonly offset: number; readonly detail: string } | null;
  /** Ranges inside the log that the broker knows to be damaged, and has not repaired yet. */
  readonly holes: { readonly all: readonly { readonly from: number; readonly to: number }[] };
  readonly segments: {
    readonly all: readonly {
      readonly path: string;
      readonly transactionIndex: {
        transactions(): readonly { readonly firstOffset: number; readonly lastOffset: number }[];
      };
    }[];
  };
  readonly latestEpoch: number;
  readonly producers: { producers(): Iterable<ProducerProbe> };
}

/** The part of a partition that the checkers read. The broker's `Partition` implements it. */
export interface PartitionProbe {
  readonly topic: string;
  readonly topicId: string;
  readonly index: number;
  readonly log: LogProbe | null;
  readonly isLeader: boolean;
  /** Whether the broker serves requests as leader. */
  readonly isActiveLeader: boolean;
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  readonly highWatermark: number;
  /** The ISR, including replicas that the leader has proposed to add. */
  readonly maximalIsr: Iterable<number>;
}

export interface RaftProbe {
  readonly isLeader: boolean;
  readonly leaderId: number | null;
  readonly epoch: number;
  /** End offset of the committed records; −1 or 0 if unknown. */
  readonly highWatermark: number;
  /** Metadata log; null until it is open. */
  readonly log: LogProbe | null;
  readonly quorum: { readonly local: { readonly directoryId: string }; readonly voters: { readonly size: number } };
  /** The state is "whole" unless the voter has lost records or votes. */
  readonly standing: {
    readonly state: string;
    /** What the voter file held when the node started. */
    readonly stored: { readonly election: { readonly epoch: number; readonly voted: { readonly id: number } | null } };
  };
}

/**
 * A coordinator's in-memory state of a group, such as the broker's `ClassicGroup` or
 * `ConsumerGroup`.
 */
export interface GroupProbe {
  readonly type: string;
}

export interface ConsumerGroupProbe extends GroupProbe {
  readonly epoch: number;
  readonly assignmentEpoch: number;
  readonly members: ReadonlyMap<string, ConsumerMemberProbe>;
}

export interface ConsumerMemberProbe {
  readonly epoch: number;
  /** Assigned partitions by topic id and index, each with the epoch in which it was assigned. */
  readonly assigned: ReadonlyMap<string, ReadonlyMap<number, number>>;
  readonly revoking: ReadonlyMap<string, ReadonlyMap<number, number>>;
}

export interface ClassicGroupProbe extends GroupProbe {
  readonly state: string;
  readonly generationId: number;
  readonly leaderId: string | null;
  readonly members: ReadonlyMap<string, { readonly instanceId: string | null; readonly assignment: Uint8Array }>;
}

/**
 * A partition of `__consumer_offsets` that its coordinator has loaded. The broker's `ShardHost`
 * implements it.
 */
export interface CoordinatorPartitionProbe {
  readonly partition: number;
  /** Offset after the last replayed record. */
  readonly endOffset: number;
  readonly shard: {
    readonly groups: ReadonlyMap<string, GroupProbe>;
    readonly offsets: {
      readonly committed: {
        forEach(
          visit: (
            group: string,
            topic: string,
            partition: number,
            position: { readonly recordOffset: number; readonly offset: number },
          ) => void,
        ): void;
      };
    };
  };
}

export interface CoordinatorProbe {
  coordinatedPartitions(): readonly CoordinatorPartitionProbe[];
}

/**
 * The state on which the active controller bases its decisions. The broker's `ControllerState`
 * implements it.
 */
export interface ControllerStateProbe {
  readonly topics: ReadonlyMap<string, unknown>;
  readonly brokers: ReadonlyMap<number, unknown>;
  readonly controllers: ReadonlyMap<number, unknown>;
  readonly configs: ReadonlyMap<string, unknown>;
  readonly features: ReadonlyMap<string, number>;
  readonly metadataVersion: number;
  readonly nextProducerId: number;
  readonly acls: { readonly byId: ReadonlyMap<string, unknown> };
}

export interface ControllerProbe {
  /** State of the controller; null unless the controller is active. */
  readonly state: ControllerStateProbe | null;
  /** Offset of the last record in `state`, committed or not. */
  readonly stateOffset: number;
}

/** The part of a running broker that the checkers read. */
export interface BrokerProbe {
  /** The latest image that this broker published; null before the first one. */
  readonly image: MetadataImage | null;
  /**
   * Returns the broker's replicas. A new array is returned whenever the set of replicas has
   * changed.
   */
  partitions(): readonly PartitionProbe[];
  readonly replicas: {
    readonly repairs: { acceptLoss(partition: PartitionProbe, done: (error: number) => void): void };
  } | null;
  readonly raft: RaftProbe | null;
  readonly groups: CoordinatorProbe | null;
  readonly controller: ControllerProbe | null;
}
