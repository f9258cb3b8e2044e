import { DIRECTORY_LOST } from "../../../src/core/base/uuid.ts";
import { NO_LEADER, type PartitionImage } from "../../../src/core/metadata/image.ts";
import { BROKERS } from "./controller.ts";
import type { Records, World } from "./world.ts";

/**
 * Returns a string that is equal only for states with the same futures. It ignores the brokers' ids, and all but the
 * order of leader epochs.
 */
export function keyOf(world: World): string {
  const { metadata, committed, produced, operations, badDisk } = world;
  const { partition } = metadata;
  const traits = BROKERS.map((id) => traitsOf(world, id));
  const ids = BROKERS.toSorted((a, b) => traits[a - 1] - traits[b - 1]);
  const values = [ids.indexOf(badDisk) + 1, produced, operations, metadata.minIsr, partition.leaderRecoveryState];
  values.push(bits(world.hasOverwritten, world.hasTruncatedCommitted));
  const epochs = [partition.leaderEpoch];
  const addRecords = (records: Records): void => {
    values.push(records.length);
    for (const epoch of records) epochs.push(epoch);
  };
  addRecords(committed);
  for (const id of ids) {
    const { log, abandoned, unsynced, highWatermark, lostEnd, view, minIsr, leadership } = world.replica(id);
    const report = metadata.evidence[id - 1];
    values.push(traits[id - 1] & 255, (traits[id - 1] >> 8) & 255, unsynced, highWatermark, lostEnd + 1);
    addRecords(log);
    addRecords(badDisk === 0 || badDisk === id ? abandoned : []);
    if (typeof report === "string") values.push(["expected", "never", "none", "unregistered"].indexOf(report));
    else if (partition.leader !== NO_LEADER || report.leaderEpoch !== partition.leaderEpoch)
      values.push(4 + Number(report.isUnverified));
    else {
      values.push(6 + Number(report.isUnverified), report.endOffset, report.highWatermark, report.lostEndOffset + 1);
      epochs.push(report.lastEpoch);
    }
    if (view !== null) {
      values.push(view.leaderRecoveryState, ...ids.map((each) => roleOf(view, each)));
      epochs.push(view.leaderEpoch);
    }
    if (leadership === null) continue;
    const { epochStart, fetched, matched, proposal, restarted } = leadership;
    values.push(epochStart, minIsr);
    for (const each of ids)
      values.push(
        Math.max(fetched[each - 1], highWatermark),
        matched[each - 1] + 1,
        bits(proposal?.includes(each) === true, restarted.includes(each)),
      );
  }
  for (const epoch of epochs) {
    let rank = 0;
    for (const other of epochs) if (other < epoch) rank++;
    values.push(rank);
  }
  return String.fromCharCode(...values);
}

/** Returns the key of the same state in which any disk may still turn out bad. That one has all its futures, and more. */
export function withoutBadDisk(key: string): string {
  return `\0${key.slice(1)}`;
}

/** Returns a number by which the brokers are sorted. Its two lowest bytes are part of the key. */
function traitsOf(world: World, id: number): number {
  const { partition, fenced } = world.metadata;
  const { log, highWatermark, isUnverified, isDelayed, stop, view, leadership } = world.replica(id);
  const flags = bits(
    isUnverified,
    isDelayed,
    stop === null,
    stop === "clean",
    view === null,
    leadership === null,
    fenced.includes(id),
  );
  return (log.length << 20) | (highWatermark << 16) | (flags << 8) | roleOf(partition, id);
}

function roleOf({ leader, isr, elr, lastKnownElr: last, directories }: PartitionImage, id: number): number {
  const isLost = directories[id - 1] === DIRECTORY_LOST;
  return bits(leader === id, isr.includes(id), elr.includes(id), last.includes(id), last[0] === id, isLost);
}

function bits(...flags: boolean[]): number {
  let mask = 0;
  for (let at = 0; at < flags.length; at++) if (flags[at]) mask |= 1 << at;
  return mask;
}
