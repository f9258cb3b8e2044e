/** What a broker knows about a replica when the metadata first assigns it in this run. */
export interface ReplicaFacts {
  /** The log of that topic id on this broker's disks. */
  readonly log: "intact" | "damaged" | "failed" | "absent";
  /**
   * The directory in which the metadata has the replica: one that this broker has, or any ("here"); a failed one; one
   * that the broker lacks ("gone") or that may be an unreadable one ("unknown"); or none, after a reported loss.
   */
  readonly directory: "here" | "offline" | "gone" | "unknown" | "lost";
  readonly isStarting: boolean;
  readonly isOnlyReplica: boolean;
  /** Whether retention is held, because the metadata may be outdated. */
  readonly isHeld: boolean;
  /** Whether the log's directory has an inventory. Without a log, whether any directory has. */
  readonly isDiskUsed: boolean;
  /** Whether an earlier run has recorded that the log had records. */
  readonly wasWritten: boolean;
  /** Whether the log left for other brokers, in a reassignment that the metadata has forgotten. */
  readonly wasMoved: boolean;
  /** Whether a reassignment is adding the replica, and the metadata does not count on it for any record. */
  readonly isJoining: boolean;
}

export type ReplicaStanding =
  "offline" | "loaded" | "outdated" | "catching-up" | "unmounted" | "missing" | "abandoned" | "new";

/** Standings with their conditions. The first one that applies counts. */
type Cases = readonly (readonly [ReplicaStanding, (facts: ReplicaFacts) => boolean])[];

const WITH_LOG: Cases = [
  ["offline", ({ log }) => log === "failed"],
  ["loaded", ({ log }) => log === "damaged"],
  ["catching-up", ({ directory }) => directory === "lost"],
  ["loaded", ({ isStarting, isOnlyReplica, isHeld }) => !isStarting || isOnlyReplica || isHeld],
  // A disk that was replaced has come back.
  ["outdated", ({ directory, isDiskUsed }) => directory === "gone" && isDiskUsed],
];

const WITHOUT_LOG: Cases = [
  // An empty log in another directory would look complete.
  ["offline", ({ directory }) => directory === "offline" || directory === "unknown"],
  // One of several disks may only be unmounted.
  ["unmounted", (each) => each.directory === "gone" && each.isOnlyReplica && each.isDiskUsed && each.isStarting],
  // The inventory may still list the log that the broker had before the replica was moved away.
  ["new", ({ isJoining, isHeld, directory }) => isJoining && !isHeld && directory === "here"],
  ["missing", ({ wasWritten, wasMoved }) => wasWritten || wasMoved],
  // A new disk has no claim to what the old one had. Without other replicas, nothing can be saved.
  ["abandoned", ({ directory, isOnlyReplica }) => directory === "gone" && isOnlyReplica],
  ["missing", ({ directory }) => directory === "gone"],
  ["catching-up", ({ directory }) => directory === "lost"],
];

export function replicaStanding(facts: ReplicaFacts): ReplicaStanding {
  const [cases, otherwise]: [Cases, ReplicaStanding] =
    facts.log === "absent" ? [WITHOUT_LOG, "new"] : [WITH_LOG, "loaded"];
  return cases.find(([, applies]) => applies(facts))?.[0] ?? otherwise;
}

/** What a standing means. With either field, the replica cannot lead until it has caught up. */
interface StandingRule {
  /** Why the log may lack its latest records. */
  readonly outdated?: string;
  /** The end that the lost log must be presumed to have had. If it is above 0, an only replica waits for an operator. */
  readonly minMissingEnd?: number;
}

export const STANDING_RULES: Readonly<Record<Exclude<ReplicaStanding, "offline">, StandingRule>> = {
  loaded: {},
  new: {},
  abandoned: {},
  outdated: { outdated: "the replica has since been on another disk of this broker, so this log may be outdated" },
  "catching-up": { outdated: "the log was damaged before this broker restarted, and has not caught up since" },
  missing: { minMissingEnd: 0 },
  unmounted: { minMissingEnd: 1 },
};
