import { type TaskId, type TaskOffset, type Tasks, taskId } from "./tasks.ts";

export interface AssignorMember {
  readonly memberId: string;
  readonly processId: string;
  /** The member's part of the previous target assignment. */
  readonly previous: Tasks;
  /** The state that the member has on its disk, also for tasks that it is not assigned. */
  readonly taskOffsets?: readonly TaskOffset[];
}

export interface AssignorSubtopology {
  readonly subtopologyId: string;
  readonly taskCount: number;
  /** Whether the tasks have state, without which they need no standbys. */
  readonly isStateful: boolean;
}

interface Thread {
  readonly process: Process;
  readonly active: Set<TaskId>;
  readonly standby: Set<TaskId>;
}

interface Process {
  readonly threads: Thread[];
  /** Tasks of all threads, in any role. */
  readonly tasks: Set<TaskId>;
}

/**
 * Assigns tasks so that little state has to be restored (Kafka: StickyTaskAssignor). Members get the
 * same number of active tasks, give or take one. A process never has two replicas of a task, so
 * there are fewer standbys than requested if there are too few processes.
 */
export function assignTasks(
  members: readonly AssignorMember[],
  subtopologies: readonly AssignorSubtopology[],
  standbyReplicas: number,
): Map<string, Tasks> {
  const byProcessId = new Map<string, Process>();
  const threads = new Map<string, Thread>();
  /** The threads that have each task's state, by its previous role. */
  const previous = { active: new Map<TaskId, Thread[]>(), standby: new Map<TaskId, Thread[]>() };
  for (const member of members) {
    const process = byProcessId.get(member.processId) ?? { threads: [], tasks: new Set<TaskId>() };
    const thread: Thread = { process, active: new Set(), standby: new Set() };
    byProcessId.set(member.processId, process);
    threads.set(member.memberId, thread);
    process.threads.push(thread);
    for (const role of ["active", "standby"] as const)
      for (const task of member.previous[role].keys())
        previous[role].set(task, [...(previous[role].get(task) ?? []), thread]);
  }
  // State on a disk counts as a standby, after the real ones. The most advanced state comes first.
  const onDisk = members.flatMap(({ memberId, taskOffsets = [] }) =>
    taskOffsets.map((each) => ({ ...each, memberId })),
  );
  for (const { subtopologyId, partition, memberId } of onDisk.sort((a, b) => b.offset - a.offset)) {
    const task = taskId(subtopologyId, partition);
    const owners = previous.standby.get(task) ?? [];
    owners.push(threads.get(memberId) as Thread);
    previous.standby.set(task, owners);
  }
  const processes = [...byProcessId.values()];
  const tasks = subtopologies.flatMap(({ subtopologyId, taskCount, isStateful }) =>
    Array.from({ length: taskCount }, (_, index) => ({ task: taskId(subtopologyId, index), index, isStateful })),
  );
  // In this order, a member that has too many tasks keeps some of each subtopology.
  const byPartition = tasks.toSorted((a, b) => a.index - b.index);

  const activeQuota = new Quota(tasks.length, threads.size);
  const placed = new Set<TaskId>();
  const activate = (task: TaskId, thread: Thread | undefined) => {
    if (thread === undefined) return;
    activeQuota.give(thread, "active", task);
    placed.add(task);
  };
  const hasRoom = (thread: Thread) => activeQuota.hasRoom(thread);
  for (const owners of [previous.active, previous.standby])
    for (const { task } of byPartition) if (!placed.has(task)) activate(task, owners.get(task)?.find(hasRoom));
  for (const { task } of tasks) if (!placed.has(task)) activate(task, leastLoaded(processes, task, hasRoom));

  const replicas = Math.min(standbyReplicas, processes.length - 1);
  const stateful = replicas > 0 ? byPartition.filter(({ isStateful }) => isStateful) : [];
  const quota = new Quota(tasks.length + stateful.length * replicas, threads.size);
  const lacking: TaskId[] = [];
  for (const { task } of stateful) {
    const candidates = [...(previous.active.get(task) ?? []), ...(previous.standby.get(task) ?? [])];
    for (let i = 0; i < replicas; i++) {
      const thread = candidates.find((each) => quota.hasRoom(each) && !each.process.tasks.has(task));
      if (thread === undefined) lacking.push(task);
      else quota.give(thread, "standby", task);
    }
  }
  for (const task of lacking) quota.give(leastLoaded(processes, task, () => true) as Thread, "standby", task);
  return new Map(Array.from(threads, ([memberId, { active, standby }]) => [memberId, { active, standby }]));
}

/** Divides tasks evenly. The first threads that ask get the remainder. */
class Quota {
  private readonly share: number;
  private remainder: number;

  constructor(taskCount: number, threadCount: number) {
    this.share = Math.floor(taskCount / threadCount);
    this.remainder = taskCount % threadCount;
  }

  hasRoom(thread: Thread): boolean {
    return loadOf(thread) < this.share + (this.remainder > 0 ? 1 : 0);
  }

  give(thread: Thread, role: keyof Tasks, task: TaskId): void {
    if (loadOf(thread) === this.share) this.remainder--;
    thread[role].add(task);
    thread.process.tasks.add(task);
  }
}

function loadOf({ active, standby }: Thread): number {
  return active.size + standby.size;
}

/** Returns the least loaded eligible thread of the least loaded process that does not have the task. */
function leastLoaded(
  processes: readonly Process[],
  task: TaskId,
  isEligible: (thread: Thread) => boolean,
): Thread | undefined {
  let best: Process | undefined;
  let lowest = Number.POSITIVE_INFINITY;
  for (const process of processes) {
    const load = process.tasks.size / process.threads.length;
    if (load >= lowest || process.tasks.has(task) || !process.threads.some(isEligible)) continue;
    best = process;
    lowest = load;
  }
  // If any thread is eligible, the least loaded one is.
  return best?.threads.reduce((a, b) => (loadOf(b) < loadOf(a) ? b : a));
}
