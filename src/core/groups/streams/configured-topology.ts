import type { TopicsImage } from "../../metadata/image.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { Rejection } from "../modern/rejection.ts";
import { cached } from "../modern/topic-lists.ts";
import { type Status, StatusCode, summarizeTopics } from "./status.ts";
import { type InternalTopic, inputsOf, type Subtopology, type Topology } from "./topology.ts";

/** A topology applied to the cluster's topics (Kafka: ConfiguredTopology). */
export interface ConfiguredTopology {
  /** The reason why no tasks can be assigned; null if they can. */
  readonly problem: Status | null;
  /** Number of tasks by subtopology id. Empty if there is a problem. */
  readonly taskCounts: ReadonlyMap<string, number>;
  /** Number of partitions of each internal topic. Empty if there is a problem. */
  readonly partitionCounts: ReadonlyMap<string, number>;
  /** Internal topics to create, with their partition counts. */
  readonly missingTopics: readonly InternalTopic[];
}

/** Maximum number of tasks in a topology. A small request could otherwise describe billions. */
const MAX_TASKS = 100_000;

type Counts = Map<string, number>;

/** Derives the tasks and internal topics from the source topics. Rejects a topology that no topics could satisfy. */
export function configureTopology(topology: Topology, image: TopicsImage): ConfiguredTopology | Rejection {
  return configuredIn(image)(topology);
}

const configuredIn = cached((image: TopicsImage) => cached((topology: Topology) => configure(topology, image)));

function configure({ subtopologies }: Topology, { byName }: TopicsImage): ConfiguredTopology | Rejection {
  const sources = [...new Set(subtopologies.flatMap(({ sourceTopics }) => sourceTopics))].sort();
  const absent = sources.filter((name) => byName.get(name) === undefined);
  if (absent.length > 0)
    return notReady(StatusCode.missingSourceTopics, `Source topics ${summarizeTopics(absent)} are missing.`);
  const counts: Counts = new Map(sources.map((name) => [name, byName.get(name)?.partitions.length ?? 0]));
  const rejection = countRepartitionTopics(subtopologies, counts);
  if (rejection !== null) return rejection;
  for (const subtopology of subtopologies) {
    const mismatch = enforceCopartitioning(subtopology, counts);
    if (mismatch !== null) return notReady(StatusCode.incorrectlyPartitionedTopics, mismatch);
  }

  const taskCounts = new Map(subtopologies.map((each) => [each.subtopologyId, highest(inputsOf(each), counts)]));
  const taskCount = [...taskCounts.values()].reduce((sum, count) => sum + count, 0);
  if (taskCount > MAX_TASKS)
    return invalid(`The topology has ${taskCount} tasks, but at most ${MAX_TASKS} are allowed.`);
  // A table that is read from a source topic can use that topic as its changelog.
  const changelogs = subtopologies.flatMap(({ subtopologyId, stateChangelogTopics }) =>
    stateChangelogTopics.filter(({ name }) => !counts.has(name)).map((topic) => ({ topic, subtopologyId })),
  );
  for (const { topic, subtopologyId } of changelogs)
    counts.set(topic.name, Math.max(counts.get(topic.name) ?? 0, taskCounts.get(subtopologyId) ?? 0));
  const repartitionTopics = subtopologies.flatMap(({ repartitionSourceTopics }) => repartitionSourceTopics);
  const internalTopics = [...repartitionTopics, ...changelogs.map(({ topic }) => topic)];

  const missing = new Map<string, InternalTopic>();
  for (const topic of internalTopics) {
    const partitions = counts.get(topic.name) ?? 0;
    const found = byName.get(topic.name)?.partitions.length;
    if (found === undefined) missing.set(topic.name, { ...topic, partitions });
    else if (found !== partitions) {
      const detail = `Existing topic ${topic.name} has different number of partitions: expected ${partitions}, found ${found}`;
      return notReady(StatusCode.incorrectlyPartitionedTopics, detail);
    }
  }
  const partitionCounts = new Map(internalTopics.map(({ name }) => [name, counts.get(name) ?? 0]));
  if (missing.size === 0) return { problem: null, taskCounts, partitionCounts, missingTopics: [] };
  const detail = `Internal topics are missing: ${summarizeTopics([...missing.keys()])}`;
  return { ...notReady(StatusCode.missingInternalTopics, detail), missingTopics: [...missing.values()] };
}

