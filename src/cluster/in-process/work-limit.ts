// Time limits for work that the brokers do in this thread. A busy machine slows that work, so its delays do not count.
import { ExitCode, Failure } from "../../runtime/failure.js";
import { afterAwakeMs } from "../../runtime/time/awake-time.js";
import { servedMs } from "../../runtime/time/served-time.js";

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
