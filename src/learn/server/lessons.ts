import { describeTopics } from "../../admin/topics/topics.ts";
import type { ClusterFault } from "../../cluster/faults/cluster-faults.ts";
import { type ControlRequest, executeCommand, type ProcessReport } from "../../cluster/faults/faults.ts";
import type { RunningBroker, RunningCluster } from "../../cluster/running-cluster.ts";
import type { ConsoleFeed } from "../../console/server/feed/feed.ts";
import type { Target } from "../../console/server/target.ts";
import { Failure } from "../../runtime/failure.ts";
import { discardTopics } from "./chapter-topics.ts";

/** Maximum number of lessons to remember, including those that have ended. */
const MAX_LESSONS = 1000;
/** Time to wait for a restarted broker before a lesson's topics are deleted, in ms. */
const RESTART_TIMEOUT_MS = 15_000;

/** The changes that one lesson makes to the cluster while its page is open. */
interface Lesson {
  readonly topics: Set<string>;
  /** Brokers that the lesson has killed or paused, and whose state has not changed since. */
  readonly brokers: Set<RunningBroker>;
  /** The lesson's network and disk faults, each with a function that ends the fault. */
  readonly faults: { readonly brokers: readonly number[]; end(): Promise<void> }[];
  isOver: boolean;
}

/**
 * Records the topics and faults of each lesson, so that ending a lesson undoes only that lesson's
 * changes. Each page chooses a random id for its lesson. Calls must not overlap.
 */
export class Lessons {
  private readonly target: Target;
  private readonly feed: ConsoleFeed;
  private readonly byId = new Map<string, Lesson>();

  constructor(target: Target, feed: ConsoleFeed) {
    this.target = target;
    this.feed = feed;
  }

  /**
   * Reserves the topics that the learner will create in a lesson. Skips an existing topic, which
   * belongs to the user, unless another open lesson has reserved it.
   */
  async begin(id: string, topics: readonly string[]): Promise<void> {
    const lesson = this.open(id);
    const existing = await this.target.ask((admin) => describeTopics(admin, null));
    for (const topic of topics)
      if (this.isInUse(topic) || !existing.some(({ name }) => name === topic)) lesson.topics.add(topic);
  }

  /**
   * Assigns a topic to a lesson that is about to recreate it, and removes the topic from all other
   * lessons.
   */
  takeTopic(id: string, topic: string): void {
    const lesson = this.open(id);
    for (const { topics } of this.byId.values()) topics.delete(topic);
    lesson.topics.add(topic);
  }

  /** Injects or ends a fault on behalf of a lesson. Returns the affected processes. */
  async inject(id: string, cluster: RunningCluster, request: ControlRequest): Promise<ProcessReport[]> {
    const lesson = this.open(id);
    const { verb, broker, partition, msPerWrite = 0 } = request;
    const targets = broker === null ? cluster.brokers : [cluster.broker(broker)];
    const ids = targets.map(({ plan }) => plan.id);
    const faults: ClusterFault[] =
      verb === "slow-disk" ? ids.map((each) => ({ kind: verb, broker: each, msPerWrite })) : [];
    if (partition !== undefined) faults.push({ kind: "partition", ...partition });
    if (faults.length > 0) {
      cluster.requireFaults();
      for (const fault of faults) lesson.faults.push({ brokers: ids, end: await cluster.faults.add(fault) });
      return executeCommand(cluster, { ...request, verb: "processes" });
    }
    // The lesson must not restart a broker that the user had already stopped.
    const intact = targets.filter((each) => each.state === "running" || lesson.brokers.has(each));
    const processes = await executeCommand(cluster, request);
    for (const each of intact) if (each.state !== "running") keepUntilChanged(lesson, each);
    return processes;
  }

  /**
   * Ends a lesson's faults, and deletes its topics unless another open lesson uses them. Calls
   * `beforeDeleting` first if any topic will be deleted. Returns the names of the deleted topics.
   */
  async end(id: string, beforeDeleting: () => void): Promise<string[]> {
    const lesson = this.get(id);
    lesson.isOver = true;
    const healed = new Set<number>();
    for (const { brokers, end } of lesson.faults.splice(0)) {
      await end();
      for (const broker of brokers) healed.add(broker);
    }
    for (const broker of [...lesson.brokers]) {
      if (broker.isUp) broker.resume();
      else await broker.start();
      healed.add(broker.plan.id);
    }
    for (const broker of healed) this.feed.add({ broker, kind: "fault", cause: "heal" });
    const topics = [...lesson.topics].filter((topic) => !this.isInUse(topic));
    lesson.topics.clear();
    if (topics.length === 0) return [];
    beforeDeleting();
    return deleteExistingTopics(this.target, topics);
  }

  private isInUse(topic: string): boolean {
    return [...this.byId.values()].some(({ topics, isOver }) => !isOver && topics.has(topic));
  }

  /**
   * Returns an open lesson. Throws a `Failure` if the lesson has ended, because any further changes
   * would never be cleaned up.
   */
  private open(id: string): Lesson {
    const lesson = this.get(id);
    if (lesson.isOver) throw new Failure("This lesson has ended.", "Reload the page to start it again.");
    return lesson;
  }

  private get(id: string): Lesson {
    const lesson = this.byId.get(id) ?? { topics: new Set(), brokers: new Set(), faults: [], isOver: false };
    this.byId.set(id, lesson);
    const [oldest] = this.byId.keys();
    if (this.byId.size > MAX_LESSONS) this.byId.delete(oldest);
    return lesson;
  }
}

/**
 * Attributes a broker's fault to a lesson until the broker's state changes, because any later fault
 * has another cause.
 */
function keepUntilChanged({ brokers }: Lesson, broker: RunningBroker): void {
  const { state, stateListeners } = broker;
  const onState = (): void => {
    if (broker.state === state) return;
    brokers.delete(broker);
    stateListeners.delete(onState);
  };
  brokers.add(broker);
  stateListeners.add(onState);
}

/** Deletes the given topics if they exist, and returns the names of the deleted topics. */
export function deleteExistingTopics(target: Target, topics: readonly string[]): Promise<string[]> {
  return target.as("holdfast-lesson", (admin) => discardTopics(target, admin, topics), RESTART_TIMEOUT_MS);
}
