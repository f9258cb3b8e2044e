import { removeFile } from "../deletion/files.ts";
import { readText } from "../directories/meta-properties.ts";
import type { LogFolder } from "../log-context.ts";
import { asciiBytes } from "./checkpoint-file.ts";
import { DAMAGE_FILE } from "./file-names.ts";

/** What a log's folder remembers about a damaged end, so that a restart does not forget it. */
export interface RecordedDamage {
  readonly offset: number;
  /** End offset that the log had before the damage. */
  readonly expectedEnd: number;
  /** Checksum of the batch header that was rejected at `offset`; −1 if there is none. */
  readonly rejectedHeader: number;
}

/** Reads the damage file, which must exist. Throws DiskError. */
export function readDamageFile(log: LogFolder): RecordedDamage {
  const match = /^(\d+) (\d+)(?: (\d+))?\n$/.exec(readText(log.context.ports.disk, pathOf(log)) ?? "");
  // Even an unreadable file means that the log is damaged somewhere.
  const [, offset = 0, expectedEnd = 0, rejectedHeader = -1] = match ?? [];
  return { offset: Number(offset), expectedEnd: Number(expectedEnd), rejectedHeader: Number(rejectedHeader) };
}

/** Throws DiskError. */
export function writeDamageFile(log: LogFolder, { offset, expectedEnd, rejectedHeader }: RecordedDamage): void {
  const header = rejectedHeader < 0 ? "" : ` ${rejectedHeader}`;
  log.context.ports.disk.writeFileAtomicallySync(pathOf(log), asciiBytes(`${offset} ${expectedEnd}${header}\n`));
}

/** Throws DiskError. */
export function removeDamageFile(log: LogFolder): void {
  removeFile(log.context.ports.disk, pathOf(log), "marker");
}

function pathOf(log: LogFolder): string {
  return `${log.directory}/${DAMAGE_FILE}`;
}
