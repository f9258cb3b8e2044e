import type { SeededRandom } from "../core/base/random.ts";
import { JOURNAL_FOLDER } from "../core/storage/journal/journal-format.ts";
import { DATA_DIRECTORIES, METADATA_FOLDER } from "./data-directories.ts";
import { DiskDamage } from "./disk/damage.ts";
import type { Directory } from "./disk/directory.ts";
import type { SimDisk } from "./disk/sim-disk.ts";

/** Damage that was done to a disk. */
export interface Damage {
  readonly description: string;
  /** The files or folders that changed. */
  readonly paths: readonly string[];
}

const FOLDER_KINDS = ["remove", "empty", "swap", "restoreCopy", "rollBack"] as const;
const FILE_KINDS = [...FOLDER_KINDS, "cut", "flip", "flip"] as const;
const SEGMENT_KINDS = [...FILE_KINDS, "cutBetweenBatches", "flipInHeader", "flipInHeader"] as const;

/** Damage that a scenario asks for, instead of leaving it to chance. */
export interface ChosenDamage {
  readonly kind: (typeof SEGMENT_KINDS)[number];
  /** Regular expression for the paths to choose from. */
  readonly path: string;
}

/** Keeps damage within the fault model. */
export interface DamageLimits {
  mayChange(path: string): boolean;
  /** Returns whether the path may be rolled back at block level. */
  mayRollBack(path: string): boolean;
  /** Returns whether a batch's leader epoch may be flipped in this segment, which then happens. */
  admitEpochFlip(path: string): boolean;
}

/** Number of draws after which to give up, because none of them changed anything. */
const ATTEMPTS = 10;

/**
 * Damages a random file or folder in a random way. `older` is an earlier clone of the disk's root.
 * Returns null if nothing changed.
 */
export function damageAtRandom(
  disk: SimDisk,
  older: Directory,
  random: SeededRandom,
  { mayChange, mayRollBack, admitEpochFlip }: DamageLimits,
  chosen?: ChosenDamage,
): Damage | null {
  const damage = new DiskDamage(disk, random, admitEpochFlip);
  const groups = groupPaths(disk)
    .map((group) => group.filter((path) => chosen === undefined || path.match(chosen.path)))
    .filter((group) => group.length > 0);
  for (let i = 0; i < ATTEMPTS && groups.length > 0; i++) {
    const group = random.pick(groups);
    const path = random.pick(group);
    const isFolder = disk.find(path)?.isDirectory === true;
    const kind =
      chosen?.kind ?? random.pick(isFolder ? FOLDER_KINDS : path.endsWith(".log") ? SEGMENT_KINDS : FILE_KINDS);
    if (kind === "rollBack" && !mayRollBack(path)) continue;
    const paths = kind === "swap" ? [path, random.pick(group)] : [path];
    if (!paths.every(mayChange)) continue;
    let description: string | null;
    if (kind === "swap") description = damage.swap(path, paths[1]);
    else if (kind === "restoreCopy" || kind === "rollBack") description = damage[kind](path, older);
    else description = damage[kind](path);
    if (description !== null) return { description, paths };
  }
  return null;
}

/** Flips a random bit in a random segment of any log. Returns null if nothing changed. */
export function flipInSegment(disk: SimDisk, random: SeededRandom, limits: DamageLimits): Damage | null {
  const segments = [...disk.filesBelow("/")].filter(([path, file]) => path.endsWith(".log") && file.size > 0);
  if (segments.length === 0) return null;
  const [path] = random.pick(segments);
  const damage = new DiskDamage(disk, random, limits.admitEpochFlip);
  const description = random.chance(0.3) ? damage.flipInHeader(path) : damage.flip(path);
  return description === null ? null : { description, paths: [path] };
}

/**
 * Returns the paths on a disk in groups of similar paths. Choosing a group first keeps the many
 * small files from crowding out the few that matter most.
 */
function groupPaths(disk: SimDisk): string[][] {
  const directories = DATA_DIRECTORIES.filter((path) => disk.find(path)?.isDirectory);
  const folders: string[] = [];
  const topFiles: string[] = [];
  for (const directory of directories) {
    for (const { name, isDirectory } of disk.list(directory))
      (isDirectory ? folders : topFiles).push(`${directory}/${name}`);
  }
  const logFiles = folders.flatMap((folder) => [...disk.filesBelow(folder)].map(([path]) => path));
  const segments = logFiles.filter((path) => path.endsWith(".log"));
  const isMetadata = (path: string): boolean => path.startsWith(METADATA_FOLDER);
  const otherFiles = logFiles.filter((path) => !path.endsWith(".log"));
  return [
    directories,
    folders,
    topFiles,
    segments,
    segments,
    segments.filter(isMetadata),
    otherFiles,
    otherFiles.filter(isMetadata),
    otherFiles.filter((path) => path.includes(JOURNAL_FOLDER)),
  ];
}
