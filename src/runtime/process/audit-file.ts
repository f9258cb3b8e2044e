import { appendFile, appendFileSync } from "node:fs";
import { resolve } from "node:path";
import { escapeControls } from "../../core/base/control-characters.ts";
import type { NodeConfig } from "../../core/config/node-config.ts";
import type { AuditSink } from "../../core/ports/index.ts";

const SETTING = "holdfast.audit.log";
/** Total length of the lines that may wait for the disk, in characters. */
const MAX_WAITING_CHARS = 4 * 1024 * 1024;
const OWNER_ONLY = { mode: 0o600 };

/**
 * Appends the audit log to a file as JSON lines. The file is opened for each write, so that it can
 * be rotated by renaming it, and several nodes can share it.
 */
export class AuditFile implements AuditSink {
  dropped = 0;
  private readonly path: string;
  private readonly nodeId: number;
  private waiting: string[] = [];
  private waitingChars = 0;
  /** Number of dropped entries that the file has been told about. */
  private reported = 0;
  private lastTimeMs = 0;
  private isWriting = false;

  private constructor(path: string, nodeId: number) {
    this.path = path;
    this.nodeId = nodeId;
  }

  /** Returns the node's audit log, undefined if it has none, or an error message. */
  static open(config: NodeConfig): AuditFile | string | undefined {
    const path = config.optionalText(SETTING);
    if (!path) return undefined;
    try {
      appendFileSync(path, "", OWNER_ONLY);
      return new AuditFile(resolve(path), config.nodeId);
    } catch (error) {
      return `${SETTING}=${path}: the file cannot be written (${(error as NodeJS.ErrnoException).code}).`;
    }
  }

  write(timeMs: number, entry: object): void {
    this.lastTimeMs = timeMs;
    if (this.waitingChars > MAX_WAITING_CHARS) {
      this.dropped++;
      return;
    }
    const line = formatLine(timeMs, entry);
    this.waiting.push(line);
    this.waitingChars += line.length;
    if (!this.isWriting) this.startWrite();
  }

  /** Writes what is waiting, because the process is about to exit. */
  flushSync(): void {
    const { text, settle } = this.takeWaiting();
    try {
      appendFileSync(this.path, text, OWNER_ONLY);
    } catch {
      settle(false);
    }
  }

  private startWrite(): void {
    const { text, settle } = this.takeWaiting();
    this.isWriting = true;
    appendFile(this.path, text, OWNER_ONLY, (error) => {
      this.isWriting = false;
      settle(error === null);
      if (this.waiting.length > 0 || (error === null && this.dropped > this.reported)) this.startWrite();
    });
  }

  /** Returns the waiting lines, and a function that counts them as dropped if they were not written. */
  private takeWaiting(): { readonly text: string; settle(isWritten: boolean): void } {
    const count = this.waiting.length;
    const entries = this.dropped - this.reported;
    const notice = entries === 0 ? "" : formatLine(this.lastTimeMs, { event: "dropped", node: this.nodeId, entries });
    const text = this.waiting.join("") + notice;
    this.waiting = [];
    this.waitingChars = 0;
    this.reported += entries;
    const settle = (isWritten: boolean): void => {
      if (isWritten) return;
      this.dropped += count;
      this.reported -= entries;
    };
    return { text, settle };
  }
}

function formatLine(timeMs: number, entry: object): string {
  return `${escapeControls(JSON.stringify({ time: new Date(timeMs).toISOString(), ...entry }))}\n`;
}
