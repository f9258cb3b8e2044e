import type { StreamsGroupDescribeResponse } from "../../core/protocol/messages/89-streams-group-describe.ts";

export interface Subtopology {
  readonly id: string;
  readonly sourceTopics: readonly string[];
  /** Repartition topics that the subtopology reads, and those that it writes. */
  readonly repartitionSources: readonly string[];
  readonly repartitionSinks: readonly string[];
  readonly changelogTopics: readonly string[];
}

/** One partition of a subtopology, with the ids of the members that have it in each role. */
export interface StreamsTask {
  readonly subtopology: string;
  readonly partition: number;
  readonly active: string[];
  readonly standby: string[];
  readonly warmup: string[];
}

export interface StreamsReport {
  /** Empty while the group is not ready. */
  readonly subtopologies: readonly Subtopology[];
  /** The tasks that members have, or are about to get. */
  readonly tasks: readonly StreamsTask[];
}

export function streamsReport({ topology, members }: StreamsGroupDescribeResponse["groups"][number]): StreamsReport {
  const tasks = new Map<string, StreamsTask>();
  const tasksOf = (ids: readonly { subtopologyId: string; partitions: readonly number[] }[]): StreamsTask[] =>
    ids.flatMap(({ subtopologyId: subtopology, partitions }) =>
      partitions.map((partition) => {
        const key = `${subtopology}_${partition}`;
        const task = tasks.get(key) ?? { subtopology, partition, active: [], standby: [], warmup: [] };
        tasks.set(key, task);
        return task;
      }),
    );
  for (const { memberId, assignment, targetAssignment } of members) {
    // This lists a task that is between two members.
    tasksOf(targetAssignment.activeTasks);
    for (const role of ["active", "standby", "warmup"] as const)
      for (const task of tasksOf(assignment[`${role}Tasks`])) task[role].push(memberId);
  }
  const compareIds = (a: string, b: string): number => a.localeCompare(b, "en", { numeric: true });
  const subtopologies = (topology?.subtopologies ?? []).map((each) => ({
    id: each.subtopologyId,
    sourceTopics: each.sourceTopics,
    repartitionSources: each.repartitionSourceTopics.map(({ name }) => name),
    repartitionSinks: each.repartitionSinkTopics,
    changelogTopics: each.stateChangelogTopics.map(({ name }) => name),
  }));
  return {
    subtopologies: subtopologies.sort((a, b) => compareIds(a.id, b.id)),
    tasks: [...tasks.values()].sort((a, b) => compareIds(a.subtopology, b.subtopology) || a.partition - b.partition),
  };
}
