import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import type { ClientsReport, ConnectedClient } from "../../shapes";
import { ask } from "../ui/api";
import { count, counted, ErrorNote, Loading } from "../ui/parts";
import { type Column, Table } from "../ui/table";
import { ClientMetrics } from "./client-metrics";

/** Longer tables need rows of equal height. */
const MAX_ROWS = 100;

const COLUMNS: readonly Column<ConnectedClient>[] = [
  { title: "Client id", cell: ({ clientId }) => <span className="mono">{clientId || "–"}</span> },
  { title: "Software", cell: ({ software }) => software || "–" },
  { title: "Host", cell: ({ host }) => <span className="mono">{host}</span> },
  { title: "Settings", cell: ({ settings }) => settings.join(", ") },
  {
    title: "Risks",
    className: ({ risks }) => (risks.length === 0 ? "muted" : "warn"),
    cell: ({ risks }) =>
      risks.length === 0 ? "none seen" : risks.map(({ kind, message }) => <div key={kind}>! {message}</div>),
  },
];

function metricsColumn(show: (client: ConnectedClient) => void): Column<ConnectedClient> {
  return {
    title: "Metrics",
    cell: (client) =>
      client.metricCount === 0 ? (
        "–"
      ) : (
        <button type="button" onClick={() => show(client)}>
          Show {counted(client.metricCount, "metric")}
        </button>
      ),
  };
}

/** Lists the connected producers and consumers, with the settings that can lose, repeat or reorder records. */
export function ConnectedClients() {
  const report = useQuery({
    queryKey: ["clients"],
    queryFn: () => ask<ClientsReport>("/api/clients"),
    refetchInterval: 3000,
  });
  const { clients = [], unreportedBrokers = [] } = report.data ?? {};
  const [shown, setShown] = useState<ConnectedClient | null>(null);
  const hasMetrics = clients.some(({ metricCount }) => metricCount > 0);
  const risky = clients.filter(({ risks }) => risks.length > 0).length;
  return (
    <section className="card connected-clients" aria-label="Clients">
      <header>
        <h2>Clients</h2>
        {risky === 0 ? null : <span className="tag">{count(risky)} with risky settings</span>}
      </header>
      {report.isPending ? <Loading what="clients" /> : null}
      <ErrorNote error={report.error} />
      {clients.length === 0 ? null : (
        <Table
          label="Connected clients"
          columns={hasMetrics ? [...COLUMNS, metricsColumn(setShown)] : COLUMNS}
          rows={clients.slice(0, MAX_ROWS)}
          isStacked
          rowKey={({ clientId, software, host, user }) => JSON.stringify([clientId, software, host, user])}
        />
      )}
      {clients.length > MAX_ROWS ? (
        <p className="muted">{count(clients.length - MAX_ROWS)} more are not shown.</p>
      ) : null}
      {unreportedBrokers.length > 0 ? (
        <p className="muted">
          The clients of {unreportedBrokers.length === 1 ? "broker" : "brokers"} {unreportedBrokers.join(", ")} are
          unknown. Only running Holdfast brokers report them.
        </p>
      ) : report.data !== undefined && clients.length === 0 ? (
        <p className="muted">No producer or consumer is connected.</p>
      ) : null}
      {shown === null ? null : <ClientMetrics client={shown} onClose={() => setShown(null)} />}
    </section>
  );
}
