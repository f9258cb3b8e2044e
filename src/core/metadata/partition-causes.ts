import type { MetadataDelta } from "./delta.ts";
import { type MetadataImage, NO_LEADER, type PartitionImage } from "./image.ts";
import { directoryOf, isUncleanElection } from "./partition.ts";

/** The reasons why a partition's leader, ISR and ELR changed, as short phrases. */
export interface PartitionCauses {
  readonly leader: string;
  readonly isr: string;
  readonly elr: string;
}

/**
 * Derives the causes of a partition change from committed records: which brokers were fenced, shut
 * down or returned in the same batch, and what else changed in the partition. Because only
 * committed records are used, every broker can report the same causes as the controller that made
 * the change.
 */
export function inferCauses(
  before: PartitionImage | undefined,
  after: PartitionImage,
  delta: MetadataDelta,
  image: MetadataImage,
): PartitionCauses {
  if (before === undefined) {
    const cause = "the partition was created";
    return { leader: cause, isr: cause, elr: cause };
  }
  const change = { before, after, delta, image };
  return { leader: leaderCause(change), isr: isrCause(change), elr: elrCause(change) };
}

interface Change {
  readonly before: PartitionImage;
  readonly after: PartitionImage;
  readonly delta: MetadataDelta;
  readonly image: MetadataImage;
}

function leaderCause(change: Change): string {
  const { before, after } = change;
  const { leader } = after;
  if (leader === before.leader) {
    const isr = isrCause(change);
    return isr === "" ? "its replicas changed; the leader stays" : `${isr}; the leader stays`;
  }
  if (leader === NO_LEADER)
    return `${removalCause(before.leader, change) ?? `broker ${before.leader} cannot lead`}, and no other replica is eligible`;
  if (isUnclean(change)) return `unclean election: broker ${leader} may lack acknowledged records`;
  if (before.leader === NO_LEADER) return `broker ${leader} is back and has all committed records`;
  const why = removalCause(before.leader, change);
  if (why !== null) return why;
  if (leader === after.replicas[0]) return "election of the preferred leader";
  return `broker ${before.leader} resigned`;
}

function isrCause(change: Change): string {
  const { before, after } = change;
  if (isUnclean(change)) return "unclean election: only the new leader is in sync";
  const causes = new Set<string>();
  for (const id of before.isr)
    if (!after.isr.includes(id)) causes.add(removalCause(id, change) ?? `broker ${id} fell behind`);
  for (const id of after.isr) {
    if (before.isr.includes(id)) continue;
    const isElected = before.leader === NO_LEADER && after.leader === id;
    causes.add(isElected ? `broker ${id} is back and has all committed records` : `broker ${id} caught up`);
  }
  return [...causes].join("; ");
}

function elrCause(change: Change): string {
  if (isUnclean(change)) return "unclean election: records that only the removed replicas had are lost";
  const { before, after, delta, image } = change;
  const causes = new Set<string>();
  if (after.elr.some((id) => !before.elr.includes(id))) {
    causes.add("fewer than min.insync.replicas are in sync; the removed replicas have all committed records");
  }
  for (const id of before.elr) {
    if (after.elr.includes(id)) continue;
    if (after.isr.includes(id)) causes.add(`broker ${id} is in sync again`);
    else if (isNewIncarnation(id, delta, image))
      causes.add(`broker ${id} returned after an unclean shutdown and may lack records`);
    else causes.add("enough replicas are in sync again");
  }
  return [...causes].join("; ");
}

function isUnclean({ before, after }: Change): boolean {
  return isUncleanElection(before, after);
}

function isNewIncarnation(id: number, delta: MetadataDelta, image: MetadataImage): boolean {
  const before = delta.image.cluster.brokers.get(id);
  const after = image.cluster.brokers.get(id);
  return before !== undefined && after !== undefined && before.incarnationId !== after.incarnationId;
}

/**
 * Returns the reason why a replica is no longer in sync, or null if its broker's registration has
 * not changed.
 */
function removalCause(id: number, { before, after, delta, image }: Change): string | null {
  if (before.replicas.includes(id) && !after.replicas.includes(id))
    return `broker ${id} no longer has a replica (reassignment)`;
  const broker = image.cluster.brokers.get(id);
  if (broker === undefined) return `broker ${id} was unregistered`;
  if (broker.inControlledShutdown) return `controlled shutdown of broker ${id}`;
  if (isNewIncarnation(id, delta, image)) return `another process registered as broker ${id}`;
  if (broker.fenced) return `broker ${id} was fenced`;
  if (after.replicas.includes(id) && directoryOf(before, id) !== directoryOf(after, id))
    return `broker ${id} lost its replica`;
  const known = delta.image.cluster.brokers.get(id);
  if (known !== undefined && known.directories.length > broker.directories.length)
    return `broker ${id} lost a directory`;
  return null;
}
