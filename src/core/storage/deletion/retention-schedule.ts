import type { Timer, TimerTask } from "../../ports/index.ts";
import type { Log } from "../log.ts";
import type { LogContext } from "../log-context.ts";
import { ProducerExpiry } from "../producers/producer-expiry.ts";
import { SEGMENTS_PER_TURN } from "../segment-lifecycle.ts";

/** Interval between retention checks while a disk is nearly full, in ms. */
const URGENT_RETENTION_MS = 5000;

/** Decides when old segments, idle producers and retained copies are checked for expiry. */
export class RetentionSchedule implements TimerTask {
  private readonly context: LogContext;
  private readonly logs: () => Iterable<Log>;
  readonly producerExpiry: ProducerExpiry;
  private timer: Timer | null = null;
  private queue: Log[] = [];
  /** The next steps of large removals, of which one runs in each turn. */
  private readonly paused: (() => void)[] = [];
  /** Time of the last check. Infinite before the first, when topic configs may be unknown. */
  private lastCheckMs: number = Number.POSITIVE_INFINITY;
  private isStopped = false;

  constructor(context: LogContext, logs: () => Iterable<Log>) {
    this.context = context;
    this.logs = logs;
    this.producerExpiry = new ProducerExpiry(context, logs);
    context.onRemovalPaused = (resume) => {
      if (this.paused.push(resume) === 1) this.resumeLater();
    };
  }

  start(): void {
    this.schedule(this.context.config.firstRetentionCheckMs);
    this.producerExpiry.start();
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
    this.producerExpiry.stop();
  }

  /** Applies retention to all logs immediately, instead of at the next check. */
  applyNow(): void {
    if (this.isStopped) return;
    this.context.retained.applyRules();
    for (const log of this.logs()) {
      log.removeOldSegments();
      this.producerExpiry.apply(log);
    }
  }

  /** Brings the next check forward, because a disk is nearly full. */
  hasten(): void {
    if (this.isStopped || this.context.ports.clock.monotonicMs() < this.lastCheckMs + URGENT_RETENTION_MS) return;
    this.timer?.cancel();
    this.schedule(0);
  }

  /** Applies retention to all logs, spread over several turns. */
  onTimer(): void {
    if (this.isStopped) return;
    const { config, ports } = this.context;
    const now = ports.clock.monotonicMs();
    this.lastCheckMs = now;
    if (this.queue.length === 0) {
      this.queue = [...this.logs()];
      this.context.retained.applyRules();
    }
    for (let removed = 0; removed < SEGMENTS_PER_TURN && ports.clock.monotonicMs() <= now + config.loadSliceMs;) {
      const log = this.queue.pop();
      if (log === undefined) break;
      const before = log.segments.all.length;
      log.removeOldSegments();
      removed += before - log.segments.all.length;
    }
    this.schedule(this.queue.length > 0 ? 0 : config.retentionCheckMs);
  }

  private schedule(delayMs: number): void {
    this.timer = this.context.ports.timers.schedule(delayMs, this);
  }

  private resumeLater(): void {
    const onTimer = (): void => {
      if (this.isStopped) return;
      const resume = this.paused.shift();
      if (this.paused.length > 0) this.resumeLater();
      resume?.();
    };
    this.context.ports.timers.schedule(1, { onTimer });
  }
}
