import type { S3Keys } from "../../core/config/s3-settings.ts";

/** Time before their expiry at which credentials are replaced, and the interval for those without one, in ms. */
const REFRESH_MS = 300_000;
/** Minimum time between attempts to replace credentials that are still valid, in ms. */
const RETRY_MS = 10_000;

export interface IssuedKeys extends S3Keys {
  readonly expiration?: Date | undefined;
}

/** Keeps the credentials of one source, and replaces them before they expire. */
export class CredentialCache {
  private readonly fetch: () => Promise<IssuedKeys>;
  private readonly wallMs: () => number;
  private keys: IssuedKeys | null = null;
  private refreshAtMs = 0;
  private pending: Promise<IssuedKeys> | null = null;

  constructor(fetch: () => Promise<IssuedKeys>, wallMs: () => number) {
    this.fetch = fetch;
    this.wallMs = wallMs;
  }

  /** Returns valid credentials. Waits for the source only if there are none, and then throws its error. */
  async current(): Promise<S3Keys> {
    const { keys } = this;
    const nowMs = this.wallMs();
    if (keys === null || nowMs >= expiryOf(keys)) return this.refresh();
    if (nowMs >= this.refreshAtMs) {
      this.refreshAtMs = nowMs + RETRY_MS;
      // If the source still fails when the keys expire, requests report its error.
      this.refresh().catch(() => {});
    }
    return keys;
  }

  /** Replaces credentials that the server has rejected. Returns whether the source has different ones. */
  async replace(rejected: S3Keys): Promise<boolean> {
    if (this.keys === rejected) this.keys = null;
    const keys = await this.current();
    return (["accessKeyId", "secretAccessKey", "sessionToken"] as const).some((part) => keys[part] !== rejected[part]);
  }

  private refresh(): Promise<IssuedKeys> {
    this.pending ??= this.fetch()
      .then((keys) => {
        const nowMs = this.wallMs();
        const lifetimeMs = expiryOf(keys) - nowMs;
        const delayMs = Number.isFinite(lifetimeMs) ? Math.max(lifetimeMs - REFRESH_MS, lifetimeMs / 2) : REFRESH_MS;
        this.refreshAtMs = nowMs + delayMs;
        this.keys = keys;
        return keys;
      })
      .finally(() => {
        this.pending = null;
      });
    return this.pending;
  }
}

function expiryOf({ expiration }: IssuedKeys): number {
  return expiration?.getTime() ?? Number.POSITIVE_INFINITY;
}
