import { METADATA_TOPIC, PARTITION_METADATA } from "../file-names.js";
import type { Log } from "../log.js";
import { encodePartitionMetadata, META_PROPERTIES } from "../meta-properties.js";

/**
 * Creates a log's directory again if it was removed while the broker ran, and has its segments
 * repaired. If the whole data directory is gone, its disk has failed and nothing is created. Throws
 * DiskError.
 */
export function restoreLostDirectory(log: Log): void {
  const { disk } = log.context.ports;
  if (!log.hasDirectory || log.isClosing || log.failure !== null || log.topic === METADATA_TOPIC) return;
  if (disk.exists(log.directory)) return;
  if (!disk.exists(`${log.parentDirectory}/${META_PROPERTIES}`)) return;
  disk.makeDirectory(log.directory);
  disk.writeFileAtomicallySync(`${log.directory}/${PARTITION_METADATA}`, encodePartitionMetadata(log.topicId));
  disk.syncDirectorySync(log.parentDirectory);
  findMissingSegments(log);
}

/** Has the segments whose files were removed repaired. */
export function findMissingSegments(log: Log): void {
  const { disk } = log.context.ports;
  // A file that was removed stays readable while it is open, but would be gone after a restart.
  const missing = log.segmentList.filter(({ writtenBytes, path }) => writtenBytes > 0 && !disk.exists(path));
  for (const segment of missing) log.holes.addRebuild(segment, segment.path);
}
