import { Link } from "@tanstack/react-router";
import { useMemo } from "react";
import type { Point, Rates, Reading } from "../../shapes";
import { formatDuration } from "../../units";
import { explainLag, formatRate, type LagState, partitionName } from "../../why-lag";
import { useIncidents } from "../incidents/incidents";
import { count, counted, withCode } from "../ui/parts";
import { type Column, Table } from "../ui/table";
import { TimeChart } from "../ui/time-chart";
import { useDeliveries } from "./deliveries";
import type { WatchedGroup } from "./group";

interface LagRow extends Reading {
  readonly owner: string;
  readonly rates: Rates | null;
  readonly trail: readonly Point[];
  /**
   * Age of the next unread record, in ms; null if there is no such record or its age is unknown.
   */
  readonly behindMs: number | null;
}

const BROKEN: ReadonlySet<LagState> = new Set(["silent", "outside", "unowned", "stuck", "idle", "behind"]);
/** States that a healthy group with long jobs, rare commits or a peak also passes through. */
const MAY_BE_USUAL: ReadonlySet<LagState> = new Set(["unowned", "stuck", "idle", "behind"]);
/** Maximum number of a share group's members that a row names. */
const MAX_OWNERS = 3;
const TRENDS = { grows: "↗ grows", shrinks: "↘ shrinks", steady: "→ steady" };

const COLUMNS: readonly Column<LagRow>[] = [
  { title: "Partition", className: "place", cell: partitionName },
  {
    title: "Owner",
    className: "place",
    cell: ({ owner }) => (owner === "" ? <span className="muted">nobody</span> : owner),
  },
  { title: "Arrive / s", isNumber: true, cell: ({ rates }) => (rates === null ? "…" : formatRate(rates.arrivalRate)) },
  {
    title: "Read / s",
    isNumber: true,
    // Without a member, a commit cannot be told from a reset.
    cell: ({ owner, rates }) => (owner === "" ? "–" : rates === null ? "…" : formatRate(rates.consumptionRate)),
  },
  {
    title: "Lag",
    isNumber: true,
    cell: ({ unread, committed }) => (
      <>
        <span data-lag>{unread < 0 ? "no leader is responding" : count(unread)}</span>
        {committed < 0 && unread > 0 ? <span className="warn lag-flag"> ! no commit</span> : null}
      </>
    ),
  },
  {
    title: "Behind",
    isNumber: true,
    cell: ({ behindMs, unread }) =>
      unread === 0 ? "up to date" : behindMs === null ? "unknown" : formatDuration(behindMs),
  },
  {
    title: "Trend",
    cell: ({ rates, trail }) => (
      <span className="trend" data-trend={rates?.trend}>
        <LagSparkline trail={trail} />
        {rates === null ? "…" : TRENDS[rates.trend]}
      </span>
    ),
  },
  {
    title: "First uncommitted",
    isNumber: true,
    cell: ({ topic, partition, committed, unread, next }) => {
      const offset = next?.offset ?? committed;
      if (offset < 0 || unread === 0) return count(offset);
      return (
        <Link to="/topics" search={{ topic, tab: "messages", partition: String(partition), from: String(offset) }}>
          {count(offset)}
        </Link>
      );
    },
  },
  { title: "End", isNumber: true, isWideOnly: true, cell: ({ end }) => count(end) },
];

/** A share group's partitions have several readers, which finish records beyond the start offset. */
const SHARE_TITLES: Readonly<Record<string, string>> = {
  Owner: "Members",
  "Read / s": "Finished / s",
  Behind: "Behind at most",
  "First uncommitted": "Start offset",
};
const SHARE_COLUMNS = COLUMNS.map((column) => ({ ...column, title: SHARE_TITLES[column.title] ?? column.title }));

