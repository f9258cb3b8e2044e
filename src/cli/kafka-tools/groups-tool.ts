import type { Admin } from "../../admin/admin.ts";
import { describeGroup, type GroupMember } from "../../admin/groups/group-description.ts";
import { deleteGroup, deleteOffsets, type GroupListing, listGroups } from "../../admin/groups/groups.ts";
import { describeIfExists, type ExistingGroup, isRebalancing } from "../../admin/lookups.ts";
import { note, print } from "../output/output.ts";
import { type Arguments, choose, MAX_INT, type Tool } from "./arguments.ts";
import { printColumns } from "./columns.ts";
import { CONNECTION_OPTIONS, withCluster } from "./connection.ts";
import { parseTopics, RESET_OPTIONS, resetOffsets } from "./offset-resets.ts";

type Action = (admin: Admin, groups: readonly string[], args: Arguments) => Promise<void>;

/** Each action, with the options that it takes. */
const ACTIONS: Readonly<Record<string, readonly [Action, ...string[]]>> = {
  list: [list, "all-groups", "state?", "type?"],
  describe: [describe, "group=", "all-groups", "offsets", "members", "state?"],
  delete: [remove, "group=", "all-groups", "execute"],
  "delete-offsets": [removeOffsets, "group=", "topic=", "execute"],
  "reset-offsets": [resetOffsets, "group=", "all-groups", ...RESET_OPTIONS],
};
const ACTION_OPTIONS = [...new Set(Object.values(ACTIONS).flatMap(([, ...options]) => options))];
const LIST_FILTERS = {
  type: ["Classic", "Consumer"],
  state: ["Stable", "Empty", "Dead", "PreparingRebalance", "CompletingRebalance", "Assigning", "Reconciling"],
};
const NOT_FOUND = "org.apache.kafka.common.errors.GroupIdNotFoundException";
const NOT_EMPTY = "org.apache.kafka.common.errors.GroupNotEmptyException";

export const consumerGroups: Tool = {
  options: [...CONNECTION_OPTIONS, "timeout=", ...Object.keys(ACTIONS), ...ACTION_OPTIONS],
  help: [
    "--timeout limits the wait for a broker, in ms.",
    "As in Apache Kafka, --describe, --delete and --reset-offsets print an error but exit with 0 if a group is missing or active. Other failures exit with 1.",
  ],
  run,
};

function run(args: Arguments): Promise<void> {
  const name = args.oneOf(Object.keys(ACTIONS));
  const [action, ...options] = ACTIONS[name];
  args.forbid(
    ACTION_OPTIONS.filter((each) => !options.includes(each)),
    `with --${name}`,
  );
  const isForAll = name !== "list" && args.oneOf(["group", "all-groups"]) === "all-groups";
  const work = async (admin: Admin): Promise<void> => {
    const groups = isForAll ? (await listConsumerGroups(admin)).map(({ group }) => group) : args.all("group");
    await action(admin, [...new Set(groups)].sort(), args);
  };
  return withCluster(args, work, undefined, args.count("timeout", MAX_INT) ?? undefined);
}

/** Omits share and streams groups, and those of Kafka Connect. */
async function listConsumerGroups(admin: Admin): Promise<GroupListing[]> {
  return (await listGroups(admin)).filter(({ protocolType }) => protocolType === "consumer" || protocolType === "");
}

async function list(admin: Admin, _: readonly string[], args: Arguments): Promise<void> {
  const fields = (["type", "state"] as const).filter((field) => args.has(field));
  let groups = (await listConsumerGroups(admin)).map((each) => {
    return { ...each, type: each.type.toLowerCase() === "consumer" ? "Consumer" : "Classic" };
  });
  for (const field of fields) {
    const wanted = args
      .text(field)
      ?.split(",")
      .map((each) => choose(`--${field}`, each, LIST_FILTERS[field]));
    groups = groups.filter((each) => wanted?.includes(each[field]) ?? true);
  }
  if (fields.length === 0) for (const { group } of groups) print(group);
  else
    printColumns(
      { GROUP: 25, ...Object.fromEntries(fields.map((field) => [field.toUpperCase(), 20])) },
      groups.map((each) => [each.group, ...fields.map((field) => each[field])]),
    );
}

