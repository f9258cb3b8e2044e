import { DiskError, type Ports } from "../../ports/index.ts";
import { removeFile } from "../deletion/files.ts";
import { readBytes } from "../directories/meta-properties.ts";
import { decodeCheckedText, encodeCheckedText } from "../files/checked-text.ts";
import { OWN_FILES } from "../files/own-files.ts";

/** How far an unfinished pass of the scrubber has come. A pass takes the logs in the order of their folders' names. */
export interface ScrubPosition {
  readonly name: string;
  readonly offset: number;
  /** Time that the pass has taken, without the node's downtime, in ms. */
  readonly elapsedMs: number;
}

/** Every position is padded to this length, so that one write within a sector replaces it. */
const TEXT_LENGTH = 320;

/** Returns the position that is saved in a log directory; null if there is none or it is damaged. */
export function readScrubPosition(ports: Ports, directory: string): ScrubPosition | null {
  const bytes = onFile(ports, directory, (path) => readBytes(ports.disk, path));
  const words = bytes === null ? undefined : decodeCheckedText(bytes)?.split(" ");
  return words === undefined ? null : { name: words[0], offset: Number(words[1]), elapsedMs: Number(words[2]) };
}

/** Saves the position, or removes it if it is null. It is not synced, because its loss only repeats work. */
export function saveScrubPosition(ports: Ports, directory: string, position: ScrubPosition | null): void {
  onFile(ports, directory, (path) => {
    if (position === null) {
      if (ports.disk.exists(path)) removeFile(ports.disk, path, "marker");
      return;
    }
    const text = `${position.name} ${position.offset} ${Math.round(position.elapsedMs)}`;
    const file = ports.disk.open(path, true);
    try {
      file.writeSync(encodeCheckedText(text.padEnd(TEXT_LENGTH)), 0);
    } finally {
      file.close();
    }
  });
}

function onFile<T>({ logger }: Ports, directory: string, work: (path: string) => T): T | null {
  const path = `${directory}/${OWN_FILES.scrub.name}`;
  try {
    return work(path);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    logger.warn("The scrubber's position could not be read or saved.", { path, error: error.message });
    return null;
  }
}
