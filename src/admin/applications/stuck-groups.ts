// Confirms that records wait for groups that stand still, and asks `why` for causes that their history cannot show.

import { counted } from "../../core/base/text.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { MARKER_LAG } from "../../core/server/applications/group-history.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { measureProgress, type PartitionLag } from "../groups/group-lags.ts";
import { fetchNextUnread } from "../groups/next-unread.ts";
import { investigate } from "../why/why.ts";
import { Evidence, type Finding } from "../why/why-report.ts";
import { groupIncident, type Place, type Suspect, standstillText } from "./group-incidents.ts";
import { type ApplicationIncident, type ApplicationReport, plain } from "./incident.ts";

/** Confirming a group costs a fetch from each leader, and explaining it about a dozen requests. */
const MAX_CONFIRMED = 20;
const MAX_EXPLAINED = 5;

type Lagging = PartitionLag & Suspect["partitions"][number] & Pick<Suspect, "isPresumed"> & { readonly group: string };
type Stuck = Lagging & Place & { readonly waiting: readonly Lagging[] };

export async function findStuckGroups(admin: Admin, suspects: readonly Suspect[]): Promise<ApplicationReport> {
  if (suspects.length === 0) return { incidents: [], unchecked: [] };
  const nowMs = admin.runtime.wallMs();
  const byGroup = new Map(suspects.map((each) => [each.groupId, each]));
  const [lagging, ports] = await Promise.all([measure(admin, suspects), admin.runtime.recordPorts()]);
  const confirmed = await Promise.all(
    lagging.slice(0, MAX_CONFIRMED).map((each) => confirm(admin, ports, each, nowMs)),
  );
  // `why` has the least to add to a verdict of restarts, evictions or missing members.
  const rankOf = ({ group }: Stuck): number => {
    const { cause, times = 0 } = byGroup.get(group) as Suspect;
    return Number(cause === "no-members" || times > 0);
  };
  const explained = confirmed
    .flat()
    .sort((a, b) => rankOf(a) - rankOf(b))
    .slice(0, MAX_EXPLAINED);
  const incidents = await Promise.all(
    confirmed.flat().map(async (stuck) => {
      const finding = explained.includes(stuck) ? await explain(admin, ports, stuck) : null;
      if (finding !== null && NO_INCIDENT.includes(finding.reason)) return [];
      return describe({ ...(byGroup.get(stuck.group) as Suspect), partitions: stuck.waiting }, stuck, finding, nowMs);
    }),
  );
  const more = lagging.slice(MAX_CONFIRMED).filter(([{ unread }]) => unread > MARKER_LAG).length;
  return { incidents: incidents.flat(), unchecked: more === 0 ? [] : [`${counted(more, "more group")} may be stuck.`] };
}

/** Returns the lagging partitions of each group, beginning with the one that stopped first, and the largest lag. */
async function measure(admin: Admin, suspects: readonly Suspect[]): Promise<Lagging[][]> {
  const states = new Map(
    suspects.map(({ groupId, partitions, isPresumed }) => [
      groupId,
      { committed: partitions.map((each) => ({ ...each, isPresumed })), members: [], isExcerpt: true },
    ]),
  );
  return (await measureProgress(admin, states, { withStarts: true }))
    .map(({ group, partitions }) => {
      const lags = new Map(partitions.map((each) => [nameOf(each), each]));
      return (states.get(group)?.committed ?? [])
        .map((each) => ({ ...each, ...(lags.get(nameOf(each)) as PartitionLag), group }))
        .filter(({ unread, start, end }) => unread > 0 && start < end)
        .sort((a, b) => b.waitedMs - a.waitedMs || b.unread - a.unread);
    })
    .filter((partitions) => partitions.length > 0)
    .sort(([a], [b]) => b.unread - a.unread || a.group.localeCompare(b.group));
}

/** Returns the first of a group's partitions in which a record has waited too long, if there is one. */
async function confirm(
  admin: Admin,
  ports: RecordPorts,
  partitions: readonly Lagging[],
  nowMs: number,
): Promise<Stuck[]> {
  const readable = partitions.filter(({ mayRead }) => mayRead);
  const { records, exhausted, undecided } = await fetchNextUnread(admin, readable, ports, 0);
  for (const each of partitions) {
    const next = records.get(nameOf(each));
    if (exhausted.has(nameOf(each)) || undecided.has(nameOf(each))) continue;
    if (!next && (each.isPresumed || each.unread <= MARKER_LAG)) continue;
    // The partition may have been idle for most of the time. A timestamp far in the future says nothing.
    const waitedMs = Math.min(each.waitedMs, Math.abs(nowMs - (next?.timestamp ?? 0)));
    if (waitedMs < each.patienceMs) continue;
    const waiting = partitions.filter((other) => !exhausted.has(nameOf(other)));
    const offset = next?.offset ?? Math.max(each.committed, each.start);
    return [{ ...each, waitedMs, waiting, offset, offsets: each.unread }];
  }
  return [];
}

/** Returns null if the brokers give no evidence, which leaves the group stuck for an unknown reason. */
async function explain(admin: Admin, ports: RecordPorts, stuck: Stuck): Promise<Finding | null> {
  try {
    return await investigate(admin, ports, stuck, new Evidence(), 0);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return null;
  }
}

/** The group has moved on in the meantime, or the cluster is at fault. */
const NO_INCIDENT: readonly Finding["reason"][] = ["already-read", "no-group", "no-topic", "no-leader"];

const TEXTS: Partial<Record<Finding["reason"], readonly [state: string, advice: string]>> = {
  "transaction-open": [
    "waits for a transaction",
    "Let the producer commit or abort, or restart it. `holdfast transaction list` shows the open transactions.",
  ],
  rebalancing: [
    "is stuck in a rebalance",
    "Look for a member that keeps restarting, or exceeds `max.poll.interval.ms`.",
  ],
  "not-assigned": ["leaves a partition unread", "Check what the group's members subscribe to."],
  "empty-batch": ["is stuck at an empty batch", "Move the group past that batch with `holdfast group reset`."],
};

function describe(suspect: Suspect, stuck: Stuck, finding: Finding | null, nowMs: number): ApplicationIncident {
  const { cause, times = 0 } = suspect;
  // Only a coordinator can tell consumers that are gone from those that restart, were evicted, or never join.
  const isGone = !cause && finding?.reason === "no-members";
  const incident = groupIncident(isGone ? { ...suspect, cause: "no-members" } : suspect, nowMs, stuck);
  if (finding === null) return incident;
  // Restarts and evictions explain a rebalance, but not a transaction.
  const isExplained = cause === "no-members" || (times > 0 && finding.reason !== "transaction-open");
  const known = isExplained ? undefined : TEXTS[finding.reason];
  const { transactionalId, message: reason = finding.message } = finding.transaction ?? {};
  const message = `${reason} ${standstillText(stuck.group, stuck)}`;
  if (known === undefined)
    return finding.causes?.includes("different-subscriptions") === true ? { ...incident, message } : incident;
  return {
    ...incident,
    ...{ cause: finding.reason, headline: `Group ${plain(stuck.group)} ${known[0]}`, message, advice: known[1] },
    ...(transactionalId === undefined ? {} : { transactionalId }),
  };
}
