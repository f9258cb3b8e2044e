import type { SeededRandom } from "../../../src/core/base/random.ts";
import { METADATA_TOPIC } from "../../../src/core/storage/files/file-names.ts";
import { OWN_FILES, type OwnFile } from "../../../src/core/storage/files/own-files.ts";
import { DATA_DIRECTORIES } from "../../../src/sim/data-directories.ts";
import type { DiskDamage } from "../../../src/sim/disk/damage.ts";
import type { Directory } from "../../../src/sim/disk/directory.ts";
import type { SimDisk } from "../../../src/sim/disk/sim-disk.ts";
import { OFFSETS, ORDERS, TABLE, TRANSACTIONS } from "./writer.ts";

/** A kind of file or folder that can be damaged. */
export interface Target {
  readonly shape: "folder" | "segment" | "file" | "marker";
  /** Whether the target never changes, and so has no older version. */
  readonly isConstant?: boolean;
  /** Whether the target is newer than the backup. */
  readonly isRecent?: boolean;
  /** Feature that the cluster needs in order to have this target. */
  readonly needs?: "snapshots" | "two-directories" | "syncs" | "copies";
  /** Returns the paths of this kind. */
  find(disk: SimDisk): string[];
}

/** Topics by the names that their logs have in the names of cases. */
export const LOGS: Readonly<Record<string, string>> = {
  records: ORDERS,
  compacted: TABLE,
  offsets: OFFSETS,
  transactions: TRANSACTIONS,
  metadata: METADATA_TOPIC,
};

function entries(disk: SimDisk, folder: string, isDirectory: boolean): string[] {
  if (disk.find(folder) === null) return [];
  const matching = disk.list(folder).filter((entry) => entry.isDirectory === isDirectory);
  return matching.map(({ name }) => `${folder}/${name}`);
}

function folderOf(disk: SimDisk, topic: string): string[] {
  return DATA_DIRECTORIES.map((directory) => `${directory}/${topic}-0`).filter((path) => disk.find(path) !== null);
}

/** Returns the files of a log that are not empty and whose names end in `suffix`, in order. */
export function filesOf(disk: SimDisk, topic: string, suffix: string): string[] {
  const files = folderOf(disk, topic).flatMap((folder) => entries(disk, folder, false));
  return files.filter((path) => path.endsWith(suffix) && disk.requireFile(path).size > 0);
}

function logFile(topic: string, suffix: string, more: Partial<Target> = {}): Target {
  return { shape: "file", find: (disk) => filesOf(disk, topic, suffix), ...more };
}

function segments(topic: string, from: number, to?: number): Target {
  return { shape: "segment", find: (disk) => filesOf(disk, topic, ".log").slice(from, to) };
}

function topFiles(disk: SimDisk): string[] {
  return DATA_DIRECTORIES.flatMap((directory) => entries(disk, directory, false));
}

