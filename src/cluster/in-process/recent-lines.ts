import type { LogFields, Logger } from "../../core/ports/index.ts";

const MAX_LINES = 200;

export type WarningListener = (message: string, fields?: LogFields) => void;

/**
 * Logger for an in-process broker. Keeps the most recent lines for error messages, and prints
 * nothing.
 */
export class RecentLines implements Logger {
  private readonly lines: string[];
  private readonly ownFields: LogFields;
  private readonly onWarning: WarningListener;

  constructor(onWarning: WarningListener = () => undefined, lines: string[] = [], ownFields: LogFields = {}) {
    this.onWarning = onWarning;
    this.lines = lines;
    this.ownFields = ownFields;
  }

  /** Returns the last `count` lines, newest last. */
  tail(count: number): string {
    return this.lines.slice(-count).join("\n");
  }

  debug(): void {}

  info(message: string, fields?: LogFields): void {
    this.add("info", message, fields);
  }

  warn(message: string, fields?: LogFields): void {
    this.add("warn", message, fields);
    this.onWarning(message, fields);
  }

  error(message: string, fields?: LogFields): void {
    this.add("error", message, fields);
  }

  child(fields: LogFields): Logger {
    return new RecentLines(this.onWarning, this.lines, { ...this.ownFields, ...fields });
  }

  private add(level: string, message: string, fields?: LogFields): void {
    this.lines.push(`${level} ${message} ${JSON.stringify({ ...this.ownFields, ...fields })}`);
    if (this.lines.length > MAX_LINES * 2) this.lines.splice(0, MAX_LINES);
  }
}
