// Types for cluster reports. This file has no code, so that the console's pages can use it.

import type { OffsetRange } from "../core/base/offset-ranges.ts";
import type { CopyKind } from "../core/storage/retained/retained-copy.ts";

/** Numbers of partitions, by whether clients can use them. */
export interface PartitionCounts {
  readonly working: number;
  readonly failing: number;
  /** Partitions that depend on a silent broker, which the controller may yet replace. */
  readonly unknown: number;
}

export interface Availability {
  /** Non-internal partitions, for a consumer without a group. */
  readonly read: PartitionCounts;
  /** Non-internal partitions, for a producer with acks=all. */
  readonly write: PartitionCounts;
  /** Partitions of `__consumer_offsets`, for the groups that they store. */
  readonly commit: PartitionCounts;
}

export interface ClusterStatus {
  readonly clusterId: string;
  /** Id of the active controller; null if there is none or this user may not describe the quorum. */
  readonly controller: number | null;
  readonly hasController: boolean;
  /**
   * Rights that this user lacks for a complete report, such as "Describe on the cluster". Without
   * that one, `controller` and `quorum` are null and damage is not reported.
   */
  readonly missingRights: readonly string[];
  readonly brokers: readonly { id: number; host: string; port: number; leaders: number; replicas: number }[];
  /** State of the quorum; null if it has no leader or is hidden, and with ZooKeeper. */
  readonly quorum: {
    readonly leader: number;
    readonly epoch: number;
    readonly highWatermark: number;
    readonly voters: readonly { id: number; logEndOffset: number; lag: number }[];
  } | null;
  readonly topics: number;
  readonly partitions: number;
  readonly underReplicated: readonly string[];
  /**
   * Partitions that reject records with acks=all, because they have fewer in-sync replicas than
   * `min.insync.replicas`.
   */
  readonly underMinIsr: readonly string[];
  readonly offline: readonly string[];
  /** Numbers of partitions whose leader responds, and of the others that have a replica on a responding broker. */
  readonly readable: { readonly fromLeader: number; readonly fromReplica: number };
  readonly availability: Availability;
  /**
   * Registered brokers that are fenced or not running. `end` is the reason why the broker's process
   * exited; "" if unknown.
   */
  readonly missingBrokers: readonly { id: number; end: string; replicas: number }[];
  /**
   * Partitions that lost acknowledged records when a disk was wiped, as reported by the program
   * that wiped it.
   */
  readonly lost: readonly string[];
  /** Replicas that are damaged now. Always empty for Apache Kafka, which does not report damage. */
  readonly damaged: readonly DamagedReplica[];
  /** Repairs of each broker since it started; only brokers that have repaired something. */
  readonly repairs: readonly BrokerRepairs[];
  readonly setAside: readonly SetAsideReport[];
  /** The brokers that keep data for `holdfast undo`, with its size on their disks. */
  readonly kept: readonly { broker: number; bytes: number }[];
  /** Brokers that delete nothing by age, because their clock is ahead of the other brokers' clocks. */
  readonly wrongClocks: readonly number[];
  /** Directories that take no records from producers, because their disks are nearly full. */
  readonly fullDisks: readonly { broker: number; path: string }[];
  /** Whether nothing expires, because of `holdfast.retention.hold`. */
  readonly isRetentionHeld: boolean;
  /** Age of the last complete backup, in ms; null if the brokers report none. */
  readonly backupAgeMs: number | null;
  /** Value of `holdfast.ack.after`; `write` if the brokers differ or some run Apache Kafka, and null if none reports it. */
  readonly ackAfter: "write" | "fsync" | null;
  /** Settings that put data at risk, each with its remedy. They do not affect `healthy`. */
  readonly warnings: readonly string[];
  /** Everything that is wrong or worth knowing, the most important first. */
  readonly findings: readonly HealthFinding[];
  /** Brokers that run but get no new replicas. */
  readonly cordoned: readonly number[];
  /** Partitions that are moving between brokers. Their new replicas do not count as missing. */
  readonly moves: readonly PartitionMove[];
  /** Planned work that has not finished. */
  readonly progress: readonly Progress[];
  /** One-line summary of the cluster's health, including the cause of any problem. */
  readonly health: string;
  /** Whether no finding is a problem. */
  readonly healthy: boolean;
}

