import { encodePartitionMetadata, META_PROPERTIES } from "../directories/meta-properties.ts";
import {
  DAMAGED_FILE_SUFFIX,
  LOG_SUFFIX,
  METADATA_TOPIC,
  PARTITION_METADATA,
  parseOffsetName,
} from "../files/file-names.ts";
import { identityOf } from "../files/identified-write.ts";
import { statOf } from "../files/on-disk.ts";
import { claimFolder, isOthersFolder, ownsFolder, takeOverFolder } from "../inventory/folder-owner.ts";
import type { Segment } from "../segment.ts";
import type { LogHoles } from "./log-holes.ts";
import { type MisfitOwner, setAsideMisfits } from "./misfits.ts";

/** The part of `Log` that the search for lost files uses. */
export interface LostFilesOwner extends MisfitOwner {
  readonly hasDirectory: boolean;
  readonly holes: LogHoles;
  readonly writer: { readonly busySegment: Segment | null };
}

/**
 * Creates a log's directory again if it was removed while the broker ran, or takes it over if it was
 * replaced with another log's, and has the segments repaired. If the whole data directory is gone,
 * its disk has failed and nothing is created. Throws DiskError.
 */
export function restoreLostDirectory(log: LostFilesOwner): void {
  const { disk } = log.context.ports;
  if (!log.hasDirectory || log.isClosing || log.failure !== null) return;
  if (log.topic === METADATA_TOPIC) {
    // Snapshots replace the metadata log's lost segments, which may happen before their loss is noticed.
    renameUnknownSegments(log);
    return;
  }
  if (ownsFolder(log) || !disk.exists(`${log.parentDirectory}/${META_PROPERTIES}`)) return;
  const isMissing = !disk.exists(log.directory);
  const names = isMissing ? [] : disk.list(log.directory).map(({ name }) => name);
  const isForeign = isOthersFolder(log, names);
  if (isForeign && log.isTruncating) return;
  if (isMissing) disk.makeDirectory(log.directory);
  if (isMissing || isForeign) {
    disk.writeFileAtomicallySync(`${log.directory}/${PARTITION_METADATA}`, encodePartitionMetadata(log.topicId));
    disk.syncDirectorySync(log.parentDirectory);
    renameUnknownSegments(log);
    if (isForeign) replaceUnwrittenSegments(log);
    setAsideMisfits(log);
    findMissingSegments(log);
  }
  if (isForeign) takeOverFolder(log, names);
  else claimFolder(log);
}

/**
 * Gives the segments without written records new files in another log's folder. They have no first batch by which a
 * start could tell that a file of the same name is not theirs. Throws DiskError.
 */
function replaceUnwrittenSegments(log: LostFilesOwner): void {
  const { disk } = log.context.ports;
  for (const segment of log.segments.all) {
    const { path, writtenBytes } = segment;
    if (writtenBytes > 0 || segment === log.writer.busySegment) continue;
    segment.closeFile();
    if (disk.exists(path) && statOf(disk, path).bytes > 0) disk.rename(path, path + DAMAGED_FILE_SUFFIX);
    segment.file.open(true);
  }
}

/** Has the segments repaired whose files were removed or replaced. Throws DiskError. */
export function findMissingSegments(log: LostFilesOwner): void {
  for (const segment of log.segments.all) if (isFileLost(log, segment)) log.holes.addRebuild(segment, segment.path);
}

/**
 * Renames segment files that the running log does not know, such as those of a folder that has
 * replaced its own. The next start would load them. Throws DiskError.
 */
export function renameUnknownSegments(log: LostFilesOwner): void {
  const { disk } = log.context.ports;
  if (log.isTruncating || !disk.exists(log.directory)) return;
  const known = new Set(log.segments.baseOffsets());
  for (const { name } of disk.list(log.directory)) {
    const base = parseOffsetName(name, LOG_SUFFIX);
    if (base >= 0 && !known.has(base))
      disk.rename(`${log.directory}/${name}`, `${log.directory}/${name}${DAMAGED_FILE_SUFFIX}`);
  }
}

/**
 * Returns whether a segment's file was removed or replaced. It stays readable while it is open, but
 * would be gone after a restart. Throws DiskError.
 */
export function isFileLost(log: LostFilesOwner, { writtenBytes, path, file }: Segment): boolean {
  const { disk } = log.context.ports;
  if (writtenBytes === 0) return false;
  const identity = file.file?.identity?.();
  return !disk.exists(path) || (identity !== undefined && identity !== identityOf(disk, path));
}
