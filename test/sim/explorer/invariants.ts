import { NO_LEADER } from "../../../src/core/metadata/image.ts";
import { holdersOf } from "../../../src/core/metadata/partition.ts";
import { BROKERS } from "./controller.ts";
import { startsWith, type World } from "./world.ts";

/** Returns what is wrong with a state; null if nothing is. */
export type Invariant = (world: World) => string | null;

export const keepsRecords: Invariant = ({ hasOverwritten, replicas, committed }) => {
  if (hasOverwritten) return "a committed record was replaced";
  return replicas.some(({ log }) => startsWith(log, committed)) ? null : "a committed record is in no log";
};

export const hasCompleteLeader: Invariant = ({ replicas, committed }) =>
  replicas.some(({ leadership, view, log }) => leadership !== null && view === null && !startsWith(log, committed))
    ? "the leader lacks a committed record"
    : null;

/** This also covers the records that a leader commits alone, which the promise does not. */
export const hasCompleteElr: Invariant = ({ replicas, metadata, badDisk }) => {
  const leader = replicas[metadata.partition.leader - 1];
  if (leader === undefined || badDisk !== 0) return null;
  const committed = leader.log.slice(0, leader.highWatermark);
  const isComplete = metadata.partition.elr.every((id) => startsWith(replicas[id - 1].log, committed));
  return isComplete ? null : "a replica in the ELR lacks a committed record";
};

export const keepsWitnessedRecords: Invariant = ({ hasTruncatedCommitted }) =>
  hasTruncatedCommitted ? "an eligible follower has truncated a record that it knew to be committed" : null;

/**
 * A partition with several holders has a leader if all brokers serve, or two holders with good disks, of which one is
 * eligible.
 */
export const waitsOnlyAsDocumented: Invariant = (world) => {
  const { partition, fenced } = world.metadata;
  if (partition.leader !== NO_LEADER) return null;
  const holders = holdersOf(partition);
  if (holders.length < 2 && partition.elr.length === 0) return null;
  const serving = BROKERS.filter((id) => world.isServing(id));
  if (serving.length === BROKERS.length) return "all brokers serve, but none leads";
  const good = serving.filter((id) => holders.includes(id) && id !== world.badDisk);
  const isEnough = good.length > 1 && fenced.length > 0 && good.some((id) => partition.elr.includes(id));
  return isEnough ? "two holders serve, but neither leads" : null;
};

/** Once the absent brokers are fenced, fetches alone bring the others into the ISR, and commit all records. */
export const followersCatchUp: Invariant = (world) => {
  const serving = BROKERS.filter((id) => world.isServing(id));
  if (serving.length < 2 || serving.length + world.metadata.fenced.length < BROKERS.length) return null;
  const next = world.clone();
  // Each record may have to be truncated and replaced, and again after the leader has resigned.
  for (let round = 0; round < 4 * world.produced + 4; round++) {
    const { leader, isr } = next.metadata.partition;
    if (leader === NO_LEADER) return null;
    const { log, highWatermark, minIsr } = next.replica(leader);
    const isInSync = (id: number): boolean => isr.includes(id) && startsWith(next.replica(id).log, log);
    if (serving.every(isInSync) && (highWatermark === log.length || isr.length < minIsr)) return null;
    for (const id of serving) {
      if (next.canFetch(id)) next.fetch(id, 1);
      next.settle();
    }
  }
  return "the followers never catch up, or their records are never committed";
};
