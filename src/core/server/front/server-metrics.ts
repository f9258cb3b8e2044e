/** Size of the arrays that are indexed by API key. It leaves room for new APIs. */
const API_KEYS = 128;

/**
 * Counters of `ServerFront` since startup. They are plain fields because they are updated on the
 * hot path.
 */
export class ServerMetrics {
  /** Requests passed to a handler, by API key. */
  readonly requests: Float64Array;
  /** Responses sent, by API key. */
  readonly responses: Float64Array;
  /** Total time from the last byte of a request to its response, in ms, by API key. */
  readonly requestMs: Float64Array;
  bytesIn: number;
  bytesOut: number;
  /** Currently open connections. */
  connections: number;
  connectionsAccepted: number;
  connectionsClosed: number;
  /** Connections closed immediately because of the per-address or total limit. */
  connectionsRefused: number;
  connectionsIdleClosed: number;
  /** Connections closed because of an invalid request. */
  protocolErrors: number;
  /** Exceptions thrown by handlers. Each one is a bug. */
  handlerFailures: number;
  /** Requests that are being processed, or whose responses wait for earlier ones. */
  requestsInFlight: number;
  requestBytesInFlight: number;
  /** Requests forwarded to the controller. */
  requestsForwarded: number;
  /** Requests that were throttled because of a quota. */
  requestsThrottled: number;

  constructor() {
    this.requests = new Float64Array(API_KEYS);
    this.responses = new Float64Array(API_KEYS);
    this.requestMs = new Float64Array(API_KEYS);
    this.bytesIn = 0;
    this.bytesOut = 0;
    this.connections = 0;
    this.connectionsAccepted = 0;
    this.connectionsClosed = 0;
    this.connectionsRefused = 0;
    this.connectionsIdleClosed = 0;
    this.protocolErrors = 0;
    this.handlerFailures = 0;
    this.requestsInFlight = 0;
    this.requestBytesInFlight = 0;
    this.requestsForwarded = 0;
    this.requestsThrottled = 0;
  }
}
