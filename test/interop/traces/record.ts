// Records the situations whose names are its arguments, or all, side by side on one cluster. See README.md.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import kafkajs, { type TopicMessages } from "kafkajs";
import { type GroupEvent, GroupHistory } from "../../../src/core/server/applications/group-history.ts";
import { Holdfast } from "../../../src/index.ts";
import { kafkaJs } from "../../support/kafkajs.ts";
import { Host, type Instance } from "./hosts.ts";
import { SITUATIONS, type Situation } from "./situations.ts";
import { groupOf, Stage } from "./stage.ts";
import { writeTrace } from "./trace-file.ts";

const SECONDS = 300;
const WARM_UP = "warm-up";
const PROPERTIES = {
  "group.initial.rebalance.delay.ms": "3000",
  "log.retention.check.interval.ms": "2000",
  "log.initial.task.delay.ms": "1000",
};

const names = process.argv.slice(2);
const unknown = names.filter((name) => !Object.hasOwn(SITUATIONS, name));
if (unknown.length > 0) throw new Error(`Unknown situations: ${unknown.join(", ")}. situations.ts lists them.`);
const chosen = Object.entries(SITUATIONS).filter(([name]) => names.length === 0 || names.includes(name));

// The brokers run in this process, so these are the very events from which they judge.
const histories = new Map<GroupHistory, GroupEvent[]>();
const { add } = GroupHistory.prototype;
GroupHistory.prototype.add = function (event) {
  histories
    .set(this, histories.get(this) ?? [])
    .get(this)
    ?.push(event);
  add.call(this, event);
};

function eventsOf(name: string): GroupEvent[] {
  return [...histories].findLast(([{ groupId }]) => groupId === groupOf(name))?.[1] ?? [];
}

function messagesAt(second: number, topic: string, { traffic, partitions = 1 }: Situation): TopicMessages {
  const messages = traffic(second).map((each, at) => {
    const [value, partition] = typeof each === "object" ? each : [each, (second + at) % partitions];
    return { key: `key-${(second + at) % 5}`, value: String(value), partition };
  });
  return { topic, messages };
}

// With one replica, most coordinators have to ask a leader for the bounds of a log.
const topics = chosen.map(([name, { partitions = 1, topic: configs }]) => ({
  name,
  partitions,
  replicationFactor: 1,
  configs,
}));
const cluster = await Holdfast.start({ brokers: 3, topics: [...topics, WARM_UP], properties: PROPERTIES });
const directory = mkdtempSync(join(tmpdir(), "holdfast-traces-"));
const cleanups: (() => void)[] = [];
try {
  const { bootstrapServers } = cluster;
  const [java, librdkafka, js] = await Promise.all([
    Host.start("java"),
    Host.start("librdkafka"),
    Host.start("kafkajs"),
  ]);
  for (const host of [java, librdkafka, js]) cleanups.push(() => host.kill());
  const options = { createPartitioner: kafkajs.Partitioners.DefaultPartitioner };
  const plain = kafkaJs(bootstrapServers).producer(options);
  const transactional = kafkaJs(bootstrapServers).producer({ ...options, transactionalId: "traffic" });
  await Promise.all([plain.connect(), transactional.connect()]);
  // A process that is still starting would miss its first cues.
  await plain.send({ topic: WARM_UP, messages: [{ value: "crash" }] });
  const warmUp = (host: Host, group: string): Instance =>
    host.run(WARM_UP, {
      config: { "bootstrap.servers": bootstrapServers, "group.id": group, "auto.offset.reset": "earliest" },
    });
  await Promise.all([warmUp(java, "java").ended, warmUp(librdkafka, "librdkafka").ended, warmUp(js, "js").stop()]);
  const recording = {
    bootstrapServers,
    directory,
    cleanups,
    beganMs: Date.now(),
    hosts: { java, librdkafka, kafkajs: js },
  };
  for (const [name, { client, plan, run }] of chosen) {
    const stage = new Stage(recording, name, client, plan);
    if (run === undefined) stage.start();
    else void run(stage);
  }
  const marks = new Map<string, number>();
  for (let second = 0; second < SECONDS; second++) {
    await sleep(Math.max(0, recording.beganMs + 1000 * second - Date.now()));
    for (const [name, { label }] of chosen) if (label[1] === second) marks.set(name, eventsOf(name).length);
    const due = (inTransactions: boolean): TopicMessages[] =>
      chosen
        .filter(([, { isTransactional = false }]) => isTransactional === inTransactions)
        .map(([name, situation]) => messagesAt(second, name, situation))
        .filter(({ messages }) => messages.length > 0);
    await plain.sendBatch({ topicMessages: due(false) });
    if (due(true).length === 0) continue;
    const transaction = await transactional.transaction();
    await transaction.sendBatch({ topicMessages: due(true) });
    await transaction.commit();
  }
  for (const [name, mark] of marks) {
    const events = eventsOf(name);
    if (events.length > 0) writeTrace(name, { events, mark });
    else {
      process.stderr.write(`The group of ${name} has not run.\n`);
      process.exitCode = 1;
    }
  }
} finally {
  for (const cleanup of cleanups) cleanup();
  await cluster.stop();
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
}
// Situations that repeat for ever are still waiting.
process.exit();
