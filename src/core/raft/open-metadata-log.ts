import type { Log } from "../storage/log.js";
import type { LogConfig } from "../storage/log-config.js";
import type { LogManager } from "../storage/log-manager.js";
import type { VoterMemory } from "./raft-options.js";
import { readVoterFile } from "./voters/voter-file.js";

/**
 * Opens the metadata log in the directory `path`, and checks it against the node's voter file.
 * Throws DiskError.
 */
export function openMetadataLog(logs: LogManager, path: string, config: LogConfig): { log: Log; memory: VoterMemory } {
  const directory = logs.directoryAt(path);
  const record = readVoterFile(logs.context.ports, directory.path);
  const knownEnd = record === null ? undefined : { offset: record.endOffset, epoch: record.lastEpoch };
  const log = logs.openMetadataLog(path, config, knownEnd);
  return { log, memory: { record, wasListed: directory.wasListed, isCopy: directory.isCopy } };
}
