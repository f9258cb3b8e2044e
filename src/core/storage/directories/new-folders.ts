import type { Ports, TimerTask } from "../../ports/index.js";

/** The part of `Log` that waits for its folder. */
export interface NewLog {
  readonly writer: { hold(): void; release(): void };
  makeDirectory(): void;
}

/** Number of folders that are created in one turn. Each takes several system calls. */
const FOLDERS_PER_TURN = 32;

/** Creates the folders of logs that get their first records. If there are thousands, most wait for a later turn. */
export class NewFolders implements TimerTask {
  private readonly ports: Ports;
  private readonly waiting = new Set<NewLog>();
  /** Number of folders that were created since the last timer. */
  private created = 0;

  constructor(ports: Ports) {
    this.ports = ports;
  }

  add(log: NewLog): void {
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

  /** Creates all remaining folders, before a shutdown. */
  finish(): void {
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
