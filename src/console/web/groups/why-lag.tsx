import { Link } from "@tanstack/react-router";
import { useMemo } from "react";
import {
  explainLag,
  formatDuration,
  formatRate,
  type LagState,
  measureRates,
  type PartitionHistory,
  partitionName,
  type Rates,
  type Reading,
} from "../../why-lag";
import { count } from "../ui/parts";
import { type Column, Table } from "../ui/table";
import type { WatchedGroup } from "./group";

interface LagRow extends Reading {
  readonly owner: string;
  readonly rates: Rates | null;
  readonly history: PartitionHistory | undefined;
  /**
   * Age of the next unread record, in ms; null if there is no such record or its age is unknown.
   */
  readonly behindMs: number | null;
}

const BROKEN: ReadonlySet<LagState> = new Set(["silent", "outside", "unowned", "stuck", "behind"]);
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
    cell: ({ rates }) => (rates === null ? "…" : formatRate(rates.consumptionRate)),
  },
  {
    title: "Lag",
    isNumber: true,
    cell: ({ lag, end }) => (
      <span data-lag>{end < 0 ? "no leader is responding" : lag < 0 ? "no committed offset" : count(lag)}</span>
    ),
  },
  {
    title: "Behind",
    isNumber: true,
    cell: ({ behindMs, lag }) => (lag === 0 ? "not" : behindMs === null ? "–" : formatDuration(behindMs)),
  },
  {
    title: "Trend",
    cell: ({ rates, history }) => (
      <span className="trend" data-trend={rates?.trend}>
        <LagSparkline history={history} />
        {rates === null ? "…" : TRENDS[rates.trend]}
      </span>
    ),
  },
  {
    title: "Next unread",
    isNumber: true,
    cell: ({ topic, partition, committed, lag, next }) => {
      const offset = next?.offset ?? committed;
      if (offset < 0 || lag === 0) return count(offset);
      return (
        <Link to="/messages" search={{ topic, partition: String(partition), from: String(offset) }}>
          {count(offset)}
        </Link>
      );
    },
  },
  { title: "End", isNumber: true, isWideOnly: true, cell: ({ end }) => count(end) },
];

/** Explains why the group lags, and shows the lag by partition. */
export function WhyLag({ group }: { group: WatchedGroup }) {
  const { at, partitions, members, history } = group;
  const { answer, lines } = useMemo(() => {
    const clients = new Map(members.map(({ id, client }) => [id, client]));
    const nameOf = (id: string): string => clients.get(id) || id;
    const found = partitions.map((each): LagRow => {
      const own = history.get(partitionName(each));
      const next = own?.next ?? null;
      const behindMs = next === null || next.timestamp < 0 ? null : Math.max(0, at - next.timestamp);
      const owner = each.owners.map(nameOf).join(", ");
      return { ...each, next, owner, rates: measureRates(own?.samples ?? []), history: own, behindMs };
    });
    return { answer: explainLag(partitions, history, nameOf), lines: found };
  }, [at, partitions, members, history]);
  return (
    <section className="card" aria-label="Why it lags">
      <header>
        <h2>Lag</h2>
      </header>
      <p className={BROKEN.has(answer.kind) ? "why is-broken" : "why"} data-why={answer.kind}>
        {answer.text}
      </p>
      {lines.length === 0 ? null : (
        <Table label="Lag per partition" columns={COLUMNS} rows={lines} isStacked rowKey={partitionName} />
      )}
      <p>
        <Link to="/why" search={{ group: group.group, ...nextUnread(lines) }}>
          Ask why a record has not arrived
        </Link>
      </p>
    </section>
  );
}

/** Returns a link to the first record that the group has not read, if there is one. */
function nextUnread(lines: readonly LagRow[]) {
  const line = lines.find(({ lag }) => lag > 0);
  if (line === undefined) return {};
  return { topic: line.topic, partition: String(line.partition), offset: String(line.next?.offset ?? line.committed) };
}

const WIDTH = 56;
const HEIGHT = 16;

/**
 * Draws the lag of a partition over the last minute, on a scale from zero to the maximum lag. The
 * text next to the chart gives the same information.
 */
function LagSparkline({ history }: { history: PartitionHistory | undefined }) {
  const samples = history?.samples ?? [];
  const first = samples[0]?.at ?? 0;
  const spanMs = Math.max(1, (samples.at(-1)?.at ?? 0) - first);
  const lags = samples.map(({ committed, end }) => Math.max(0, end - committed));
  const maxLag = Math.max(1, ...lags);
  const points = samples.map(({ at }, index) => {
    const x = ((at - first) / spanMs) * (WIDTH - 2) + 1;
    return `${x.toFixed(1)},${(HEIGHT - 1 - (lags[index] / maxLag) * (HEIGHT - 2)).toFixed(1)}`;
  });
  return (
    <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} width={WIDTH} height={HEIGHT} aria-hidden="true">
      <polyline points={points.join(" ")} />
    </svg>
  );
}
