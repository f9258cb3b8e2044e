// Reads evictions, restarts and schedules from a group's joins and leaves. All times are in ms.

import type { GroupHistory, Join, Look, MemberChange } from "./group-history.ts";

/** Time that a member may need from its first request until it counts. */
export const JOINING_MS = 1_000;
/** The history has room for a deployment of this many members. */
const MAX_DEPLOYED = 9;
/** Time by which an automatic commit and a look may follow the last poll. */
export const COMMIT_DELAY_MS = 8_000;
const DEFAULT_POLL_INTERVAL_MS = 300_000;
/** Runs that follow each other more quickly are restarts. */
const MIN_PERIOD_MS = 15_000;

/** Returns whether the group's consumers choose their partitions themselves, and so never join. */
export function assignsItself({ changes, isInherited }: GroupHistory): boolean {
  return changes.length === 0 && !isInherited;
}

/** Returns whether the history has seen a consumer join or commit. */
export function hasRun({ changes, partitions }: GroupHistory): boolean {
  return changes.some(isJoin) || partitions.some(({ movedMs }) => Number.isFinite(movedMs));
}

/** Returns the time within which evictions count as repeated although the group commits in between. */
export function evictionWindowMs(pollIntervalMs: number): number {
  return 6 * Math.max(MIN_PERIOD_MS, pollIntervalMs);
}

interface Eviction extends Pick<MemberChange, "atMs" | "stalledMs"> {
  /** 0 if the member has missed its heartbeats, and −1 if its join precedes the history. */
  readonly pollIntervalMs: number;
}

/** Returns the eviction if a change has removed a consumer that was still running. */
function evictionAt(changes: readonly MemberChange[], at: number): Eviction | null {
  const leave = changes[at];
  if (leave.kind !== "leave" || leave.reason === "closed") return null;
  const { atMs, connection, reason, stalledMs } = leave;
  const [earlier, later] = [changes.slice(0, at).filter(isJoin), changes.slice(at + 1).filter(isJoin)];
  if (reason === "timeout") {
    const isBack = earlier.some((each) => each.connection === later[0]?.connection);
    return isBack ? { atMs, stalledMs, pollIntervalMs: 0 } : null;
  }
  const join = earlier.findLast((each) => each.connection === connection);
  const pollIntervalMs = (join ?? earlier.at(-1))?.pollIntervalMs ?? -1;
  if (reason === "poll-timeout") return { atMs, stalledMs, pollIntervalMs };
  // Other clients give no reason, but they leave just when their poll interval has passed without progress.
  const idleMs = Math.min(stalledMs, atMs - (join?.atMs ?? Number.NEGATIVE_INFINITY));
  const isBack = later.some((each) => each.connection === connection);
  const limitMs = pollIntervalMs < 0 ? DEFAULT_POLL_INTERVAL_MS : pollIntervalMs;
  const isTimely = limitMs > 0 && idleMs >= Math.max(limitMs / 2, limitMs - COMMIT_DELAY_MS);
  return isTimely && (isBack || idleMs <= limitMs + 2 * COMMIT_DELAY_MS) ? { atMs, stalledMs, pollIntervalMs } : null;
}

export function isJoin(change: MemberChange): change is MemberChange & Join {
  return change.kind === "join";
}

export function evictionsSince({ changes }: GroupHistory, sinceMs: number): Eviction[] {
  return changes.flatMap(({ atMs }, at) => (atMs < sinceMs ? [] : (evictionAt(changes, at) ?? [])));
}

/** Returns the last change if a member has left on purpose with it. */
export function orderlyEnd({ changes }: GroupHistory): MemberChange | null {
  const last = changes.at(-1);
  if (last?.kind !== "leave" || last.reason === "timeout") return null;
  return evictionAt(changes, changes.length - 1) === null ? last : null;
}

function beginsRun(change: MemberChange, at: number, changes: readonly MemberChange[]): boolean {
  return change.kind === "join" && (at === 0 || changes[at - 1].kind === "leave");
}

/** Returns whether the whole group has restarted twice while records were overdue, and had time to commit in between. */
export function hasRestartedInVain({ changes }: GroupHistory, sinceMs: number, patienceMs: number): boolean {
  const [first, ...later] = changes
    .filter(beginsRun)
    .filter(({ atMs, members, stalledMs }) => atMs > sinceMs && members === 0 && stalledMs >= patienceMs);
  return later.some(({ atMs }) => atMs - first.atMs >= patienceMs);
}

/** Returns the time between the runs of a job, if its last four have begun at regular intervals. */
export function periodOf({ changes }: GroupHistory): number | null {
  const starts = changes.filter(beginsRun).slice(-4);
  const gaps = starts.slice(1).map(({ atMs }, at) => atMs - starts[at].atMs);
  const isRegular = gaps.length === 3 && Math.min(...gaps) >= Math.max(MIN_PERIOD_MS, 0.8 * Math.max(...gaps));
  return isRegular ? Math.max(...gaps) : null;
}

/** Returns the joins since `sinceMs`, and how many more members they have replaced than a deployment would. */
export function surplusRestarts(
  history: GroupHistory,
  look: Pick<Look, "atMs" | "members">,
  sinceMs: number,
): { joins: MemberChange[]; surplus: number } {
  const changes = history.changes.filter(({ atMs }) => atMs > sinceMs);
  const joins = changes.filter((each) => isJoin(each) && look.atMs - each.atMs >= JOINING_MS);
  // Nobody enters or leaves a group that rejects the joins.
  if (joins.length === 0 || (look.members === 0 && changes.every(isJoin))) return { joins, surplus: 0 };
  const { members } = joins[0];
  const replaced = joins.length - (look.members - members);
  return { joins, surplus: replaced - Math.min(MAX_DEPLOYED, Math.max(1, members)) };
}

/** Returns whether a member has left although records had waited for `patienceMs`. */
export function gaveUp(change: MemberChange, patienceMs: number): boolean {
  return change.kind === "leave" && change.reason !== "timeout" && change.stalledMs >= patienceMs;
}
