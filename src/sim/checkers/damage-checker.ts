import { isStrayDirectoryName } from "../../core/storage/files/file-names.ts";
import { ANNOUNCEMENTS_FILE } from "../../core/storage/inventory/announcement-file.ts";
import { INVENTORY_FILE } from "../../core/storage/inventory/inventory.ts";
import { JOURNAL_FOLDER } from "../../core/storage/journal/journal-format.ts";
import { DATA_DIRECTORIES } from "../data-directories.ts";
import type { SimNode } from "../sim-node.ts";
import { findCompactedDamage } from "./compacted-log.ts";
import { intactBatchesIn, segmentFiles } from "./disk-log.ts";
import type { PartitionChecker } from "./partition-checker.ts";
import type { LogProbe } from "./probes.ts";
import { isSameBatch, type ShadowBatch } from "./shadow-log.ts";
import { Violation } from "./violation.ts";

const FUTURE_SUFFIX = /\.\w+-future$/;

/** Committed batches that a replica has truncated, and must therefore set aside. */
interface Removal {
  readonly checker: PartitionChecker;
  readonly batches: readonly ShadowBatch[];
}

/**
 * Tracks which logs of one node a fault has damaged. Checks that the node destroys no intact
 * committed batch (invariant 33), repairs its files (34), and finds no damage without a cause (35).
 */
export class DamageChecker {
  wasEverHit = false;
  private readonly node: SimNode;
  /** Names of the folders in which a fault has changed files. */
  private readonly hitFolders = new Set<string>();
  private isEverythingHit = false;
  private areAnnouncementsHit = false;
  private removals: Removal[] = [];

  constructor(node: SimNode) {
    this.node = node;
  }

  onDamaged(paths: readonly string[]): void {
    this.removals = [];
    this.wasEverHit = true;
    for (const path of paths) {
      const [, directory, name] = path.split("/");
      if (name === undefined || name === JOURNAL_FOLDER) this.isEverythingHit = true;
      else if (name === ANNOUNCEMENTS_FILE) this.areAnnouncementsHit = true;
      else if (name === INVENTORY_FILE) this.hitSwitchedLogs(`/${directory}`);
      else this.hitFolders.add(name.replace(FUTURE_SUFFIX, ""));
    }
  }

  /** Only the inventory says that a future folder is complete, which matters once the old folder is gone. */
  private hitSwitchedLogs(directory: string): void {
    const { disk } = this.node;
    for (const { name } of disk.find(directory)?.isDirectory ? disk.list(directory) : []) {
      const log = name.replace(FUTURE_SUFFIX, "");
      if (!DATA_DIRECTORIES.some((each) => disk.find(`${each}/${log}`))) this.hitFolders.add(log);
    }
  }

  /** A start sets a log aside from a batch whose announcement is lost, and the next start rejects it again. */
  onLoaded({ name }: PartitionChecker, log: LogProbe): void {
    const { flaw } = log.recovery;
    if (this.areAnnouncementsHit && (flaw === "unannounced" || flaw === "rejected-before")) this.hitFolders.add(name);
  }

  onRecovered(): void {
    this.hitFolders.clear();
    this.areAnnouncementsHit = false;
    this.isEverythingHit = false;
  }

  /** Called when the broker finds a hole. Repairs must not hide a bug that damages its own files. */
  onHole({ topic, partition }: LogProbe, detail: string): void {
    // A failed sync damages files too, and marks the node.
    if (this.wasEverHit || this.node.damaged) return;
    throw new Violation(35, `${topic}-${partition}: node ${this.node.id} found damage that no fault caused: ${detail}`);
  }

  /** Other checks spare a log that its broker calls damaged, so that claim needs a cause. */
  checkClaim(checker: PartitionChecker, { damage }: LogProbe): void {
    const { id, wasEverDamaged } = this.node;
    if (damage === null || this.wasEverHit || wasEverDamaged || checker.tainted) return;
    checker.fail(35, `node ${id} found damage that no fault caused: ${damage.detail}`, damage.offset);
  }

  /**
   * Returns whether a fault has changed files of the log since the node was last whole. A tainted
   * log may never be repaired, so it may have been damaged at any time.
   */
  isHit({ name, tainted }: PartitionChecker): boolean {
    return (tainted && this.wasEverHit) || this.isEverythingHit || this.hitFolders.has(name);
  }

