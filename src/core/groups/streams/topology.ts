import { ENTRY_BYTES } from "../../config/memory/state-kinds.ts";
import type { StreamsGroupTopologyValue } from "../../protocol/group-records/23-streams-group-topology.ts";
import { contentBytes } from "../modern/content-bytes.ts";
import { cached } from "../modern/topic-lists.ts";

/** The topics that a Streams application reads and keeps its state in, by subtopology. */
export type Topology = StreamsGroupTopologyValue;
export type Subtopology = Topology["subtopologies"][number];
/** A repartition or changelog topic. A partition count or replication factor of 0 is unspecified. */
export type InternalTopic = Subtopology["stateChangelogTopics"][number];

export const NO_TOPOLOGY: Topology = { epoch: -1, subtopologies: [] };

/** Returns the topics whose records the subtopology's tasks process. */
export function inputsOf({ sourceTopics, repartitionSourceTopics }: Subtopology): string[] {
  return [...sourceTopics, ...repartitionSourceTopics.map(({ name }) => name)];
}

/** Returns the names of all topics that the topology needs. */
export const topicsOf: (topology: Topology) => ReadonlySet<string> = cached(
  ({ subtopologies }) =>
    new Set(
      subtopologies.flatMap((each) => [
        ...inputsOf(each),
        ...each.repartitionSinkTopics,
        ...each.stateChangelogTopics.map(({ name }) => name),
      ]),
    ),
);

/** Returns the id of the subtopology that reads each input topic. */
export const readersOf: (topology: Topology) => ReadonlyMap<string, string> = cached(
  ({ subtopologies }) =>
    new Map(subtopologies.flatMap((each) => inputsOf(each).map((topic) => [topic, each.subtopologyId]))),
);

export const subtopologiesOf: (topology: Topology) => ReadonlyMap<string, Subtopology> = cached(
  ({ subtopologies }) => new Map(subtopologies.map((each) => [each.subtopologyId, each])),
);

/** Returns whether two topologies are equal, apart from the order of their subtopologies. */
export function isSameTopology(a: Topology, b: Topology): boolean {
  const others = subtopologiesOf(b);
  const isInB = (each: Subtopology) => JSON.stringify(each) === JSON.stringify(others.get(each.subtopologyId));
  return a.epoch === b.epoch && a.subtopologies.length === others.size && a.subtopologies.every(isInB);
}

/** Returns the memory of a topology, with the tables that are derived from it. */
export function topologyBytes(topology: Topology): number {
  return ENTRY_BYTES.subtopology * topology.subtopologies.length + contentBytes(topology);
}
