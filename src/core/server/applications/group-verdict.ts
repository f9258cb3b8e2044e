// The rules that tell a group in trouble from one that keeps its usual rhythm. All times are in ms.

import {
  expiringOffsetsOf,
  type GroupHistory,
  hasWaitingRecords,
  MARKER_LAG,
  type PartitionHistory,
  type Pause,
  stalledMsOf,
} from "./group-history.ts";
import {
  assignsItself,
  evictionsSince,
  evictionWindowMs,
  gaveUp,
  hasRestartedInVain,
  isJoin,
  JOINING_MS,
  orderlyEnd,
  periodOf,
  surplusRestarts,
} from "./member-changes.ts";

/** Shortest time for which records may wait for a commit. */
export const MIN_PATIENCE_MS = 15_000;
/** Kafka Streams and Connect commit only every 30 or 60 s. */
const LEISURELY_PATIENCE_MS = 90_000;
/** A rebalance may wait for the session of a killed member, which takes 45 s by default. */
const REBALANCE_PATIENCE_MS = 60_000;
/** Time for which a service may be away after it has left in an orderly way. */
const DEPLOYMENT_MS = 150_000;
/** Applies while a group's rhythm is being learned again, after it was lost with its coordinator. */
export const RELEARNING_PATIENCE_MS = 300_000;
const RELEARNING_MS = 3_600_000;
/** A pause may take this many times as long as those that have ended well. */
const TOLERANCE = 2;
/** A pause that has happened only once may have been an outage, so it counts as this long at most. */
const MAX_SINGLE_PAUSE_MS = 600_000;
/** While a group has members, a restart counts as this long at most. */
const MAX_RESTART_MS = 45_000;
/** A group falls behind if its lag has grown for this long, and its records wait for a minute. */
const MIN_GROWTH_MS = 150_000;
const MIN_BEHIND_MS = 60_000;

export const GROUP_CAUSES = [
  "records-lost",
  "retention-near",
  "crash-loop",
  "evicted",
  "no-members",
  "stuck",
  "falling-behind",
] as const;
export type GroupCause = (typeof GROUP_CAUSES)[number];

export interface OverduePartition {
  readonly topic: string;
  readonly partition: number;
  /** Committed offset; for "records-lost", the first offset that is lost. */
  readonly committed: number;
  readonly waitedMs: number;
  readonly patienceMs: number;
}

export interface GroupVerdict {
  readonly cause: GroupCause;
  readonly lastedMs: number;
  /** Number of evictions, or of restarts in a crash loop. A stuck group has 1 if its consumer has been evicted. */
  readonly times: number;
  /** The poll interval that evicted members have exceeded; −1 if it is unknown, and 0 if they have missed their heartbeats. */
  readonly pollIntervalMs: number;
  /** False if the waiting offsets may contain no records, which only a reader can tell. */
  readonly isCertain: boolean;
  /** Whether no history supports the verdict, so that it holds only if a waiting record is older than the patience. */
  readonly isPresumed?: boolean;
  /** The affected partitions, the worst first. `offsets` is the number of those that wait, expire or are lost. */
  readonly partitions: readonly (OverduePartition & { readonly offsets: number })[];
}

/** What the rules derive from a history. */
interface Case {
  readonly history: GroupHistory;
  readonly look: NonNullable<GroupHistory["latest"]>;
  readonly nowMs: number;
  readonly partitions: readonly PartitionHistory[];
  /** Time for which records may wait for this group. */
  readonly patienceMs: number;
}

/**
 * Judges a group at its last look. Returns nothing if it keeps its usual rhythm. Otherwise returns what retention does
 * to it, why it does not keep up, or both in this order. A loss or a group's end is reported for `eventMs`.
 */
export function judgeGroup(history: GroupHistory, eventMs: number): GroupVerdict[] {
  const look = history.latest;
  if (look === null) return [];
  const nowMs = look.atMs;
  // Without a subscription, only a commit shows which of its offsets a group still uses.
  const partitions = history.partitions.filter((each) => !assignsItself(history) || Number.isFinite(each.movedMs));
  const group = { history, look, nowMs, partitions, patienceMs: patienceOf(history, look) };
  const isExpected = isExpectedBack(group);
  const isRecent = nowMs - look.activeMs <= eventMs;
  return [
    lostRecords(group, isExpected, eventMs) ?? (isExpected ? nearRetention(group) : null),
    isRecent ? (evicted(group) ?? crashing(group) ?? (isExpected ? notKeepingUp(group) : null)) : null,
  ].filter((verdict) => verdict !== null);
}

export function isAboutRetention({ cause }: GroupVerdict): boolean {
  return cause === "records-lost" || cause === "retention-near";
}

