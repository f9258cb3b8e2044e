import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import type { ClientMetric, ConnectedClient } from "../../shapes";
import { ask } from "../ui/api";
import { Dialog, ErrorNote, Loading, SearchField } from "../ui/parts";
import { type Column, Table } from "../ui/table";

const NUMBER = new Intl.NumberFormat("en", { maximumFractionDigits: 3 });

const COLUMNS: readonly Column<ClientMetric>[] = [
  // The value comes first, because a long name would push its last digits off a narrow screen.
  { title: "Value", isNumber: true, cell: ({ value }) => NUMBER.format(value) },
  { title: "Metric", cell: ({ name }) => <span className="mono">{name}</span> },
  { title: "Labels", className: "muted", cell: ({ labels }) => labels },
  { title: "Instance", className: "muted mono", cell: ({ instanceId }) => instanceId },
];

/** Shows the latest metrics that a client has pushed. */
export function ClientMetrics({ client, onClose }: { client: ConnectedClient; onClose(): void }) {
  const { clientId, software, host, user } = client;
  const path = `/api/clients/metrics?${new URLSearchParams({ clientId, software, host, user })}`;
  const metrics = useQuery({ queryKey: [path], queryFn: () => ask<ClientMetric[]>(path), refetchInterval: 3000 });
  const [search, setSearch] = useState("");
  const rows = metrics.data?.filter(({ name, labels }) => `${name} ${labels}`.includes(search.trim()));
  return (
    <Dialog title={`Metrics of ${clientId || "a client without an id"}`} onClose={onClose}>
      <div className="client-metrics">
        <SearchField value={search} onChange={setSearch} />
        {metrics.isPending ? <Loading what="metrics" /> : null}
        <ErrorNote error={metrics.error} />
        {rows === undefined ? null : rows.length === 0 ? (
          <p className="muted">{search === "" ? "The client no longer pushes metrics." : "No metric matches."}</p>
        ) : (
          <Table
            label="Client metrics"
            columns={COLUMNS}
            rows={rows}
            rowKey={({ instanceId, name, labels }) => `${instanceId} ${name} ${labels}`}
          />
        )}
      </div>
    </Dialog>
  );
}
