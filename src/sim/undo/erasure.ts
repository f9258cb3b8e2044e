import { JOURNAL_FOLDER } from "../../core/storage/journal/journal-format.ts";
import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import { Violation } from "../checkers/violation.ts";
import type { SimDisk } from "../disk/sim-disk.ts";

/** Faults that can move records into the files of another log, or take the topic id from a copy. */
const MISPLACING = /^damage-/;

/** Returns the paths of the files that contain `marker`, which is ASCII. */
export function filesWith(disk: SimDisk, marker: string): string[] {
  return [...disk.filesBelow("/")].flatMap(([path, file]) => (contains(file.contents(), marker) ? path : []));
}

function contains(bytes: Uint8Array, marker: string): boolean {
  const codes = Array.from(marker, (character) => character.charCodeAt(0));
  for (let at = bytes.indexOf(codes[0]); at >= 0; at = bytes.indexOf(codes[0], at + 1))
    if (codes.every((code, index) => bytes[at + index] === code)) return true;
  return false;
}

/**
 * Checks that no file has the `marker` of a purged topic's values (invariant 64). A run is shorter than three laps
 * of a journal, so journals are left out. Invariant 45 covers the remote store.
 */
export function checkErased(world: CheckedCluster, marker: string): void {
  const mayMisplace = world.scenario.faults.some(({ kind }) => MISPLACING.test(kind));
  // A removal that has failed is repeated only at the next start.
  const mayFail = world.scenario.faults.some(({ kind }) => kind === "disk-errors");
  const isExempt = (path: string): boolean => path.includes(JOURNAL_FOLDER) || (mayFail && path.includes("-delete/"));
  for (const { id, disk, program, running, wasEverDamaged } of world.nodes) {
    if (!running || program?.hasOfflineDirectory?.() === true || (mayMisplace && wasEverDamaged)) continue;
    const paths = filesWith(disk, marker).filter((path) => !isExempt(path));
    if (paths.length > 0) throw new Violation(64, `node ${id} still has "${marker}" in ${paths.join(", ")}`);
    world.count("disk searched for purged records");
  }
}
