import { EventSource, type StreamedEvent } from "../admin/event-source.ts";
import { withLogin } from "../admin/http-endpoint.ts";
import type { RunningCluster } from "../cluster/running-cluster.ts";
import type { BrokerEvent } from "../core/base/events.ts";

const SOURCE_OPTIONS = { retryMs: 20, keepsProcessAlive: false };

/**
 * Subscribes to the events of all brokers. Resolves with an unsubscribe function once every running
 * broker is streaming its events. Returns null if the engine publishes no events.
 */
export function listenToBrokers(
  cluster: RunningCluster,
  listener: (broker: number, event: BrokerEvent) => void,
): Promise<() => void> | null {
  if (cluster.subscribe !== null) return Promise.resolve(cluster.subscribe(listener));
  if (cluster.engine.name === "kafka") return null;
  return openEventSources(cluster, listener);
}

async function openEventSources(
  { plan, brokers, runtime, httpToken }: RunningCluster,
  listener: (broker: number, event: BrokerEvent) => void,
): Promise<() => void> {
  const sources: EventSource[] = [];
  const connections = brokers.map((broker) => {
    const { id, httpPort } = broker.plan;
    return new Promise<void>((resolve) => {
      const streamListener = {
        onEvent: ({ broker: _, ...event }: StreamedEvent) => {
          if (event.kind !== "gap") listener(id, event as BrokerEvent);
        },
        onConnected: () => resolve(),
        onLost: () => undefined,
      };
      const address = withLogin({ host: plan.host, port: httpPort as number }, runtime, httpToken);
      const source = new EventSource(id, address, streamListener, {
        ...SOURCE_OPTIONS,
        getProcessId: () => broker.pid,
      });
      sources.push(source);
      source.open();
      if (broker.state !== "running") resolve();
    });
  });
  await Promise.all(connections);
  return () => {
    for (const source of sources) source.close();
  };
}