function usualMs({ pauses }: GroupHistory, kind: Pause["kind"]): number {
  const [longest = 0, second = 0] = pauses.filter((each) => each.kind === kind).map(({ lengthMs }) => lengthMs);
  return Math.max(Math.min(longest, MAX_SINGLE_PAUSE_MS), second);
}

/** Returns the time for which records may wait whatever the history shows, because it may be too short to show a rhythm. */
function assumedPatienceOf(history: GroupHistory, { atMs, isLeisurely }: Case["look"]): number {
  if (history.isInherited && atMs - history.beganMs < RELEARNING_MS) return RELEARNING_PATIENCE_MS;
  return isLeisurely || assignsItself(history) ? LEISURELY_PATIENCE_MS : MIN_PATIENCE_MS;
}

/** Returns the time for which records may wait by the commits that the history has seen. */
function learnedPatienceOf(history: GroupHistory): number {
  return Math.max(MIN_PATIENCE_MS, TOLERANCE * usualMs(history, "stall"));
}

function patienceOf(history: GroupHistory, look: Case["look"]): number {
  const restartMs = Math.min(usualMs(history, "restart"), look.members > 0 ? MAX_RESTART_MS : Number.POSITIVE_INFINITY);
  // Until its second commit, a new group's rhythm shows only in the time that it took for the first.
  const { atMs = 0, afterMs = 0 } = history.firstCommit ?? {};
  const firstMs = look.atMs - atMs < (TOLERANCE + 1) * afterMs ? Math.min(afterMs, MAX_SINGLE_PAUSE_MS) : 0;
  return Math.max(
    assumedPatienceOf(history, look),
    learnedPatienceOf(history),
    TOLERANCE * Math.max(restartMs, firstMs),
  );
}

/** Kafka Connect closes the consumer of a failed task as if it had finished. */
function isService({ history, look }: Case): boolean {
  return history.isService || look.isLeisurely;
}

/** Returns false for a batch job that has finished, or a person who has looked at a topic. */
function isExpectedBack(group: Case): boolean {
  const { history, look, nowMs, patienceMs } = group;
  if (look.members > 0 || isService(group)) return true;
  if (assignsItself(history)) return nowMs - look.activeMs < patienceMs / TOLERANCE;
  const last = orderlyEnd(history);
  if (last === null || gaveUp(last, Math.max(MIN_BEHIND_MS, patienceMs))) return true;
  return periodOf(history) !== null;
}

function lostRecords(
  { history, look, nowMs, partitions }: Case,
  isExpected: boolean,
  eventMs: number,
): GroupVerdict | null {
  const [assumedMs, learnedMs] = [assumedPatienceOf(history, look), learnedPatienceOf(history)];
  const lost = partitions.flatMap(({ loss, topic, partition, movedMs }) => {
    if (loss === null || nowMs - loss.lastMs > eventMs) return [];
    const patienceMs = Math.max(learnedMs, loss.lastMs - history.beganMs < assumedMs ? assumedMs : 0);
    // Younger records may have been processed, and only not committed yet.
    if (loss.waitedMs < patienceMs) return [];
    // What has expired since a job finished matters only if it runs again.
    if (!isExpected && look.activeMs < loss.firstMs) return [];
    // Until its members have joined, a group seems to read every topic in which it has offsets.
    if (movedMs < loss.firstMs && (nowMs - history.beganMs < patienceMs || !isExpected)) return [];
    const waitedMs = nowMs - loss.firstMs;
    return { topic, partition, committed: loss.from, waitedMs, patienceMs, offsets: loss.count };
  });
  return verdict("records-lost", lost.sort(byOffsets));
}

function nearRetention({ history, nowMs, partitions, patienceMs }: Case): GroupVerdict | null {
  const before = history.sampleTimes.findLastIndex((atMs) => nowMs - atMs >= MIN_PATIENCE_MS);
  const near = partitions.flatMap((each) => {
    const { topic, partition, committed, end, samples } = each;
    const [offsets, waitedMs] = [expiringOffsetsOf(each), history.waitedMsOf(each, nowMs)];
    if (offsets <= MARKER_LAG || waitedMs < patienceMs || before < 0) return [];
    // A group that replays a topic begins with its oldest records, but gains on them.
    const isGaining = end - committed < samples[2 * before + 1] - samples[2 * before];
    return isGaining && stalledMsOf(each, nowMs) < patienceMs
      ? []
      : { topic, partition, committed, waitedMs, patienceMs, offsets };
  });
  return verdict("retention-near", near.sort(byOffsets), { lastedMs: nowMs - history.unexpiredMs });
}