export interface HealthFinding {
  /** One of the causes in docs/guide/runbook.md, such as "broker-missing". */
  readonly cause: string;
  /** A problem affects clients or records now, a warning soon, and a notice is a state that was chosen. */
  readonly level: "problem" | "warning" | "notice";
  /** Id of the node at fault; null if there is no single one. */
  readonly node: number | null;
  readonly message: string;
}

export interface PartitionMove {
  readonly topic: string;
  readonly partition: number;
  /** Brokers that lose their replica, and brokers that get one. */
  readonly from: readonly number[];
  readonly to: readonly number[];
  /** Bytes that the new replicas still lack, estimated from the sizes of the logs. */
  readonly remainingBytes: number;
}

/** The remaining work of a drain, of all other moves between brokers, or of a broker's moves between its directories. */
export interface Progress {
  readonly kind: "drain" | "move" | "directory-move";
  /** The broker that is drained, or whose directories are meant; null for "move". */
  readonly broker: number | null;
  readonly partitions: number;
  readonly remainingBytes: number;
  /** A sentence such as "Draining broker 4: 2 partitions and 2.4 MB left." */
  readonly message: string;
}

export type { OffsetRange };

export interface DamagedReplica {
  readonly topic: string;
  readonly partition: number;
  readonly broker: number;
  /** Description of the damage, including its offsets. */
  readonly detail: string;
}

export interface BrokerRepairs {
  readonly broker: number;
  /** Number of damaged ranges that were fetched from another replica. */
  readonly ranges: number;
  /** Number of damaged logs that were fetched again from their leader. */
  readonly logs: number;
  readonly indexes: number;
  /** The latest 50 repairs, oldest first. */
  readonly recent: readonly RepairReport[];
}

export interface RepairReport {
  readonly topic: string;
  readonly partition: number;
  /** Time at which the repair finished, in ms since 1970. */
  readonly timeMs: number;
  /** First damaged offset and end offset (exclusive); −1 if only an index was damaged. */
  readonly from: number;
  readonly to: number;
  readonly damage: string;
  readonly remedy: string;
  /** Number of offsets whose records could not be recovered. */
  readonly lostOffsets: number;
}

/** Records that a broker removed from a log but did not delete. */
export interface SetAsideReport {
  readonly kind: CopyKind;
  readonly broker: number;
  /** Path of the folder on the broker's machine. */
  readonly path: string;
  readonly topic: string;
  readonly partition: number;
  /** First offset and end offset (exclusive); −1 if unknown. */
  readonly fromOffset: number;
  readonly toOffset: number;
  readonly bytes: number;
  /** Time at which the records were set aside, in ms since 1970. */
  readonly timeMs: number;
  readonly reason: string;
}

/** The contents of one replica, as its broker reports them. Unknown values are null. */
export interface ReplicaEvidence {
  readonly broker: number;
  /**
   * "offline" means that the replica's log directory has failed, and "unknown" that the broker
   * responds but does not report damage.
   */
  readonly state: "intact" | "unverified" | "holes" | "damaged" | "offline" | "unknown" | "no response";
  /** Whether the replica is in the ISR or ELR, and so should have all acknowledged records. */
  readonly isEligible: boolean;
  readonly start: number | null;
  readonly end: number | null;
  readonly lastEpoch: number | null;
  readonly highWatermark: number | null;
  /** Offsets at the end of the log that are missing or cannot be trusted; null if there are none. */
  readonly damage: (OffsetRange & { readonly detail: string }) | null;
  readonly holes: readonly ReplicaHole[];
  /** How an election sees the replica; absent if the partition has a leader, or the broker has not reported its log. */
  readonly candidacy?: {
    /** A "former" member of the ISR or ELR has had all committed records, but may have lost some since. */
    readonly role: "eligible" | "former" | "outsider";
    /** −1 if the log's last epoch has had no leader. */
    readonly lastEpoch: number;
    /** The end that a damaged log should have; −1 if the log is intact. */
    readonly lostEndOffset: number;
  };
  /** Present if the broker got the partition in a reassignment that the metadata has lost. */
  readonly isUnassigned?: true;
  /** The brokers that got this replica's log in such a reassignment; absent if there was none. */
  readonly movedTo?: readonly number[];
}

