import { releaseThrottles } from "../../../admin/reassignments/throttles.ts";
import { fetchReassignments } from "../../../admin/topics/reassignments.ts";
import { Failure } from "../../../runtime/failure.ts";
import { audit, type ServedCluster } from "../served-cluster.ts";

const POLL_MS = 2000;
/** Consecutive failures after which the watch gives up. A topic's page then offers to remove the throttle. */
const MAX_FAILURES = 150;

/** Removes the throttles of topics once their moves have ended, whether or not a page is open. */
export class ThrottleWatch {
  private readonly served: ServedCluster;
  private readonly topics = new Set<string>();
  /** Topics whose throttle was set after the current poll began, so that its result may be outdated. */
  private readonly added = new Set<string>();
  private failures = 0;

  constructor(served: ServedCluster) {
    this.served = served;
  }

  add(topic: string): void {
    if (this.topics.size === 0) this.schedule();
    this.topics.add(topic);
    this.added.add(topic);
    this.failures = 0;
  }

  private schedule(): void {
    const { runtime, onClose } = this.served.target;
    const cancel = (): void => timer.cancel();
    const onDue = (): Promise<void> => {
      onClose.delete(cancel);
      return this.poll();
    };
    const timer = runtime.later(POLL_MS, onDue, false);
    onClose.add(cancel);
  }

  private async poll(): Promise<void> {
    const { target, feed } = this.served;
    this.added.clear();
    try {
      const running = await target.ask((admin) => fetchReassignments(admin, null));
      const ended = [...this.topics].filter((topic) => running.every((move) => move.topic !== topic));
      const removed = ended.length === 0 ? [] : await target.ask((admin) => releaseThrottles(admin, ended));
      for (const topic of removed) audit(feed, `removed the throttle of topic ${topic}`);
      for (const topic of ended) if (!this.added.has(topic)) this.topics.delete(topic);
      this.failures = 0;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      if (++this.failures > MAX_FAILURES) this.topics.clear();
    }
    if (this.topics.size > 0) this.schedule();
  }
}
