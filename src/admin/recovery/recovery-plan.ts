import { countOffsets, offsetsText, subtractRanges } from "../../core/base/offset-ranges.ts";
import type { OffsetRange, PartitionRecovery, ReplicaEvidence } from "../reports.ts";
import { isAvailable, type PartitionEvidence, unreadableRanges } from "./replica-evidence.ts";
import { brokersText, uncleanElection } from "./unclean-election.ts";

const NOTHING = { waitFor: [], elects: null, lostEnd: null, unreadable: [] } as const;

/**
 * Chooses the remedy for a partition. The plan loses nothing that an unavailable replica may have,
 * unless the replica's broker is in `without`, and nothing that the remote store may have. `isUntiered`
 * means that the metadata has forgotten that the partition has remote records.
 */
export function planRecovery(
  evidence: PartitionEvidence,
  without: readonly number[],
  isUntiered = false,
): PartitionRecovery {
  const plan = planFromReplicas(evidence, without, isUntiered);
  const { remote } = evidence;
  if (remote === undefined || (plan.action !== "elect" && plan.action !== "give-up")) return plan;
  const otherwise = `If that is impossible, use --without-store: ${plan.says}`;
  if (remote.problem !== null) {
    const says = `The remote store may have more records, but cannot be read: ${remote.problem}. Bring it back. ${otherwise}`;
    return { ...plan, action: "wait", says };
  }
  const stored = subtractRanges(plan.unreadable, subtractRanges(plan.unreadable, [remote]));
  if (stored.length === 0) return plan;
  const has = `The remote store has ${offsetsText(stored)}, which can be read again once the damaged segment has left the disk.`;
  if (plan.action === "elect") return { ...plan, says: `${plan.says} ${has}` };
  return { ...plan, action: "wait", says: `${has} Wait for the leader to remove it. ${otherwise}` };
}

function planFromReplicas(
  evidence: PartitionEvidence,
  without: readonly number[],
  isUntiered: boolean,
): PartitionRecovery {
  const { replicas } = evidence;
  const awaited = replicas.filter((each) => !isAvailable(each) && !without.includes(each.broker));
  const leader = replicas.find(({ broker }) => broker === evidence.leader);
  if (leader === undefined) return planElection(evidence, awaited);
  const unreadable = unreadableRanges(leader, replicas);
  if (unreadable.length === 0) {
    const says = repairText(evidence, isUntiered);
    if (isAvailable(leader)) return { ...evidence, ...NOTHING, action: "none", says };
    const waitFor = [leader.broker];
    return {
      ...evidence,
      ...NOTHING,
      action: "wait",
      waitFor,
      says: `The leader, broker ${leader.broker}, is not available.`,
    };
  }
  const problem = `No ${awaited.length > 0 ? "available " : ""}replica can read ${offsetsText(unreadable)}.`;
  const plan = { ...evidence, ...NOTHING, unreadable };
  if (awaited.length === 0) return { ...plan, action: "give-up", says: `${problem} ${givingUp(unreadable, leader)}` };
  const waitFor = awaited.map(({ broker }) => broker);
  const says = `${problem} Bring back ${brokersText(waitFor)}, which may have an intact copy. ${alternative(waitFor)} ${givingUp(unreadable, leader)}`;
  return { ...plan, action: "wait", waitFor, says };
}

function repairText({ remote, replicas, leader }: PartitionEvidence, isUntiered: boolean): string {
  if (isUntiered) return "The damaged replicas cannot catch up until the topic has remote.storage.enable=true again.";
  if (remote?.problem != null)
    return `The damaged replicas may not catch up while the remote store cannot be read: ${remote.problem}.`;
  const repair = "The damaged replicas are being repaired from the others.";
  const own = replicas.find(({ broker }) => broker === leader);
  const knownEnd = Math.max(...replicas.map(({ highWatermark }) => highWatermark ?? -1));
  const isWhole = own !== undefined && own.damage === null && own.end !== null && own.end >= knownEnd;
  return isWhole
    ? `${repair} The repair loses nothing, and nothing needs doing.`
    : `${repair} The leader is not known to have all acknowledged records, so run this command again afterwards.`;
}

function planElection(evidence: PartitionEvidence, awaited: readonly ReplicaEvidence[]): PartitionRecovery {
  const { replicas } = evidence;
  const { elects, isComplete, lostEnd, says } = uncleanElection(replicas, evidence.remote);
  const effect = elects?.isUnassigned
    ? `${says} It is added to the replicas, because the metadata has lost that.`
    : says;
  if (elects === null)
    return { ...evidence, ...NOTHING, action: "wait", waitFor: replicas.map(({ broker }) => broker), says: effect };
  const unreadable = unreadableRanges(elects, replicas);
  const holes =
    unreadable.length === 0 ? "" : ` It cannot read ${offsetsText(unreadable)}. ${givingUp(unreadable, elects)}`;
  const plan = { ...evidence, ...NOTHING, elects: elects.broker, lostEnd, unreadable };
  if (awaited.length === 0 || (isComplete && unreadable.length === 0 && elects.state !== "unverified"))
    return { ...plan, action: "elect", says: `${effect}${holes}` };
  const waitFor = awaited.map(({ broker }) => broker);
  const complete = awaited.filter(({ isEligible }) => isEligible).map(({ broker }) => broker);
  const advice =
    complete.length === 0
      ? `Bring back ${brokersText(waitFor)}, which may have more records.`
      : `Waiting loses nothing: bring back broker ${complete.join(" or ")}, which had all acknowledged records.`;
  return { ...plan, action: "wait", waitFor, says: `${advice} ${alternative(waitFor)} ${effect}${holes}` };
}

function alternative(waitFor: readonly number[]): string {
  return `If that is impossible, use ${waitFor.map((id) => `--without ${id}`).join(" ")}:`;
}

function givingUp(unreadable: readonly OffsetRange[], leader: ReplicaEvidence): string {
  const { corrected, lost } = splitUnreadable(unreadable, leader);
  const count = countOffsets(lost);
  const loss = count === 1 ? "loses 1 record" : `loses up to ${count} records`;
  if (corrected.length === 0) return `Giving ${count === 1 ? "it" : "them"} up ${loss}.`;
  const correction = `The CRC points to one flipped bit per batch in ${offsetsText(corrected)}, which can be corrected.`;
  return count === 0 ? correction : `${correction} Giving up the rest ${loss}.`;
}

/** Divides the unreadable ranges into those that the leader can correct and those that are lost. */
export function splitUnreadable(
  unreadable: readonly OffsetRange[],
  leader: ReplicaEvidence | undefined,
): { corrected: OffsetRange[]; lost: OffsetRange[] } {
  const lost = subtractRanges(unreadable, leader?.holes.filter(({ isCorrectable }) => isCorrectable) ?? []);
  return { corrected: subtractRanges(unreadable, lost), lost };
}
