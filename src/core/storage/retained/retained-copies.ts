import type { Uuid } from "../../base/uuid.ts";
import type { Ports } from "../../ports/index.ts";
import { removeFolder } from "../deletion/files.ts";
import type { RetentionSource } from "../deletion/retention-limits.ts";
import type { Shortfall } from "../directories/disk-reserve.ts";
import { isStrayDirectoryName } from "../files/file-names.ts";
import { tryOnCopy } from "../files/on-disk.ts";
import { KeptCopy } from "../kept/kept-copy.ts";
import type { KeptData } from "../kept/kept-data.ts";
import type { StorageConfig } from "../log-config.ts";
import { type Cause, copyFolders, labelFolder, readCopy } from "./copy-folders.ts";
import { byWorth, type Erasure, eraseCopy, isRoutine } from "./erasure.ts";
import { type CopyFacts, type Fate, fateOf } from "./fate.ts";
import { COPY_KINDS, type RetainedCopy, type StoredCopy, summaryOf } from "./retained-copy.ts";

/** Size that a cut tail counts for at least, so that the limit on bytes also bounds the number of folders. */
const MIN_TAIL_BYTES = 4194304;
/** Erasing blocks the broker, so a disk that is only short of space gains about this much at a time. */
const STEP_BYTES = 268435456;
const TOPICS_PER_SLICE = 250;

/** The part of `LogContext` that retained copies use. */
interface CopyContext {
  readonly ports: Ports;
  readonly config: StorageConfig;
  readonly retention: RetentionSource;
  readonly hasCurrentConfig: boolean;
  readonly isClockTrusted: boolean;
  readonly kept: KeptData;
}

/** Owns every retained copy on a node: it lists them, and erases them as `fateOf` decides. */
export class RetainedCopies {
  /** Bytes of the undo that gave way since the start, and the monotonic time at which that was last worth a warning. */
  readonly gaveWay = { bytes: 0, lastMs: Number.NEGATIVE_INFINITY };
  /** The logs that are open, although the metadata assigns them to other brokers. */
  unassigned: () => readonly RetainedCopy[] = () => [];
  private readonly context: CopyContext;
  private readonly directories = new Set<string>();
  /** The copies that never change, by path. `KeptData` has those that can grow. */
  private readonly folders = new Map<string, StoredCopy>();
  private readonly unread: string[] = [];
  /** The topics whose copies for the undo wait for a check of the rules. */
  private readonly unchecked = new Set<Uuid>();
  /** Number of erased folders whose space is not free yet. */
  private removing = 0;

  constructor(context: CopyContext) {
    this.context = context;
  }

  get isEmpty(): boolean {
    return this.folders.size === 0 && this.context.kept.isEmpty;
  }

  /** Takes over the `-stray` folders of a log directory. `LoadTask` finds the other copies. */
  open(directory: string): void {
    const { ports } = this.context;
    this.directories.add(directory);
    tryOnCopy(ports, directory, () => {
      for (const path of copyFolders(ports.disk, directory).filter(isStrayDirectoryName)) this.add(path);
    });
  }

  onDirectoryFailed(directory: string): void {
    this.directories.delete(directory);
    for (const copy of this.folders.values()) if (copy.directory === directory) this.folders.delete(copy.path);
  }

  /** Takes over a complete folder. Returns false if it is not a copy. Throws DiskError. */
  load(path: string): boolean {
    const { ports, kept } = this.context;
    const copy = readCopy(ports.disk, path);
    if (copy instanceof KeptCopy) kept.add(copy);
    else if (copy !== null) this.folders.set(path, copy);
    if (copy?.isUnreadable)
      ports.logger.warn('The description of a copy is damaged; "holdfast recover" exports its records.', { path });
    return copy !== null;
  }

  /** Like `load`, but after a disk error it tries again with each check of the rules. */
  add(path: string): void {
    const { ports } = this.context;
    if (!tryOnCopy(ports, path, () => ports.disk.exists(path) && this.load(path))) this.unread.push(path);
  }

  /** Labels a new `-stray` folder, and returns the contents of its description. Throws DiskError. */
  describe(path: string, topicId: Uuid, fromOffset: number, toOffset: number, cause: Cause): Uint8Array {
    const { ports, retention, kept } = this.context;
    const timeMs = retention.clock.wallMs();
    const purgedMs = kept.rules?.purgedMs(topicId) ?? timeMs;
    return labelFolder(ports.disk, path, { ...cause, topicId, fromOffset, toOffset, timeMs, purgedMs });
  }

