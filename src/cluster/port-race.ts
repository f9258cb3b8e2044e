import { ListenFailure } from "../runtime/failure.ts";
import { hasSavedPorts } from "./data-directory.ts";

/** The limit ends the attempts if other ports do not help, as with a fixed port in the brokers' configs. */
const MAX_ATTEMPTS = 5;

/**
 * Calls `start` again if another program took a port between its choice and its use. This applies
 * only if any ports will do, and no client can know the ports from an earlier run in `dataDir`.
 *
 * `start` must clean up before it rejects. With `ignoresSavedPorts`, it must not use the ports that
 * the failed attempt saved in `dataDir`.
 */
export async function retryOnOtherPorts<T>(
  { anyPort, dataDir }: { readonly anyPort: boolean; readonly dataDir: string | null },
  start: (ignoresSavedPorts: boolean) => Promise<T>,
): Promise<T> {
  const mayMove = anyPort && (dataDir === null || !hasSavedPorts(dataDir));
  for (let attempt = 1; ; attempt++) {
    try {
      return await start(attempt > 1);
    } catch (error) {
      if (!mayMove || !(error instanceof ListenFailure) || attempt === MAX_ATTEMPTS) throw error;
    }
  }
}
