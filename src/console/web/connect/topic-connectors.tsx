import { type UseQueryResult, useQuery } from "@tanstack/react-query";
import type { Connector } from "../../shapes";
import { ask } from "../ui/api";
import { ErrorNote, Loading } from "../ui/parts";
import { useStatus } from "../ui/status";
import { ConnectorTable } from "./connector-table";

export function useTopicConnectors(topic: string, hasConnect: boolean): UseQueryResult<readonly Connector[]> {
  return useQuery({
    queryKey: ["connectors", topic],
    queryFn: () => ask<readonly Connector[]>(`/api/topics/${encodeURIComponent(topic)}/connectors`),
    enabled: hasConnect,
    // Each refresh sends one request per connector to Kafka Connect.
    refetchInterval: 15_000,
  });
}

/** Lists the connectors that read or write a topic. Shows nothing without Kafka Connect. */
export function TopicConnectors({ topic }: { topic: string }) {
  const hasConnect = (useStatus().data?.connect ?? null) !== null;
  const connectors = useTopicConnectors(topic, hasConnect);
  if (!hasConnect) return null;
  return (
    <section className="card" aria-label="Connectors of this topic">
      <header>
        <h2>Connectors</h2>
      </header>
      {connectors.isPending ? <Loading what="connectors" /> : null}
      <ErrorNote error={connectors.error} />
      {connectors.data === undefined ? null : connectors.data.length === 0 ? (
        <p className="muted">No connector has read or written this topic.</p>
      ) : (
        <ConnectorTable connectors={connectors.data} />
      )}
    </section>
  );
}
