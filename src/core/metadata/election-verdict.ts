// Who leads a partition whose eligible replicas are all absent or unverified (docs/development/elections.md). A holder
// is a replica that has had every committed record. Only one disk may be bad, so one of any two holders still has them
// all.
import type { PartitionImage } from "./image.ts";
import { isEligible } from "./partition.ts";

/** What a replica has reported about its log. */
export interface LogReport {
  readonly lastEpoch: number;
  readonly endOffset: number;
  readonly highWatermark: number;
  /** The end that a damaged log should have; −1 if the log is intact. */
  readonly lostEndOffset: number;
}

export interface ReplicaFacts {
  readonly brokerId: number;
  /** An "eligible" holder is in the ISR or ELR. A "former" one has left them, because it may have lost records. */
  readonly role: "eligible" | "former" | "outsider";
  /**
   * The report, or why there is none: the broker is about to send it ("starting"), is down ("silent"), or has nothing
   * to add ("excused"), because it has reported its replica as lost, or runs Apache Kafka.
   */
  readonly log: LogReport | "starting" | "silent" | "excused";
}

export interface ElectionVerdict {
  readonly leader: number;
  /** Whether the leader has every committed record, unless two disks are bad. Otherwise it has what is left. */
  readonly isProven: boolean;
}

type Candidate = LogReport & Omit<ReplicaFacts, "log">;

/** The replicas by what is known of them. The first three lists have only intact logs. */
interface Poll {
  readonly eligible: readonly Candidate[];
  /** The eligible holders come first, so that they win a tie. */
  readonly holders: readonly Candidate[];
  readonly outsiders: readonly Candidate[];
  readonly reported: readonly Candidate[];
  readonly silent: readonly ReplicaFacts[];
  readonly listedHolders: number;
  readonly all: readonly ReplicaFacts[];
}

const WINNERS = {
  nobody: () => null,
  "best eligible": ({ eligible }) => mostComplete(eligible),
  "best holder": ({ holders }) => mostComplete(holders),
  "longest continuation": longestContinuation,
  "best of all": ({ reported }) => mostComplete(reported),
} satisfies Record<string, (poll: Poll) => Candidate | null>;

/** Winners with their conditions. The first one that applies counts. */
const CASES: readonly (readonly [keyof typeof WINNERS, (poll: Poll) => boolean])[] = [
  ["best eligible", ({ eligible }) => eligible.length > 1],
  ["best holder", ({ eligible, holders }) => eligible.length > 0 && holders.length > 1],
  ["nobody", ({ silent, all }) => silent.some(isHolder) || all.some(({ log }) => log === "starting")],
  // All holders have been heard.
  ["longest continuation", ({ eligible }) => eligible.length > 0],
  ["longest continuation", ({ holders, silent }) => holders.length > 1 && silent.length < 2],
  ["nobody", ({ silent }) => silent.length > 0],
  // All replicas have been heard. If a second holder is damaged, the first has a good disk.
  ["longest continuation", (poll) => poll.holders.length > 0 && (poll.listedHolders > 1 || !hasLaterRival(poll))],
  // Apache Kafka and earlier releases forget all holders when `min.insync.replicas` is set.
  ["best of all", ({ outsiders, all }) => outsiders.length === all.length],
  ["best of all", ({ reported, all }) => reported.filter(wasNeverWritten).length === all.length],
];

/**
 * Returns the replica to elect, or null if the partition must wait. `isClusterCopy` says that the whole cluster has
 * started from a copy, so that the logs are no older than the metadata.
 */
export function electionVerdict(replicas: readonly ReplicaFacts[], isClusterCopy: boolean): ElectionVerdict | null {
  const poll = pollOf(replicas);
  const winner = WINNERS[CASES.find(([, applies]) => applies(poll))?.[0] ?? "nobody"](poll);
  if (winner === null) return null;
  const { eligible, reported } = poll;
  const isVouchedFor = eligible.length > 0 || (isClusterCopy && reported.every(isIntact));
  const showsLoss = reported.some((each) => Math.max(each.lostEndOffset, each.highWatermark) > winner.endOffset);
  return { leader: winner.brokerId, isProven: isVouchedFor && !showsLoss };
}

