import type { LogFields, Logger } from "../core/ports/index.ts";
import type { Simulation } from "./kernel/simulation.ts";

export interface LogLine {
  readonly atUs: number;
  readonly source: string;
  readonly level: string;
  readonly message: string;
  readonly fields: LogFields | null;
}

/** The most recent log lines of all nodes. They are formatted only when a transcript needs them. */
export class LogRing {
  private readonly simulation: Simulation;
  private readonly capacity: number;
  private readonly lines: LogLine[] = [];
  private nextIndex = 0;
  /** Whether debug lines are kept. */
  readonly verbose: boolean;

  constructor(simulation: Simulation, capacity: number, verbose: boolean) {
    this.simulation = simulation;
    this.capacity = capacity;
    this.verbose = verbose;
  }

  add(source: string, level: string, message: string, fields: LogFields | null): void {
    const line: LogLine = { atUs: this.simulation.nowUs, source, level, message, fields };
    if (this.lines.length < this.capacity) this.lines.push(line);
    else {
      this.lines[this.nextIndex] = line;
      this.nextIndex = (this.nextIndex + 1) % this.capacity;
    }
  }

  /** Returns the lines, oldest first. */
  all(): LogLine[] {
    return [...this.lines.slice(this.nextIndex), ...this.lines.slice(0, this.nextIndex)];
  }

  loggerFor(source: string): Logger {
    return new RingLogger(this, source, null);
  }
}

export function formatLine(line: LogLine): string {
  const seconds = (line.atUs / 1_000_000).toFixed(6).padStart(11);
  let text = `${seconds} ${line.source.padEnd(8)} ${line.level.padEnd(6)} ${line.message}`;
  for (const [name, value] of Object.entries(line.fields ?? {})) {
    if (value !== undefined) text += ` ${name}=${value}`;
  }
  return text;
}

class RingLogger implements Logger {
  private readonly ring: LogRing;
  private readonly source: string;
  private readonly base: LogFields | null;

  constructor(ring: LogRing, source: string, base: LogFields | null) {
    this.ring = ring;
    this.source = source;
    this.base = base;
  }

  debug(message: string, fields?: LogFields): void {
    if (this.ring.verbose) this.write("debug", message, fields);
  }
  info(message: string, fields?: LogFields): void {
    this.write("info", message, fields);
  }
  warn(message: string, fields?: LogFields): void {
    this.write("warn", message, fields);
  }
  error(message: string, fields?: LogFields): void {
    this.write("error", message, fields);
  }
  child(fields: LogFields): Logger {
    return new RingLogger(this.ring, this.source, { ...this.base, ...fields });
  }

  private write(level: string, message: string, fields: LogFields | undefined): void {
    const all = this.base === null ? (fields ?? null) : fields === undefined ? this.base : { ...this.base, ...fields };
    this.ring.add(this.source, level, message, all);
  }
}