/** A bad or missing range inside a log. */
export interface ReplicaHole extends OffsetRange {
  readonly detail: string;
  /** Whether all other replicas have declined to fill the range. */
  readonly isIrreparable: boolean;
  /** Whether the range is a batch with one flipped bit, which its CRC can correct. */
  readonly isCorrectable?: boolean;
}

/** The offsets of a tiered partition that are in the remote store. The range is empty if there is a `problem`. */
export interface RemoteEvidence extends OffsetRange {
  readonly lastEpoch: number;
  /** Why the store could not be read; null if it was. */
  readonly problem: string | null;
}

/** The state of a partition that has no leader or has a damaged replica, and its remedy. */
export interface PartitionRecovery {
  readonly topic: string;
  readonly partition: number;
  readonly leader: number | null;
  readonly replicas: readonly ReplicaEvidence[];
  /** Absent unless the topic is tiered. */
  readonly remote?: RemoteEvidence;
  /**
   * "none": the brokers repair the partition themselves. "wait": a broker in `waitFor` may have the
   * records. "elect": broker `elects` becomes leader. "give-up": the leader gives up `unreadable`.
   */
  readonly action: "none" | "wait" | "elect" | "give-up";
  readonly waitFor: readonly number[];
  /** Broker that an unclean election would choose; null if none is needed or possible. */
  readonly elects: number | null;
  /** Offsets that are known to be lost with that election. Later offsets may be lost too. */
  readonly lostEnd: OffsetRange | null;
  /** Offsets inside the log that no responding replica can read. */
  readonly unreadable: readonly OffsetRange[];
  /** Description of the remedy and of what it loses. */
  readonly says: string;
}

export interface VoterState {
  readonly id: number;
  /**
   * "catching up" means that the voter has lost metadata and does not count until it has caught up.
   * "unknown" is a voter that the leader does not report on and that is not a responding broker.
   */
  readonly state: "leader" | "follower" | "no leader" | "catching up" | "no response" | "unknown";
  /** End offset and last epoch of the voter's metadata log; null if unknown. */
  readonly end: number | null;
  readonly lastEpoch: number | null;
}

export interface RecoveryReport {
  /** Whether the brokers report damage. Apache Kafka's do not. */
  readonly reportsDamage: boolean;
  readonly controller: number | null;
  readonly voters: readonly VoterState[];
  readonly partitions: readonly PartitionRecovery[];
  readonly setAside: readonly SetAsideReport[];
  /** Brokers with replicas that did not respond. */
  readonly silentBrokers: readonly number[];
  /** Brokers that may not change the remote store; absent if there are none. */
  readonly excludedFromStore?: readonly { readonly broker: number; readonly problem: string }[];
  /** Brokers whose last use of the remote store failed; absent if there are none. */
  readonly storeProblems?: readonly { readonly broker: number; readonly problem: string }[];
  /** Records that a partition lacks, in the folder `path` of a broker without a replica; absent if there are none. */
  readonly unassigned?: readonly (PartitionRange & { readonly broker: number; readonly path: string })[];
  /** Remote records of topics that the metadata lacks; absent if there are none. */
  readonly forgotten?: readonly (PartitionRange & { readonly topicId: string })[];
}

export interface PartitionRange extends OffsetRange {
  readonly topic: string;
  readonly partition: number;
}

/** A partition that lost records, because its only complete replica was on a wiped disk. */
export interface Loss {
  readonly topicId: string;
  readonly topic: string;
  readonly partition: number;
  readonly broker: number;
}

/** A broker's ApiVersions response. */
export interface BrokerVersions {
  /**
   * Supported and finalized levels of each feature. `levelName` and `maxName` name the release of
   * Apache Kafka that a level belongs to.
   */
  readonly features: readonly {
    readonly name: string;
    readonly level: number;
    readonly min: number;
    readonly max: number;
    readonly levelName: string | null;
    readonly maxName: string | null;
  }[];
  /**
   * Supported versions of each API. `name` is null if this release of Holdfast does not know the
   * API.
   */
  readonly apis: readonly {
    readonly key: number;
    readonly name: string | null;
    readonly min: number;
    readonly max: number;
  }[];
}

