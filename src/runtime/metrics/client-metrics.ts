import type { ClientTelemetry, ReportingClient } from "../../core/server/telemetry/client-telemetry.ts";
import type { Series } from "../../core/server/telemetry/series.ts";
import type { Exposition } from "./exposition.ts";

/** Adds the metrics that clients have pushed. Their prefix keeps a client from imitating the broker's own metrics. */
export function* exposeClients(telemetry: ClientTelemetry, into: Exposition): Iterable<void> {
  const clients = telemetry.clients();
  into.single("holdfast_telemetry_clients", clients.length);
  into.single("holdfast_telemetry_series", telemetry.seriesCount);
  into.single("holdfast_telemetry_truncated_pushes_total", telemetry.truncatedPushes);
  const families = new Map<string, [ReportingClient, Series][]>();
  for (const client of clients) {
    for (const series of client.series.values())
      if (!families.get(series.name)?.push([client, series])) families.set(series.name, [[client, series]]);
    yield;
  }
  for (const [name, members] of families) {
    into.customFamily(`kafka_client_${name}`, members[0][1].isCounter ? "counter" : "gauge", "Pushed by clients.");
    for (const [{ clientId, instanceId }, { labels, value }] of members)
      into.sample(value, { client_id: clientId, client_instance_id: instanceId, ...labels });
    yield;
  }
}
