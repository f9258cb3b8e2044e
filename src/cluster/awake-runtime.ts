import type { ClientRuntime } from "../admin/client/client-runtime.js";
import { THIS_PROCESS } from "../admin/client/this-process.js";
import { afterAwakeMs } from "../runtime/time/awake-time.js";

/** Returns a client runtime whose response timeouts exclude the stalls of this process. */
export function awakeRuntime(runtime: ClientRuntime = THIS_PROCESS): ClientRuntime {
  return { ...runtime, later: afterAwakeMs };
}
