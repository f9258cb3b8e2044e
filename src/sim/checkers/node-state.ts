import type { MetadataImage } from "../../core/metadata/image.ts";
import type { SimNode } from "../sim-node.ts";
import type { DamageChecker } from "./damage-checker.ts";
import type { PartitionChecker } from "./partition-checker.ts";
import type { BrokerProbe, LogProbe, PartitionProbe } from "./probes.ts";

/** The last observed state of one replica on one node. */
export interface TrackedReplica {
  readonly partition: PartitionProbe;
  readonly checker: PartitionChecker;
  log: LogProbe | null;
  wasLeader: boolean;
  leaderEpoch: number;
  highWatermark: number;
}

export interface NodeState {
  readonly node: SimNode;
  probe: BrokerProbe | null;
  image: MetadataImage | null;
  partitions: readonly PartitionProbe[];
  tracked: TrackedReplica[];
  /**
   * Logs that the current process has loaded and that have already been compared with the checker's
   * copies.
   */
  readonly known: WeakMap<object, PartitionChecker>;
  /** Broker epoch of the node when it last stopped or was damaged; −1 if it never was. */
  epochAtStop: number;
  lostPower: boolean;
  /** Whether the node was last seen with a new disk, polling, or without the metadata that its poll has shown. */
  hasYetToJoin: boolean;
  readonly damage: DamageChecker;
}
