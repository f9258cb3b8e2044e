import type { Admin } from "../admin.ts";
import { configEntries } from "../configs.ts";
import type { TopicSpec } from "./topic-spec.ts";

/** Returns a sentence for each value of `wanted` and `configs` that an existing topic does not have. */
export async function topicDifferences(
  admin: Admin,
  wanted: TopicSpec,
  configs: Readonly<Record<string, string>>,
): Promise<string[]> {
  const { name } = wanted;
  const [{ partitions }] = (await admin.metadata([name])).topics;
  // The user may not describe the topic, or another client is creating it just now.
  if (partitions.length === 0) return [];
  const names = Object.keys(configs);
  const entries = names.length === 0 ? [] : await configEntries(admin, { type: "topic", name }, names);
  // A partition that is being moved has more replicas for a while.
  const replicas = Math.min(...new Set(partitions.map(({ replicaNodes }) => replicaNodes.length)));
  const values = [
    ["partitions", partitions.length, wanted.partitions],
    ["replication factor", replicas, wanted.replicationFactor],
    ...names.map((each) => [each, entries.find((entry) => entry.name === each)?.value ?? "unknown", configs[each]]),
  ];
  return values
    .filter(([, actual, given]) => given !== null && normalized(String(actual)) !== normalized(String(given)))
    .map(([what, actual, given]) => `Topic ${name} exists, but differs in ${what}: ${actual} instead of ${given}.`);
}

/** Brokers report numbers, booleans and lists in their own spelling. */
function normalized(value: string): string {
  const items = value.split(",").map((item) => item.trim().toLowerCase());
  return items
    .map((item) => (item === "" || Number.isNaN(Number(item)) ? item : Number(item)))
    .sort()
    .join();
}