/** Returns whether something that has happened at these times is still being repeated. */
function goesOn(events: readonly { readonly atMs: number }[], nowMs: number): boolean {
  const longestGapMs = Math.max(...events.slice(1).map(({ atMs }, at) => atMs - events[at].atMs));
  return nowMs - events[events.length - 1].atMs <= Math.max(MIN_BEHIND_MS, 3 * longestGapMs);
}

/** Two evictions without progress are enough. A group that commits in between needs three in quick succession. */
function evicted(group: Case): GroupVerdict | null {
  const { history, nowMs } = group;
  const stalled = stalledFor(group, MIN_PATIENCE_MS);
  let evictions = stalled.length === 0 ? [] : evictionsSince(history, nowMs - stalled[0].waitedMs);
  if (evictions.length < 2) {
    const pollIntervalMs = history.changes.findLast(isJoin)?.pollIntervalMs ?? 0;
    evictions = evictionsSince(history, nowMs - evictionWindowMs(pollIntervalMs));
    if (evictions.length < 3) return null;
  }
  if (!goesOn(evictions, nowMs)) return null;
  const { count = 0, firstMs = nowMs } = history.evictions ?? {};
  const [lastedMs, times] = [nowMs - Math.min(firstMs, evictions[0].atMs), Math.max(count, evictions.length)];
  const { pollIntervalMs } = evictions[evictions.length - 1];
  return { cause: "evicted", lastedMs, times, pollIntervalMs, isCertain: true, partitions: stalled };
}

function crashing(group: Case): GroupVerdict | null {
  const { history, look, nowMs, patienceMs } = group;
  const stalled = stalledFor(group, learnedPatienceOf(history));
  if (stalled.length === 0) return null;
  const sinceMs = nowMs - stalled[0].waitedMs;
  const { joins, surplus } = surplusRestarts(history, look, sinceMs);
  const isLoop =
    (joins.length >= 3 && surplus > 0) || (joins.length >= 2 && hasRestartedInVain(history, sinceMs, patienceMs));
  if (!isLoop || !goesOn(joins, nowMs)) return null;
  const times = Math.max(history.restarts?.count ?? 0, joins.length);
  return verdict("crash-loop", stalled, { times, isCertain: isGrowing(group) });
}

function notKeepingUp(group: Case): GroupVerdict | null {
  const { history, look, nowMs, patienceMs } = group;
  const isCertain = isGrowing(group);
  const stalled = stalledFor(group, patienceMs);
  if (stalled.length === 0) return fallingBehind(group) ?? outrun(group);
  const sinceMs = nowMs - stalled[0].waitedMs;
  const eviction = evictionsSince(history, sinceMs).at(-1);
  if (eviction !== undefined)
    return verdict("stuck", stalled, { times: 1, pollIntervalMs: eviction.pollIntervalMs, isCertain });
  const last = history.changes.at(-1);
  const sinceChangeMs = nowMs - (last?.atMs ?? history.beganMs);
  const isJoining = last?.kind === "join" && sinceChangeMs < JOINING_MS;
  if (look.members === 0 && !isJoining && (!assignsItself(history) || nowMs - look.activeMs >= patienceMs)) {
    if (nowMs - look.activeMs < usualAbsenceMs(group)) return null;
    // A consumer that has given up at a record, or has restarted at it before, is probably about to restart.
    const hasTried = history.changes.some((each) => each.atMs > sinceMs && (isJoin(each) || gaveUp(each, patienceMs)));
    return verdict(hasTried && sinceChangeMs < MAX_RESTART_MS ? "stuck" : "no-members", stalled, { isCertain });
  }
  // New members and a rebalance need their time, unless earlier members have had theirs.
  const restarts = surplusRestarts(history, look, sinceMs);
  const hasFailed =
    history.changes.some((each) => each.atMs > sinceMs && gaveUp(each, patienceMs)) ||
    (restarts.joins.length > 1 && restarts.surplus + Number(isJoining) > 0);
  const isStarting = sinceChangeMs < patienceMs || (look.isRebalancing && stalled[0].waitedMs < REBALANCE_PATIENCE_MS);
  if (isStarting && !hasFailed) return null;
  // A consumer works through a backlog one partition at a time, so the others wait for their turn.
  const isBusy = ({ movedMs, servedMs }: PartitionHistory): boolean =>
    nowMs - movedMs < patienceMs && servedMs >= stalled[0].waitedMs / TOLERANCE;
  return group.partitions.some(isBusy) ? fallingBehind(group) : verdict("stuck", stalled, { isCertain });
}

/** Returns for how long a group may be without consumers. */
function usualAbsenceMs(group: Case): number {
  const { history, patienceMs } = group;
  const last = orderlyEnd(history);
  if (!assignsItself(history) && (last === null || gaveUp(last, Math.max(MIN_BEHIND_MS, patienceMs)))) return 0;
  return Math.max(TOLERANCE * (periodOf(history) ?? 0), isService(group) ? DEPLOYMENT_MS : 0);
}

