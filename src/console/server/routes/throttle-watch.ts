import { Failure } from "../../../admin/failure.js";
import { releaseThrottles } from "../../../admin/moves/throttles.js";
import { fetchReassignments } from "../../../admin/topics/reassignments.js";
import { audit, type ServedCluster } from "../served-cluster.js";

const POLL_MS = 2000;
/** Consecutive failures after which the watch gives up. The topic's page then offers to remove the throttle. */
const MAX_FAILURES = 150;

/** Removes a topic's throttle once its move has ended, whether or not a page is open. */
export function releaseAfterMove(served: ServedCluster, topic: string, failures = 0): void {
  const { target, feed } = served;
  const check = async (): Promise<void> => {
    target.onClose.delete(cancel);
    try {
      const running = await target.ask((admin) => fetchReassignments(admin, null));
      if (running.some((move) => move.topic === topic)) return releaseAfterMove(served, topic);
      const removed = await target.ask((admin) => releaseThrottles(admin, [topic]));
      if (removed.length > 0) audit(feed, `removed the throttle of topic ${topic}`);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      if (failures < MAX_FAILURES) releaseAfterMove(served, topic, failures + 1);
    }
  };
  const timer = target.runtime.later(POLL_MS, check, false);
  const cancel = (): void => timer.cancel();
  target.onClose.add(cancel);
}