/** Returns the files of the retained copies. */
export function copyFiles(disk: SimDisk): string[] {
  return [...disk.filesBelow("/")].map(([path]) => path).filter((path) => /-(delete|stray)\//.test(path));
}

/** Returns the targets for one of Holdfast's own files. The last two of `TARGETS` cover those that a node rarely has. */
function ownTargets([key, { name, place, shape, exists }]: [string, OwnFile]): [string, Target][] {
  const pattern = name.replace(/^\./, "\\d+.").replace(/\.$/, ".+");
  if (place === "copy") {
    const find = (disk: SimDisk): string[] =>
      copyFiles(disk).filter((path) => path.match(name.startsWith(".") ? `\\d${name}$` : `/${pattern}$`));
    return [[key, { shape: shape === "marker" ? shape : "file", isConstant: true, needs: "copies", find }]];
  }
  if (exists === "sometimes") return [];
  const find = (disk: SimDisk): string[] =>
    (place === "directory" ? DATA_DIRECTORIES : folderOf(disk, ORDERS))
      .flatMap((folder) => entries(disk, folder, shape === "folder"))
      .filter((path) => path.match(`/${pattern}$`));
  const needs: Partial<Target> = exists === "with fsync" ? { needs: "syncs", isRecent: true } : {};
  if (shape !== "folder")
    return [[key, { shape: shape === "marker" ? shape : "file", isConstant: shape !== "file", find, ...needs }]];
  return [
    [`${key}-folder`, { shape, find, ...needs }],
    [key, { shape: "file", find: (disk) => find(disk).flatMap((folder) => entries(disk, folder, false)), ...needs }],
  ];
}

function topFile(name: string, isConstant = false): Target {
  return { shape: "file", isConstant, find: (disk) => topFiles(disk).filter((path) => path.endsWith(`/${name}`)) };
}

const NAMED_TARGETS: Readonly<Record<string, Target>> = {
  directory: { shape: "folder", find: () => [DATA_DIRECTORIES[0]] },
  "second-directory": { shape: "folder", needs: "two-directories", find: () => [DATA_DIRECTORIES[1]] },
  ...Object.fromEntries(
    Object.entries(LOGS).flatMap(([name, topic]): [string, Target][] => [
      [`${name}-folder`, { shape: "folder", find: (disk) => folderOf(disk, topic) }],
      [`${name}-first-segment`, { ...segments(topic, 0, 1), isConstant: topic === ORDERS }],
      [
        `${name}-middle-segment`,
        { ...segments(topic, 1, -1), ...(topic === METADATA_TOPIC && { needs: "snapshots" }) },
      ],
      [`${name}-last-segment`, { ...segments(topic, -1), isRecent: true }],
    ]),
  ),
  "records-index": logFile(ORDERS, ".index"),
  "records-time-index": logFile(ORDERS, ".timeindex"),
  "records-transaction-index": logFile(ORDERS, ".txnindex"),
  "records-producer-snapshot": logFile(ORDERS, ".snapshot", { isConstant: true }),
  "records-epochs": logFile(ORDERS, "leader-epoch-checkpoint"),
  "records-topic-id": logFile(ORDERS, "partition.metadata", { isConstant: true }),
  "compacted-index": logFile(TABLE, ".index"),
  "offsets-epochs": logFile(OFFSETS, "leader-epoch-checkpoint"),
  "metadata-index": logFile(METADATA_TOPIC, ".index"),
  "metadata-epochs": logFile(METADATA_TOPIC, "leader-epoch-checkpoint"),
  "metadata-topic-id": logFile(METADATA_TOPIC, "partition.metadata", { isConstant: true }),
  "metadata-snapshot": logFile(METADATA_TOPIC, ".checkpoint", { isConstant: true, needs: "snapshots" }),
  "quorum-state": logFile(METADATA_TOPIC, "quorum-state"),
  "meta-properties": topFile("meta.properties", true),
  bootstrap: topFile("bootstrap.checkpoint", true),
  ...Object.fromEntries(Object.entries(OWN_FILES).flatMap(ownTargets)),
  "recovery-points": topFile("recovery-point-offset-checkpoint"),
  "start-offsets": topFile("log-start-offset-checkpoint", true),
  "high-watermarks": topFile("replication-offset-checkpoint"),
  "cleaned-offsets": topFile("cleaner-offset-checkpoint"),
};

function otherFiles(disk: SimDisk, files: readonly string[]): string[] {
  const named = new Set(Object.values(NAMED_TARGETS).flatMap((target) => target.find(disk)));
  return files.filter((path) => !named.has(path));
}

/** All targets by name. The last two cover every file that has no target of its own. */
export const TARGETS: Readonly<Record<string, Target>> = {
  ...NAMED_TARGETS,
  "other-top-file": { shape: "file", find: (disk) => otherFiles(disk, topFiles(disk)) },
  "other-log-file": {
    shape: "file",
    find: (disk) =>
      otherFiles(
        disk,
        Object.values(LOGS).flatMap((topic) => filesOf(disk, topic, "")),
      ),
  },
};

/** What a kind of damage works with. */
export interface DamageTools {
  readonly disk: SimDisk;
  readonly damage: DiskDamage;
  readonly random: SeededRandom;
  /** The disk after the previous clean shutdown. */
  readonly backup: Directory;
  /** The disk at earlier times in the node's current run. */
  readonly recent: readonly Directory[];
}

export interface DamageKind {
  appliesTo(target: Target): boolean;
  /** Returns a description of the damage; null if it would change nothing. */
  apply(path: string, tools: DamageTools): string | null;
}

const always = (): boolean => true;
const isFile = ({ shape }: Target): boolean => shape === "file" || shape === "segment";
const hasContents = ({ shape }: Target): boolean => shape !== "marker";
const isSegment = ({ shape }: Target): boolean => shape === "segment";
const changes = ({ isConstant }: Target): boolean => isConstant !== true;
const isInBackup = (target: Target): boolean => changes(target) && target.isRecent !== true;

export const DAMAGE_KINDS: Readonly<Record<string, DamageKind>> = {
  remove: { appliesTo: always, apply: (path, { damage }) => damage.remove(path) },
  empty: { appliesTo: hasContents, apply: (path, { damage }) => damage.empty(path) },
  unusable: {
    appliesTo: ({ needs }) => needs === "two-directories",
    apply: (path, { damage }) => damage.obstruct(path),
  },
  cut: { appliesTo: isFile, apply: (path, { damage }) => damage.cut(path) },
  "cut-between-batches": { appliesTo: isSegment, apply: (path, { damage }) => damage.cutBetweenBatches(path) },
  flip: { appliesTo: isFile, apply: (path, { damage }) => damage.flip(path) },
  "flip-header": { appliesTo: isSegment, apply: (path, { damage }) => damage.flipInHeader(path) },
  swap: { appliesTo: hasContents, apply: swapWithSimilar },
  "old-copy": { appliesTo: isInBackup, apply: (path, { damage, backup }) => damage.restoreCopy(path, backup) },
  "recent-copy": {
    appliesTo: changes,
    apply: (path, { damage, random, recent }) => withAny(recent, random, (older) => damage.restoreCopy(path, older)),
  },
  "old-rollback": { appliesTo: isInBackup, apply: (path, { damage, backup }) => damage.rollBack(path, backup) },
  "recent-rollback": {
    appliesTo: changes,
    apply: (path, { damage, random, recent }) => withAny(recent, random, (older) => damage.rollBack(path, older)),
  },
};

/** Swaps a file or folder with another at the same depth. In a log, the two have the same suffix. */
function swapWithSimilar(path: string, { disk, damage, random }: DamageTools): string | null {
  const depth = path.split("/").length - 1;
  const suffix = /[^/.]*$/.exec(path)?.[0] ?? "";
  let others: readonly string[] = DATA_DIRECTORIES;
  if (depth === 2 && disk.find(path)?.isDirectory) others = Object.values(LOGS).flatMap((each) => folderOf(disk, each));
  else if (depth === 2) others = topFiles(disk);
  else if (depth === 3) others = Object.values(LOGS).flatMap((topic) => filesOf(disk, topic, suffix));
  if (depth === 3 && others.length <= 1) others = entries(disk, path.slice(0, path.lastIndexOf("/")), false);
  return withAny(others, random, (other) => damage.swap(path, other));
}

/** Tries `damage` with the choices in a random order, until one of them changes something. */
export function withAny<T>(
  choices: readonly T[],
  random: SeededRandom,
  damage: (choice: T) => string | null,
): string | null {
  for (const choice of random.shuffle([...choices])) {
    const description = damage(choice);
    if (description !== null) return description;
  }
  return null;
}
