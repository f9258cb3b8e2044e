import { Link, useNavigate, useSearch } from "@tanstack/react-router";
import { useMemo, useState } from "react";
import type { ConsoleEvent } from "../../event";
import { describeGroupOfEvents, type EventGroup, groupByCause } from "../../event-groups";
import { MAX_EVENTS_PER_KIND } from "../../event-history";
import { describeCause, describeChange, describeSubject } from "../../event-text";
import { useEvents } from "../events/stream";
import { BrokerTag, clockTime, count, counted, Empty, Loading, SearchField } from "../ui/parts";
import { type Column, Table } from "../ui/table";
import { formatTime } from "../ui/time";

/** Lists the changes in the cluster, each with its cause if the broker reported one. */
export function Page() {
  const { kind, q = "" } = useSearch({ from: "/events" });
  const navigate = useNavigate({ from: "/events" });
  const { events, isTruncated, state, hello, lostAt } = useEvents();
  const kinds = [...new Set([...events.map((event) => event.kind), ...(kind === undefined ? [] : [kind])])].sort();
  const grouped = useMemo(() => {
    const isWanted = (event: ConsoleEvent): boolean =>
      (kind === undefined || event.kind === kind) &&
      (q === "" ||
        `${describeSubject(event)} ${describeChange(event)} ${describeCause(event)}`
          .toLowerCase()
          .includes(q.toLowerCase()));
    return groupByCause(events.filter(isWanted));
  }, [events, kind, q]);
  const shown = useUnfolded(grouped);
  const when = ({ event }: Row): string => formatTime(hello.ms - (hello.tNs - event.tNs) / 1e6);
  const columns = [{ title: "When", className: "mono unbroken", cell: when }, ...COLUMNS];
  return (
    <div className="page">
      <header className="page-head">
        <div>
          <p className="eyebrow">Events</p>
          <h1>What changed, and why</h1>
          <p className="lede">
            {hello.source === "protocol"
              ? "These brokers publish no events that reach this console, so it polls them. It misses configs, ACLs and changes that last only seconds. Findings and actions taken here are also listed."
              : "When findings began and ended, beside the changes to brokers, partitions, configs and access, and the actions taken in this console. They are recorded whichever page is open."}
          </p>
        </div>
        <div className="page-do">
          <span className={`feed is-${state}`} data-feed={state}>
            <i aria-hidden="true" />
            {state === "live" ? "LIVE" : state === "lost" ? "Feed lost" : "Connecting …"}
          </span>
          <label className="field">
            <span>Kind</span>
            <select
              value={kind ?? ""}
              onChange={({ target: { value } }) =>
                void navigate({ search: ({ kind: _, ...rest }) => (value === "" ? rest : { ...rest, kind: value }) })
              }
            >
              <option value="">all</option>
              {kinds.map((each) => (
                <option key={each}>{each}</option>
              ))}
            </select>
          </label>
          <SearchField
            value={q}
            onChange={(next) =>
              void navigate({
                search: ({ q: _, ...rest }) => (next === "" ? rest : { ...rest, q: next }),
                replace: true,
              })
            }
          />
        </div>
      </header>
      {state === "lost" ? (
        <p className="note is-amber" role="status" data-lost>
          The connection to the console's server was lost at {clockTime(lostAt)}. Reconnecting; missed events that are
          still stored will follow.
        </p>
      ) : null}
      {shown.length > 0 ? (
        <div className="card list events">
          <Table
            label="Events, newest first"
            columns={columns}
            isStacked
            rows={shown}
            rowKey={({ event, group }) => `${event.seq} ${group === undefined ? event.kind : "effects"}`}
            rowProps={({ event, group, isEffect }) => ({
              "data-kind": group === undefined ? event.kind : "effects",
              ...(isEffect && { "data-effect": "" }),
            })}
          />
          {isTruncated ? (
            <p className="list-foot">The console keeps the newest {count(MAX_EVENTS_PER_KIND)} events of each kind.</p>
          ) : null}
        </div>
      ) : events.length > 0 ? (
        <Empty title="No matching events">
          <p>The filter hides {counted(events.length, "event")}.</p>
        </Empty>
      ) : state === "connecting" ? (
        <Loading what="events" />
      ) : state === "live" ? (
        <Empty title="Nothing yet">
          <p>Changes appear here as soon as a broker reports them.</p>
        </Empty>
      ) : null}
    </div>
  );
}

/** An event, or a group with its oldest event. */
interface Row {
  readonly event: ConsoleEvent;
  readonly group?: ReturnType<typeof describeGroupOfEvents> & { cause: string; isOpen: boolean; toggle(): void };
  /** Whether the event belongs to the group above it. */
  readonly isEffect?: true;
}

/** Returns the rows, with the events of the groups that the user has opened. */
function useUnfolded(items: readonly (ConsoleEvent | EventGroup)[]): Row[] {
  const [opened, setOpened] = useState<readonly number[]>([]);
  return items.flatMap((item): Row[] => {
    if (!("events" in item)) return [{ event: item }];
    const oldest = item.events[item.events.length - 1];
    const isOpen = opened.includes(oldest.seq);
    const toggle = (): void => setOpened(isOpen ? opened.filter((seq) => seq !== oldest.seq) : [...opened, oldest.seq]);
    const head = { event: oldest, group: { ...describeGroupOfEvents(item), cause: item.cause, isOpen, toggle } };
    return [head, ...(isOpen ? item.events.map((event): Row => ({ event, isEffect: true })) : [])];
  });
}

const COLUMNS: readonly Column<Row>[] = [
  { title: "Kind", className: "unbroken", cell: ({ event, group }) => group?.kinds ?? event.kind },
  {
    title: "About",
    cell: ({ event, group }) =>
      group === undefined ? (
        <Subject event={event} />
      ) : (
        <button type="button" className="sort unfold" aria-expanded={group.isOpen} onClick={group.toggle}>
          <span aria-hidden="true">{group.isOpen ? "▾" : "▸"}</span>
          {group.subject}
        </button>
      ),
  },
  { title: "What", className: "wraps", cell: ({ event, group }) => group?.change ?? describeChange(event) },
  { title: "Cause", className: "wraps", cell: ({ event, group }) => group?.cause ?? describeCause(event) },
  {
    title: "Reported by",
    isWideOnly: true,
    cell: ({ event: { broker }, group }) =>
      group !== undefined ? null : broker < 0 ? "console" : <BrokerTag id={broker} />,
  },
];

function Subject({ event }: { event: ConsoleEvent }) {
  const { kind, topic, detail } = event;
  const text = describeSubject(event);
  if (kind === "group")
    return (
      <Link to="/groups" search={{ group: String(detail?.group) }}>
        {text}
      </Link>
    );
  if (topic === undefined) return text;
  return (
    <Link to="/topics" search={{ topic, tab: kind === "config" ? "configs" : "partitions" }}>
      {text}
    </Link>
  );
}
