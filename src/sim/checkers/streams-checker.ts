import { GROUP_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import type { CheckedCluster } from "./cluster-checker.ts";
import { Violation } from "./violation.ts";

/** The tasks that a member runs. */
export interface RunningTasks {
  readonly active: ReadonlySet<string>;
  readonly standby: ReadonlySet<string>;
}

/** A member's time in a streams group, from a join until it is fenced, leaves or dies. */
export interface Membership {
  readonly memberId: string;
  readonly processId: string;
  tasks: RunningTasks;
  /** Virtual time at which the latest heartbeat that succeeded was sent, in µs. It was a member until then. */
  confirmedUs: number;
  /** The tasks in requests without a response. Such a request may arrive late, and then confirms the revocation of all others. */
  readonly unanswered: readonly RunningTasks[];
}

/** Checks the tasks that the members of a streams group run (invariants 39 and 40). */
export class StreamsChecker {
  /** The memberships that have not ended, as far as their members know. */
  readonly memberships = new Set<Membership>();
  private readonly world: CheckedCluster;
  private readonly groupId: string;
  /** Tasks that two members ran. That is a violation only if both turn out to have been members then. */
  private readonly overlaps: { readonly atUs: number; readonly both: readonly Membership[]; readonly what: string }[] =
    [];

  constructor(world: CheckedCluster, groupId: string) {
    this.world = world;
    this.groupId = groupId;
  }

  /** Called when a member starts a task. */
  onStarted(second: Membership, task: string, role: keyof RunningTasks): void {
    for (const first of this.memberships) {
      const firstRole = first.tasks.active.has(task) ? "active" : "standby";
      if (first === second || !first.tasks[firstRole].has(task)) continue;
      const conflicts = first.processId === second.processId || (role === "active" && firstRole === "active");
      if (!conflicts || first.unanswered.some((reported) => !reported[firstRole].has(task))) continue;
      const what = `${second.memberId} started task ${task} as ${role} while ${first.memberId} ran it as ${firstRole}`;
      this.overlaps.push({ atUs: this.world.simulation.nowUs, both: [first, second], what });
    }
  }

  /** Called when a member knows that it has not been fenced. */
  onConfirmed(membership: Membership, sentUs: number): void {
    membership.confirmedUs = sentUs;
    if (this.isLogTainted) return;
    const overlap = this.overlaps.find(({ both, atUs }) => both.every(({ confirmedUs }) => confirmedUs > atUs));
    if (overlap !== undefined) throw new Violation(39, `group ${this.groupId}: ${overlap.what}`);
  }

  /** Checks that each task has one active replica, and a standby if it has state and there are two processes. */
  finish(tasks: readonly string[], statefulTasks: readonly string[]): void {
    if (this.isLogTainted) return;
    const members = [...this.memberships];
    const standbys = Math.min(1, new Set(members.map(({ processId }) => processId)).size - 1);
    for (const task of tasks) {
      for (const role of ["active", "standby"] as const) {
        const count = members.filter((member) => member.tasks[role].has(task)).length;
        const expected = role === "active" ? 1 : statefulTasks.includes(task) ? standbys : 0;
        if (count === expected) continue;
        throw new Violation(40, `group ${this.groupId}: after healing, ${count} members run task ${task} as ${role}`);
      }
    }
  }

  /** Whether the faults have exceeded what the group's log is promised to survive. */
  private get isLogTainted(): boolean {
    const { checker } = this.world;
    const { topic } = GROUP_COORDINATOR;
    const count = checker.committed?.topics.byName.get(topic)?.partitions.length ?? 1;
    return checker.checkerNamed(topic, GROUP_COORDINATOR.partitionOf(this.groupId, count))?.tainted ?? false;
  }
}
