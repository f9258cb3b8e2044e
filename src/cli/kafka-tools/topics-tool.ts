import type { Admin } from "../../admin/admin.ts";
import type { TopicReport } from "../../admin/reports.ts";
import { parseAssignments } from "../../admin/topics/assignments.ts";
import { internalContents } from "../../admin/topics/internal-contents.ts";
import { addPartitions, createTopic, deleteTopics, describeTopics } from "../../admin/topics/topics.ts";
import { Failure } from "../../runtime/failure.ts";
import { wholeNumber } from "../options.ts";
import { print } from "../output/output.ts";
import { type Arguments, MAX_INT, type Tool, topicPattern, usage } from "./arguments.ts";
import { CONNECTION_OPTIONS, waitForBrokers, withCluster } from "./connection.ts";
import { DESCRIBE_OPTIONS, printTopic } from "./topic-description.ts";

const ACTIONS = { list, describe, create, alter, delete: remove };
const OPTIONS = [
  ...CONNECTION_OPTIONS,
  ...Object.keys(ACTIONS),
  ...["topic=", "partitions=", "replication-factor=", "config=", "if-not-exists", "if-exists", "exclude-internal"],
  "replica-assignment=",
  ...DESCRIBE_OPTIONS,
];
/** Kafka's tool takes seconds to start, in which the other brokers of a new cluster register. */
const OTHER_BROKERS_MS = 20_000;
const COLLISION_WARNING =
  "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. To avoid issues it is best to use either, but not both.";

export const topics: Tool = { options: OPTIONS, run };

function run(args: Arguments): Promise<void> {
  const action = args.oneOf(Object.keys(ACTIONS) as (keyof typeof ACTIONS)[]);
  if (action !== "list" && action !== "describe") args.required("topic");
  if (action !== "create") args.forbid(["config", "replication-factor", "replica-assignment"], `with --${action}`);
  if (action !== "describe") args.forbid(DESCRIBE_OPTIONS, `with --${action}`);
  if (action === "alter") args.required("partitions");
  else if (action !== "create") args.forbid(["partitions"], `with --${action}`);
  if (args.has("replica-assignment")) args.forbid(["partitions", "replication-factor"], "with --replica-assignment");
  return withCluster(args, (admin) => ACTIONS[action](admin, args));
}

async function list(admin: Admin, args: Arguments): Promise<void> {
  print((await matching(admin, args)).map(({ name }) => name).join("\n"));
}

async function describe(admin: Admin, args: Arguments): Promise<void> {
  for (const topic of await existing(admin, args)) await printTopic(admin, topic, args);
}

async function create(admin: Admin, args: Arguments): Promise<void> {
  const name = args.required("topic");
  const partitions = args.count("partitions", MAX_INT);
  const replicationFactor = args.count("replication-factor", 32_767);
  const configs = parseAssignments(args.all("config"), "--config");
  const replicas = (args.text("replica-assignment")?.split(",") ?? []).map((ids) =>
    ids.split(":").map((id) => wholeNumber("--replica-assignment", 0, MAX_INT)(id.trim())),
  );
  if (/[._]/.test(name)) print(COLLISION_WARNING);
  await waitForBrokers(admin, replicationFactor ?? Math.max(1, new Set(replicas.flat()).size), OTHER_BROKERS_MS);
  const topic = await createTopic(admin, { name, partitions, replicationFactor }, configs, true, replicas);
  if (topic.created) print(`Created topic ${name}.`);
  else if (!args.has("if-not-exists")) fail(`Topic '${name}' already exists.`, " (TopicExistsException)");
}

/** Kafka's tool reports an error on both streams, and scripts search either. */
function fail(message: string, suffix = ""): never {
  print(`Error while executing topic command : ${message}`);
  throw new Failure(message + suffix);
}

async function alter(admin: Admin, args: Arguments): Promise<void> {
  const count = wholeNumber("--partitions", 1, MAX_INT)(args.required("partitions"));
  for (const { name } of await existing(admin, args)) await addPartitions(admin, name, count);
}

async function remove(admin: Admin, args: Arguments): Promise<void> {
  const names = (await existing(admin, args)).map(({ name }) => name);
  const contents = internalContents(names);
  if (contents.length > 0)
    throw usage(
      `${contents.join(" ")} Nothing was deleted.`,
      "To delete it anyway, use `holdfast topic delete --internal`.",
    );
  if (names.length > 0) await deleteTopics(admin, names);
}

/** Like `matching`, but throws a `Failure` if --topic matches nothing, unless --if-exists is given. */
async function existing(admin: Admin, args: Arguments): Promise<TopicReport[]> {
  const found = await matching(admin, args);
  if (found.length === 0 && args.has("topic") && !args.has("if-exists"))
    fail(`Topic '${args.text("topic")}' does not exist as expected`);
  return found;
}

/** Returns the topics that --topic names. */
async function matching(admin: Admin, args: Arguments): Promise<TopicReport[]> {
  const pattern = topicPattern("--topic", args.text("topic") ?? ".*");
  const all = await describeTopics(admin, null);
  return all.filter(({ name, isInternal }) => pattern.test(name) && !(isInternal && args.has("exclude-internal")));
}
