import { METADATA_TOPIC, partitionDirectoryName, QUORUM_STATE } from "../storage/files/file-names.js";
import type { Log } from "../storage/log.js";
import type { LogConfig } from "../storage/log-config.js";
import type { LogManager } from "../storage/log-manager.js";
import { readElectionState } from "./election/election-store.js";
import type { VoterMemory } from "./raft-options.js";
import { readVoterFile } from "./voters/voter-file.js";

/**
 * Opens the metadata log in the directory `path`, and checks it against the node's voter file.
 * Throws DiskError.
 */
export function openMetadataLog(logs: LogManager, path: string, config: LogConfig): { log: Log; memory: VoterMemory } {
  const directory = logs.directoryAt(path);
  const { ports } = logs.context;
  const record = readVoterFile(ports, directory.path);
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
  return { log, memory: { record, wasListed: directory.wasListed, isCopy: directory.isCopy } };
}