  /** Returns the copies, oldest first, with the time at which their first records expire; −1 if they do not. */
  list(isWanted: (copy: RetainedCopy) => boolean = () => true): (RetainedCopy & { readonly untilMs: number })[] {
    // There may be thousands of cut tails, which the next check of retention looks for.
    this.forgetRemoved(({ kind }) => kind !== "cut-tail");
    const { isHeld } = this.context.retention;
    const onlyRemembersRemoval = (copy: StoredCopy): boolean =>
      copy instanceof KeptCopy && copy.kind !== "deleted" && copy.bytes === 0 && copy.fromOffset >= copy.toOffset;
    return [...this.stored().filter((copy) => !onlyRemembersRemoval(copy)), ...this.unassigned()]
      .filter(isWanted)
      .map((copy) => {
        const untilMs = copy.timeMs + this.lifetimeOf(copy);
        return Object.assign(summaryOf(copy), { untilMs: isHeld || untilMs > Number.MAX_SAFE_INTEGER ? -1 : untilMs });
      })
      .sort((a, b) => a.timeMs - b.timeMs);
  }

  /** Erases a copy at an operator's request. Returns false if there is none at `path`, or its log is open. */
  erase(path: string): boolean {
    const copy = this.stored().find((each) => each.path === path);
    if (copy !== undefined) this.carryOut(copy, "purged", copy.toOffset);
    return copy !== undefined;
  }

  /** Erases what was purged, has lost its topic, or exceeds its limits. `topicIds` skips the undo's copies of other topics. */
  applyRules(topicIds?: ReadonlySet<Uuid>): void {
    for (const path of this.unread.splice(0)) this.add(path);
    if (this.isEmpty) return;
    this.forgetRemoved(() => true);
    const all = topicIds === undefined ? this.context.kept.topicIds : [];
    if (all.length <= TOPICS_PER_SLICE) {
      this.check(topicIds);
      return;
    }
    const isRunning = this.unchecked.size > 0;
    for (const topicId of all) this.unchecked.add(topicId);
    if (!isRunning) this.checkSlice();
  }

  private checkSlice(): void {
    const { kept, ports } = this.context;
    if (kept.isStopped) return;
    const slice = new Set([...this.unchecked].slice(0, TOPICS_PER_SLICE));
    for (const topicId of slice) this.unchecked.delete(topicId);
    if (this.unchecked.size > 0) ports.timers.schedule(0, { onTimer: () => this.checkSlice() });
    this.check(slice);
  }

  private check(topicIds?: ReadonlySet<Uuid>): void {
    const { kept, ports, isClockTrusted } = this.context;
    const nowMs = kept.rules === null && isClockTrusted ? ports.clock.wallMs() : (kept.rules?.expiryTimeMs() ?? null);
    const excess = this.excess();
    for (const copy of this.stored(topicIds && kept.copiesOfTopics(topicIds))) {
      const steps = copy instanceof KeptCopy ? copy.state.steps : [{ to: copy.toOffset, lastMs: copy.timeMs }];
      const expired = steps.findLast(({ lastMs }) => nowMs !== null && lastMs + this.lifetimeOf(copy) <= nowMs);
      const fate = this.fateOf(copy, expired !== undefined || excess.has(copy), "enough");
      if (fate !== "stays") this.carryOut(copy, fate, fate === "expired" && expired ? expired.to : copy.toOffset);
    }
  }

  /** Erases copies until each disk has gained the bytes that `shortfallOf` returns for it. */
  giveWay(shortfallOf: (directory: string) => Shortfall): void {
    // Log directories may share a disk, so routine copies go in all of them first.
    for (const onlyRoutine of [true, false]) {
      for (const directory of this.directories) {
        const { full, short, allowedBytes } = shortfallOf(directory);
        if (full <= 0 && short <= 0) continue;
        const all = this.stored().filter((copy) => copy.directory === directory && !COPY_KINDS[copy.kind].mayBeLast);
        const copies = onlyRoutine ? all.filter(isRoutine) : all;
        const surplus = Math.min(short, STEP_BYTES, all.reduce((sum, { bytes }) => sum + bytes, 0) - allowedBytes);
        if (full > 0) this.free(copies, full, "full");
        // A restore needs room for a second copy, and must not displace its source.
        else if (surplus > 0 && this.removing === 0 && !this.context.kept.rules?.isRestoring())
          this.free(copies, surplus, "short");
      }
    }
  }

