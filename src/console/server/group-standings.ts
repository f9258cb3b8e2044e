import type { Admin } from "../../admin/admin.ts";
import { reportApplications } from "../../admin/applications/applications.ts";
import type { Suspect } from "../../admin/applications/group-incidents.ts";
import {
  fetchGroupStates,
  type GroupProgress,
  type GroupState,
  measureProgress,
  type RequestedGroup,
  sumLags,
} from "../../admin/groups/group-lags.ts";
import { fetchNextUnread, type NextUnread, timeBehind } from "../../admin/groups/next-unread.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { MIN_PATIENCE_MS, type OverduePartition } from "../../core/server/applications/group-verdict.ts";
import { Failure } from "../../runtime/failure.ts";
import { LagHistory } from "../lag-history.ts";
import { MAX_GROUPS_PER_ROUND } from "../lag-rounds.ts";
import type { ClusterLag, GroupStanding } from "../shapes.ts";
import { classifyLag, describeState } from "../why-lag.ts";
import { groupsToMeasure, listKnownGroups } from "./groups.ts";
import type { Target } from "./target.ts";

/** Time after which the next records of a group that has not moved are read again, in ms. */
const KEPT_MS = 60_000;

interface KeptRecords {
  readonly at: number;
  readonly position: string;
  readonly next: NextUnread;
}

/** Finds out how far behind groups are, in records and in time, and which of them are stuck. */
export class GroupStandings {
  private readonly target: Target;
  private readonly history: LagHistory;
  private readonly kept = new Map<string, KeptRecords>();

  constructor(target: Target, history = new LagHistory()) {
    this.target = target;
    this.history = history;
  }

  async ofAll(admin: Admin): Promise<ClusterLag> {
    const { groups: listed, unlisted } = await listKnownGroups(admin);
    const suspects: Suspect[] = [];
    const groups = await this.of(admin, groupsToMeasure(listed), suspects);
    const applications = await reportApplications(admin, suspects);
    return {
      groups: groups.sort((a, b) => b.lag - a.lag),
      omitted: listed.length - groups.length,
      unlisted,
      applications,
    };
  }

  /** Adds the stuck groups to `found`. */
  async of(admin: Admin, wanted: readonly RequestedGroup[], found: Suspect[] = []): Promise<GroupStanding[]> {
    await admin.metadata([]);
    const states = await fetchGroupStates(admin, wanted);
    const groups = await measureProgress(admin, states, {});
    const at = admin.runtime.wallMs();
    for (const { group, partitions, problem } of groups) if (problem === null) this.history.add(group, at, partitions);
    const suspects = groups.filter((each) => this.whereStuck(each, states.get(each.group)) !== null);
    const largest = groups.toSorted((a, b) => Math.sign(b.members) - Math.sign(a.members) || lagOf(b) - lagOf(a));
    await this.readNext(admin, [...new Set([...suspects, ...largest])], at);
    return groups.map((each) => {
      const next = this.nextOf(each);
      // A lag may consist of transaction markers, which only the log shows.
      const stuck = next === undefined ? null : this.whereStuck(each, states.get(each.group), next);
      if (stuck !== null)
        found.push({ groupId: each.group, partitions: [{ ...stuck.place, mayRead: next?.problem === null }] });
      return { ...sumLags(each), behindMs: timeBehind(each.partitions, next, at), stuck: stuck?.text ?? null };
    });
  }

  /** Reads the next records of the first groups that have moved. Each costs a fetch from every leader. */
  private async readNext(admin: Admin, groups: readonly GroupProgress[], at: number): Promise<void> {
    for (const [group, kept] of this.kept) if (Math.abs(at - kept.at) > KEPT_MS) this.kept.delete(group);
    const moved = groups.filter((each) => lagOf(each) > 0 && this.nextOf(each) === undefined);
    const ports = await this.target.recordPorts();
    await Promise.all(
      moved.slice(0, MAX_GROUPS_PER_ROUND).map(async (each) => {
        const next = await fetchNextUnread(admin, each.partitions, ports, at);
        this.kept.set(each.group, { at, position: positionOf(each, next), next });
      }),
    );
  }

  private nextOf(progress: GroupProgress): NextUnread | undefined {
    const kept = this.kept.get(progress.group);
    return kept !== undefined && kept.position === positionOf(progress, kept.next) ? kept.next : undefined;
  }

  private whereStuck(
    { group, partitions }: GroupProgress,
    state?: GroupState | Failure,
    next?: NextUnread,
  ): { text: string; place: OverduePartition } | null {
    if (state === undefined || state instanceof Failure) return null;
    const owned = new Set(state.members.flatMap((member) => member.partitions.map(nameOf)));
    for (const each of partitions.toSorted((a, b) => b.unread - a.unread)) {
      if (!owned.has(nameOf(each)) || next?.exhausted.has(nameOf(each))) continue;
      const reading = { ...each, lag: each.unread, owners: ["its consumer"], next: null };
      const rates = this.history.ratesIfOverdue(group, each);
      if (rates === null || classifyLag(reading, rates) !== "stuck") continue;
      const isUnstarted = each.committed < 0 && each.unfinished === undefined;
      if (isUnstarted && !this.history.hasOverdueArrivals(group, each, MIN_PATIENCE_MS)) continue;
      const place = { ...each, waitedMs: rates.stuckMs, patienceMs: MIN_PATIENCE_MS };
      return { text: describeState("stuck", reading, rates, String), place };
    }
    return null;
  }
}

function lagOf({ partitions }: GroupProgress): number {
  return partitions.reduce((sum, { unread }) => sum + Math.max(0, unread), 0);
}

/** Returns a text that changes whenever the group's next records may have. */
function positionOf({ partitions }: GroupProgress, { exhausted }: NextUnread): string {
  return partitions
    .filter(({ unread }) => unread > 0)
    .map((each) => `${nameOf(each)} ${each.committed} ${exhausted.has(nameOf(each)) ? each.end : ""}`)
    .join();
}
