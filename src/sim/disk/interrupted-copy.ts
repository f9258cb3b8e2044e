import type { SeededRandom } from "../../core/base/random.ts";
import { segmentFiles } from "../checkers/disk-log.ts";
import type { NodeState, TrackedReplica } from "../checkers/node-state.ts";
import type { LogProbe } from "../checkers/probes.ts";
import type { SimNode } from "../sim-node.ts";
import type { World } from "../world.ts";

/** A log that will be lost and copied again. */
export interface PlannedCopy {
  readonly node: SimNode;
  /** Returns the leader once a random part of the log has been copied, and null until then. */
  leaderAtSeam(): SimNode | null;
}

interface Replica extends TrackedReplica {
  readonly state: NodeState;
  readonly log: LogProbe;
}

/** Chooses the follower whose sources differ most: its leader has much that a third replica has compacted away. */
export function planCopy({ checker, scenario }: World, random: SeededRandom): PlannedCopy | null {
  const replicas = (): Replica[] =>
    checker.states
      .filter(({ node }) => node.running)
      .flatMap((state) => state.tracked.flatMap((each) => (each.log ? [{ ...each, log: each.log, state }] : [])));
  const sourcesOf = (of: Replica): Replica[] =>
    replicas().filter((each) => each.checker === of.checker && each.state !== of.state);
  const drift = (follower: Replica): number =>
    sourcesOf(follower).reduce((sum, source) => sum + (source.wasLeader ? 1 : -1) * bytesOf(source), 0);
  const [victim] = replicas()
    .filter(({ log, wasLeader }) => !wasLeader && scenario.compaction?.topics.includes(log.topic))
    .filter((follower) => sourcesOf(follower).length > 1)
    .sort((x, y) => drift(y) - drift(x));
  if (victim === undefined) return null;
  const { state, log } = victim;
  const seam = random.between(log.logStartOffset, Math.ceil((log.logStartOffset + log.appendEndOffset) / 2));
  return {
    node: state.node,
    leaderAtSeam: () => {
      const copy = state.tracked.find((each) => each.checker === victim.checker)?.log;
      if (!copy || copy.appendEndOffset <= seam) return null;
      return sourcesOf(victim).find(({ wasLeader }) => wasLeader)?.state.node ?? null;
    },
  };
}

function bytesOf({ state, log }: Replica): number {
  return segmentFiles(state.node.disk, log.directory, log.localLogStartOffset).reduce((sum, { size }) => sum + size, 0);
}
