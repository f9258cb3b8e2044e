import { DiskError, type Ports, type Timer, type TimerTask } from "../ports/index.ts";
import { renameUnknownSegments } from "../storage/damage/lost-files.ts";
import { recordRepair } from "../storage/damage/repair-stats.ts";
import type { Log } from "../storage/log.ts";
import { readSnapshot } from "./snapshots/snapshot-reader.ts";
import type { SnapshotStore, StoredSnapshot } from "./snapshots/snapshot-store.ts";

/** Time within which a snapshot must replace the damage, in ms. */
const DEADLINE_MS = 5000;
/** Minimum time between two checks of a snapshot that followers download, in ms. */
const CHECK_INTERVAL_MS = 5000;

/**
 * Repairs the metadata log and its snapshots while the node runs. The node has the metadata in
 * memory, so it writes a new snapshot and then removes everything before it.
 */
export class MetadataRepair implements TimerTask {
  /** Offset that the next snapshot must reach; −1 if nothing is damaged. */
  neededOffset = -1;
  private readonly ports: Ports;
  private readonly log: Log;
  private readonly onUnrepaired: () => void;
  private timer: Timer | null = null;
  private lastDownload: { readonly path: string; checkAtMs: number } | null = null;

  constructor(ports: Ports, log: Log, onUnrepaired: () => void) {
    this.ports = ports;
    this.log = log;
    this.onUnrepaired = onUnrepaired;
  }

  /** Requests a snapshot that covers every damaged segment. */
  onHole(): void {
    const { log } = this;
    const segment = log.holes.segments.at(-1);
    if (segment === undefined) return;
    this.neededOffset = Math.max(this.neededOffset, log.segments.endOffsetOf(segment));
    // The hole may have been found in the middle of a read, so the log is rolled in a later turn.
    this.timer?.cancel();
    this.timer = this.ports.timers.schedule(0, {
      onTimer: () => {
        log.guard(() => renameUnknownSegments(log));
        if (log.holes.of(log.activeSegment) !== undefined && log.activeSegment.size > 0) {
          this.neededOffset = log.appendEndOffset;
          log.roll();
        }
        this.timer = this.ports.timers.schedule(DEADLINE_MS, this);
      },
    });
  }

  /** Checks a snapshot that is downloaded again, because a follower may have rejected it. */
  onDownload(snapshot: StoredSnapshot): void {
    const { ports, lastDownload } = this;
    const now = ports.clock.monotonicMs();
    if (lastDownload?.path !== snapshot.path) this.lastDownload = { path: snapshot.path, checkAtMs: now };
    else if (now >= lastDownload.checkAtMs) {
      lastDownload.checkAtMs = now + CHECK_INTERVAL_MS;
      const detail = flawOf(ports, snapshot);
      if (detail === null) return;
      ports.logger.error("A metadata snapshot is damaged, and will be replaced.", { path: snapshot.path, detail });
      this.neededOffset = Math.max(this.neededOffset, snapshot.offset + 1);
    }
  }

  /** Returns whether the latest snapshot replaces the damage, so that all older files must go. */
  isCoveredBy({ latest }: SnapshotStore): boolean {
    if (this.neededOffset < 0 || latest === null || latest.offset < this.neededOffset) return false;
    // A truncation may have made a damaged segment the active one again.
    const segment = this.log.holes.segments.at(-1);
    if (segment !== undefined && this.log.segments.endOffsetOf(segment) > latest.offset) {
      this.onHole();
      return false;
    }
    this.ports.logger.info("A new snapshot has replaced damaged metadata files.", { offset: latest.offset });
    this.log.context.repairStats.holesRepaired += this.log.holes.all.length;
    for (const { from, to, detail: damage } of this.log.holes.all)
      recordRepair(this.log, { from, to, damage, remedy: "replaced by a snapshot" });
    this.neededOffset = -1;
    this.stop();
    return true;
  }

  onTimer(): void {
    this.timer = null;
    if (this.log.holes.all.length > 0) this.onUnrepaired();
  }

  stop(): void {
    this.timer?.cancel();
    this.timer = null;
  }
}

function flawOf(ports: Ports, snapshot: StoredSnapshot): string | null {
  try {
    const content = readSnapshot(ports, ports.disk, snapshot);
    return typeof content === "string" ? content : null;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return error.message;
  }
}