/**
 * Returns the replica to elect if a loss is accepted, even a damaged one; null if none has reported. An intact holder
 * gives way only to a log that continues its own, or that is known to have more committed records.
 */
export function uncleanLeader(replicas: readonly ReplicaFacts[]): number | null {
  const { holders, reported } = pollOf(replicas);
  if (holders.length === 0) return reported.length === 0 ? null : mostComplete(reported).brokerId;
  const best = mostComplete(holders);
  const rivals = reported.filter((each) => mayReplace(each, best) || each.highWatermark > best.endOffset);
  return mostComplete([best, ...rivals]).brokerId;
}

/** Returns whether a log has every record of another one that can have been committed. */
export function supersedes(log: LogReport, other: LogReport): boolean {
  return log.endOffset >= other.endOffset && mayReplace(log, other);
}

export function roleOf(partition: PartitionImage, brokerId: number): ReplicaFacts["role"] {
  if (isEligible(partition, brokerId)) return "eligible";
  return partition.lastKnownElr.includes(brokerId) ? "former" : "outsider";
}

/**
 * Returns the epoch by which a log ranks while its partition has no leader. No CRC covers a batch's epoch, and only
 * damage can put the current one, or a later one, in a log.
 */
export function rankedEpoch(lastEpoch: number, leaderEpoch: number): number {
  return lastEpoch >= leaderEpoch ? -1 : lastEpoch;
}

/** Returns the best of one or more logs. The first one wins a tie. */
export function mostComplete<Log extends LogReport>(logs: readonly Log[]): Log {
  // A leader may commit records of an earlier epoch, so the latest epoch alone proves nothing.
  const committed = Math.max(...logs.map(({ highWatermark }) => highWatermark));
  return logs
    .filter(({ endOffset }) => endOffset >= committed)
    .sort((a, b) => b.lastEpoch - a.lastEpoch || b.endOffset - a.endOffset || a.lostEndOffset - b.lostEndOffset)[0];
}

function pollOf(all: readonly ReplicaFacts[]): Poll {
  const reported = all.flatMap(({ log, ...replica }) => (typeof log === "string" ? [] : [{ ...log, ...replica }]));
  const intact = (role: ReplicaFacts["role"]): Candidate[] =>
    reported.filter((each) => each.role === role && isIntact(each));
  return {
    eligible: intact("eligible"),
    holders: [...intact("eligible"), ...intact("former")],
    outsiders: intact("outsider"),
    reported,
    silent: all.filter(({ log }) => log === "silent"),
    listedHolders: all.filter(isHolder).length,
    all,
  };
}

/** Returns the best holder, or an outsider that has its records and more, because the holder may have lost its end. */
function longestContinuation({ holders, outsiders }: Poll): Candidate {
  const best = mostComplete(holders);
  return mostComplete([best, ...outsiders.filter((each) => mayReplace(each, best))]);
}

/** A later epoch alone is not enough, because its leader may have been replaced before it committed anything. */
function mayReplace(outsider: LogReport, holder: LogReport): boolean {
  if (outsider.lastEpoch === holder.lastEpoch) return true;
  return outsider.lastEpoch > holder.lastEpoch && outsider.highWatermark >= holder.endOffset;
}

/** Returns whether an outsider has records that are either uncommitted, or newer than the holder's disk. */
function hasLaterRival(poll: Poll): boolean {
  const { lastEpoch } = longestContinuation(poll);
  return poll.outsiders.some((each) => each.lastEpoch > lastEpoch);
}

function isHolder({ role }: ReplicaFacts): boolean {
  return role !== "outsider";
}

function isIntact({ lostEndOffset }: LogReport): boolean {
  return lostEndOffset < 0;
}

function wasNeverWritten({ endOffset, lostEndOffset }: LogReport): boolean {
  return endOffset === 0 && lostEndOffset <= 0;
}
