import { EARLIEST, EARLIEST_LOCAL, LATEST, LATEST_TIERED, offsetsAt } from "../../admin/records/partition-offsets.ts";
import { describeTopics } from "../../admin/topics/topics.ts";
import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { Failure } from "../../runtime/failure.ts";
import { integer, wholeNumber } from "../options.ts";
import { print } from "../output/output.ts";
import { type Arguments, choose, MAX_INT, type Tool, topicPattern, usage } from "./arguments.ts";
import { CONNECTION_OPTIONS, withCluster } from "./connection.ts";

const TIMES: Record<string, number> = {
  latest: LATEST,
  earliest: EARLIEST,
  "max-timestamp": -3,
  "earliest-local": EARLIEST_LOCAL,
  "latest-tiered": LATEST_TIERED,
};

type Filter = (partition: TopicPartition) => boolean;

export const getOffsets: Tool = {
  options: [
    ...CONNECTION_OPTIONS,
    ...["broker-list=", "topic=", "partitions=", "topic-partitions=", "time=", "exclude-internal-topics"],
  ],
  help: [`--time takes ms since 1970, or -1 to -5, or their names: ${Object.keys(TIMES).join(" ")}`],
  run,
};

function run(args: Arguments): Promise<void> {
  const time = args.text("time") ?? "latest";
  const timestamp = /^-?\d/.test(time)
    ? integer("--time", LATEST_TIERED, Number.MAX_SAFE_INTEGER)(time)
    : TIMES[choose("--time", time, Object.keys(TIMES))];
  if (args.has("topic-partitions")) args.forbid(["topic", "partitions"], "with --topic-partitions");
  const filters = args.text("topic-partitions")?.split(",").map(rangeFilter) ?? [listFilter(args)];
  return withCluster(args, async (admin) => {
    const wanted = (await describeTopics(admin, null))
      .filter(({ isInternal }) => !(isInternal && args.has("exclude-internal-topics")))
      .flatMap(({ name, partitions }) => partitions.map(({ partition }) => ({ topic: name, partition })))
      .filter((each) => filters.some((matches) => matches(each)))
      // Kafka's tool sorts partition 10 before partition 2.
      .sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
    if (wanted.length === 0) throw new Failure("Could not match any topic-partitions with the specified filters");
    const offsets = await offsetsAt(admin, wanted, timestamp);
    for (const each of wanted) {
      const offset = offsets.get(nameOf(each));
      if (offset !== -1) print(`${each.topic}:${each.partition}:${offset}`);
    }
  });
}

function listFilter(args: Arguments): Filter {
  const pattern = topicPattern("--topic", args.text("topic") ?? ".*");
  const numbers = args
    .text("partitions")
    ?.split(",")
    .map(wholeNumber("--partitions", 0, MAX_INT));
  return ({ topic, partition }) => pattern.test(topic) && (numbers?.includes(partition) ?? true);
}

/** Parses TOPIC, TOPIC:NUMBER or TOPIC:FROM-TO, where TO is exclusive and each part may be empty. */
function rangeFilter(text: string): Filter {
  const [, topics, only, from, to] = /^([^:]*)(?::(?:(\d*)|(\d*)-(\d*)))?$/.exec(text) ?? [];
  if (topics === undefined) throw usage(`--topic-partitions ${text}: must be TOPIC, TOPIC:NUMBER or TOPIC:FROM-TO.`);
  const pattern = topicPattern("--topic-partitions", topics || ".*");
  const [start, end] = only ? [Number(only), Number(only) + 1] : [Number(from || 0), Number(to || MAX_INT)];
  return ({ topic, partition }) => pattern.test(topic) && partition >= start && partition < end;
}
