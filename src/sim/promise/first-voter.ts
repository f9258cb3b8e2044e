import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import type { SimNode } from "../sim-node.ts";

/** A node that takes itself for the only voter listens for `controller.quorum.fetch.timeout.ms`. This is a little less. */
const PATIENCE_US = 1_800_000;

/**
 * Keeps the first controller of a grown quorum within the promise, when it starts with a bad disk. If it is formatted
 * again, or its bootstrap servers name only itself, and if no other node reaches it in time, no rule can tell that from
 * a first start. So it is restarted before it founds a cluster of its own. Once a leader has called, it is left alone.
 */
export function watchFirstVoter(world: CheckedCluster, node: SimNode, restart: () => void): void {
  const { growth } = world.scenario;
  if (growth === undefined || node.id !== 1 || !node.damaged) return;
  const { process } = node;
  world.later(PATIENCE_US, () => {
    if (node.process !== process || node.wasCalledByLeader) return;
    const { metadata, states } = world.checker;
    const raft = states[node.index].probe?.raft;
    const voters = raft?.quorum.voters.size ?? 0;
    const isUnaware = growth.isFirstUnaware && !node.knowsAllControllers;
    if (voters > 1 || !(isUnaware || (voters === 1 && raft?.standing.state === "blank"))) return;
    // A leader calls only its voters, so an operator must tell any other node where they are.
    if (metadata.listedDirectoryOf(node.id) === null) node.knowsAllControllers = true;
    world.count("first controller restarted before it could lead alone");
    restart();
  });
}
