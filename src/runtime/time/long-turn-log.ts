import type { Logger } from "../../core/ports/index.ts";
import type { LongTurn, LongTurnObserver, TurnCause } from "./turn-watch.ts";

const MESSAGES: Readonly<Record<TurnCause, string>> = {
  work: "A long event loop turn delayed other requests.",
  pause: "The process was paused because it was suspended or no CPU core was available.",
};

/** Logs long event loop turns, with the work that caused them. */
export class LongTurnLog implements LongTurnObserver {
  private readonly logger: Logger;

  constructor(logger: Logger) {
    this.logger = logger;
  }

  onLongTurn({ ms, cause, cpuMs, work, clientId, workMs, pieces }: LongTurn): void {
    this.logger.warn(MESSAGES[cause], {
      component: "loop",
      ms: Math.round(ms),
      cpuMs: Math.round(cpuMs),
      ...(work === null ? {} : { work, workMs: Math.round(workMs), pieces }),
      ...(clientId === null ? {} : { clientId }),
    });
  }
}
