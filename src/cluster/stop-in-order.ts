import { wallMs } from "../runtime/time/real-time.ts";
import { type RunningBroker, STOP_LIMIT_MS } from "./running-cluster.ts";

/**
 * Shuts down all running brokers within `STOP_LIMIT_MS`. Stops them one at a time while a majority
 * remains, and then stops the rest in parallel.
 */
export async function stopCleanly(brokers: readonly RunningBroker[]): Promise<void> {
  const deadline = wallMs() + STOP_LIMIT_MS;
  const running = brokers.filter((broker) => broker.isUp);
  for (let i = 0; i < running.length; i++) {
    // While a majority of the brokers remains, each stopping broker hands over the partitions that
    // it leads. Without a majority, no leader can be elected, so the remaining brokers stop in
    // parallel.
    const mustStopTogether = (running.length - i) * 2 <= brokers.length + 1;
    const remainingMs = Math.max(0, deadline - wallMs());
    if (mustStopTogether) {
      await Promise.all(running.slice(i).map((broker) => broker.stop(remainingMs)));
      return;
    }
    await running[i].stop(remainingMs / 2);
  }
}
