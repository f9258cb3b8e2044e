import * as fs from "node:fs";
import { block } from "../time/block.ts";
import { clearTimeout, setTimeout } from "../time/real-time.ts";

/**
 * Maximum total length of the buffered lines, in characters. Further lines are dropped, and the
 * number of dropped lines is logged.
 */
const MAX_WAITING_CHARS = 1024 * 1024;
const RETRY_MS = 20;
/**
 * Maximum time to wait for the log's reader when the process must stop immediately, in ms. A paused
 * reader would otherwise keep the process running forever.
 */
const MAX_BLOCK_MS = 1_000;

/**
 * Writes log lines to a descriptor without blocking, so that a slow reader does not slow down the
 * broker.
 */
export class LogSink {
  private readonly fd: number;
  private waiting = "";
  private dropped = 0;
  /** Bytes being written; null if none. */
  private writing: Buffer | null = null;
  private writtenBytes = 0;
  private onEmpty: (() => void) | null = null;

  constructor(fd: number) {
    this.fd = fd;
  }

  /**
   * Calls `done` when everything is written, or after `limitMs`. Used when the process stops
   * cleanly.
   */
  drain(limitMs: number, done: () => void): void {
    if (this.writing === null) {
      done();
      return;
    }
    const timer = setTimeout(() => this.onEmpty?.(), limitMs);
    this.onEmpty = () => {
      clearTimeout(timer);
      this.onEmpty = null;
      done();
    };
  }

  /**
   * Writes a line, which must end with a newline. Important lines are kept even if the buffer is
   * full.
   */
  write(line: string, isImportant: boolean): void {
    if (this.waiting.length > MAX_WAITING_CHARS && !isImportant) {
      this.dropped++;
      return;
    }
    this.waiting += line;
    if (this.writing === null) this.startWrite();
  }

  /**
   * Writes all buffered lines synchronously, unless nothing is reading the log. Used when the
   * process must stop immediately.
   */
  flushSync(): void {
    const rest = this.writing === null ? "" : this.writing.subarray(this.writtenBytes);
    // The bytes being written may appear twice, which is better than losing them.
    this.writing = null;
    this.writeAllSync(Buffer.concat([Buffer.from(rest), Buffer.from(this.takeBuffered())]));
  }

  private writeAllSync(bytes: Buffer): void {
    let waitedMs = 0;
    for (let at = 0; at < bytes.length;) {
      try {
        at += fs.writeSync(this.fd, bytes, at);
        waitedMs = 0;
      } catch (error) {
        // Retry while the pipe is full. Stop after any other error, because the process must exit.
        if ((error as NodeJS.ErrnoException).code !== "EAGAIN" || waitedMs >= MAX_BLOCK_MS) return;
        block(RETRY_MS);
        waitedMs += RETRY_MS;
      }
    }
  }

  private takeBuffered(): string {
    const text =
      this.dropped === 0
        ? this.waiting
        : `${this.waiting}${JSON.stringify({ level: "warn", message: "Lines were dropped because the log reader is too slow.", lines: this.dropped })}\n`;
    this.waiting = "";
    this.dropped = 0;
    return text;
  }

  private startWrite(): void {
    this.writing = Buffer.from(this.takeBuffered());
    this.writtenBytes = 0;
    this.continueWrite();
  }

  private continueWrite(): void {
    const bytes = this.writing as Buffer;
    fs.write(this.fd, bytes, this.writtenBytes, (error, count) => {
      if (this.writing !== bytes) return;
      if (error !== null && error.code === "EAGAIN") {
        setTimeout(() => this.continueWrite(), RETRY_MS).unref();
        return;
      }
      // Any other error, such as EPIPE, means that the log no longer has a reader. The broker keeps
      // running.
      this.writtenBytes += error === null ? count : bytes.length;
      if (this.writtenBytes < bytes.length) this.continueWrite();
      else {
        this.writing = null;
        if (this.waiting !== "") this.startWrite();
        else this.onEmpty?.();
      }
    });
  }
}
