import { ZERO_UUID } from "../../base/uuid.js";
import type { Log } from "../log.js";

// A partition's folder contains an empty file whose name says which log it belongs to. Kafka's
// `partition.metadata` names only the topic, and the inventory lags by seconds, so neither shows
// that two young folders were swapped. All functions throw DiskError.

const OWNER_PREFIX = "holdfast.owner.";

function ownerName({ topicId, partition }: Log): string {
  return `${OWNER_PREFIX}${topicId}.${partition}`;
}

/** Returns whether the log's folder exists and names it as the owner. */
export function ownsFolder(log: Log): boolean {
  return log.context.ports.disk.exists(`${log.directory}/${ownerName(log)}`);
}

/** Returns the files among `names` that name another log as the owner; none if the log has no topic id. */
export function otherOwners(log: Log, names: readonly string[]): string[] {
  if (log.topicId === ZERO_UUID) return [];
  const own = ownerName(log);
  return names.filter((name) => name.startsWith(OWNER_PREFIX) && name !== own);
}

/** Names the log as the owner of its folder, once the files of `previousOwners` have been renamed. */
export function claimFolder(log: Log, previousOwners: readonly string[] = []): void {
  const { disk } = log.context.ports;
  if (log.topicId === ZERO_UUID) return;
  if (previousOwners.length > 0) disk.syncDirectorySync(log.directory);
  disk.open(`${log.directory}/${ownerName(log)}`, true).close();
  for (const name of previousOwners) disk.remove(`${log.directory}/${name}`);
  if (previousOwners.length > 0) disk.syncDirectorySync(log.directory);
}
