import type { Ports, Timer, Timers } from "../ports/index.ts";

/**
 * Returns the monotonic time without the stalls of this event loop, in ms. Timeouts use it, because
 * the response that they wait for could not be read during a stall, and its sender may have stalled
 * too. Anything that limits the age of evidence must use real time instead.
 */
export function awakeMs({ clock, loop }: Pick<Ports, "clock" | "loop">): number {
  return clock.monotonicMs() - loop.stalledMs();
}

/** Returns timers whose delays are measured with `awakeMs`. */
export function awakeTimers(ports: Pick<Ports, "clock" | "loop" | "timers">): Timers {
  const { loop, timers } = ports;
  return {
    schedule(delayMs, task) {
      const dueMs = awakeMs(ports) + delayMs;
      let stalledMs = loop.stalledMs();
      const onTimer = (): void => {
        const leftMs = loop.stalledMs() === stalledMs ? 0 : dueMs - awakeMs(ports);
        stalledMs = loop.stalledMs();
        if (leftMs > 0) timer = timers.schedule(leftMs, { onTimer });
        else task.onTimer();
      };
      let timer: Timer = timers.schedule(delayMs, { onTimer });
      return { cancel: () => timer.cancel() };
    },
  };
}