async function describe(admin: Admin, groups: readonly string[], args: Arguments): Promise<void> {
  const views = ["offsets", "members", "state"];
  const view = views.some((each) => args.has(each)) ? args.oneOf(views) : "offsets";
  if (args.text("state") !== undefined) args.forbid(["describe"], "with a value for --state");
  for (const group of groups) {
    const found = await describeIfExists(admin, group);
    if (found === null) {
      print(`\nError: Executing consumer group command failed due to ${NOT_FOUND}: Group ${group} not found.`);
      continue;
    }
    if (found.state === "Empty") note(`\nConsumer group '${group}' has no active members.`);
    else if (isRebalancing(found)) note(`\nWarning: Consumer group '${group}' is rebalancing.`);
    if (view === "members") printMembers(group, found.members);
    else if (view === "state") await printState(admin, group, found);
    else await printOffsets(admin, group);
  }
}

async function printOffsets(admin: Admin, group: string): Promise<void> {
  const { offsets, members } = await describeGroup(admin, group);
  // Kafka's tool omits a partition that has neither a commit nor an owner.
  const shown = offsets.filter(({ committed, memberId }) => committed !== null || memberId !== null);
  const rows = shown.map(({ topic, partition, committed, end, memberId }) => {
    const member = members.find((each) => each.memberId === memberId);
    const lag = committed === null ? null : end - committed;
    return [group, topic, partition, committed, end, lag, memberId, member?.host, member?.clientId];
  });
  if (rows.length === 0) return;
  print("");
  printColumns(
    {
      GROUP: 15,
      TOPIC: 15,
      PARTITION: 10,
      "CURRENT-OFFSET": 15,
      "LOG-END-OFFSET": 15,
      LAG: 15,
      "CONSUMER-ID": 15,
      HOST: 15,
      "CLIENT-ID": 0,
    },
    rows,
  );
}

function printMembers(group: string, members: readonly GroupMember[]): void {
  const hasStatic = members.some(({ instanceId }) => instanceId !== null);
  const rows = members.map(({ memberId, instanceId, host, clientId, partitions }) => {
    return [group, memberId, ...(hasStatic ? [instanceId] : []), host, clientId, partitions.length];
  });
  const instance: Record<string, number> = hasStatic ? { "GROUP-INSTANCE-ID": 17 } : {};
  print("");
  printColumns({ GROUP: 15, "CONSUMER-ID": 15, ...instance, HOST: 15, "CLIENT-ID": 15, "#PARTITIONS": 15 }, rows);
}

async function printState(admin: Admin, group: string, found: ExistingGroup): Promise<void> {
  const broker = (await admin.metadata([])).brokers.find(({ nodeId }) => nodeId === found.coordinator);
  const coordinator = broker && `${broker.host}:${broker.port}  (${broker.nodeId})`;
  print("");
  printColumns({ GROUP: 15, "COORDINATOR (ID)": 25, "ASSIGNMENT-STRATEGY": 20, STATE: 20, "#MEMBERS": 0 }, [
    [group, coordinator, found.protocol, found.state, found.members.length],
  ]);
}

async function remove(admin: Admin, groups: readonly string[]): Promise<void> {
  const deleted: string[] = [];
  const problems: string[] = [];
  for (const group of groups) {
    const found = await describeIfExists(admin, group);
    if (found?.members.length === 0) {
      await deleteGroup(admin, group);
      deleted.push(`'${group}'`);
    } else {
      const reason = found ? `${NOT_EMPTY}: The group is not empty.` : `${NOT_FOUND}: The group id does not exist.`;
      problems.push(`* Group '${group}' could not be deleted due to: ${reason}`);
    }
  }
  const names = deleted.join(", ");
  if (problems.length === 0) return print(`Deletion of requested consumer groups (${names}) was successful.`);
  print(`\nError: Deletion of some consumer groups failed:\n${problems.join("\n")}`);
  if (deleted.length > 0) print(`\nThese consumer groups were deleted successfully: ${names}`);
}

async function removeOffsets(admin: Admin, _: readonly string[], args: Arguments): Promise<void> {
  if (!args.has("topic")) args.forbid(["delete-offsets"], "without --topic");
  const group = args.required("group");
  const rows: (string | number)[][] = [];
  for (const { topic, partitions } of parseTopics(args))
    for (const each of await deleteOffsets(admin, group, topic, partitions)) rows.push([topic, each, "Successful"]);
  print(`Request succeeded for deleting offsets from group ${group}.\n`);
  printColumns({ TOPIC: 15, PARTITION: 10, STATUS: 15 }, rows);
}
