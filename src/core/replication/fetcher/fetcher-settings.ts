import type { NodeConfig } from "../../config/node-config.ts";
import { livenessTimes } from "../../raft/liveness-times.ts";

/** Settings for fetching as a follower: `replica.socket.timeout.ms` and `replica.fetch.…`. */
export interface FetcherSettings {
  readonly requestTimeoutMs: number;
  /** Whether the user has set `replica.socket.timeout.ms`. If so, the value is used unchanged. */
  readonly isTimeoutSet: boolean;
  /** Maximum time that the leader waits for `minBytes`, in ms. */
  readonly waitMs: number;
  readonly minBytes: number;
  /** Maximum response size, in bytes. A single batch may exceed this limit. */
  readonly maxBytes: number;
  /** Whether the user has set `replica.fetch.response.max.bytes`. If so, in-sync followers use all of it. */
  readonly isMaxBytesSet: boolean;
  readonly maxPartitionBytes: number;
  /** Maximum backoff after errors, in ms. */
  readonly maxBackoffMs: number;
}

export function fetcherSettings(config: NodeConfig): FetcherSettings {
  return {
    requestTimeoutMs: config.number("replica.socket.timeout.ms"),
    isTimeoutSet: livenessTimes(config).replicaFetchMs !== null,
    waitMs: config.number("replica.fetch.wait.max.ms"),
    minBytes: config.number("replica.fetch.min.bytes"),
    maxBytes: config.number("replica.fetch.response.max.bytes"),
    isMaxBytesSet: config.properties.has("replica.fetch.response.max.bytes"),
    maxPartitionBytes: config.number("replica.fetch.max.bytes"),
    maxBackoffMs: config.number("replica.fetch.backoff.ms"),
  };
}
