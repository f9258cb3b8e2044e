import { onTopic } from "../../admin/access/rights.ts";
import { requireTopicRight } from "../../admin/access/topic-rights.ts";
import { type Admin, throwIfError } from "../../admin/admin.ts";
import { GroupReader, type GroupReadOptions } from "../../admin/groups/group-reader.ts";
import { pause } from "../../admin/readiness.ts";
import { ISOLATIONS } from "../../admin/records/isolation.ts";
import { type ReadOptions, RecordReader } from "../../admin/records/record-reader.ts";
import { ASSIGNORS, type Assignor } from "../../core/client/assignors.ts";
import { ErrorCode, isRetriable } from "../../core/protocol/errors.ts";
import { NoResponseFailure } from "../../runtime/failure.ts";
import { wholeNumber } from "../options.ts";
import { GapNotes } from "../output/gap-notes.ts";
import { note } from "../output/output.ts";
import { type Arguments, choose, MAX_INT, type Tool, topicPattern, usage } from "./arguments.ts";
import { CONNECTION_OPTIONS, POLL_MS, withCluster } from "./connection.ts";
import { ConsumerOutput } from "./consumer-output.ts";
import { DESERIALIZERS, FORMATTER_PROPERTIES } from "./line-formatter.ts";
import { clientProperties, type Properties } from "./properties.ts";

const PROPERTIES = [
  ...["group.id", "auto.offset.reset", "isolation.level", "enable.auto.commit", "allow.auto.create.topics"],
  ...["exclude.internal.topics", "session.timeout.ms", "partition.assignment.strategy", "group.protocol"],
];
const UNSUPPORTED = ["group.instance.id", "group.remote.assignor", "interceptor.classes"];
const STRATEGIES: Readonly<Record<string, Assignor>> = {
  "org.apache.kafka.clients.consumer.RangeAssignor": "range",
  "org.apache.kafka.clients.consumer.RoundRobinAssignor": "roundrobin",
  "org.apache.kafka.clients.consumer.CooperativeStickyAssignor": "cooperative-sticky",
};
const NEW_TOPICS_MS = 5_000;

interface Reading
  extends Omit<ReadOptions, "prepare">,
    Pick<GroupReadOptions, "assignors" | "commits" | "sessionTimeoutMs"> {
  readonly group: string | undefined;
  readonly createsTopic: boolean;
}

export const consoleConsumer: Tool = {
  options: [
    ...[...CONNECTION_OPTIONS, "consumer.config=", "command-property=", "consumer-property="],
    ...["topic=", "include=", "whitelist=", "partition=", "offset=", "from-beginning", "group=", "isolation-level="],
    ...["max-messages=", "timeout-ms=", "skip-message-on-error", "key-deserializer=", "value-deserializer="],
    ...["formatter=", "property=", "formatter-property=", "formatter-config="],
  ],
  help: [
    "A group reads one --topic, with the classic protocol. --formatter must be the default one.",
    `Formatter properties: ${FORMATTER_PROPERTIES.join(" ")}`,
    `Deserializers: ${Object.keys(DESERIALIZERS).join(" ")}`,
    `Consumer properties: ${PROPERTIES.join(" ")}`,
  ],
  run,
};

function run(args: Arguments): Promise<void> {
  const option = args.oneOf(["topic", "include", "whitelist"]);
  const name = args.required(option);
  const client = consumerProperties(args);
  const reading = parseReading(args, client);
  const output = new ConsumerOutput(args);
  const connected = (work: (admin: Admin) => Promise<void>): Promise<void> =>
    withCluster(args, work, client, output.timeoutMs);
  if (option === "topic") return connected((admin) => output.during(() => readTopic(admin, name, reading, output)));
  args.forbid(["partition"], `with --${option}`);
  const pattern = topicPattern(`--${option}`, name);
  const hidesInternal = client.flag("exclude.internal.topics", true);
  const matches: TopicFilter = (topic, isInternal) => pattern.test(topic) && !(isInternal && hidesInternal);
  // Each topic gets its own connections, because a fetch that waits for records delays those behind it.
  const read = (topic: string, isNew: boolean): Promise<void> => {
    const own = { ...reading, createsTopic: false, fromBeginning: reading.fromBeginning || isNew };
    return connected((admin) => readTopic(admin, topic, own, output));
  };
  return connected((admin) => output.during(() => readMatching(admin, matches, read, output)));
}

function consumerProperties(args: Arguments): Properties {
  const assignments = args.all("command-property", "consumer-property");
  const client = clientProperties(args.text("command-config", "consumer.config"), assignments, PROPERTIES, UNSUPPORTED);
  const imply = (option: string, name: string, value: string): void => {
    if ((client.get(name)?.trim() ?? value) !== value)
      throw usage(`--${option} contradicts ${name}=${client.get(name)}.`);
    client.set(name, value);
  };
  if (args.has("group")) imply("group", "group.id", args.required("group"));
  if (args.has("from-beginning")) imply("from-beginning", "auto.offset.reset", "earliest");
  if (args.has("isolation-level")) client.set("isolation.level", args.required("isolation-level"));
  return client;
}