export interface TopicReport {
  readonly name: string;
  readonly topicId: string;
  readonly isInternal: boolean;
  readonly partitions: readonly PartitionReport[];
}

export interface PartitionReport {
  readonly partition: number;
  /** Id of the leader; null if there is none. */
  readonly leader: number | null;
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly offlineReplicas: readonly number[];
  /** Location of the records; null if the leader did not report it, and absent unless the topic is tiered. */
  readonly tiers?: PartitionTiers | null;
}

/** The offsets of a tiered partition up to its high watermark, by where they are stored. */
export interface PartitionTiers {
  readonly remoteOnly: OffsetRange;
  /** Offsets that are uploaded, and still on the leader's disk. */
  readonly both: OffsetRange;
  /** Offsets that are not uploaded yet. */
  readonly localOnly: OffsetRange;
}

export type ElectionKind = "preferred" | "unclean";

/** The effect of a leader election on one partition. */
export interface ElectionPlan {
  readonly topic: string;
  readonly partition: number;
  /** Current leader; null if there is none. */
  readonly leader: number | null;
  /** Id of the broker that would be elected; null if no broker can be elected. */
  readonly elects: number | null;
  /** Log end offset of the elected broker, for an unclean election; null if unknown. */
  readonly logEnd: number | null;
  /** Ids of the brokers that hold acknowledged records that the election would discard. */
  readonly givenUp: readonly number[];
  /** Description of the effect, including lost records. */
  readonly says: string;
}

/** One config, as a broker describes it. */
export interface ConfigEntry {
  readonly name: string;
  /** Value of the config; null if it is secret or not set. */
  readonly value: string | null;
  /** Protocol code of the value's source. */
  readonly source: number;
  readonly readOnly: boolean;
  readonly sensitive: boolean;
  /** Value that would apply without the override. */
  readonly fallback: string | null;
  readonly documentation: string;
}

/** A group's total lag across all partitions with a committed offset. */
export interface GroupLag {
  readonly group: string;
  /** Sum of the lags in partitions whose leaders respond. */
  readonly lag: number;
  readonly partitions: number;
  /** Number of partitions whose leaders do not respond. */
  readonly unknown: number;
  /** Reason why the group's lag is unknown; null if it is known. */
  readonly problem: string | null;
}

/** A group's progress in one partition. */
export interface PartitionReading {
  readonly topic: string;
  readonly partition: number;
  readonly committed: number;
  /** High watermark; −1 if no leader responds. */
  readonly end: number;
  readonly start: number;
  /**
   * Lag; −1 if no leader responds or the group has no committed offset. In the latter case,
   * `committed` is also −1.
   */
  readonly lag: number;
  /**
   * Ids of the members that own the partition. Only in a share group can there be more than one.
   */
  readonly owners: readonly string[];
  /**
   * Offset and timestamp (in ms) of the first uncommitted record; null if there is none or it was
   * not fetched in this round.
   */
  readonly next: { readonly offset: number; readonly timestamp: number } | null;
  /** Set if the lag consists of offsets without records, such as transaction markers, or of aborted records. */
  readonly hasNothingToRead?: true;
}

/** Statistics about a topic, for the console's topic list. */
export interface TopicFigures {
  readonly name: string;
  /** Sum of end offset minus start offset over all partitions; −1 if unknown. */
  readonly records: number;
  /** Total size of the leaders' logs, in bytes; −1 if unknown. */
  readonly bytes: number;
  /** Value of `cleanup.policy`; "" if unknown. */
  readonly cleanupPolicy: string;
  /** Whether the topic uses tiered storage, so that `bytes` counts only its local part. */
  readonly isTiered: boolean;
  /** Number of groups with committed offsets in the topic; null if unknown. */
  readonly groups: number | null;
}

/** A group with committed offsets in a topic. */
export interface TopicGroup {
  readonly group: string;
  readonly state: string;
  /** Sum of the lags in the topic's partitions; −1 if unknown. */
  readonly lag: number;
  /** Number of partitions with a committed offset. */
  readonly partitions: number;
}

/** The groups of a topic. */
export interface TopicGroups {
  readonly groups: readonly TopicGroup[];
  /** Groups whose coordinator did not return their offsets. They may consume the topic, too. */
  readonly unread: readonly { readonly group: string; readonly problem: string }[];
}