  /**
   * Returns the batches of a damaged log that was just loaded. The broker may not have noticed a
   * bad batch yet, or may be about to repair it, so such a batch counts as the one that it replaced.
   * If no such batch is known, the result has a gap.
   */
  presumedBatches(checker: PartitionChecker, log: LogProbe): ShadowBatch[] {
    const stored = new Map(this.intactBatches(checker, [log.directory]).map((batch) => [batch.base, batch]));
    const shadow = checker.shadow(this.node.id);
    const batches: ShadowBatch[] = [];
    for (let offset = log.localLogStartOffset; offset < log.logEndOffset;) {
      // A hole may hold intact batches of an earlier version of the log.
      const isInHole = log.holes.all.some(({ from, to }) => from <= offset && offset < to);
      const batch = (isInHole ? null : stored.get(offset)) ?? shadow.find(offset) ?? checker.truth.find(offset);
      if (batch !== null && batch.last < log.logEndOffset) batches.push(batch);
      offset = (batch?.last ?? offset) + 1;
    }
    return batches;
  }

  /** Returns the first offset of a damaged log whose batch is not intact on disk; −1 if none. */
  firstUnrepaired(checker: PartitionChecker, log: LogProbe): number {
    if (!this.isHit(checker) || checker.tainted) return -1;
    if (checker.isCompacted) return findCompactedDamage(this.node, checker, log);
    let offset = log.localLogStartOffset;
    for (const { base, last } of this.intactBatches(checker, [log.directory])) {
      if (base > offset) break;
      offset = Math.max(offset, last + 1);
    }
    return offset < log.logEndOffset ? offset : -1;
  }

  /** Returns whether a fault has damaged the log, and its files have no intact batch at `offset`. */
  lacksBatchAt(checker: PartitionChecker, log: LogProbe, offset: number): boolean {
    return this.isHit(checker) && this.intactBatches(checker, [log.directory]).every(({ base }) => base !== offset);
  }

  /** Called before a replica removes its batches from `offset` on. */
  beforeTruncation(checker: PartitionChecker, log: LogProbe, offset: number): void {
    // Beyond the fault model there is no single truth, so the replica's own knowledge counts.
    const committedEnd = checker.tainted ? log.highWatermark : checker.trueHighWatermark;
    if (offset >= Math.min(committedEnd, log.appendEndOffset)) return;
    const reference = checker.tainted ? checker.shadow(this.node.id) : checker.truth;
    // While the old file is there, a repair may give up its replacement, whose other batches it has only just fetched.
    const { disk } = this.node;
    const isUnfinished = (path: string): boolean => path.endsWith(".swap") && !!disk.find(path.replace(/\.swap$/, ""));
    const batches = this.intactBatches(checker, [log.directory], isUnfinished).filter((batch) => {
      const committed = reference.find(batch.base);
      const isRemoved = batch.base >= Math.max(offset, log.localLogStartOffset) && batch.last < log.appendEndOffset;
      return isRemoved && batch.last < committedEnd && committed !== null && isSameBatch(batch, committed);
    });
    if (batches.length > 0) this.removals.push({ checker, batches });
  }

  /**
   * Checks that each truncated batch is set aside, or is still in its log because the files have
   * not been truncated yet. Returns the number of truncations whose batches are now set aside.
   */
  checkRemovals(): number {
    const count = this.removals.length;
    if (count === 0) return 0;
    this.removals = this.removals.filter(({ checker, batches }) => {
      const folders = this.foldersOf(checker);
      const isIn = (stored: readonly ShadowBatch[], batch: ShadowBatch) =>
        stored.some((each) => isSameBatch(each, batch));
      const setAside = this.intactBatches(checker, folders.filter(isStrayDirectoryName));
      const pending = batches.filter((batch) => !isIn(setAside, batch));
      const stored = this.intactBatches(checker, folders);
      const lost = pending.find((batch) => !isIn(stored, batch));
      if (lost !== undefined) {
        // On a slow disk, a deletion that the metadata demands may overtake the truncation.
        if (checker.isDeleted || checker.shadow(this.node.id).allowedDeletions > 0) return false;
        checker.fail(
          33,
          `node ${this.node.id} deleted its intact copy of the committed offset ${lost.base}`,
          lost.base,
        );
      }
      return pending.length > 0;
    });
    return count - this.removals.length;
  }

  /** A truncation that has not reached the files ends with the process. */
  onStopped(): void {
    this.removals = [];
  }

  /** Returns the log's folder and the folders with its set-aside records. */
  private foldersOf({ name }: PartitionChecker): string[] {
    const { disk } = this.node;
    return DATA_DIRECTORIES.filter((directory) => disk.find(directory)?.isDirectory).flatMap((directory) => {
      const entries = disk.list(directory).filter((entry) => entry.name === name || entry.name.startsWith(`${name}.`));
      return entries.map((entry) => `${directory}/${entry.name}`);
    });
  }

  /** Returns the stored batches that have a correct CRC and that a leader of this log appended. */
  private intactBatches(
    checker: PartitionChecker,
    folders: readonly string[],
    isIgnored?: (path: string) => boolean,
  ): ShadowBatch[] {
    return folders
      .flatMap((folder) => intactBatchesIn(segmentFiles(this.node.disk, folder, 0, isIgnored)))
      .flatMap((batch) => checker.originalOf(batch) ?? []);
  }
}