/** The lag has grown from each sample to the next, for longer than it usually does, and records wait ever longer. */
function fallingBehind({ history, look, nowMs, partitions, patienceMs }: Case): GroupVerdict | null {
  const { sampleTimes, keptUpMs } = history;
  if (sampleTimes.length < 5 || nowMs - look.activeMs >= patienceMs) return null;
  const known = partitions.filter(({ end }) => end >= 0);
  const lags = sampleTimes.map((_, at) =>
    known.reduce((sum, { samples }) => sum + samples[2 * at + 1] - samples[2 * at], 0),
  );
  const first = lags.findLastIndex((lag, at) => at === 0 || lag <= lags[at - 1]);
  const lag = known.reduce((sum, { committed, end }) => sum + end - committed, 0);
  const lastedMs = nowMs - sampleTimes[first];
  if (lags.length - first < 4 || lastedMs < MIN_GROWTH_MS || lag <= lags[lags.length - 2]) return null;
  if (nowMs - keptUpMs < Math.max(assumedPatienceOf(history, look), TOLERANCE * usualMs(history, "backlog")))
    return null;
  const behind = known.filter(hasWaitingRecords).flatMap((each) => {
    const { topic, partition, committed, end, samples } = each;
    const waitedAt = (at: number): number => history.ageOf(each, samples[2 * at], nowMs) - (nowMs - sampleTimes[at]);
    const [earlierMs, waitedMs] = [(first + lags.length - 1) >> 1, lags.length - 1].map(waitedAt);
    // With more traffic, the lag of a delayed retry grows too, but its records wait no longer.
    if (waitedMs < Math.max(MIN_BEHIND_MS, Math.min(1.2 * earlierMs, earlierMs + MIN_BEHIND_MS / 2))) return [];
    return { topic, partition, committed, waitedMs, patienceMs, offsets: end - committed };
  });
  return verdict("falling-behind", behind.sort(byOffsets), { lastedMs });
}

/**
 * A slow consumer that commits once for each batch takes ever longer for the next, and so yields too few samples. Its
 * last commit has ended a far longer pause than any other, but left records that had waited for most of that pause.
 */
function outrun({ history, look, nowMs, partitions, patienceMs }: Case): GroupVerdict | null {
  const [longest, second] = history.pauses.filter(({ kind }) => kind === "stall");
  const minMs = Math.max(MIN_GROWTH_MS, assumedPatienceOf(history, look), TOLERANCE * (second?.lengthMs ?? 0));
  if (longest === undefined || longest.lengthMs < minMs || look.members === 0) return null;
  const behind = partitions.flatMap((each) => {
    const { topic, partition, committed, end, movedMs, grownMs } = each;
    const [stalledMs, waitedMs] = [stalledMsOf(each, nowMs), history.waitedMsOf(each, nowMs)];
    if (movedMs !== longest.endedMs || grownMs <= movedMs || stalledMs < MIN_PATIENCE_MS) return [];
    if (waitedMs - stalledMs < longest.lengthMs / TOLERANCE) return [];
    return { topic, partition, committed, waitedMs, patienceMs, offsets: end - committed };
  });
  return verdict("falling-behind", behind.sort(byOffsets));
}

type Affected = GroupVerdict["partitions"][number];

/** Returns the partitions that have not moved for `patienceMs`, beginning with the one that stopped first. */
function stalledFor({ partitions, nowMs }: Case, patienceMs: number): Affected[] {
  return partitions
    .filter((each) => stalledMsOf(each, nowMs) >= patienceMs)
    .map((each) => {
      const { topic, partition, committed, end } = each;
      return { topic, partition, committed, waitedMs: stalledMsOf(each, nowMs), patienceMs, offsets: end - committed };
    })
    .sort((a, b) => b.waitedMs - a.waitedMs || byOffsets(a, b));
}

/** Returns whether records still arrive in a partition that is overdue. */
function isGrowing({ partitions, nowMs, patienceMs }: Case): boolean {
  return partitions.some(
    (each) => each.grownMs > Math.max(nowMs - stalledMsOf(each, nowMs) + patienceMs, nowMs - MIN_BEHIND_MS),
  );
}

function byOffsets(a: Affected, b: Affected): number {
  return b.offsets - a.offsets;
}

function verdict(cause: GroupCause, partitions: Affected[], more: Partial<GroupVerdict> = {}): GroupVerdict | null {
  if (partitions.length === 0) return null;
  const lastedMs = partitions.reduce((most, { waitedMs }) => Math.max(most, waitedMs), 0);
  return { cause, lastedMs, times: 0, pollIntervalMs: 0, isCertain: true, partitions, ...more };
}
