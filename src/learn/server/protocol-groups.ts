import type { Hono } from "hono";
import type { Admin } from "../../admin/admin.ts";
import type { ScheduledCall } from "../../admin/client/client-runtime.ts";
import { HeartbeatMember } from "../../admin/groups/group-heartbeat-member.ts";
import { GroupReader } from "../../admin/groups/group-reader.ts";
import { retry } from "../../admin/groups/groups.ts";
import { createTopic } from "../../admin/topics/topics.ts";
import type { ConsoleFeed } from "../../console/server/feed/feed.ts";
import type { ServedCluster } from "../../console/server/served-cluster.ts";
import type { Target } from "../../console/server/target.ts";
import { Failure, messageOf } from "../../runtime/failure.ts";
import {
  CONSUMERS,
  type ConsumerReport,
  type GroupProtocol,
  PARTITION_COUNT,
  PROTOCOLS,
  PROTOCOLS_TOPIC,
  VICTIM,
} from "../lessons/protocols.ts";

/**
 * Session timeout of the classic members, in ms. This is Kafka's default for both protocols, and
 * the shortest timeout that brokers allow for the consumer protocol by default.
 */
const SESSION_TIMEOUT_MS = 45_000;
/** Time after which the consumers stop on their own, in ms, because the page may be closed. */
const LIFETIME_MS = 600_000;

/**
 * Adds the routes for the lesson on group protocols. Call this before adding the routes that begin
 * a chapter or end a lesson.
 */
export function addProtocolRoutes(app: Hono, { target, feed }: ServedCluster<ConsoleFeed>): void {
  const groups = new ProtocolGroups(target, feed);
  target.onClose.add(() => groups.end());
  app.on("POST", ["/api/chapter", "/api/lesson/end"], (_context, next) => {
    groups.end();
    return next();
  });
  app.post("/api/protocols/start", async (context) => {
    await groups.start();
    return context.json({ topic: PROTOCOLS_TOPIC });
  });
  app.post("/api/protocols/kill", (context) => {
    groups.killVictims();
    return context.json({ name: VICTIM });
  });
}

interface Consumer extends Pick<ConsumerReport, "protocol" | "group" | "name"> {
  /** Stops the consumer without leaving its group; null until the consumer has connected. */
  crash: (() => void) | null;
}

/**
 * Runs the lesson's consumers, and publishes the partitions that their coordinators assign to them.
 */
class ProtocolGroups {
  private readonly target: Target;
  private readonly feed: ConsoleFeed;
  private readonly liveConsumers = new Set<Consumer>();
  private lifetimeTimer: ScheduledCall | null = null;
  private startCount = 0;

  constructor(target: Target, feed: ConsoleFeed) {
    this.target = target;
    this.feed = feed;
  }

  async start(): Promise<void> {
    await this.target.as("holdfast-lesson", createLessonTopic);
    this.end();
    // Use new group names, because the previous groups keep their members until their sessions
    // expire.
    this.startCount++;
    for (const protocol of PROTOCOLS) {
      for (const name of CONSUMERS)
        void this.run({ protocol, group: groupName(protocol, this.startCount), name, crash: null });
    }
    const onLifetimeOver = (): void => {
      for (const consumer of this.liveConsumers) this.publish(consumer, "failed", "consumers stop after ten minutes.");
      this.end();
    };
    this.lifetimeTimer = this.target.runtime.later(LIFETIME_MS, onLifetimeOver, false);
  }

  killVictims(): void {
    const victims = [...this.liveConsumers].filter(({ name }) => name === VICTIM);
    if (victims.length === 0) throw new Failure(`${VICTIM} is not running.`, "Start both groups first.");
    for (const victim of victims) {
      this.publish(victim, "killed", "killed");
      this.kill(victim);
    }
  }

  end(): void {
    this.lifetimeTimer?.cancel();
    for (const consumer of this.liveConsumers) this.kill(consumer);
  }

  private kill(consumer: Consumer): void {
    this.liveConsumers.delete(consumer);
    consumer.crash?.();
  }

  private async run(consumer: Consumer): Promise<void> {
    this.liveConsumers.add(consumer);
    try {
      await this.target.as(consumer.name, (admin) => this.participate(consumer, admin));
    } catch (error) {
      this.publish(consumer, "failed", messageOf(error));
    } finally {
      this.liveConsumers.delete(consumer);
    }
  }

  private async participate(consumer: Consumer, admin: Admin): Promise<void> {
    const { protocol, group } = consumer;
    const ports = await this.target.recordPorts();
    await waitForTopic(admin);
    if (!this.liveConsumers.has(consumer)) return;
    const onPartitions = (owned: readonly number[]): void => {
      const partitions = owned.toSorted((a, b) => a - b).join();
      this.publish(consumer, "assigned", `owns ${partitions || "nothing"}`, partitions);
    };
    const member =
      protocol === "consumer"
        ? new HeartbeatMember(admin, group, PROTOCOLS_TOPIC, consumer.name)
        : new GroupReader(admin, group, PROTOCOLS_TOPIC, ports, {
            fromBeginning: true,
            follow: true,
            assignors: ["range"],
            sessionTimeoutMs: SESSION_TIMEOUT_MS,
            onPartitions,
          });
    consumer.crash = () => {
      member.simulateCrash();
      admin.close();
    };
    await (member instanceof GroupReader ? member.read(() => true) : member.run(onPartitions));
  }

  /**
   * Publishes the state of a live consumer. Ignores a killed consumer, which may still have pending
   * requests.
   */
  private publish(consumer: Consumer, state: ConsumerReport["state"], cause: string, partitions = ""): void {
    if (!this.liveConsumers.has(consumer)) return;
    const { protocol, group, name } = consumer;
    const detail: ConsumerReport = { protocol, group, name, state, partitions };
    this.feed.add({ broker: -1, kind: "program", topic: PROTOCOLS_TOPIC, cause, detail });
  }
}

function groupName(protocol: GroupProtocol, start: number): string {
  return `lesson-${protocol}-${start}`;
}

async function createLessonTopic(admin: Admin): Promise<void> {
  await createTopic(admin, { name: PROTOCOLS_TOPIC, partitions: PARTITION_COUNT, replicationFactor: null }, {}, true);
  const count = await waitForTopic(admin);
  if (count !== PARTITION_COUNT) {
    throw new Failure(
      `Topic ${PROTOCOLS_TOPIC} has ${count} partitions, but this lesson needs ${PARTITION_COUNT}.`,
      "Delete the topic; the lesson will recreate it.",
    );
  }
}

/** Waits until the brokers know about the lesson's topic, and returns its partition count. */
function waitForTopic(admin: Admin): Promise<number> {
  return retry(admin, `Topic ${PROTOCOLS_TOPIC}`, async () => {
    const [{ errorCode, partitions }] = (await admin.metadata([PROTOCOLS_TOPIC])).topics;
    return { errorCode, result: partitions.length };
  });
}
