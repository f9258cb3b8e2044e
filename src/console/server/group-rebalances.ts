import { findRebalance } from "../../admin/groups/group-rebalance.ts";
import type { RebalanceReport } from "../../admin/groups/group-rebalance-report.ts";
import { dropOldest } from "./feed/committed-changes.ts";
import type { RouteFeed } from "./served-cluster.ts";
import type { Target } from "./target.ts";

/** The parts of a group's description that show whether it has rebalanced. */
interface DescribedGroup {
  readonly group: string;
  readonly state: string;
  readonly epoch: number | null;
  readonly members: readonly { readonly id: string }[];
}

const MAX_STORED_REPORTS = 100;
/**
 * Maximum age of a stored report, in ms. A classic group can rebalance without a change in its
 * description, because the description does not contain the generation.
 */
const REPORT_AGE_MAX_MS = 30_000;

/**
 * Finds each group's last rebalance for pages that poll. Prefers the brokers' events, because only
 * events distinguish a member that left from one whose session expired. Without events, searches
 * the coordinator's log, and repeats the search only if the group has changed or the result is
 * stale.
 */
export class GroupRebalances {
  private readonly target: Target;
  private readonly feed: RouteFeed;
  private readonly searched = new Map<string, { summary: string; atMs: number; report: RebalanceReport }>();

  constructor(target: Target, feed: RouteFeed) {
    this.target = target;
    this.feed = feed;
  }

  async lastOf({ group, state, epoch, members }: DescribedGroup): Promise<RebalanceReport> {
    const { target, feed, searched } = this;
    const observed = feed.source === "events" ? feed.rebalanceOf(group) : null;
    if (observed?.last) return { ...observed, problem: null };
    const summary = JSON.stringify([state, epoch, members.map(({ id }) => id)]);
    const atMs = target.runtime.wallMs();
    const known = searched.get(group);
    if (known?.summary === summary && atMs - known.atMs < REPORT_AGE_MAX_MS) return known.report;
    const ports = await target.recordPorts();
    const report = await target.ask((admin) => findRebalance(admin, group, ports));
    searched.delete(group);
    // Do not cache a failed search, because it is cheap to repeat and may succeed next time.
    if (report.problem === null) searched.set(group, { summary, atMs, report });
    dropOldest(searched, MAX_STORED_REPORTS);
    return report;
  }
}
