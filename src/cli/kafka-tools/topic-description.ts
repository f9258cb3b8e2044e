import type { Admin } from "../../admin/admin.ts";
import { describeConfigs } from "../../admin/configs.ts";
import type { PartitionReport, TopicReport } from "../../admin/reports.ts";
import { fetchReassignments } from "../../admin/topics/reassignments.ts";
import { fetchPartitionStates } from "../../admin/topics/replica-state.ts";
import { Failure } from "../../runtime/failure.ts";
import { note, print } from "../output/output.ts";
import type { Arguments } from "./arguments.ts";

const FILTERS: Record<string, (partition: PartitionReport, minIsr: number, replicationFactor: number) => boolean> = {
  "under-replicated-partitions": ({ isr }, _, replicationFactor) => isr.length < replicationFactor,
  "unavailable-partitions": ({ leader }) => leader === null,
  "under-min-isr-partitions": ({ leader, isr }, minIsr) => leader === null || isr.length < minIsr,
  "at-min-isr-partitions": ({ isr }, minIsr) => isr.length === minIsr,
};

export const DESCRIBE_OPTIONS = [...Object.keys(FILTERS), "topics-with-overrides"];

/** Prints the lines of `kafka-topics --describe` for one topic. */
export async function printTopic(admin: Admin, topic: TopicReport, args: Arguments): Promise<void> {
  const { name, topicId, partitions } = topic;
  const filters = Object.keys(FILTERS).filter((each) => args.has(each));
  const isSummary = args.has("topics-with-overrides");
  if (isSummary) args.forbid(filters, "with --topics-with-overrides");
  const configs = await describeConfigs(admin, { type: "topic", name });
  const overrides = configs.filter(({ source }) => source !== "default").map((each) => `${each.name}=${each.value}`);
  const moves = new Map((await reassignmentsOf(admin, topic)).map((each) => [each.partition, each]));
  const factorOf = ({ partition, replicas }: PartitionReport): number =>
    replicas.length - (moves.get(partition)?.adding.length ?? 0);
  const size = `PartitionCount: ${partitions.length}\tReplicationFactor: ${factorOf(partitions[0])}`;
  if (isSummary ? overrides.length > 0 : filters.length === 0)
    print(`Topic: ${name}\tTopicId: ${topicId}\t${size}\tConfigs: ${overrides}`);
  const minIsr = Number(configs.find((each) => each.name === "min.insync.replicas")?.value);
  const shown = partitions.filter(
    (each) => filters.length === 0 || filters.some((filter) => FILTERS[filter](each, minIsr, factorOf(each))),
  );
  if (isSummary || shown.length === 0) return;
  const states = new Map((await fetchPartitionStates(admin, name)).map((each) => [each.partitionIndex, each]));
  for (const { partition, leader, replicas, isr } of shown) {
    const [move, state] = [moves.get(partition), states.get(partition)];
    const moving = move ? `\tAdding Replicas: ${move.adding}\tRemoving Replicas: ${move.removing}` : "";
    const elr = `Elr: ${state?.eligibleLeaderReplicas ?? "N/A"}\tLastKnownElr: ${state?.lastKnownElr ?? "N/A"}`;
    const brokers = `Leader: ${leader ?? "none"}\tReplicas: ${replicas}\tIsr: ${isr}${moving}\t${elr}`;
    print(`\tTopic: ${name}\tPartition: ${partition}\t${brokers}`);
  }
}

/** Clients that could not list reassignments. Without a controller, each attempt would take seconds. */
const unableToList = new WeakSet<Admin>();

async function reassignmentsOf(admin: Admin, { name, partitions }: TopicReport): ReturnType<typeof fetchReassignments> {
  if (unableToList.has(admin) || partitions.every(({ isr, replicas }) => isr.length === replicas.length)) return [];
  try {
    return await fetchReassignments(admin, name);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    unableToList.add(admin);
    note(`Reassignments are not shown. ${error.message}`);
    return [];
  }
}
