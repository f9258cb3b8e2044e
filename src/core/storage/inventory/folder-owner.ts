import { ZERO_UUID } from "../../base/uuid.ts";
import { removeFile } from "../deletion/files.ts";
import { METADATA_TOPIC, QUORUM_STATE } from "../files/file-names.ts";
import { OWN_FILES } from "../files/own-files.ts";
import type { LogFolder } from "../log-context.ts";

// A partition's folder contains an empty file whose name says which log it belongs to. Kafka's
// `partition.metadata` names only the topic, and the inventory lags by seconds, so neither shows
// that two young folders were swapped. All functions throw DiskError.

const OWNER_PREFIX: string = OWN_FILES.owner.name;

function ownerName({ topicId, partition }: LogFolder): string {
  return `${OWNER_PREFIX}${topicId}.${partition}`;
}

/** Returns whether the log's folder exists and names it as the owner. */
export function ownsFolder(log: LogFolder): boolean {
  return log.context.ports.disk.exists(`${log.directory}/${ownerName(log)}`);
}

/** Returns whether a folder with these files belongs to another log, as far as that is known. */
export function isOthersFolder(log: LogFolder, names: readonly string[]): boolean {
  if (log.topicId === ZERO_UUID) return false;
  const own = ownerName(log);
  // The metadata log's folder has no owner file, but only it has the quorum's state.
  const isMetadataFolder = log.topic !== METADATA_TOPIC && names.includes(QUORUM_STATE) && !names.includes(own);
  return isMetadataFolder || names.some((name) => name.startsWith(OWNER_PREFIX) && name !== own);
}

/** Names the log as the owner of its folder. */
export function claimFolder(log: LogFolder): void {
  if (log.topicId !== ZERO_UUID) log.context.ports.disk.open(`${log.directory}/${ownerName(log)}`, true).close();
}

/** Claims another log's folder with these files, once that log's segments have been renamed. */
export function takeOverFolder(log: LogFolder, names: readonly string[]): void {
  const { disk } = log.context.ports;
  disk.syncDirectorySync(log.directory);
  claimFolder(log);
  for (const name of names)
    if (name.startsWith(OWNER_PREFIX) && name !== ownerName(log))
      removeFile(disk, `${log.directory}/${name}`, "marker");
  disk.syncDirectorySync(log.directory);
}
