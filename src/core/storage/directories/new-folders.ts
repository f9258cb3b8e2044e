import type { Ports, TimerTask } from "../../ports/index.ts";

/** The part of `Log` that waits for its folder. */
export interface NewLog {
  readonly flushAfterWrite: boolean;
  readonly appendEndOffset: number;
  readonly writer: { hold(): void; release(): void };
  readonly reserve: { admitEmptyFolder(purpose: "log"): boolean; onFilesAdded(): void };
  makeDirectory(): void;
}

/** Number of folders that are created in one turn. Each takes several system calls. */
const FOLDERS_PER_TURN = 32;
/** Number of folders that may be waiting for their syncs before the folders of empty logs are postponed. */
const MAX_SYNCING = 64;

/** Creates the folders of new logs. If there are thousands, most wait for a later turn, or for their first records. */
export class NewFolders implements TimerTask {
  /** Number of new folders that are being synced. */
  syncing = 0;
  private readonly ports: Ports;
  private readonly waiting = new Set<NewLog>();
  /** Empty logs whose folders are created in the background. */
  private readonly postponed = new Set<NewLog>();
  private readonly withheld = new Set<NewLog>();
  /** Number of folders that were created since the last timer. */
  private created = 0;

  constructor(ports: Ports) {
    this.ports = ports;
  }

  /**
   * Creates the folder of an empty log, so that its first records do not have to wait. Among many
   * new logs, that is worth it only with durable acknowledgement.
   */
  prepare(log: NewLog): void {
    if (this.syncing < MAX_SYNCING) createEarly(log);
    else if (log.flushAfterWrite) this.postponed.add(log);
  }

  /**
   * Delays the folder and the writes of a log until the returned function is called. While the inventory lists an
   * earlier log with its name, a start would take the new folder for the remains of that log.
   */
  withhold(log: NewLog): () => void {
    log.writer.hold();
    this.withheld.add(log);
    return () => {
      if (this.withheld.delete(log)) {
        if (log.appendEndOffset > 0) this.add(log);
        else this.prepare(log);
      }
      log.writer.release();
    };
  }

  isWithheld(log: NewLog): boolean {
    return this.withheld.has(log);
  }

  onRemoved(log: NewLog): void {
    this.withheld.delete(log);
  }

  onSynced(): void {
    this.syncing--;
    for (const log of this.postponed) {
      if (this.syncing >= MAX_SYNCING) return;
      this.postponed.delete(log);
      createEarly(log);
    }
  }

  /** Creates the folder of a log that gets its first records. */
  add(log: NewLog): void {
    if (this.isWithheld(log)) return;
    log.reserve.onFilesAdded();
    if (this.created < FOLDERS_PER_TURN) {
      if (this.created++ === 0) this.ports.timers.schedule(0, this);
      log.makeDirectory();
    } else if (!this.waiting.has(log)) {
      log.writer.hold();
      this.waiting.add(log);
    }
  }

  onTimer(): void {
    this.created = 0;
    this.create(FOLDERS_PER_TURN);
  }

  /** Creates all folders that records are waiting for, before a shutdown. */
  finish(): void {
    this.postponed.clear();
    for (const log of this.withheld) if (log.appendEndOffset > 0) log.makeDirectory();
    this.withheld.clear();
    this.create(Number.POSITIVE_INFINITY);
  }

  private create(limit: number): void {
    for (const log of this.waiting) {
      if (this.created >= limit) return;
      if (this.created++ === 0) this.ports.timers.schedule(0, this);
      this.waiting.delete(log);
      log.makeDirectory();
      log.writer.release();
    }
  }
}

/** Creates the folder of an empty log, unless the inodes are needed for logs that have records. */
function createEarly(log: NewLog): void {
  if (log.reserve.admitEmptyFolder("log")) log.makeDirectory();
}
