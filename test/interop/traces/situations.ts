// The applications whose traces are recorded. Their labels are model-labelled: see README.md.

import type { GroupCause } from "../../../src/core/server/applications/group-verdict.ts";
import type { Client, Instance, Plan } from "./hosts.ts";
import type { Stage } from "./stage.ts";

/** A record's value, which hosts.ts explains, or its value and partition. */
type Value = number | string | readonly [number | string, number];

export interface Situation {
  readonly client: Client;
  /** The public report that the situation follows. */
  readonly report: string;
  /**
   * A failing application has its cause, and the second until which all is well. A healthy one has the second at which
   * its first cycle has ended.
   */
  readonly label: readonly [GroupCause | "healthy", number];
  readonly plan?: Plan;
  readonly partitions?: number;
  readonly topic?: Readonly<Record<string, string>>;
  /** Returns the records that are produced in a second. */
  readonly traffic: (second: number) => readonly Value[];
  readonly isTransactional?: boolean;
  /** Replaces the start of one consumer. */
  readonly run?: (stage: Stage) => Promise<unknown>;
}

const BURROW = "https://github.com/linkedin/Burrow";
const KAFKAJS = "https://github.com/tulios/kafkajs";
const NEW_PROTOCOL = { "group.protocol": "consumer" };

const times = (count: number, value: Value = 0): Value[] => new Array(count).fill(value);
const steady = (): Value[] => times(2);
/** Steady traffic with one odd record in this second. */
const withOne =
  (value: Value, at = 40) =>
  (second: number) =>
    second === at ? [value] : steady();
/** From the 40th second on, a record arrives every 4 s that takes `ms`. */
const slowFrom40 = (ms: number) => (second: number) => (second < 40 ? steady() : second % 4 === 0 ? [ms] : []);
const retention = (seconds: number) => ({ "retention.ms": `${seconds}000`, "segment.ms": "5000" });

/** Runs the application during each of these spans of seconds. */
function during(spans: readonly (readonly [number, number])[], start = async (stage: Stage) => stage.start()) {
  return async (stage: Stage): Promise<void> => {
    for (const [from, to] of spans) {
      await stage.at(from);
      const instance = await start(stage);
      await stage.at(to);
      await instance.stop();
    }
  };
}

