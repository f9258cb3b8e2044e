import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import type { QuotaChange, QuotaClient, QuotaReport, QuotasReport } from "../../shapes";
import { ask } from "../ui/api";
import { useChange } from "../ui/change";
import { Equivalent } from "../ui/equivalent";
import { count, DialogForm, ErrorNote, FieldError, findFieldError, formatBytes } from "../ui/parts";
import { type Column, Table } from "../ui/table";
import { refetchInterval } from "./refetch-interval";

/** A single quota limit for a client. */
interface Limit {
  readonly clients: QuotaReport["clients"];
  readonly name: string;
  readonly value: number;
}

/** Lets the user view and change the quotas of users, client ids and IP addresses. */
export function Quotas({ readOnly }: { readOnly: boolean }) {
  const [open, setOpen] = useState<"set" | Limit | null>(null);
  const quotas = useQuery({
    queryKey: ["quotas"],
    queryFn: () => ask<QuotasReport>("/api/quotas"),
    retry: false,
    refetchInterval,
  });
  const isFixed = readOnly || quotas.data?.isSupported !== true;
  const limits = (quotas.data?.quotas ?? []).flatMap(({ clients, limits: all }) =>
    all.map((limit): Limit => ({ clients, ...limit })),
  );
  const columns: readonly Column<Limit>[] = [
    { title: "Client", cell: ({ clients }) => describeClients(clients) },
    { title: "Limit", cell: ({ name }) => LIMITS[name]?.title ?? name },
    { title: "Value", isNumber: true, cell: valueText },
    {
      title: "Action",
      cell: (limit) => (
        <button type="button" className="quiet" disabled={isFixed} onClick={() => setOpen(limit)}>
          Remove<span className="visually-hidden"> {limit.name}</span> …
        </button>
      ),
    },
  ];
  return (
    <section className="card" aria-label="Quotas">
      <header>
        <h2>Quotas</h2>
        <button type="button" disabled={isFixed} onClick={() => setOpen("set")}>
          Set a quota
        </button>
      </header>
      <ErrorNote error={quotas.error} />
      {quotas.data === undefined ? null : (
        <>
          {quotas.data.isSupported ? null : <p className="muted">This cluster's brokers do not enforce quotas.</p>}
          {limits.length > 0 ? (
            <Table label="Limits" columns={columns} rows={limits} rowKey={(limit) => JSON.stringify(limit)} />
          ) : quotas.data.isSupported ? (
            <p className="muted">No client is limited.</p>
          ) : null}
        </>
      )}
      {open === "set" ? <SetQuotaDialog onClose={() => setOpen(null)} /> : null}
      {open !== null && open !== "set" ? <RemoveQuotaDialog limit={open} onClose={() => setOpen(null)} /> : null}
    </section>
  );
}

const LIMITS: Readonly<Record<string, { readonly title: string; readonly unit: string }>> = {
  producer_byte_rate: { title: "Producing", unit: "bytes per second per broker" },
  consumer_byte_rate: { title: "Consuming", unit: "bytes per second per broker" },
  request_percentage: { title: "Request handling", unit: "percent of a thread's time" },
  controller_mutation_rate: { title: "Topic changes", unit: "partitions created or deleted per second" },
  connection_creation_rate: { title: "New connections", unit: "connections per second per broker" },
};

/**
 * Name of the only quota available for IP addresses. This quota does not apply to users or client
 * ids.
 */
const IP_LIMIT = "connection_creation_rate";

const CLIENTS = { user: "User", "client-id": "Client id", ip: "IP address" } as const;
const TYPES = Object.keys(CLIENTS) as QuotaClient["type"][];

function describeClients(clients: readonly QuotaClient[]): string {
  return clients.map(({ type, name }) => `${CLIENTS[type]} ${name ?? "(default)"}`).join(", ");
}

function valueText({ name, value }: Limit): string {
  if (name.endsWith("_byte_rate")) return `${formatBytes(value)}/s`;
  return name === "request_percentage" ? `${value}%` : `${count(value)}/s`;
}

/**
 * Wildcard name for the default quota, which applies to all clients without a quota of their own.
 */
const EVERY = "*";

/** Returns the command-line options that identify a client. */
function clientOptions(clients: readonly QuotaClient[]): string[] {
  return clients.flatMap(({ type, name }) => [`--${type}`, name ?? EVERY]);
}

function SetQuotaDialog({ onClose }: { onClose(): void }) {
  const [names, setNames] = useState<Partial<Record<QuotaClient["type"], string>>>({});
  const [values, setValues] = useState<Readonly<Record<string, string>>>({});
  const clients = TYPES.flatMap((type): QuotaClient[] => {
    const name = names[type]?.trim() ?? "";
    return name === "" ? [] : [{ type, name: name === EVERY ? null : name }];
  });
  const isIp = clients.some(({ type }) => type === "ip");
  const possible = Object.keys(LIMITS).filter((each) => (each === IP_LIMIT) === isIp);
  const limits = possible
    .filter((name) => (values[name] ?? "") !== "")
    .map((name) => ({ name, value: Number(values[name]) }));
  const work = useQuotaChange(clients, limits, onClose);
  return (
    <DialogForm
      title="Set a quota"
      action="Set"
      isIncomplete={clients.length === 0 || limits.length === 0}
      fields={possible}
      work={work}
      onClose={onClose}
    >
      <div className="field-row">
        {TYPES.map((type) => (
          <label className="field" key={type}>
            <span>{CLIENTS[type]}</span>
            <input
              value={names[type] ?? ""}
              disabled={clients.length > 0 && (type === "ip") !== isIp}
              onChange={({ target }) => setNames({ ...names, [type]: target.value })}
            />
          </label>
        ))}
      </div>
      <p className="small muted">{EVERY} means all without a quota of their own.</p>
      <div className="field-row">
        {possible.map((name) => (
          <label className="field" key={name}>
            <span>
              {LIMITS[name].title}, in {LIMITS[name].unit}
            </span>
            <input
              type="number"
              min={0}
              step="any"
              value={values[name] ?? ""}
              aria-describedby={`quota-${name}`}
              onChange={({ target }) => setValues({ ...values, [name]: target.value })}
            />
            <FieldError id={`quota-${name}`} error={findFieldError(work.error, name)} />
          </label>
        ))}
      </div>
      <p className="small muted">Clients above a limit are slowed down, not rejected.</p>
      <Equivalent
        words={[
          ...["quota", "set"],
          ...(clients.length === 0 ? ["--user", "NAME"] : clientOptions(clients)),
          ...(limits.length === 0 ? [`${possible[0]}=N`] : limits.map(({ name, value }) => `${name}=${value}`)),
        ]}
      />
    </DialogForm>
  );
}

function RemoveQuotaDialog({ limit, onClose }: { limit: Limit; onClose(): void }) {
  const work = useQuotaChange(limit.clients, [{ name: limit.name, value: null }], onClose);
  return (
    <DialogForm title="Remove this quota" action="Remove it" isDanger work={work} onClose={onClose}>
      <p>
        {describeClients(limit.clients)} is no longer limited to {valueText(limit)} ({limit.name}), unless a default
        applies.
      </p>
      <Equivalent words={["quota", "delete", ...clientOptions(limit.clients), limit.name]} />
    </DialogForm>
  );
}

function useQuotaChange(clients: readonly QuotaClient[], limits: readonly QuotaChange[], onDone: () => void) {
  return useChange((send) => send("/api/quotas", { clients, limits }), onDone);
}
