import { counted } from "../../base/text.ts";
import { nameOf, type TopicPartition } from "../../base/topic-partition.ts";
import { abbreviate, type Cause, type Finding, finding } from "./findings.ts";
import { leaderWait } from "./waits.ts";

/** Time for which a voter may lack the end of the metadata log, in ms. It normally fetches four times a second. */
const MAX_VOTER_LAG_MS = 5000;

export interface PartitionFacts extends TopicPartition {
  /** Id of the leader; null if there is none. */
  readonly leader: number | null;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  /** Replicas that a move is adding. They are not expected to be in sync yet. */
  readonly adding: readonly number[];
}

/** What the active controller has in its metadata, and what a client can ask any Kafka cluster. */
export interface ClusterFacts {
  /** Ids of the brokers that are in the cluster. */
  readonly present: ReadonlySet<number>;
  /** Brokers that are fenced or not running, each with the reason why its process exited ("" if unknown). */
  readonly absent: ReadonlyMap<number, string>;
  /** Ids of the nodes that exit at every start. */
  readonly unstartable?: readonly number[];
  /** Whether there is no controller. No leader can be elected then, whatever loss an operator accepts. */
  readonly isFrozen?: boolean;
  readonly partitions: Iterable<PartitionFacts>;
  /** Result of `laggingVoters`. */
  readonly laggingVoters: readonly number[];
  minInsyncReplicas(topic: string): number;
}

export interface ClusterAssessment {
  readonly offline: readonly string[];
  readonly underMinIsr: readonly string[];
  readonly underReplicated: readonly string[];
  /** Ids of the absent brokers, and of those that have replicas but are unknown. */
  readonly missing: readonly number[];
  readonly findings: readonly Finding[];
}

/** Judges the brokers, voters and partitions. The active controller and `status` both call this function. */
export function assessCluster(facts: ClusterFacts): ClusterAssessment {
  const offline: string[] = [];
  const underMinIsr: string[] = [];
  const underReplicated: string[] = [];
  const missing = new Set(facts.absent.keys());
  const behind = new Set<number>();
  const awaited = new Set<number>();
  let count = 0;
  for (const each of facts.partitions) {
    const { leader, replicas, isr, adding } = each;
    count++;
    for (const id of replicas) {
      if (!facts.present.has(id) && leader === null) awaited.add(id);
      if (!facts.present.has(id)) missing.add(id);
      else if (leader !== null && !isr.includes(id) && !adding.includes(id)) behind.add(id);
    }
    if (leader === null) offline.push(nameOf(each));
    else if (isr.length < replicas.length) {
      if (lacksReplica(each)) underReplicated.push(nameOf(each));
      if (isr.length < facts.minInsyncReplicas(each.topic)) underMinIsr.push(nameOf(each));
    }
  }
  const ofPartitions = (
    cause: Cause,
    names: readonly string[],
    verbs: string[],
    rest: string,
    advice = "",
  ): Finding[] => {
    const subject = `${names.length} of ${counted(count, "partition")} ${verbs[names.length === 1 ? 0 : 1]}`;
    return names.length === 0 ? [] : [finding(cause, null, `${subject} ${rest}: ${abbreviate(names)}.${advice}`)];
  };
  const ofMissing = (id: number): Finding => {
    const end = facts.absent.get(id);
    return finding("broker-missing", id, `Broker ${id} is not in the cluster${end ? ` (${end})` : ""}.`);
  };
  const tooFew = "acks=all, because fewer replicas are in sync than min.insync.replicas";
  const findings = [
    ...ofPartitions(
      "no-leader",
      offline,
      ["has", "have"],
      "no leader",
      facts.isFrozen ? "" : ` ${leaderWait(sorted(awaited), facts.unstartable ?? [])}`,
    ),
    ...ofPartitions("under-min-isr", underMinIsr, ["rejects", "reject"], tooFew),
    ...ofPartitions("under-replicated", underReplicated, ["is", "are"], "under-replicated"),
    ...sorted(missing).map(ofMissing),
    ...sorted(behind).map((id) => finding("broker-behind", id, `Broker ${id} has not caught up yet.`)),
    ...facts.laggingVoters
      .filter((id) => !missing.has(id))
      .map((id) => finding("controller-missing", id, `Controller ${id} is down or behind the metadata log.`)),
  ];
  return { offline, underMinIsr, underReplicated, missing: sorted(missing), findings };
}

/** Returns whether a partition has fewer in-sync replicas than it had replicas before any move. */
export function lacksReplica({ replicas, isr, adding }: Pick<PartitionFacts, "replicas" | "isr" | "adding">): boolean {
  return isr.length < replicas.length - adding.length;
}

/** Returns the voters that have not had the whole metadata log lately. The times are those of the leader's clock. */
export function laggingVoters(
  voters: Iterable<{ readonly id: number; readonly lastCaughtUpTimestamp: number }>,
  nowMs: number,
): number[] {
  return [...voters].filter((each) => nowMs - each.lastCaughtUpTimestamp > MAX_VOTER_LAG_MS).map(({ id }) => id);
}

function sorted(ids: ReadonlySet<number>): number[] {
  return [...ids].sort((a, b) => a - b);
}
