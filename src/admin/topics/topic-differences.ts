import { PROTECTED } from "../../core/metadata/protection.ts";
import type { Admin } from "../admin.ts";
import { type ActualConfigs, actualConfigs } from "../configs.ts";
import type { TopicSpec } from "./topic-spec.ts";

export const PARTITIONS = "partitions";
export const REPLICATION_FACTOR = "replication factor";

/** A value that is not the wanted one. */
export interface ValueChange {
  readonly name: string;
  /** Current value; null if there is none. */
  readonly from: string | null;
  /** Wanted value; null if the value is removed. */
  readonly to: string | null;
  /** Set if the current value is a default. */
  readonly isDefault?: true;
}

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
  const actual = await actualConfigs(admin, "topic", new Map(names.length === 0 ? [] : [[name, names]]));
  const replicas = partitions.map(({ replicaNodes }) => replicaNodes);
  return [...sizeChanges(replicas, wanted), ...configChanges(actual.get(name), configs)]
    .filter(({ from, to }) => !isSameValue(from, to))
    .map(
      ({ name: what, from, to }) =>
        `Topic ${name} exists, but differs in ${what}: ${from ?? "unknown"} instead of ${to}.`,
    );
}

/** Returns the size of a topic whose partitions have these replicas. */
export function sizeOf(replicas: readonly (readonly number[])[]): { partitions: number; replicationFactor: number } {
  // A partition that is being moved has more replicas for a while.
  return { partitions: replicas.length, replicationFactor: Math.min(...new Set(replicas.map(({ length }) => length))) };
}

export function sizeChanges(replicas: readonly (readonly number[])[], wanted: TopicSpec): ValueChange[] {
  const size = sizeOf(replicas);
  const pairs = [
    [PARTITIONS, size.partitions, wanted.partitions],
    [REPLICATION_FACTOR, size.replicationFactor, wanted.replicationFactor],
  ] as const;
  return pairs.flatMap(([name, from, to]) =>
    to === null || to === from ? [] : { name, from: `${from}`, to: `${to}` },
  );
}

/** Returns the wanted configs that differ, or that only equal a default, which somebody may change later. */
export function configChanges(
  actual: ActualConfigs | undefined,
  wanted: Readonly<Record<string, string>>,
): ValueChange[] {
  return Object.entries(wanted).flatMap(([name, to]) => {
    const { value: from = null, isOwn = false } = actual?.get(name) ?? {};
    if (isOwn) return isSameValue(from, to) ? [] : { name, from, to };
    // Apache Kafka does not know this config, and protects no topic.
    if (name === PROTECTED && isSameValue(to, "false")) return [];
    return { name, from, to, ...(from !== null && { isDefault: true }) };
  });
}

/** Brokers report numbers, booleans and lists in their own spelling. */
function isSameValue(a: string | null, b: string | null): boolean {
  const numeric = (item: string): string | number | bigint =>
    /^[-+]?\d+$/.test(item) ? BigInt(item) : item === "" || Number.isNaN(Number(item)) ? item : Number(item);
  const normalized = (value: string): string =>
    value
      .split(",")
      .map((item) => numeric(item.trim().toLowerCase()))
      .sort()
      .join();
  return a !== null && b !== null && normalized(a) === normalized(b);
}
