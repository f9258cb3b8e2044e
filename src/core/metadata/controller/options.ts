import type { EventFeed } from "../../base/events.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import type { VersionRange } from "../image.ts";
import type { Retention } from "../shortening.ts";

/** The part of the metadata log that the controller uses. `RaftNode` implements it. */
export interface ControllerLog {
  /**
   * Appends records as one atomic batch with consecutive offsets. Returns the offset of the last
   * record, or null if this node is no longer the leader in `epoch`. Pass `encoded` if the records
   * have already been encoded.
   */
  propose(records: readonly MetadataRecord[], epoch: number, encoded?: readonly Uint8Array[]): number | null;
  /** End offset of the log (exclusive), including uncommitted records. */
  readonly logEndOffset: number;
}

export interface ControllerOptions {
  readonly nodeId: number;
  readonly clusterId: string;
  /** Feature levels that this release supports (see feature-levels.ts), for UpdateFeatures. */
  readonly supportedFeatures: ReadonlyMap<string, VersionRange>;
  /**
   * Returns the ids of the current voters. UpdateFeatures requires that all of them have
   * registered.
   */
  voterIds(): readonly number[];
  /** Returns the level of kraft.version, which is stored in the quorum's control records. */
  kraftVersion(): number;
  /**
   * Raises kraft.version immediately, ahead of any record that is proposed later. Returns why the
   * level cannot be raised, or null on success.
   */
  upgradeKraftVersion(level: number, validateOnly: boolean): string | null;
  /** Broker session timeout, in ms (`broker.session.timeout.ms`). */
  readonly sessionTimeoutMs: number;
  /** Time for which a broker must report that it is cut off from other brokers before it is fenced, in ms. */
  readonly isolationGraceMs: number;
  /** Default partition count for new topics (`num.partitions`). */
  readonly numPartitions: number;
  /** Number that decides the replicas of new partitions (`holdfast.placement`); −1 if they are drawn at random. */
  readonly placement: number;
  /**
   * Returns the default replication factor for new topics. The result can change, because it
   * depends on the number of brokers unless it is configured.
   */
  defaultReplicationFactor(): number;
  /**
   * Interval between checks for leader imbalance (`leader.imbalance.check.interval.seconds`), in
   * ms; 0 if `auto.leader.rebalance.enable` is false.
   */
  readonly leaderImbalanceCheckMs: number;
  /** Returns whether a majority of the voters has `unclean.leader.election.enable` in its files, as this node does. */
  confirmsUncleanElections(): boolean;
  /** Interval between unclean elections, in ms (`unclean.leader.election.interval.ms`). */
  readonly uncleanElectionIntervalMs: number;
  /**
   * Interval at which an idle controller writes a NoOpRecord (`metadata.max.idle.interval.ms`), in
   * ms; 0 if disabled.
   */
  readonly maxIdleIntervalMs: number;
  /**
   * Whether the file system ignores case, so that `orders-0` and `Orders-0` are the same directory.
   */
  readonly isDiskCaseInsensitive: boolean;
  /** Value of `remote.log.storage.system.enable`. */
  readonly hasTieredStorage: boolean;
  /** Returns the default retention in the brokers' config files, by broker id, as far as it is known. */
  retentionInFiles(): ReadonlyMap<number, Retention>;
  /**
   * Returns whether a broker is currently fetching the metadata log, and so can receive data from
   * this controller.
   */
  isFetching(brokerId: number): boolean;
  readonly configs: ControllerConfigs;
  readonly events: EventFeed;
  /** Returns why this node's heap has no room for the records of a client's request, or null. */
  admit?(records: readonly MetadataRecord[]): string | null;
  /** This node's `holdfast.undo.window.ms`, and the time for new notes, which is late if the clocks differ. */
  readonly undo?: { readonly windowMs: number; timeMs(): number };
}

export interface EffectiveConfig {
  readonly name: string;
  readonly value: string | null;
  readonly readOnly: boolean;
  /** Source of the value, as a DescribeConfigsResponse.ConfigSource id. */
  readonly source: number;
  readonly isSensitive: boolean;
}

/**
 * The rules for configs, implemented in `core/config`. `type` is a `ConfigResource` id. A broker
 * named "" represents the whole cluster.
 */
export interface ControllerConfigs {
  /**
   * Validates `overrides` as a resource's complete set of overrides. Returns the error, or null if
   * they are valid.
   */
  validate(
    type: number,
    name: string,
    overrides: ReadonlyMap<string, string>,
    previous?: ReadonlyMap<string, string>,
  ): ApiError | null;
  /** Returns whether the config is a list and therefore supports APPEND and SUBTRACT. */
  isList(type: number, key: string): boolean;
  /**
   * Returns a config's default value. APPEND and SUBTRACT start from this value if there is no
   * override.
   */
  defaultValue(type: number, key: string): string | null;
  /**
   * Returns the value of a topic config when neither the topic nor the cluster overrides it: the
   * value in this node's config file, or the default.
   */
  staticTopicValue(key: string): string;
  /** Returns the configs of a topic with these overrides, for the CreateTopics response. */
  effectiveTopicConfigs(
    overrides: ReadonlyMap<string, string>,
    clusterOverrides: ReadonlyMap<string, string>,
    nodeOverrides: ReadonlyMap<string, string>,
  ): readonly EffectiveConfig[];
}

/**
 * An error that is returned to the client. If `message` is null, the response contains only the
 * error code, and the client uses its own message for that code.
 */
export interface ApiError {
  readonly code: ErrorCode;
  readonly message: string | null;
}

export const NO_ERROR: ApiError = { code: ErrorCode.NONE, message: null };

export function isError<T extends object>(value: T | ApiError): value is ApiError {
  return "code" in value;
}

/**
 * The result of a request handler: records to append as one atomic batch, and the response to send
 * once they are committed.
 */
export interface ControllerDecision {
  readonly records: readonly MetadataRecord[];
  readonly response: unknown;
}
