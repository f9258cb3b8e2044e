import type { SeededRandom } from "../core/base/random.ts";
import { PROMPT_TCP, type TcpTimes } from "./network/lateness.ts";

/** Times of the simulated world that reality does not fix. */
export interface Limits {
  readonly tcp: TcpTimes;
  /** Time after which a supervisor kills a node that is shutting down, in ms. */
  readonly shutdownMs: number;
  /** Time after which it starts a node that has stopped by itself, in ms. */
  readonly restartMs: number;
  /** Longest freeze of a disk, in ms. */
  readonly diskHangMs: number;
  /** Longest time for which a disk returns errors, in ms. */
  readonly diskErrorsMs: number;
  /** Longest time after which a failed change of the remote store still takes effect, in ms. */
  readonly lateStoreMs: number;
}

/** The limits of scenarios that draw none. */
export const USUAL_LIMITS: Limits = {
  tcp: PROMPT_TCP,
  shutdownMs: 15_000,
  restartMs: 1500,
  diskHangMs: 6000,
  diskErrorsMs: 3000,
  lateStoreMs: 3000,
};

/** The larger times of TCP are Linux's defaults. */
export function drawLimits(random: SeededRandom): Limits {
  return {
    tcp: {
      giveUpUs: random.pick([5, 20, 925, 925]) * 1_000_000,
      backoffUs: random.pick([1, 120, 120]) * 1_000_000,
      abandonedUs: random.pick([0, 30, 120]) * 1_000_000,
    },
    shutdownMs: random.pick([1000, 10_000, 90_000]),
    restartMs: random.pick([100, 1500, 10_000]),
    diskHangMs: random.pick([6000, 600_000]),
    diskErrorsMs: random.pick([3000, 600_000]),
    lateStoreMs: random.pick([3000, 30_000]),
  };
}