function parseReading(args: Arguments, client: Properties): Reading {
  const group = client.get("group.id")?.trim();
  if (group === "") throw usage("--group or group.id is empty.");
  if (group !== undefined) {
    args.forbid(["partition", "include", "whitelist"], "with --group or group.id");
    client.choice("group.protocol", ["classic"]);
  }
  const strategies = client.get("partition.assignment.strategy")?.split(",");
  const assignor = (name: string): Assignor =>
    STRATEGIES[choose("partition.assignment.strategy", name, Object.keys(STRATEGIES))];
  return {
    ...parseStart(args, client),
    group,
    follow: true,
    isolation: client.choice("isolation.level", ISOLATIONS),
    assignors: strategies?.map(assignor) ?? ASSIGNORS,
    commits: client.flag("enable.auto.commit", true),
    createsTopic: client.flag("allow.auto.create.topics", true),
    sessionTimeoutMs: client.count("session.timeout.ms"),
    onStorageError: note,
  };
}

function parseStart(args: Arguments, client: Properties): Pick<ReadOptions, "partitions" | "fromBeginning" | "from"> {
  const reset = client.choice("auto.offset.reset", ["latest", "earliest"]);
  if (!args.has("partition")) {
    args.forbid(["offset"], "without --partition");
    return { partitions: null, fromBeginning: reset === "earliest" };
  }
  const partition = wholeNumber("--partition", 0, MAX_INT)(args.required("partition"));
  if (args.has("from-beginning")) args.forbid(["offset"], "with --from-beginning");
  const offset = args.text("offset")?.toLowerCase() ?? (args.has("from-beginning") ? "earliest" : "latest");
  const start = { partitions: [partition], fromBeginning: offset === "earliest" };
  if (offset === "earliest" || offset === "latest") return start;
  return { ...start, from: new Map([[partition, wholeNumber("--offset", 0, Number.MAX_SAFE_INTEGER)(offset)]]) };
}

async function readTopic(admin: Admin, topic: string, reading: Reading, output: ConsumerOutput): Promise<void> {
  const isNew = await waitForTopic(admin, topic, reading.createsTopic, output);
  // A member that may not read would take partitions from the others until its session timed out.
  await requireTopicRight(admin, "read", topic);
  const ports = await admin.runtime.recordPorts();
  if (output.isStopped) return;
  const gaps = new GapNotes(admin, topic);
  const options = { ...reading, fromBeginning: reading.fromBeginning || isNew, onGap: gaps.add.bind(gaps) };
  if (reading.group === undefined) {
    const reader = new RecordReader(admin, topic, ports, { ...options, stop: () => output.isStopped });
    await reader.read((record) => !output.isStopped && output.show(record));
  } else {
    const member = new GroupReader(admin, reading.group, topic, ports, options);
    output.onStop = () => member.stop();
    // A member commits each record that it delivers, so one that arrives after the stop is printed too.
    await member.read((record) => output.show(record));
  }
  await gaps.flush();
}

/** Waits until the topic exists or the output stops. Returns whether the topic was missing. */
async function waitForTopic(admin: Admin, topic: string, creates: boolean, output: ConsumerOutput): Promise<boolean> {
  let wasMissing = false;
  for (; !output.isStopped; await pause(POLL_MS)) {
    const [{ errorCode }] = (await admin.metadata([topic], creates && wasMissing)).topics;
    if (errorCode === ErrorCode.NONE) break;
    if (!isRetriable(errorCode))
      throwIfError(errorCode, null, `Topic ${topic}`, onTopic(wasMissing ? "create" : "read", topic));
    if (!wasMissing) note(`Waiting for topic ${topic}, which does not exist yet.`);
    wasMissing = true;
  }
  return wasMissing;
}

type TopicFilter = (topic: string, isInternal: boolean) => boolean;

/** Calls `read` for each matching topic, also for those that are created later. */
async function readMatching(
  admin: Admin,
  matches: TopicFilter,
  read: (topic: string, isNew: boolean) => Promise<void>,
  output: ConsumerOutput,
): Promise<void> {
  const readers = new Map<string, Promise<void>>();
  for (let isNew = false; !output.isStopped; isNew = true) {
    try {
      for (const { name, isInternal } of (await admin.metadata(null)).topics) {
        if (name === null || readers.has(name) || !matches(name, isInternal)) continue;
        const reader = read(name, isNew).catch((error: unknown) => output.stop(error));
        readers.set(name, reader);
      }
    } catch (error) {
      if (!isNew || !(error instanceof NoResponseFailure)) throw error;
      note(`Could not look for new topics. ${error.message}`);
    }
    for (let ms = 0; ms < NEW_TOPICS_MS && !output.isStopped; ms += POLL_MS) await pause(POLL_MS);
  }
  await Promise.all(readers.values());
}
