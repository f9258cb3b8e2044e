// Decides at the moment of a fault, or of an operator's change, whether the promise still covers the result.
import type { PartitionImage } from "../../core/metadata/image.ts";
import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import type { SimNode } from "../sim-node.ts";

/** Reasons to skip a fault, with their conditions. The first one that applies counts. */
type Objections = readonly (readonly [string, (world: CheckedCluster, node: SimNode) => boolean])[];

const TO_ANY_LOSS: Objections = [
  // The checkers that the restore starts would not know of the loss.
  ["a restore is still to come", ({ isRestorePending }) => isRestorePending],
  ["the other voters may be no majority", (world, node) => !keepsQuorum(world, [node.id, ...faultyIds(world)])],
];

const TO_DAMAGE: Objections = [
  ["the scenario spares all disks", ({ scenario }) => scenario.operator?.sparesDisks === true],
  // An acknowledged record is only guaranteed to be on a majority of its replicas.
  ["another node is damaged or dead", (world, node) => node.isDead || faultyIds(world).some((id) => id !== node.id)],
  // The workloads on internal topics cannot excuse a loss. For other topics, the judge does.
  ["the default minimum ISR has been 1", ({ requested }) => requested.hasMinimumOfOne],
  ...TO_ANY_LOSS,
];

const TO_DEATH: Objections = [["a move has left a partition with fewer replicas", hasShrunkPartition], ...TO_ANY_LOSS];

/** Returns whether the node may lose any of its data now. */
export function mayDamage(world: CheckedCluster, node: SimNode): boolean {
  return isUnopposed(TO_DAMAGE, world, node);
}

/** Returns whether the node may stop for ever now. */
export function mayDie(world: CheckedCluster, node: SimNode): boolean {
  return isUnopposed(TO_DEATH, world, node);
}

/** Returns whether the good voters remain a majority if this one is added or removed. */
export function mayChangeVoter(world: CheckedCluster, id: number): boolean {
  return keepsQuorum(world, faultyIds(world), id);
}

/** Returns whether the cluster's default `min.insync.replicas` may become 1. */
export function mayLowerMinimum({ nodes }: CheckedCluster): boolean {
  return nodes.every(({ damaged }) => !damaged);
}

/** Returns whether a partition may get fewer replicas than its replication factor. */
export function mayShrink({ nodes }: CheckedCluster): boolean {
  return nodes.every(({ isDead }) => !isDead);
}

/** Skipped time belongs to temporary clusters, whose nodes share one clock. So a run has either that or a wrong clock. */
export function mayMoveClocks({ counters }: CheckedCluster, kind: "skip-time" | "wrong-clock"): boolean {
  return !counters.has(kind === "skip-time" ? "fault: wrong-clock" : "fault: skip-time");
}

function isUnopposed(objections: Objections, world: CheckedCluster, node: SimNode): boolean {
  const reason = objections.find(([, applies]) => applies(world, node))?.[0];
  if (reason !== undefined) world.count(`loss not covered: ${reason}`);
  return reason === undefined;
}

function faultyIds({ nodes }: CheckedCluster): number[] {
  return nodes.filter(({ damaged, isDead }) => damaged || isDead).map(({ id }) => id);
}

/** Assumes the worst of the changes that may still happen: those that add a faulty voter, or remove a good one. */
function keepsQuorum({ checker, requested, scenario }: CheckedCluster, faulty: number[], changed?: number): boolean {
  const joinsByItself = scenario.growth?.hasAutoJoin === true;
  const mayChange = (id: number, kind: string): boolean => id === changed || requested.voterChanges.get(id) === kind;
  return checker.metadata.currentVoters.every((voters) => {
    const bad = [...new Set(faulty)].filter((id) => voters.includes(id) || joinsByItself || mayChange(id, "add"));
    const kept = voters.filter((id) => !faulty.includes(id) && !mayChange(id, "remove"));
    // A voter that has missed the founding cannot tell that from a lost disk, so it needs the others to join.
    const unjoined = kept.filter((id) => checker.states[id - 1].hasYetToJoin).length;
    return bad.length === 0 || kept.length - unjoined > bad.length + unjoined;
  });
}

function hasShrunkPartition({ checker, requested, scenario }: CheckedCluster): boolean {
  const sizeOf = ({ replicas, addingReplicas, removingReplicas }: PartitionImage): number =>
    replicas.length - Math.max(addingReplicas.length, removingReplicas.length);
  return (
    requested.shrunkPartitions.size > 0 ||
    scenario.topics.some(({ name, replicationFactor }) =>
      checker.committed?.topics.byName.get(name)?.partitions.some((each) => sizeOf(each) < replicationFactor),
    )
  );
}
