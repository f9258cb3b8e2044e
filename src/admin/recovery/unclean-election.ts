import { offsetsText } from "../../core/base/offset-ranges.ts";
import {
  electionVerdict,
  type LogReport,
  type ReplicaFacts,
  supersedes,
  uncleanLeader,
} from "../../core/metadata/election-verdict.ts";
import type { OffsetRange, RemoteEvidence, ReplicaEvidence } from "../reports.ts";
import { isAvailable, trustedEnd } from "./replica-evidence.ts";

/** The effect of an unclean election on one partition. */
export interface UncleanElection {
  /** Replica that the controller would elect; null if no replica is available. */
  readonly elects: ReplicaEvidence | null;
  /** Whether that replica is known to have all acknowledged records. */
  readonly isComplete: boolean;
  /** Brokers that have, or may have, acknowledged records that the election would discard. */
  readonly givenUp: readonly number[];
  /** Offsets that some replica is known to have had, and that the elected replica lacks. */
  readonly lostEnd: OffsetRange | null;
  readonly says: string;
}

export function uncleanElection(replicas: readonly ReplicaEvidence[], remote?: RemoteEvidence): UncleanElection {
  const elects = choose(replicas);
  const none = { elects, isComplete: false, givenUp: [], lostEnd: null };
  if (elects === null) return { ...none, says: unavailabilityText(replicas) };
  const isBehindStore = remote !== undefined && isAhead(remote, elects);
  const end = isBehindStore ? remote.to : trustedEnd(elects);
  const knownEnd = Math.max(
    ...replicas.flatMap(({ highWatermark, damage }) => [highWatermark ?? -1, damage?.to ?? -1]),
  );
  const lostEnd = end >= 0 && knownEnd > end ? { from: end, to: knownEnd } : null;
  const leads = `Broker ${elects.broker} becomes leader`;
  if (isBehindStore) {
    const known = lostEnd === null ? "" : ` That is at least ${offsetsText([lostEnd])}.`;
    const says = `${leads}, and continues after ${offsetsText([remote])} in the remote store. Later records were not uploaded, and are lost permanently.${known}`;
    return { ...none, givenUp: othersEligible(replicas, elects), lostEnd, says };
  }
  if (lostEnd === null && isProven(replicas, elects)) {
    const has =
      elects.holes.length === 0 ? "It has all acknowledged records" : "Its log reaches the last acknowledged record";
    return { ...none, isComplete: true, says: `${leads}. ${has}.` };
  }
  if (lostEnd === null && replicas.every(({ lastEpoch }) => lastEpoch !== null)) {
    const rivals = rivalsOf(replicas, elects);
    const risk =
      rivals.length === 0
        ? "No other replica has more, but nothing proves that it has all acknowledged records."
        : `It may lack records of ${brokersText(rivals)}. Those are lost to clients, even if they were acknowledged.`;
    return { ...none, givenUp: rivals, says: `${leads}; its log ends at ${end}. ${risk}` };
  }
  const givenUp = othersEligible(replicas, elects);
  const records = end < 0 ? ". Records" : `; its log ends at ${end}. Later records`;
  const which =
    givenUp.length === 0
      ? "that it lacks"
      : `that only ${brokersText(givenUp)} ${givenUp.length === 1 ? "has" : "have"}`;
  const known = lostEnd === null ? "" : ` That is at least ${offsetsText([lostEnd])}.`;
  const says = `${leads}${records} ${which} are lost permanently, including acknowledged ones.${known}`;
  return { ...none, givenUp, lostEnd, says: `${says}${lostEnd === null ? "" : absentDisksText(replicas)}` };
}

function unavailabilityText(replicas: readonly ReplicaEvidence[]): string {
  const offline = replicas.filter(({ state }) => state === "offline").map(({ broker }) => broker);
  if (offline.length > 0)
    return `No replica is available. The log directory has failed on ${brokersText(offline)}: repair or mount it, and restart.`;
  return `None of the brokers with a replica (${replicas.map(({ broker }) => broker).join(", ")}) is running. Start one first.`;
}

/** Returns advice on the replicas that lack their whole log, which may still exist; "" if there are none. */
function absentDisksText(replicas: readonly ReplicaEvidence[]): string {
  const empty = replicas.filter(({ end, damage }) => end === 0 && damage !== null).map(({ broker }) => broker);
  return empty.length === 0 ? "" : ` If a disk is only unmounted, mount it and restart ${brokersText(empty)} instead.`;
}

function isAhead({ from, to, lastEpoch }: RemoteEvidence, replica: ReplicaEvidence): boolean {
  if (from >= to || to <= (replica.start ?? 0)) return false;
  return (lastEpoch - (replica.lastEpoch ?? -1) || to - (replica.end ?? 0)) > 0;
}

function othersEligible(replicas: readonly ReplicaEvidence[], elects: ReplicaEvidence): number[] {
  return replicas
    .filter((each) => each.isEligible && each.damage === null && each !== elects)
    .map(({ broker }) => broker)
    .sort((a, b) => a - b);
}

/**
 * Returns the replica that the controller would elect. Holdfast elects the most complete one, and
 * Apache Kafka the first in the assignment.
 */
function choose(replicas: readonly ReplicaEvidence[]): ReplicaEvidence | null {
  const leader = uncleanLeader(replicas.map(factsOf));
  return replicas.find(({ broker }) => broker === leader) ?? replicas.find(isAvailable) ?? null;
}

/** Returns whether an election that accepts no loss would choose the same replica, and vouch for its log. */
function isProven(replicas: readonly ReplicaEvidence[], elects: ReplicaEvidence): boolean {
  if (elects.isEligible && (elects.state === "intact" || elects.state === "unknown")) return true;
  const verdict = electionVerdict(replicas.map(factsOf), false);
  return verdict?.leader === elects.broker && verdict.isProven;
}

/** Returns the brokers whose logs may have committed records that the elected one lacks. */
function rivalsOf(replicas: readonly ReplicaEvidence[], elects: ReplicaEvidence): number[] {
  const own = reportOf(elects);
  return replicas
    .filter((each) => {
      const log = reportOf(each);
      return own !== null && log !== null && log.endOffset > (each.start ?? 0) && !supersedes(own, log);
    })
    .map(({ broker }) => broker)
    .sort((a, b) => a - b);
}

function factsOf(replica: ReplicaEvidence): ReplicaFacts {
  const { broker: brokerId, isEligible, candidacy } = replica;
  const log = reportOf(replica);
  // Only its own broker says whether a replica is a former holder.
  if (log === null) return { brokerId, role: isEligible ? "eligible" : "former", log: "silent" };
  return { brokerId, role: candidacy?.role ?? "outsider", log };
}

function reportOf({ lastEpoch, end, highWatermark, damage, candidacy }: ReplicaEvidence): LogReport | null {
  if (lastEpoch === null) return null;
  return {
    lastEpoch: candidacy?.lastEpoch ?? lastEpoch,
    endOffset: end ?? 0,
    highWatermark: highWatermark ?? 0,
    lostEndOffset: candidacy?.lostEndOffset ?? damage?.to ?? -1,
  };
}

/** Formats broker ids, as in "broker 1" or "brokers 1, 2". */
export function brokersText(ids: readonly number[]): string {
  return `${ids.length === 1 ? "broker" : "brokers"} ${ids.join(", ")}`;
}
