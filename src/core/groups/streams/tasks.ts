/** A task as Kafka Streams prints it: the id of its subtopology, an underscore, and its partition. */
export type TaskId = string;

/** A set of tasks. A map with tasks as its keys is also accepted. */
export interface TaskSet {
  readonly size: number;
  has(task: TaskId): boolean;
  keys(): Iterable<TaskId>;
}

/** An active task processes records. A standby task only keeps a copy of the task's state. */
export interface Tasks {
  readonly active: TaskSet;
  readonly standby: TaskSet;
}

/** The tasks of a member. Each active task has the epoch in which it was assigned (KIP-1251). */
export interface HeldTasks extends Tasks {
  readonly active: ReadonlyMap<TaskId, number>;
}

export const ROLES = ["active", "standby"] as const;
export const NO_TASKS: HeldTasks = { active: new Map(), standby: new Set() };

/** The format of tasks in requests, responses and records. */
export interface ListedTasks {
  readonly subtopologyId: string;
  readonly partitions: readonly number[];
}

/** The sum of the changelog offsets of a task, as a member reports it. */
export interface TaskOffset {
  readonly subtopologyId: string;
  readonly partition: number;
  readonly offset: number;
}

/** How far a member's local state has got, and where its changelogs end. */
export interface ReportedOffsets {
  readonly taskOffsets: readonly TaskOffset[];
  readonly taskEndOffsets: readonly TaskOffset[];
}

export function taskId(subtopologyId: string, partition: number): TaskId {
  return `${subtopologyId}_${partition}`;
}

export function toTaskSet(listed: readonly ListedTasks[]): Set<TaskId> {
  return new Set(listed.flatMap(({ subtopologyId, partitions }) => partitions.map((p) => taskId(subtopologyId, p))));
}

export function listTaskSet(tasks: TaskSet): { subtopologyId: string; partitions: number[] }[] {
  const bySubtopology = new Map<string, number[]>();
  for (const task of tasks.keys()) {
    const at = task.lastIndexOf("_");
    const partitions = bySubtopology.get(task.slice(0, at)) ?? [];
    bySubtopology.set(task.slice(0, at), partitions);
    partitions.push(Number(task.slice(at + 1)));
  }
  return Array.from(bySubtopology, ([subtopologyId, each]) => ({
    subtopologyId,
    partitions: each.sort((a, b) => a - b),
  }));
}

/** Lists tasks by role. There are no warm-up tasks, as in Apache Kafka. */
export function listTasks({ active, standby }: Tasks) {
  return { activeTasks: listTaskSet(active), standbyTasks: listTaskSet(standby), warmupTasks: [] };
}

export function isSubset(some: Tasks, all: Tasks): boolean {
  return ROLES.every((role) => [...some[role].keys()].every((task) => all[role].has(task)));
}

export function haveSameTasks(a: Tasks, b: Tasks): boolean {
  return a === b || (ROLES.every((role) => a[role].size === b[role].size) && isSubset(a, b));
}

export function haveCommonTask(a: Tasks, b: Tasks): boolean {
  return ROLES.some((role) => [...a[role].keys()].some((task) => b[role].has(task)));
}
