import type { Clock, Loop, Timers } from "../../ports/index.ts";
import type { ReadBuffers } from "../../storage/files/read-buffers.ts";
import type { ClientFailures } from "../applications/client-failures.ts";
import type { BufferedResponses } from "./buffered-responses.ts";
import type { Dispatcher } from "./dispatcher.ts";
import type { HeldConnections } from "./held-connections.ts";
import type { NodeReserve } from "./limits/node-reserve.ts";
import type { RateLimitedLogger } from "./rate-limited-logger.ts";
import type { RequestMemory } from "./request-memory.ts";
import type { ServerConnection } from "./server-connection.ts";
import type { ServerMetrics } from "./server-metrics.ts";

/** The part of `ServerFront` that a connection uses. */
export interface ConnectionFront {
  readonly clock: Clock;
  readonly loop: Loop;
  readonly timers: Timers;
  readonly metrics: ServerMetrics;
  readonly bufferedResponses: BufferedResponses;
  readonly memory: RequestMemory;
  /** Memory in which large requests are gathered. */
  readonly requestBuffers: ReadBuffers;
  readonly reserve: NodeReserve;
  readonly held: HeldConnections;
  readonly dispatcher: Dispatcher;
  readonly clientFailures: ClientFailures;
  readonly rateLimitedLogger: RateLimitedLogger;
  /** Value of `socket.request.max.bytes`. */
  readonly maxRequestBytes: number;
  /**
   * Value of `sasl.server.max.receive.size`, which limits requests until the client has
   * authenticated.
   */
  readonly maxLoginBytes: number;
  /** Called before a connection is closed whose client has not logged in. */
  onLoginRefused(connection: ServerConnection, reason: string): void;
  /** Called if a client starts a TLS handshake on a listener without TLS. */
  onUnexpectedTls(connection: ServerConnection, reason: string): void;
  onConnectionGone(connection: ServerConnection): void;
}
