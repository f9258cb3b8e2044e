import type { ClientRuntime } from "../admin/client/client-runtime.ts";
import { THIS_PROCESS } from "../admin/client/this-process.ts";
import { Failure } from "../runtime/failure.ts";
import { afterAwakeMs } from "../runtime/time/awake-time.ts";

/** Returns a client runtime whose response timeouts exclude the stalls of this process. */
export function awakeRuntime(runtime: ClientRuntime = THIS_PROCESS): ClientRuntime {
  return { ...runtime, later: afterAwakeMs };
}

/** Returns a runtime whose pauses fail once `isOpen` is false, which ends the retries of a closed client. */
export function closableRuntime(runtime: ClientRuntime, isOpen: () => boolean): ClientRuntime {
  const pause = async (ms: number): Promise<void> => {
    await runtime.pause(ms);
    if (!isOpen()) throw new Failure("This cluster client is closed.");
  };
  return { ...runtime, pause };
}
