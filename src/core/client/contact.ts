import type { Clock, Ports } from "../ports/index.ts";

/**
 * A point in time read from two clocks, because neither can be trusted alone: the monotonic clock
 * may stop while the machine sleeps, and the wall clock may be changed. `wallMs` excludes time that
 * a test skipped.
 */
export interface Moment {
  readonly monotonicMs: number;
  readonly wallMs: number;
}

/** A moment that also has the time of `awakeMs`, which shows how much of the time since was a stall. */
export interface AwakeMoment extends Moment {
  readonly awakeMs: number;
}

export function currentAwakeMoment(ports: Pick<Ports, "clock" | "loop">): AwakeMoment {
  const { monotonicMs, wallMs } = currentMoment(ports.clock);
  return { monotonicMs, wallMs, awakeMs: monotonicMs - ports.loop.stalledMs() };
}

export function currentMoment(clock: Clock): Moment {
  return { monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs() - clock.skippedMs() };
}

/**
 * Returns the real time since `moment`, including pauses of this process. Uses whichever of the two
 * clocks has advanced more.
 */
export function elapsedMs(clock: Clock, moment: Moment): number {
  return Math.max(clock.monotonicMs() - moment.monotonicMs, clock.wallMs() - clock.skippedMs() - moment.wallMs);
}

/**
 * Tracks contact with a peer that sends each request after receiving the previous response. A
 * request therefore proves that the peer can send and that it received that response. The time at
 * which a request is read proves nothing, because the socket holds old requests after a pause.
 */
export class Contact {
  /** Time of the last response that the peer is known to have received. */
  confirmedAt: AwakeMoment;
  /** Time of the last response, measured by `AwakeClock`; infinite while a response is pending. */
  respondedMs: number = Number.POSITIVE_INFINITY;
  private respondedAt: AwakeMoment;

  constructor(now: AwakeMoment) {
    this.confirmedAt = now;
    this.respondedAt = this.confirmedAt;
  }

  onRequest(): void {
    this.confirmedAt = this.respondedAt;
    this.respondedMs = Number.POSITIVE_INFINITY;
  }

  onResponse(now: AwakeMoment): void {
    this.respondedAt = now;
    this.respondedMs = now.awakeMs;
  }
}
