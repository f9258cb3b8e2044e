import { useNavigate, useSearch } from "@tanstack/react-router";
import { useMemo } from "react";
import type { ConsoleEvent } from "../../event";
import { type KeyedEvent, MAX_EVENTS, useEvents } from "../events/stream";
import { BrokerTag, clockTime, count, counted, Empty, Loading, SearchField } from "../ui/parts";
import { type Column, Table } from "../ui/table";

/** Lists the changes in the cluster, each with its cause if the broker reported one. */
export function Page() {
  const { kind, q = "" } = useSearch({ from: "/events" });
  const navigate = useNavigate({ from: "/events" });
  const { events, state, hello, lostAt } = useEvents();
  const kinds = [...new Set([...events.map(({ event }) => event.kind), ...(kind === undefined ? [] : [kind])])].sort();
  const shown = useMemo(() => {
    const wanted = q.toLowerCase();
    return events.filter(
      ({ event }) =>
        (kind === undefined || event.kind === kind) &&
        (wanted === "" ||
          `${describeSubject(event)} ${describeChange(event)} ${describeCause(event)}`.toLowerCase().includes(wanted)),
    );
  }, [events, kind, q]);
  const columns = useMemo((): readonly Column<KeyedEvent>[] => {
    const when = ({ event }: KeyedEvent): string => clockTime(hello.ms - (hello.tNs - event.tNs) / 1e6);
    return [{ title: "When", className: "mono unbroken", cell: when }, ...COLUMNS];
  }, [hello]);
  return (
    <div className="page">
      <header className="page-head">
        <div>
          <p className="eyebrow">Events</p>
          <h1>What changed, and why</h1>
          <p className="lede">
            {hello.source === "protocol"
              ? "These brokers publish no events, so the console polls them every second. Actions taken in this console are also listed."
              : "Changes to leaders, in-sync replicas, brokers, topics and configs, plus actions taken in this console."}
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
            rowKey={({ key }) => key}
            rowProps={({ event }) => ({ "data-kind": event.kind })}
          />
          {events.length < MAX_EVENTS ? null : (
            <p className="list-foot">This page keeps only the newest {count(MAX_EVENTS)} events.</p>
          )}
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

const COLUMNS: readonly Column<KeyedEvent>[] = [
  { title: "Kind", cell: ({ event }) => event.kind },
  { title: "About", cell: ({ event }) => describeSubject(event) },
  { title: "What", className: "wraps", cell: ({ event }) => describeChange(event) },
  { title: "Cause", className: "wraps", cell: ({ event }) => describeCause(event) },
  {
    title: "Reported by",
    isWideOnly: true,
    cell: ({ event: { broker } }) => (broker < 0 ? "console" : <BrokerTag id={broker} />),
  },
  { title: "#", className: "mono", isWideOnly: true, cell: ({ event }) => event.seq },
];

function describeCause({ kind, cause }: ConsoleEvent): string {
  return kind === "action" ? "done in this console" : (cause ?? "");
}

const RESOURCE_TYPES: Readonly<Record<number, string>> = { 2: "topic", 4: "broker", 16: "client metrics", 32: "group" };
const ALL_RESOURCES: Readonly<Record<number, string>> = { 4: "all brokers" };

function describeSubject({ kind, topic, partition, peer, broker, detail = {} }: ConsoleEvent): string {
  if (kind === "group") return `group ${detail.group}`;
  if (kind === "transaction") return `transaction ${detail.transactionalId}`;
  if (topic === undefined) return peer === undefined ? (broker < 0 ? "" : `broker ${broker}`) : `broker ${peer}`;
  return partition === undefined ? topic : `${topic}-${partition}`;
}

function describeChange({ kind, leader, epoch, isr, detail = {}, offset, cause }: ConsoleEvent): string {
  if (kind === "action") return cause ?? "";
  if (kind === "leader") return `leader ${leader === undefined || leader < 0 ? "none" : leader}, epoch ${epoch}`;
  if (kind === "isr") return `${detail.proposed === true ? "proposed: " : ""}ISR ${(isr ?? []).join(", ") || "none"}`;
  if (kind === "elr") return `ELR ${detail.elr || "none"}`;
  if (kind === "process") return `process ${detail.pid} ${detail.state}`;
  if (kind === "config") {
    const of =
      detail.name === ""
        ? ALL_RESOURCES[Number(detail.type)]
        : `${RESOURCE_TYPES[Number(detail.type)] ?? "resource"} ${detail.name}`;
    return detail.proposed === true ? `requested: ${detail.names} of ${of}` : `configs of ${of}`;
  }
  if (kind === "transaction") return `aborted in ${String(detail.partitions).replaceAll(",", ", ")}`;
  if (kind === "group")
    return `${detail.state}, generation ${detail.generation}, ${counted(Number(detail.members), "member")}`;
  return offset === undefined ? "" : `offset ${offset}`;
}
