/** Size of the arrays that are indexed by API key. It leaves room for new APIs. */
const API_KEYS = 128;

/**
 * Counters of `ServerFront` since startup. They are plain fields because they are updated on the
 * hot path.
 */
export class ServerMetrics {
  /** Requests passed to a handler, by API key. */
  readonly requests: Float64Array = new Float64Array(API_KEYS);
  /** Responses sent, by API key. */
  readonly responses: Float64Array = new Float64Array(API_KEYS);
  /** Total time from the last byte of a request to its response, in ms, by API key. */
  readonly requestMs: Float64Array = new Float64Array(API_KEYS);
  bytesIn = 0;
  bytesOut = 0;
  /** Currently open connections. */
  connections = 0;
  connectionsAccepted = 0;
  connectionsClosed = 0;
  /** Connections closed immediately because of the per-address or total limit. */
  connectionsRefused = 0;
  connectionsIdleClosed = 0;
  /** First logins on a connection, with SASL or TLS. */
  readonly authentications = { successful: 0, failed: 0 };
  /** Later SASL logins on a connection (KIP-368). */
  readonly reauthentications = { successful: 0, failed: 0 };
  /** Connections closed because they sent a request after their SASL session had expired. */
  expiredConnectionsKilled = 0;
  /** Connections closed because of an invalid request. */
  protocolErrors = 0;
  /** Exceptions thrown by handlers. Each one is a bug. */
  handlerFailures = 0;
  /** Requests that are being processed, or whose responses wait for earlier ones. */
  requestsInFlight = 0;
  requestBytesInFlight = 0;
  /** Requests forwarded to the controller. */
  requestsForwarded = 0;
  /** Requests that were throttled because of a quota. */
  requestsThrottled = 0;
}