/** Starts the application again whenever it has ended, as a supervisor does. */
function supervised(start: (stage: Stage) => Promise<Instance>, pauseMs: number) {
  return async (stage: Stage): Promise<void> => {
    for (;;) {
      await (await start(stage)).ended;
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  };
}

const alone = (stage: Stage): Promise<Instance> => stage.startAlone();

const FAILING: Readonly<Record<string, Situation>> = {
  "overtaken-by-time": {
    client: "librdkafka",
    report: "https://github.com/confluentinc/librdkafka/issues/3745",
    label: ["records-lost", 10],
    plan: { config: { "queued.min.messages": 1, "max.partition.fetch.bytes": 200, "auto.offset.reset": "latest" } },
    topic: retention(30),
    traffic: () => times(6, 500),
  },
  "overtaken-by-size": {
    client: "java",
    report: "https://github.com/apache/pinot/issues/8717",
    label: ["records-lost", 10],
    plan: { commit: "batch", config: { "max.poll.records": 5, "max.partition.fetch.bytes": 200 } },
    topic: { "retention.bytes": "8000", "segment.ms": "5000" },
    traffic: () => times(6, 500),
  },
  "returns-after-retention": {
    client: "kafkajs",
    report: "https://github.com/apache/pinot/issues/8717",
    label: ["records-lost", 140],
    topic: retention(40),
    traffic: steady,
    run: during([
      [0, 30],
      [150, 999],
    ]),
  },
  "nearly-overtaken": {
    client: "librdkafka",
    report: "https://github.com/apache/pinot/issues/6236",
    label: ["retention-near", 60],
    topic: retention(280),
    traffic: () => times(4, 2000),
  },
  "poll-timeout": {
    client: "java",
    report: "https://github.com/AronChung/blog/issues/97",
    label: ["evicted", 40],
    plan: { commit: "batch", config: { "max.poll.interval.ms": 15_000, "max.poll.records": 2 } },
    traffic: slowFrom40(20_000),
  },
  "poll-timeout-new-protocol": {
    client: "java",
    report: "https://github.com/spring-projects/spring-kafka/pull/2543",
    label: ["evicted", 40],
    plan: { commit: "batch", config: { ...NEW_PROTOCOL, "max.poll.interval.ms": 15_000, "max.poll.records": 1 } },
    traffic: slowFrom40(25_000),
  },
  "poll-timeout-without-reason": {
    client: "librdkafka",
    report: "https://github.com/confluentinc/confluent-kafka-python/issues/552",
    label: ["evicted", 40],
    plan: { commit: "each", config: { "max.poll.interval.ms": 20_000, "session.timeout.ms": 20_000 } },
    traffic: slowFrom40(30_000),
  },
  "handler-outlasts-session": {
    client: "kafkajs",
    report: `${KAFKAJS}/issues/1083`,
    label: ["evicted", 40],
    plan: { blocks: true },
    traffic: slowFrom40(40_000),
    run: alone,
  },
  "hung-handler": {
    client: "librdkafka",
    report: "https://github.com/confluentinc/confluent-kafka-python/issues/552",
    label: ["stuck", 40],
    plan: { config: { "max.poll.interval.ms": 60_000 } },
    traffic: withOne("hang"),
  },
  "hung-with-heartbeats": {
    client: "kafkajs",
    report: `${KAFKAJS}/issues/447`,
    label: ["stuck", 40],
    plan: { beats: true },
    traffic: withOne("hang"),
  },
  "one-partition-paused": {
    client: "java",
    report: "https://github.com/akka/alpakka-kafka/issues/353",
    label: ["stuck", 40],
    partitions: 3,
    traffic: withOne("pause"),
  },
  "endless-retry": {
    client: "java",
    report: "https://github.com/SDA-SE/sda-dropwizard-commons/issues/2149",
    label: ["stuck", 40],
    plan: { commit: "each", config: NEW_PROTOCOL },
    traffic: withOne("retry"),
  },
  "assigned-and-paused": {
    client: "java",
    report: "https://github.com/akka/alpakka-kafka/issues/1433",
    label: ["stuck", 40],
    plan: { assigns: true },
    traffic: withOne("pause"),
  },
  "handler-throws": {
    client: "kafkajs",
    report: "https://github.com/rob3000/nestjs-kafka/issues/26",
    label: ["crash-loop", 40],
    traffic: withOne("crash"),
  },
  "process-dies-at-record": {
    client: "librdkafka",
    report: "https://github.com/IBMStreams/streamsx.kafka/issues/65",
    label: ["crash-loop", 40],
    plan: { commit: "each" },
    traffic: withOne("exit"),
    run: supervised(alone, 10_000),
  },
  "closes-at-record": {
    client: "java",
    report: "https://github.com/vert-x3/vertx-kafka-client/issues/220",
    label: ["crash-loop", 40],
    plan: { commit: "batch", config: NEW_PROTOCOL },
    traffic: withOne("crash"),
    run: supervised(async (stage) => stage.start(), 10_000),
  },
  "streams-replaces-thread": {
    client: "java",
    report: "https://github.com/Apicurio/apicurio-registry/issues/8891",
    label: ["crash-loop", 90],
    plan: { commit: "streams" },
    traffic: withOne("crash", 90),
  },
  "too-slow": {
    client: "java",
    report: `${BURROW}/issues/78`,
    label: ["falling-behind", 60],
    plan: { commit: "batch", config: { "max.poll.records": 10 } },
    traffic: () => times(4, 500),
  },
  "hot-partition": {
    client: "librdkafka",
    report: `${BURROW}/issues/78`,
    label: ["falling-behind", 60],
    partitions: 2,
    traffic: () => [[0, 0], ...times(4, [450, 1])],
    run: async (stage) => [stage.start(), stage.start()],
  },
  killed: {
    client: "librdkafka",
    report: `${BURROW}/issues/58`,
    label: ["no-members", 55],
    plan: { config: NEW_PROTOCOL },
    traffic: steady,
    run: during([[0, 60]], alone),
  },
  "connect-task-fails": {
    client: "java",
    report: "https://github.com/confluentinc/kafka-connect-jdbc/issues/964",
    label: ["no-members", 90],
    traffic: withOne("crash", 90),
    run: (stage) => stage.startConnector(),
  },
  "job-no-longer-runs": {
    client: "kafkajs",
    report: `${BURROW}/issues/303`,
    label: ["no-members", 180],
    traffic: steady,
    run: during([[0, 25], ...[45, 80, 115, 150].map((from) => [from, from + 12] as const)]),
  },
};

const HEALTHY: Readonly<Record<string, Situation>> = {
  "long-jobs": {
    client: "librdkafka",
    report: `${BURROW}/issues/237`,
    label: ["healthy", 60],
    plan: { commit: "each" },
    traffic: (second) => (second % 4 !== 0 ? [] : [second % 60 === 20 ? 25_000 : 0]),
  },
  "long-jobs-with-heartbeats": {
    client: "kafkajs",
    report: `${KAFKAJS}/issues/1396`,
    label: ["healthy", 70],
    plan: { beats: true },
    partitions: 2,
    traffic: (second) => [second % 75 === 20 ? 35_000 + 50 * second : 0],
  },
  "delayed-retries": {
    client: "java",
    report: "https://github.com/spring-projects/spring-kafka/issues/2009",
    label: ["healthy", 70],
    plan: { commit: "each", delayMs: 30_000 },
    traffic: (second) => times(second % 55 === 25 ? 3 : second % 55 === 32 ? 1 : 0),
  },
  "delay-with-rising-traffic": {
    client: "librdkafka",
    report: "https://github.com/segmentio/kafka-go/issues/1178",
    label: ["healthy", 80],
    plan: { delayMs: 70_000 },
    traffic: (second) => times(1 + Math.floor(second / 25)),
  },
  "commits-every-30-s": {
    client: "java",
    report: `${BURROW}/issues/303`,
    label: ["healthy", 35],
    plan: { config: { "auto.commit.interval.ms": 30_000 } },
    partitions: 2,
    traffic: steady,
  },
  "commits-every-70-s": {
    client: "librdkafka",
    report: `${BURROW}/issues/140`,
    label: ["healthy", 75],
    plan: { config: { ...NEW_PROTOCOL, "auto.commit.interval.ms": 70_000 } },
    traffic: steady,
  },
  "assigned-with-rare-commits": {
    client: "java",
    report: `${BURROW}/issues/303`,
    label: ["healthy", 0],
    plan: { assigns: true, config: { "auto.commit.interval.ms": 45_000 } },
    traffic: steady,
  },
  "nightly-batch": {
    client: "java",
    report: `${BURROW}/issues/58`,
    label: ["healthy", 0],
    plan: { commit: "batch" },
    partitions: 2,
    traffic: () => times(2, 20),
    run: during([0, 65, 130, 195, 260].map((from) => [from, from + 18])),
  },
  "batch-that-ends": {
    client: "librdkafka",
    report: "https://github.com/redpanda-data/redpanda/issues/30624",
    label: ["healthy", 0],
    plan: { config: NEW_PROTOCOL },
    topic: retention(60),
    traffic: steady,
    run: during([[10, 40]]),
  },
  "rolling-deployment": {
    client: "kafkajs",
    report: `${BURROW}/issues/78`,
    label: ["healthy", 0],
    partitions: 3,
    traffic: () => times(3),
    run: (stage) =>
      Promise.all(
        [0, 10, 20].map((lag) =>
          during([
            [0, 60 + lag],
            [65 + lag, 180 + lag],
            [185 + lag, 999],
          ])(stage),
        ),
      ),
  },
  "deployment-with-downtime": {
    client: "java",
    report: `${BURROW}/issues/78`,
    label: ["healthy", 0],
    traffic: steady,
    run: during([
      [0, 50],
      [85, 180],
      [225, 999],
    ]),
  },
  "deployment-that-kills": {
    client: "librdkafka",
    report: `${BURROW}/issues/78`,
    label: ["healthy", 100],
    traffic: steady,
    run: during(
      [
        [0, 40],
        [45, 170],
        [175, 999],
      ],
      alone,
    ),
  },
  "static-member-restarts": {
    client: "java",
    report: `${BURROW}/issues/78`,
    label: ["healthy", 0],
    plan: { config: { "group.instance.id": "pod-0", "session.timeout.ms": 60_000 } },
    traffic: steady,
    run: during([
      [0, 50],
      [80, 170],
      [200, 999],
    ]),
  },
  streams: {
    client: "java",
    report: `${BURROW}/issues/303`,
    label: ["healthy", 0],
    plan: { commit: "streams" },
    partitions: 2,
    traffic: steady,
  },
  "streams-exactly-once": {
    client: "java",
    report: "https://github.com/apache/kafka/pull/8040",
    label: ["healthy", 0],
    plan: { commit: "streams", config: { "processing.guarantee": "exactly_once_v2", "group.protocol": "streams" } },
    isTransactional: true,
    traffic: (second) => times(second % 120 < 20 ? 2 : 0),
  },
  "connect-sink": {
    client: "java",
    report: "https://github.com/justonedb/kafka-sink-pg-json/issues/20",
    label: ["healthy", 0],
    traffic: steady,
    run: (stage) => stage.startConnector(),
  },
  "quiet-topic": {
    client: "librdkafka",
    report: `${BURROW}/pull/338`,
    label: ["healthy", 0],
    traffic: (second) => times(second % 130 === 0 ? 1 : 0),
  },
  "transaction-markers": {
    client: "kafkajs",
    report: "https://github.com/apache/flink-connector-kafka/pull/293",
    label: ["healthy", 0],
    plan: { commit: "each" },
    isTransactional: true,
    traffic: (second) => times(second % 100 < 5 ? 2 : 0),
  },
  "commits-one-less": {
    client: "librdkafka",
    report: "https://github.com/lensesio/stream-reactor/issues/1132",
    label: ["healthy", 0],
    plan: { commit: "one-less" },
    traffic: (second) => times(second % 100 < 10 ? 2 : 0),
  },
  "backlog-in-turns": {
    client: "java",
    report: `${BURROW}/issues/237`,
    label: ["healthy", 0],
    plan: { commit: "batch", config: { "max.poll.records": 10 } },
    partitions: 3,
    traffic: (second) => (second === 40 ? times(450, 400) : [0]),
  },
  "short-peak": {
    client: "librdkafka",
    report: `${BURROW}/issues/223`,
    label: ["healthy", 0],
    traffic: (second) => times(second > 30 && second < 120 ? 8 : 1, 250),
  },
  compacted: {
    client: "java",
    report: "https://github.com/confluentinc/kafka/issues/101",
    label: ["healthy", 0],
    topic: { "cleanup.policy": "compact", "segment.ms": "5000", "min.cleanable.dirty.ratio": "0.01" },
    traffic: () => times(5),
    run: during([
      [0, 30],
      [150, 999],
    ]),
  },
  "rewound-by-operator": {
    client: "librdkafka",
    report: "https://github.com/apache/pinot/issues/6236",
    label: ["healthy", 0],
    traffic: () => times(2, 250),
    async run(stage) {
      await during([[0, 100]])(stage);
      await stage.at(110);
      await stage.reset(0);
      stage.start();
    },
  },
};

/** These were written and recorded after the rules, to test them. */
const LATER: Readonly<Record<string, Situation>> = {
  "evicted-but-advancing": {
    client: "librdkafka",
    report: "https://github.com/confluentinc/confluent-kafka-python/issues/552",
    label: ["evicted", 40],
    plan: { config: { "max.poll.interval.ms": 20_000, "session.timeout.ms": 10_000 } },
    traffic: slowFrom40(26_000),
  },
  "static-member-crashes": {
    client: "java",
    report: "https://github.com/Apicurio/apicurio-registry/issues/8891",
    label: ["crash-loop", 60],
    plan: { commit: "batch", config: { "group.instance.id": "pod-0" } },
    traffic: withOne("crash", 60),
    run: supervised(async (stage) => stage.start(), 15_000),
  },
  "members-hang-in-turn": {
    client: "java",
    report: `${KAFKAJS}/issues/1277`,
    label: ["stuck", 50],
    plan: { commit: "batch", config: { ...NEW_PROTOCOL, "max.poll.interval.ms": 25_000 } },
    partitions: 3,
    traffic: withOne("hang", 50),
    run: async (stage) => [stage.start(), stage.start(), stage.start()],
  },
  "too-slow-in-growing-batches": {
    client: "kafkajs",
    report: `${BURROW}/issues/131`,
    label: ["falling-behind", 20],
    plan: { beats: true },
    partitions: 3,
    traffic: () => times(3, 550),
  },
  "assigned-and-overtaken": {
    client: "java",
    report: "https://github.com/apache/pinot/pull/8309",
    label: ["records-lost", 30],
    plan: { assigns: true, config: { "max.poll.records": 4, "max.partition.fetch.bytes": 200 } },
    topic: retention(60),
    traffic: () => times(4, 800),
  },
  "scaled-to-zero": {
    client: "librdkafka",
    report: "https://github.com/kedacore/keda/issues/692",
    label: ["healthy", 0],
    traffic: (second) => times([2, 50, 130, 165, 250].includes(second) ? 20 : 0, 200),
    run: during([
      [5, 35],
      [75, 100],
      [145, 195],
      [278, 999],
    ]),
  },
  autoscaled: {
    client: "java",
    report: "https://github.com/kedacore/keda/issues/1983",
    label: ["healthy", 0],
    plan: { commit: "batch", config: { "max.poll.records": 5 } },
    partitions: 4,
    traffic: (second) => times(second % 100 < 40 ? 8 : 1, 400),
    run: (stage) =>
      Promise.all([
        stage.start(),
        ...[20, 30, 40].map((lag) => during([0, 100, 200].map((from) => [from + lag, from + lag + 50]))(stage)),
      ]),
  },
  "delayed-batches": {
    client: "kafkajs",
    report: "https://github.com/uber-go/kafka-client/pull/42",
    label: ["healthy", 110],
    plan: { beats: true, delayMs: 45_000 },
    partitions: 2,
    traffic: (second) => times(second >= 20 && second % 3 === 0 ? 1 : 0),
  },
  "jobs-of-varied-length": {
    client: "java",
    report: `${BURROW}/issues/237`,
    label: ["healthy", 65],
    plan: { commit: "each", config: NEW_PROTOCOL },
    partitions: 2,
    traffic: (second) => [second % 55 === 35 ? [22_000, 35_000, 18_000, 45_000, 30_000][Math.floor(second / 55)] : 50],
    run: async (stage) => [stage.start(), stage.start()],
  },
  "new-group-reads-oldest-records": {
    client: "librdkafka",
    report: "https://github.com/apache/pinot/issues/6236",
    label: ["healthy", 0],
    topic: retention(150),
    traffic: () => times(4, 90),
    run: during([[135, 999]]),
  },
};

export const SITUATIONS: Readonly<Record<string, Situation>> = { ...FAILING, ...HEALTHY, ...LATER };