/**
 * Gives each repartition topic the partition count that it requests, or that of the largest input
 * of the first subtopology that writes to it.
 */
function countRepartitionTopics(subtopologies: readonly Subtopology[], counts: Counts): Rejection | null {
  for (const subtopology of subtopologies) {
    if (inputsOf(subtopology).length === 0)
      return invalid(`No source topics found for subtopology ${subtopology.subtopologyId}`);
    for (const { name, partitions } of subtopology.repartitionSourceTopics)
      if (partitions > 0) counts.set(name, partitions);
  }
  /** Subtopologies none of whose inputs had a count yet, by input. */
  const waiting = new Map<string, Subtopology[]>();
  const queue = new Set(subtopologies);
  const done = new Set<Subtopology>();
  for (const subtopology of queue) {
    queue.delete(subtopology);
    const inputs = inputsOf(subtopology);
    const count = highest(inputs, counts);
    if (count === 0) {
      for (const name of inputs) if (!waiting.get(name)?.push(subtopology)) waiting.set(name, [subtopology]);
      continue;
    }
    done.add(subtopology);
    for (const sink of subtopology.repartitionSinkTopics.filter((name) => !counts.has(name))) {
      counts.set(sink, count);
      for (const reader of waiting.get(sink) ?? []) if (!done.has(reader)) queue.add(reader);
    }
  }
  const unknown = subtopologies.flatMap(inputsOf).filter((name) => !counts.has(name));
  if (unknown.length === 0) return null;
  return invalid(
    `Failed to compute number of partitions for repartition topics ${summarizeTopics(unknown)}, because no source topic leads to them.`,
  );
}

/** Makes topics that are joined agree in their partition counts. Returns the mismatch if they cannot. */
function enforceCopartitioning(subtopology: Subtopology, counts: Counts): string | null {
  for (const group of subtopology.copartitionGroups) {
    const sources = group.sourceTopics.flatMap((index) => subtopology.sourceTopics[index] ?? []);
    const internal = group.repartitionSourceTopics.flatMap((index) => subtopology.repartitionSourceTopics[index] ?? []);
    const fixed = internal.filter(({ partitions }) => partitions > 0).map(({ name }) => name);
    const names = internal.map(({ name }) => name);
    const deciding = sources.length > 0 ? sources : fixed;
    const count = highest(deciding.length > 0 ? deciding : names, counts);
    if (deciding.some((name) => counts.get(name) !== count)) {
      const listed = [...deciding].sort().map((name) => `${name}=${counts.get(name)}`);
      return `Following topics do not have the same number of partitions: [{${listed.join(", ")}}]`;
    }
    const other = fixed.find((name) => counts.get(name) !== count);
    if (other !== undefined)
      return `Number of partitions [${counts.get(other)}] of repartition topic [${other}] doesn't match number of partitions [${count}] of the source topic.`;
    for (const name of names) counts.set(name, count);
  }
  return null;
}

function highest(topics: readonly string[], counts: Counts): number {
  return topics.reduce((max, name) => Math.max(max, counts.get(name) ?? 0), 0);
}

function notReady(statusCode: number, statusDetail: string): ConfiguredTopology {
  return {
    problem: { statusCode, statusDetail },
    taskCounts: new Map(),
    partitionCounts: new Map(),
    missingTopics: [],
  };
}

function invalid(message: string): Rejection {
  return new Rejection(ErrorCode.STREAMS_INVALID_TOPOLOGY, message);
}
