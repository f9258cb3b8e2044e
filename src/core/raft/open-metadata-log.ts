import { METADATA_TOPIC, partitionDirectoryName, QUORUM_STATE } from "../storage/files/file-names.ts";
import type { Log } from "../storage/log.ts";
import type { LogConfig } from "../storage/log-config.ts";
import type { LogManager } from "../storage/log-manager.ts";
import { readElectionState } from "./election/election-store.ts";
import type { VoterMemory } from "./raft-options.ts";
import { readVoterFile, type VoterRecord } from "./voters/voter-file.ts";

/**
 * Opens the metadata log in the directory `path`, and checks it against the node's voter file.
 * Throws DiskError.
 */
export function openMetadataLog(logs: LogManager, path: string, config: LogConfig): { log: Log; memory: VoterMemory } {
  const directory = logs.directoryAt(path);
  const { ports } = logs.context;
  let record = readVoterFile(ports, directory.path);
  const statePath = `${directory.path}/${partitionDirectoryName(METADATA_TOPIC, 0)}/${QUORUM_STATE}`;
  // The voter file alone is no bound, because Apache Kafka does not update it.
  const storedEpoch = readElectionState(ports.disk, statePath)?.epoch || Number.POSITIVE_INFINITY;
  const knownEnd =
    record === null
      ? undefined
      : {
          offset: record.endOffset,
          epoch: record.lastEpoch,
          electionEpoch: Math.max(storedEpoch, record.election.epoch),
        };
  const log = logs.openMetadataLog(path, config, knownEnd);
  if (record !== null && isEarlierCopy(log, record)) {
    const { logEndOffset: endOffset } = log;
    const message =
      "The metadata log was copied before the rest of its directory. The node starts without the metadata changes made during the copy.";
    ports.logger.warn(message, { path: log.directory, endOffset, missingRecords: record.endOffset - endOffset });
    log.clearDamage();
    record = { ...record, endOffset, highWatermark: Math.min(record.highWatermark, endOffset) };
  }
  if (record !== null && isOutdated(record, log)) record = { ...record, isAmnesiac: true };
  return { log, memory: { record, wasListed: directory.wasListed, isCopy: directory.isCopy } };
}

/**
 * Returns whether a later leader has replaced the end that the voter file names. The file is then older than the log,
 * and does not show how much the node has promised.
 */
function isOutdated({ endOffset, lastEpoch }: VoterRecord, { epochs }: Log): boolean {
  return epochs.entries.some(({ epoch, startOffset }) => epoch > lastEpoch && startOffset < endOffset);
}

/**
 * Returns whether the only voter was copied while it ran, and its log before its voter file. Even an idle controller
 * appends records, so such a log is intact but ends early in the same epoch. No other node can have the rest.
 */
function isEarlierCopy(log: Log, { isAmnesiac: isCopy, voterCount, lastEpoch }: VoterRecord): boolean {
  const isOnlyShort = log.damage?.reason === "missing bytes" && log.holes.all.length === 0;
  return isCopy && voterCount === 1 && isOnlyShort && log.latestEpoch === lastEpoch;
}
