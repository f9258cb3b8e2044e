import type { Clock, LogFields, Logger } from "../../ports/index.ts";

const WINDOW_MS = 10_000;
const MAX_LINES = 10;

/**
 * Rate-limits log lines that unknown clients can trigger. Writes a few lines per time window,
 * followed by the number of omitted lines.
 */
export class RateLimitedLogger {
  private readonly clock: Clock;
  private readonly logger: Logger;
  private readonly maxLines: number;
  private windowEndMs = 0;
  private lines = 0;
  private omitted = 0;

  constructor(clock: Clock, logger: Logger, maxLines: number = MAX_LINES) {
    this.maxLines = maxLines;
    this.clock = clock;
    this.logger = logger;
  }

  warn(message: string, fields: LogFields): void {
    if (this.mayLog()) this.logger.warn(message, fields);
  }

  info(message: string, fields: LogFields): void {
    if (this.mayLog()) this.logger.info(message, fields);
  }

  private mayLog(): boolean {
    const now = this.clock.monotonicMs();
    if (now >= this.windowEndMs) {
      if (this.omitted > 0) this.logger.warn("Some log lines about clients were suppressed.", { lines: this.omitted });
      this.windowEndMs = now + WINDOW_MS;
      this.lines = 0;
      this.omitted = 0;
    }
    if (this.lines < this.maxLines) {
      this.lines++;
      return true;
    }
    this.omitted++;
    return false;
  }
}
