import { awakeTimers } from "../../base/awake-time.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { Loop, Ports, Timer, Timers, TimerTask, TurnTask } from "../../ports/index.ts";

/**
 * Maximum wait for a topic, in ms. Most topics are created within a tenth of this time, and a
 * waiting request blocks later requests on its connection.
 */
export const TOPIC_WAIT_MS = 1000;

/** Stands among the topics of a wait for a broker that is not fenced. */
export const ANY_BROKER = Symbol("any broker");
type Missing = string | typeof ANY_BROKER;

/**
 * Requests that wait until recently requested topics exist, or until a broker is unfenced.
 *
 * Apache Kafka responds with an error instead. Clients then pause for longer than the creation takes (Java 100 ms,
 * kafkajs 300 ms), and a test suite would pay for that with each new cluster.
 */
export class TopicWaits {
  private readonly loop: Loop;
  private readonly timers: Timers;
  private waits: TopicWait[] = [];

  constructor(ports: Pick<Ports, "clock" | "loop" | "timers">) {
    this.loop = ports.loop;
    this.timers = awakeTimers(ports);
  }

  /**
   * Calls `then` once, when each topic either has leaders or will not be created, or after
   * `TOPIC_WAIT_MS` at the latest.
   */
  add(names: readonly Missing[], image: MetadataImage, then: () => void): void {
    const wait = new TopicWait(this, new Set(names), then);
    wait.removeCreated(image);
    if (wait.missing.size === 0) {
      then();
      return;
    }
    wait.timer = this.timers.schedule(TOPIC_WAIT_MS, wait);
    this.waits.push(wait);
  }

  onImage(image: MetadataImage): void {
    for (const wait of this.waits) wait.removeCreated(image);
    this.resumeFinishedWaits();
  }

  /** Stops waiting for topics that will not be created. */
  giveUp(names: readonly string[]): void {
    for (const wait of this.waits) for (const name of names) wait.missing.delete(name);
    this.resumeFinishedWaits();
  }

  private resumeFinishedWaits(): void {
    const finished = this.waits.filter(({ missing }) => missing.size === 0);
    if (finished.length === 0) return;
    this.waits = this.waits.filter(({ missing }) => missing.size > 0);
    // Continue at the end of this turn, after the replicas have also received the image.
    for (const wait of finished) this.loop.atTurnEnd(wait);
  }

  onTimeout(wait: TopicWait): void {
    this.waits = this.waits.filter((other) => other !== wait);
    wait.onTurnEnd();
  }
}

class TopicWait implements TimerTask, TurnTask {
  /** Topics that still have partitions without a leader. */
  readonly missing: Set<Missing>;
  timer: Timer | null = null;
  private readonly waits: TopicWaits;
  private readonly onFinished: () => void;

  constructor(waits: TopicWaits, missing: Set<Missing>, onFinished: () => void) {
    this.waits = waits;
    this.missing = missing;
    this.onFinished = onFinished;
  }

  removeCreated(image: MetadataImage): void {
    for (const name of this.missing) {
      const exists =
        name === ANY_BROKER
          ? [...image.cluster.brokers.values()].some(({ fenced }) => !fenced)
          : image.topics.byName.get(name)?.partitions.every(({ leader }) => leader >= 0);
      if (exists) this.missing.delete(name);
    }
  }

  onTurnEnd(): void {
    this.timer?.cancel();
    this.onFinished();
  }

  onTimer(): void {
    this.timer = null;
    this.waits.onTimeout(this);
  }
}
