// Time limits for work that the brokers do in this thread. A busy machine slows that work, so its delays do not count.
import { ExitCode, Failure } from "../../runtime/failure.js";
import { afterAwakeMs, awakeMs } from "../../runtime/time/awake-time.js";
import { performance } from "../../runtime/time/real-time.js";
import { starvedMs } from "../../runtime/time/thread-usage.js";

/** Returns a function that gives the rest of `limitMs`. Neither stalls nor waits for a core use it up. */
export function startLimit(limitMs: number): () => number {
  const servedMs = (): number => performance.now() - starvedMs();
  const [awakeFromMs, servedFromMs] = [awakeMs(), servedMs()];
  // A stall may be a wait for a core, so the two cannot be subtracted together.
  return () => limitMs - Math.min(awakeMs() - awakeFromMs, servedMs() - servedFromMs);
}

/** Runs `work`, and rejects if it takes too long. From then on, `check` throws, so that `work` ends. */
export async function withTimeout(
  timeoutMs: number,
  what: string,
  work: (check: () => void) => Promise<void>,
): Promise<void> {
  const leftMs = startLimit(timeoutMs);
  let timer: { cancel(): void } | undefined;
  let failure: Failure | null = null;
  const late = new Promise<never>((_, reject) => {
    const onTimer = (): void => {
      const ms = leftMs();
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
