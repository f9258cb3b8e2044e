/** How long a slow response is remembered, in ms. */
const REMEMBERED_MS = 600_000;
const TIMEOUT_FACTOR = 4;

/**
 * Remembers a peer's longest recent response time. A busy peer may soon need even longer, so the
 * timeout is a multiple of that time.
 */
export class SlowestResponse {
  private longestMs = 0;
  private expiresMs: number = Number.NEGATIVE_INFINITY;

  add(tookMs: number, nowMs: number): void {
    if (nowMs < this.expiresMs && tookMs < this.longestMs) return;
    this.longestMs = tookMs;
    this.expiresMs = nowMs + REMEMBERED_MS;
  }

  /** Returns the timeout for the peer's next response, in ms. The result is at least `minMs`. */
  timeoutMs(minMs: number, nowMs: number): number {
    return nowMs < this.expiresMs ? Math.max(minMs, TIMEOUT_FACTOR * this.longestMs) : minMs;
  }
}
