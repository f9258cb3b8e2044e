import type { Timers } from "../../core/ports/index.ts";
import { Apis } from "../../core/protocol/apis.ts";
import type { ClientConnection, Request } from "../../core/server/front/request.ts";
import { isRequestFor } from "./requests.ts";

/** The requests of a producer without transactions, apart from Metadata. */
const PRODUCER_APIS: ReadonlySet<number> = new Set(
  [
    ...[Apis.ApiVersions, Apis.SaslHandshake, Apis.SaslAuthenticate, Apis.InitProducerId],
    ...[Apis.Produce, Apis.GetTelemetrySubscriptions, Apis.PushTelemetry],
  ].map(({ key }) => key),
);

interface Entry {
  readonly clientId: string;
  /** Timers of the run of the connection's broker. */
  readonly timers: Timers;
  /** Whether all requests so far were those of a producer without transactions. */
  isProducer: boolean;
  /** The producer's last request; null for other clients. */
  last: Request | null;
}

/** The connections of applications to an in-process cluster. */
export class ClientConnections {
  private readonly entries = new Map<ClientConnection, Entry>();
  /** Ids of the clients that have lost a broker. An idle one may take long to reconnect. */
  private readonly cutOff = new Set<string>();

  onRequest(request: Request, timers: Timers): void {
    const { connection } = request;
    let entry = this.entries.get(connection);
    if (entry === undefined) {
      entry = { clientId: request.clientId ?? "", timers, isProducer: true, last: null };
      this.entries.set(connection, entry);
      connection.observe({ onConnectionClosed: () => this.entries.delete(connection) });
    }
    entry.isProducer &&= isRequestFor(Apis.Metadata, request)
      ? request.body.allowAutoTopicCreation
      : PRODUCER_APIS.has(request.api.key);
    entry.last = entry.isProducer ? request : null;
  }

  /** Call this when the run of a broker has ended, because its connections send no notification. */
  onBrokerEnded(timers: Timers): void {
    for (const [connection, entry] of this.entries) {
      if (entry.timers !== timers) continue;
      this.entries.delete(connection);
      this.cutOff.add(entry.clientId);
    }
  }

  /** Returns the ids of the clients that have not disconnected by themselves. */
  clientIds(): Set<string> {
    return new Set([...this.cutOff, ...this.entries.values().map(({ clientId }) => clientId)]);
  }

  /** Closes a producer's idle connections, which makes it refresh its metadata. Returns whether it has connections. */
  closeIdle(clientId: string, reason: string): boolean {
    const idle = [...this.entries].filter(
      ([{ authentication }, entry]) => entry.isProducer && entry.clientId === clientId && authentication.isComplete,
    );
    for (const [connection, entry] of idle) {
      // A producer that misses a response would write its records again.
      entry.timers.schedule(0, { onTimer: () => entry.last?.isDone && connection.reject(reason) });
    }
    return idle.length > 0;
  }
}