  onGaveWay({ copy, bytes }: Erasure): void {
    if (COPY_KINDS[copy.kind].isForUndo) this.gaveWay.bytes += bytes;
    if (!isRoutine(copy)) this.gaveWay.lastMs = this.context.ports.clock.monotonicMs();
  }

  private free(copies: readonly StoredCopy[], bytes: number, space: CopyFacts["space"]): void {
    const queue = copies.filter((copy) => copy.bytes > 0 && this.fateOf(copy, false, space) !== "stays").sort(byWorth);
    for (let missing = bytes; missing > 0 && queue.length > 0;) {
      const copy = queue.shift() as StoredCopy;
      const parts = copy.kind === "deleted" ? [] : copy.segments;
      const end = parts.reduce((lowest, { to }) => Math.min(lowest, to), copy.toOffset);
      const erasure = this.carryOut(copy, "gives-way", end, missing);
      this.onGaveWay(erasure);
      missing -= erasure.bytes;
      if (end < copy.toOffset && copy.bytes > 0)
        queue.splice(queue.findLastIndex((other) => byWorth(other, copy) <= 0) + 1, 0, copy);
    }
  }

  private fateOf(copy: StoredCopy, isOverLimit: boolean, space: CopyFacts["space"]): Fate {
    const { kept, retention, hasCurrentConfig } = this.context;
    const isHeld = retention.isHeld || !hasCurrentConfig;
    const noted = kept.rules?.factsOf(copy) ?? { topic: "unknown", isPurged: false, isHeld };
    return fateOf({ kind: copy.kind, isUnreadable: copy.isUnreadable, ...noted, isOverLimit, space });
  }

  private carryOut(copy: StoredCopy, fate: Fate, end: number, urgentBytes = 0): Erasure {
    const { ports, kept } = this.context;
    const erasure = eraseCopy(ports, copy, fate, end, urgentBytes);
    const { leftover } = erasure;
    if (leftover !== null) {
      const remove = (): void => removeFolder(ports, leftover, () => this.removing--);
      this.removing++;
      this.folders.delete(copy.path);
      if (copy instanceof KeptCopy) kept.forget(copy, remove);
      else remove();
    } else if (copy instanceof KeptCopy) kept.shorten(copy, end, fate === "expired");
    return erasure;
  }

  private stored(kept: readonly KeptCopy[] = this.context.kept.copies): StoredCopy[] {
    return [...this.folders.values(), ...kept];
  }

  /** An operator may remove a folder after exporting it. */
  private forgetRemoved(isChecked: (copy: StoredCopy) => boolean): void {
    for (const [path, copy] of this.folders)
      if (isChecked(copy) && !this.context.ports.disk.exists(path)) this.folders.delete(path);
  }

  private lifetimeOf({ kind, isUnreadable }: RetainedCopy): number {
    const { kept, config } = this.context;
    const ms = COPY_KINDS[kind].isForUndo ? (kept.rules?.windowMs ?? -1) : config.setAsideMs;
    return ms < 0 || isUnreadable || kind === "stray" || kind === "unassigned" ? Number.POSITIVE_INFINITY : ms;
  }

  /**
   * Returns the copies beyond `holdfast.set.aside.retention.bytes`. Each kind counts separately, so that routine
   * copies do not displace a last one, and the newest stays whatever its size.
   */
  private excess(): Set<StoredCopy> {
    const { setAsideBytes } = this.context.config;
    const totals = new Map<string, number>();
    const excess = new Set<StoredCopy>();
    for (const copy of [...this.folders.values()].sort((a, b) => a.timeMs - b.timeMs).reverse()) {
      const total = (totals.get(copy.kind) ?? 0) + Math.max(copy.bytes, copy.kind === "cut-tail" ? MIN_TAIL_BYTES : 0);
      if (setAsideBytes >= 0 && total > setAsideBytes && totals.has(copy.kind)) excess.add(copy);
      totals.set(copy.kind, total);
    }
    return excess;
  }
}
