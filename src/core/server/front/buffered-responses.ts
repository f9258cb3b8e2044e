import type { NodeConfig } from "../../config/node-config.js";

/**
 * Maximum fetch size in bytes while memory is low, for clients that have not read a response yet.
 */
const FIRST_FETCH_BYTES = 512 * 1024;

/**
 * Limits the fetched data that clients have not read yet, across all connections of a broker.
 *
 * Below half of the limit, each fetch gets the size it requests. Above half, clients that have
 * never read a response share only three quarters of the limit and get small responses, so that
 * they leave room for clients that do read. If no room is left, a fetch gets one batch, so that
 * every client makes progress.
 */
export class BufferedResponses {
  bytes = 0;
  private readonly max: number;

  constructor(max: number) {
    this.max = max;
  }

  /**
   * Returns the maximum size of a fetch, in bytes. `ownBytes` is the part of `bytes` that belongs
   * to this fetch. `largestReadBytes` is `ClientConnection.largestReadBytes`.
   */
  maxFetchBytes(ownBytes: number, largestReadBytes: number): number {
    const { max } = this;
    const others = this.bytes - ownBytes;
    if (others * 2 < max) return max - others;
    const bound = largestReadBytes > 0 ? max : max * 0.75;
    return Math.max(1, Math.min(bound - others, Math.max(FIRST_FETCH_BYTES, 2 * largestReadBytes)));
  }
}

/** Returns the configured limit, in bytes. The config's former name is also accepted. */
export function maxBufferedResponseBytes(config: NodeConfig): number {
  const name = "holdfast.buffered.responses.max.bytes";
  const earlierName = "holdfast.unread.answers.max.bytes";
  const isEarlier = config.properties.has(earlierName) && !config.properties.has(name);
  return config.number(isEarlier ? earlierName : name);
}
