import { DAMAGED_FILE_SUFFIX, LOG_SUFFIX, METADATA_TOPIC, parseOffsetName } from "../files/file-names.ts";
import { tryOnCopy } from "../files/on-disk.ts";
import type { LocalLog } from "../local-log.ts";
import type { Cause } from "../retained/copy-folders.ts";
import { SetAsideFolder } from "../retained/set-aside-folder.ts";
import type { Segment } from "../segment.ts";

export const MISFIT_SUFFIX: string = LOG_SUFFIX + DAMAGED_FILE_SUFFIX;

const MISFITS: Cause = {
  kind: "set-aside",
  reason: "these segments did not fit into the log, and may be another log's",
};

/** The part of `Log` that setting its misfits aside uses. */
export interface MisfitOwner extends LocalLog {
  newSegment(baseOffset: number, createdMs: number): Segment;
}

/**
 * Sets aside the segments of a topic that were renamed to `.damaged`, so that they are listed, expire and can be
 * purged. After a disk error they stay until the next start.
 */
export function setAsideMisfits(log: MisfitOwner): void {
  if (log.topic === METADATA_TOPIC) return;
  const { ports } = log.context;
  tryOnCopy(ports, log.directory, () => {
    const bases = ports.disk.list(log.directory).map(({ name }) => parseOffsetName(name, MISFIT_SUFFIX));
    const segments = bases.filter((base) => base >= 0).map((base) => log.newSegment(base, 0));
    for (const segment of segments) segment.setSuffix(DAMAGED_FILE_SUFFIX);
    // The range is empty, because their offsets need not be this log's.
    if (segments.length > 0) new SetAsideFolder(log, 0, 0, MISFITS).createNow([], segments);
  });
}
