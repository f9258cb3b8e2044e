import { escapeControls } from "../../core/base/control-characters.ts";
import type { LogFields, Logger } from "../../core/ports/index.ts";
import { wallMs } from "../time/real-time.ts";
import type { LogSink } from "./log-sink.ts";

export const LOG_LEVELS = ["debug", "info", "warn", "error"] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

/** `json` writes one JSON object per line; `text` is human-readable. */
export type LogFormat = "json" | "text";

/**
 * Formats log lines and passes them to a sink, which buffers them.
 *
 * A library such as pino would add about 25 ms to each broker's start, and we need only two formats, levels that can
 * change at run time, and a sink that never blocks. There are no transports, so log shippers read standard error.
 */
export class NodeLogger implements Logger {
  private readonly sink: LogSink;
  private readonly format: LogFormat;
  private readonly lowestLevel: number;
  private readonly ownFields: LogFields;

  constructor(sink: LogSink, format: LogFormat, level: LogLevel, ownFields: LogFields = {}) {
    this.sink = sink;
    this.format = format;
    this.lowestLevel = LOG_LEVELS.indexOf(level);
    this.ownFields = ownFields;
  }

  debug(message: string, fields?: LogFields): void {
    if (this.lowestLevel === 0) this.write("debug", message, fields);
  }

  info(message: string, fields?: LogFields): void {
    if (this.lowestLevel <= 1) this.write("info", message, fields);
  }

  warn(message: string, fields?: LogFields): void {
    if (this.lowestLevel <= 2) this.write("warn", message, fields);
  }

  error(message: string, fields?: LogFields): void {
    this.write("error", message, fields);
  }

  child(fields: LogFields): NodeLogger {
    return new NodeLogger(this.sink, this.format, LOG_LEVELS[this.lowestLevel], { ...this.ownFields, ...fields });
  }

  private write(level: LogLevel, message: string, fields: LogFields | undefined): void {
    const all = fields === undefined ? this.ownFields : { ...this.ownFields, ...fields };
    const now = new Date(wallMs());
    this.sink.write(
      this.format === "json" ? jsonLine(now, level, message, all) : textLine(now, level, message, all),
      level === "error",
    );
  }
}

function jsonLine(now: Date, level: LogLevel, message: string, fields: LogFields): string {
  return `${JSON.stringify({ time: now.toISOString(), level, ...fields, message })}\n`;
}

const COLOURS: Record<LogLevel, string> = { debug: "2", info: "36", warn: "33", error: "31" };

function textLine(now: Date, level: LogLevel, message: string, fields: LogFields): string {
  let rest = "";
  for (const [name, value] of Object.entries(fields)) if (value !== undefined) rest += ` ${name}=${valueText(value)}`;
  // Clients choose some of the values.
  rest = escapeControls(rest);
  const text = escapeControls(message);
  const colours = process.env.NO_COLOR === undefined || process.env.NO_COLOR === "";
  const name = level.toUpperCase().padEnd(5);
  const time = now.toISOString().slice(11, 23);
  return colours
    ? `\x1b[2m${time}\x1b[0m \x1b[${COLOURS[level]}m${name}\x1b[0m ${text}\x1b[2m${rest}\x1b[0m\n`
    : `${time} ${name} ${text}${rest}\n`;
}

function valueText(value: string | number | boolean | null): string {
  return typeof value === "string" && /[\s"=]|^$/.test(value) ? JSON.stringify(value) : String(value);
}
