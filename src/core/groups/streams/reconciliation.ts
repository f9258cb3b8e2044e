import { type CurrentAssignment, MemberState } from "./member.ts";
import { type HeldTasks, haveCommonTask, haveSameTasks, NO_TASKS, ROLES, type TaskId, type Tasks } from "./tasks.ts";

export interface ReconciliationTarget {
  readonly assignmentEpoch: number;
  readonly target: Tasks;
  isFree(task: TaskId, role: keyof Tasks): boolean;
}

/**
 * Moves a member one step towards its target: it first revokes the tasks outside the target, and
 * then gets those that others have released. `owned` is null if the request lists no tasks, which
 * confirms no revocation. Returns `member` itself if nothing changes.
 */
export function reconcile(
  member: CurrentAssignment,
  next: ReconciliationTarget,
  owned: Tasks | null,
): CurrentAssignment {
  const { assignmentEpoch, target } = next;
  const stillOwnsAny = (tasks: Tasks) => owned === null || haveCommonTask(owned, tasks);
  const wasRevoking = member.state === MemberState.unrevoked;
  if (wasRevoking && stillOwnsAny(member.revoking)) return member;
  if (member.state === MemberState.stable && member.epoch === assignmentEpoch) return member;

  const previousEpoch = member.epoch;
  const kept = filter(member.assigned, (task, role) => target[role].has(task));
  const revoking = filter(member.assigned, (task, role) => !target[role].has(task));
  if (!haveSameTasks(revoking, NO_TASKS) && stillOwnsAny(revoking)) {
    // A second revocation has its own epoch, so that a repeated request cannot confirm it.
    const epoch = wasRevoking ? member.epoch + 1 : member.epoch;
    return { epoch, previousEpoch, state: MemberState.unrevoked, assigned: kept, revoking };
  }

  let state: number = MemberState.stable;
  for (const role of ROLES) {
    for (const task of target[role].keys()) {
      if (kept[role].has(task)) continue;
      if (!next.isFree(task, role)) state = MemberState.unreleased;
      else if (role === "active") kept.active.set(task, assignmentEpoch);
      else kept.standby.add(task);
    }
  }
  const hasSameEpochs = member.epoch === assignmentEpoch && member.previousEpoch === previousEpoch;
  if (hasSameEpochs && member.state === state && haveSameTasks(kept, member.assigned)) return member;
  return { epoch: assignmentEpoch, previousEpoch, state, assigned: kept, revoking: NO_TASKS };
}

function filter({ active, standby }: HeldTasks, isKept: (task: TaskId, role: keyof Tasks) => boolean) {
  return {
    active: new Map([...active].filter(([task]) => isKept(task, "active"))),
    standby: new Set([...standby.keys()].filter((task) => isKept(task, "standby"))),
  };
}