/** A partition whose replicas are being reassigned. */
export interface Reassignment {
  readonly topic: string;
  readonly partition: number;
  readonly replicas: readonly number[];
  readonly adding: readonly number[];
  readonly removing: readonly number[];
}

/**
 * The records to delete from a partition: offsets from `start` up to, but not including, `before`.
 */
export interface RecordDeletion {
  readonly topic: string;
  readonly partition: number;
  readonly start: number;
  readonly before: number;
}

export type { Explanation } from "./why/why-report.ts";

/** A transaction whose commit or abort has not completed. */
export interface TransactionReport {
  /**
   * Transactional id; null for a hanging transaction, which no coordinator knows and which stays
   * open until it is aborted.
   */
  readonly transactionalId: string | null;
  /** Kafka's name for the transaction state, or "Hanging". */
  readonly state: string;
  readonly coordinator: number | null;
  readonly producerId: number;
  readonly producerEpoch: number;
  /**
   * Time at which the transaction started, in ms since 1970. For a hanging transaction, this is the
   * time of its last write.
   */
  readonly since: number | null;
  /**
   * Time at which the coordinator will abort the transaction, in ms since 1970; null if the
   * transaction is already ending or is hanging.
   */
  readonly endsBy: number | null;
  readonly partitions: readonly {
    readonly topic: string;
    readonly partition: number;
    /**
     * Offset of the transaction's first record in the partition; null if there is none, or if the
     * partition already has the transaction's marker.
     */
    readonly startOffset: number | null;
    /**
     * Number of offsets that read_committed consumers do not receive because of this transaction;
     * null if it does not block them.
     */
    readonly waiting: number | null;
  }[];
}

export interface TransactionsReport {
  /** Time of the report on the brokers' clocks, in ms since 1970. */
  readonly now: number;
  /** Transactions that have not ended, oldest first. */
  readonly transactions: readonly TransactionReport[];
  /** Number of unfinished transactions that were omitted from `transactions`. */
  readonly more: number;
  /** Partitions whose leader did not report its producers, each with the reason. */
  readonly unreportedPartitions: readonly string[];
}

/**
 * A user, client id or IP address that a quota limits. `name` is null for the default quota, which
 * applies to all clients without their own quota.
 */
export interface QuotaClient {
  readonly type: "user" | "client-id" | "ip";
  readonly name: string | null;
}

/** The limits of a user, a client id, an IP address, or a combination of user and client id. */
export interface QuotaReport {
  readonly clients: readonly QuotaClient[];
  readonly limits: readonly { readonly name: string; readonly value: number }[];
}

/** A change to one quota limit; a null value removes the limit. */
export interface QuotaChange {
  readonly name: string;
  readonly value: number | null;
}

export interface QuotasReport {
  /** Whether the cluster's brokers enforce quotas and can change them. */
  readonly isSupported: boolean;
  readonly quotas: readonly QuotaReport[];
}

/** What a change of configs would remove from one topic. Its figures count offsets, so markers count as records. */
export interface RetentionLoss {
  readonly topic: string;
  /** The topic's effective configs by which it would keep less. */
  readonly configs: readonly { readonly config: string; readonly from: string; readonly to: string }[];
  readonly records: number;
  /** Number of records that are beyond the new limits. Each stays until its whole segment expires. */
  readonly expiringRecords: number;
  /** Number of these that the next retention check deletes; null if a leader does not report that. */
  readonly immediateRecords: number | null;
  /** Whether `expiringRecords` depends on the records' average size. */
  readonly isEstimate: boolean;
  /** Whether the numbers include offsets that may have no record, because not all records could be read. */
  readonly isUpperBound: boolean;
  /** Whether nothing expires at present, because of a hold or a missing majority. */
  readonly isPaused: boolean;
  /** Whether compaction may remove records that it keeps now. Their number depends on the keys. */
  readonly compacts: boolean;
}

export interface RetentionPreview {
  /** The topics that would keep less, even if they have nothing to lose yet. */
  readonly losses: readonly RetentionLoss[];
  /** Sentences about what could not be counted. */
  readonly unknown: readonly string[];
}
