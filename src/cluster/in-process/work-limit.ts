// Time limits for work that the brokers do in this thread. A busy machine slows that work, so its delays do not count.
import { pause } from "../../admin/readiness.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { afterAwakeMs } from "../../runtime/time/awake-time.ts";
import { servedMs } from "../../runtime/time/served-time.ts";

/** Timeout for the work that a time skip or a rebalance makes due, in ms. */
export const DUE_WORK_TIMEOUT_MS = 15_000;
export const POLL_MS = 2;
/**
 * Maximum number of polls for work that may never end, such as the markers of a transaction. The
 * limit counts polls rather than time, so that a stalled process does not give up early.
 */
const MAX_POLLS = 1000;

/** Runs `work`, and rejects if it takes too long. From then on, `check` throws, so that `work` ends. */
export async function withTimeout(
  timeoutMs: number,
  what: string,
  work: (check: () => void) => Promise<void>,
): Promise<void> {
  const deadline = servedMs() + timeoutMs;
  let timer: { cancel(): void } | undefined;
  let failure: Failure | null = null;
  const late = new Promise<never>((_, reject) => {
    const onTimer = (): void => {
      const ms = deadline - servedMs();
      if (ms > 0) timer = afterAwakeMs(ms, onTimer);
      else {
        failure = new Failure(`${what} within ${timeoutMs / 1000} s.`, "", ExitCode.notReady);
        reject(failure);
      }
    };
    timer = afterAwakeMs(timeoutMs, onTimer);
  });
  const check = (): void => {
    if (failure !== null) throw failure;
  };
  try {
    await Promise.race([work(check), late]);
  } finally {
    timer?.cancel();
  }
}

/** Waits while `condition` is true, but gives up after `MAX_POLLS` polls. */
export async function pollWhile(condition: () => boolean): Promise<void> {
  for (let polls = 0; polls < MAX_POLLS && condition(); polls++) await pause(POLL_MS);
}
