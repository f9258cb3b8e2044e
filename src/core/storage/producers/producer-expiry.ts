import type { Timer, TimerTask } from "../../ports/index.ts";
import type { Log } from "../log.ts";
import type { LogContext } from "../log-context.ts";

/** Removes idle producers from all logs, every `producer.id.expiration.check.interval.ms`. */
export class ProducerExpiry implements TimerTask {
  private readonly context: LogContext;
  private readonly logs: () => Iterable<Log>;
  private timer: Timer | null = null;
  private queue: Log[] = [];

  constructor(context: LogContext, logs: () => Iterable<Log>) {
    this.context = context;
    this.logs = logs;
  }

  start(): void {
    this.timer = this.context.ports.timers.schedule(this.context.config.producerCheckMs, this);
  }

  stop(): void {
    this.timer?.cancel();
    this.timer = null;
  }

  /** Brings the next check forward, because an operator who lowers the expiration time may be waiting for memory. */
  hasten(): void {
    if (this.timer === null) return;
    this.timer.cancel();
    this.timer = this.context.ports.timers.schedule(0, this);
  }

  /** Checks all logs, spread over several turns. */
  onTimer(): void {
    const { config, ports } = this.context;
    if (this.queue.length === 0) this.queue = [...this.logs()];
    const endMs = ports.clock.monotonicMs() + config.loadSliceMs;
    while (this.queue.length > 0 && ports.clock.monotonicMs() <= endMs) this.apply(this.queue.pop() as Log);
    this.timer = ports.timers.schedule(this.queue.length > 0 ? 0 : config.producerCheckMs, this);
  }

  apply(log: Log): void {
    const { isClockTrusted, ports, config } = this.context;
    if (log.failure === null && log.hasTopicConfig && isClockTrusted)
      log.producers.removeExpired(ports.clock, config.producerIdExpirationMs);
  }
}
