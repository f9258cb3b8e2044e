import type { PartitionView } from "../../admin/broker-views.ts";
import { findCoordinator } from "../../admin/groups/groups.ts";
import { pause } from "../../admin/readiness.ts";
import { electLeaders } from "../../admin/topics/elections.ts";
import { reassign } from "../../admin/topics/reassignments.ts";
import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { ErrorCode, errorName } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import { servedMs } from "../../runtime/time/served-time.ts";
import { WAIT_TIMEOUT_MS } from "../default-timeout.ts";
import { HoldfastError } from "../error.ts";
import type { StartedCluster } from "../started/started-cluster.ts";
import type { ResolvedKey } from "./coordinators.ts";

const POLL_MS = 5;

/** A partition with a running leader. */
interface LedPartition extends TopicPartition, PartitionView {}

/** Finds and moves the leaders of partitions, including those that make a broker a coordinator. */
export class Leadership {
  private readonly started: StartedCluster;

  constructor(started: StartedCluster) {
    this.started = started;
  }

  /** Returns the partition that stores a key's state, once its leader runs and acts as the coordinator. */
  coordinated({ kind, type, name }: ResolvedKey): Promise<LedPartition> {
    return this.poll(`The ${kind} ${name} had no coordinator`, async () => {
      const { topic } = type;
      const responses = await this.started.views.metadata(topic);
      const count = Math.max(...responses.map(({ response }) => response.topics[0]?.partitions.length ?? 0));
      if (count === 0) {
        // The request makes the brokers create the topic.
        const { errorCode } = await findCoordinator(await this.started.views.any(), name, kind);
        return `${topic} does not exist (${errorName(errorCode)})`;
      }
      const led = await this.tryLed({ topic, partition: type.partitionOf(name, count) });
      if (typeof led === "string") return led;
      const { errorCode, nodeId } = await findCoordinator(await this.started.views.link(led.leader), name, kind);
      return errorCode === ErrorCode.NONE && nodeId === led.leader ? led : `broker ${led.leader} has not taken over`;
    });
  }

  /**
   * Returns the leader of `place`, after making sure that it coordinates all `keys` if `isShared`, and otherwise none.
   * Moves the partition rather than a coordinator, because clients notice that less.
   */
  async arrange(place: TopicPartition, keys: readonly ResolvedKey[], isShared: boolean): Promise<number> {
    const coordinated = await Promise.all(keys.map((key) => this.coordinated(key)));
    const led = await this.poll(`${nameOf(place)} had no running leader`, () => this.tryLed(place));
    const coordinators = coordinated.map(({ leader }) => leader);
    if (isShared) {
      for (const each of [...coordinated, led]) await this.move(each, coordinators[0]);
      return coordinators[0];
    }
    const running = this.started.views.runningBrokers();
    const inSync = led.replicas.filter((id) => led.isr.includes(id));
    const target = [led.leader, ...inSync, ...running].find((id) => running.includes(id) && !coordinators.includes(id));
    if (target === undefined) {
      const names = keys.map(({ kind, name }) => `${kind} ${name}`).join(" or ");
      const text = `The coordinator cannot be spared, because each running broker (${running.join(", ")}) coordinates ${names}.`;
      throw new HoldfastError("FAILED", `${text} Use more brokers, or restart those that are down.`);
    }
    await this.move(led, target);
    return target;
  }

  /** Makes `target` the first replica and the leader. If it has no replica, it gets the last one. */
  private async move({ topic, partition, leader, replicas: before }: LedPartition, target: number): Promise<void> {
    if (leader === target) return;
    const place = { topic, partition };
    const replicas = [target, ...before.filter((id) => id !== target)].slice(0, before.length);
    const what = `Broker ${target} did not become the leader of ${nameOf(place)}`;
    await this.started.client.retry((admin) => reassign(admin, topic, [{ partition, replicas }]));
    await this.poll(what, async () => {
      const led = await this.tryLed(place);
      if (typeof led === "string") return led;
      if (!led.isr.includes(target)) return "its replica is not in sync";
      if (led.replicas.join() !== replicas.join()) return `the replicas are still ${led.replicas.join(", ")}`;
      if (led.leader === target) return led;
      await this.started.client.retry((admin) => electLeaders(admin, "preferred", [place]));
      return `broker ${led.leader} still leads`;
    });
  }

  /** Returns the partition, or the reason why it has no running leader. */
  private async tryLed(place: TopicPartition): Promise<LedPartition | string> {
    const view = await this.started.views.partition(place.topic, place.partition);
    if (view === null) return `${nameOf(place)} does not exist`;
    if (view.leader < 0) return `${nameOf(place)} has no leader`;
    const isRunning = this.started.views.runningBrokers().includes(view.leader);
    return isRunning ? { ...place, ...view } : `broker ${view.leader}, which leads ${nameOf(place)}, is not running`;
  }

  /** Repeats `attempt` while it returns a reason or throws a `Failure`. `what` begins the timeout's message. */
  private async poll(what: string, attempt: () => Promise<LedPartition | string>): Promise<LedPartition> {
    for (const deadline = servedMs() + WAIT_TIMEOUT_MS; ; await pause(POLL_MS)) {
      this.started.requireRunning();
      const result = await attempt().catch((error: unknown) => {
        if (error instanceof Failure) return error.message.replace(/\.$/, "");
        throw error;
      });
      if (typeof result !== "string") return result;
      if (servedMs() > deadline) throw new HoldfastError("TIMEOUT", `${what} within ${WAIT_TIMEOUT_MS} ms: ${result}.`);
    }
  }
}