/** Explains why the group lags, and shows the lag by partition. */
export function WhyLag({ group }: { group: WatchedGroup }) {
  const { at, partitions, members, trends, nextProblem } = group;
  const { answer, lines } = useMemo(() => {
    const clients = new Map(members.map(({ id, client }) => [id, client]));
    const nameOf = (id: string): string => clients.get(id) || id;
    const found = partitions.map((each): LagRow => {
      const { next } = each;
      const behindMs = next === null || next.timestamp < 0 ? null : Math.max(0, at - next.timestamp);
      const { owners } = each;
      const owner = owners.length > MAX_OWNERS ? counted(owners.length, "member") : owners.map(nameOf).join(", ");
      return { ...each, ...trends.partitions[partitionName(each)], owner, behindMs };
    });
    return { answer: explainLag(partitions, trends.partitions, nameOf), lines: found };
  }, [at, partitions, members, trends]);
  const archived = useDeliveries(group).data?.archived ?? 0;
  const { incidents, unchecked, isPending, error } = useIncidents();
  const isJudged = !isPending && error === null && unchecked.length === 0 && group.type !== "share";
  const isNoIncident =
    isJudged && MAY_BE_USUAL.has(answer.kind) && !incidents.some((each) => each.group === group.group);
  const isBroken = BROKEN.has(answer.kind) && !isNoIncident;
  // The offsets alone would blame the consumer.
  const blocked = incidents.find((each) => isBroken && each.group === group.group && each.cause === "transaction-open");
  const isNotReady = group.state === "NotReady";
  return (
    <section className="card" aria-label="Why it lags">
      <header>
        <h2>Lag</h2>
      </header>
      <p className={isNotReady || isBroken ? "why is-broken" : "why"} data-why={answer.kind}>
        {isNotReady ? explainNotReady(group) : blocked === undefined ? answer.text : withCode(blocked.message)}
      </p>
      {isNoIncident && !isNotReady ? (
        <p className="small muted">This is not an incident so far. Long jobs, rare commits and peaks look the same.</p>
      ) : null}
      {archived === 0 ? null : (
        <p className="why is-broken" data-archived>
          {counted(archived, "record")} {archived === 1 ? "was" : "were"} archived without being accepted.
        </p>
      )}
      {trends.totals.length < 2 ? null : <TimeChart points={trends.totals} label="Total lag in the last 15 minutes" />}
      {lines.length === 0 ? null : (
        <Table
          label="Lag per partition"
          columns={group.type === "share" ? SHARE_COLUMNS : COLUMNS}
          rows={lines}
          isStacked
          rowKey={partitionName}
        />
      )}
      {group.type === "share" ? (
        <p className="small muted after-form">
          The lag counts unfinished records, including those that members hold. All records below the start offset are
          finished.
        </p>
      ) : null}
      {nextProblem === null ? null : (
        <p className="small muted">The age of uncommitted records is unknown. {nextProblem}</p>
      )}
      <p>
        <Link
          to="/why"
          search={{ group: group.group, ...nextUnread(answer.worst ?? lines.find(({ unread }) => unread > 0)) }}
        >
          Ask why a record has not arrived
        </Link>
      </p>
    </section>
  );
}

function explainNotReady({ missingTopics }: WatchedGroup): string {
  const cause =
    missingTopics.length > 0
      ? `It is waiting for ${missingTopics.join(", ")} to be created.`
      : "An internal topic is missing, or partition counts do not match; the application logs which.";
  return `The group is not ready, so no member has tasks. ${cause}`;
}

/** Returns a link to the first record that the group has not read, if there is one. */
function nextUnread(line: Reading | undefined) {
  if (line === undefined) return {};
  return {
    topic: line.topic,
    partition: String(line.partition),
    offset: String(line.next?.offset ?? Math.max(line.committed, line.start)),
  };
}

const WIDTH = 56;
const HEIGHT = 16;

/**
 * Draws the lag of a partition over time, on a scale from zero to the maximum lag. The
 * text next to the chart gives the same information.
 */
function LagSparkline({ trail }: { trail: readonly Point[] }) {
  const first = trail[0]?.[0] ?? 0;
  const spanMs = Math.max(1, (trail.at(-1)?.[0] ?? 0) - first);
  const maxLag = Math.max(1, ...trail.map(([, lag]) => lag));
  const points = trail.map(([at, lag]) => {
    const x = ((at - first) / spanMs) * (WIDTH - 2) + 1;
    return `${x.toFixed(1)},${(HEIGHT - 1 - (lag / maxLag) * (HEIGHT - 2)).toFixed(1)}`;
  });
  return (
    <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} width={WIDTH} height={HEIGHT} aria-hidden="true">
      <polyline points={points.join(" ")} />
    </svg>
  );
}
