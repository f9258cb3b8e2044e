import { Starter } from "./starter.ts";

/**
 * Window in which several signals count as one, in ms. Ctrl-C can arrive twice, because the
 * terminal sends it to both npm and this process, and npm forwards it.
 */
const SAME_KEYSTROKE_MS = 500;
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
export type StopSignal = (typeof SIGNALS)[number];

/**
 * Handles SIGTERM, SIGINT, SIGHUP and the exit of the parent process. The first of these requests a
 * clean stop, and the second stops immediately.
 */
export class StopSignals {
  onSecondRequest: () => void = () => undefined;
  readonly first: Promise<StopSignal>;
  /** Abort signal that fires when a stop is first requested. */
  readonly cancel: AbortSignal;
  readonly starter: Starter;
  private requestedAt: number | null = null;
  private resolveFirst: (signal: StopSignal) => void = () => undefined;
  private readonly onSignal = (signal: StopSignal): void => this.request(signal);

  constructor() {
    const cancelling = new AbortController();
    this.cancel = cancelling.signal;
    this.first = new Promise((resolve) => {
      this.resolveFirst = (signal) => {
        cancelling.abort();
        resolve(signal);
      };
    });
    for (const signal of SIGNALS) process.on(signal, this.onSignal);
    this.starter = new Starter(() => {
      // The parent may have forwarded a signal before it exited, so its exit must not count as a
      // second request.
      if (!this.requested) this.request("SIGTERM");
    });
    this.starter.watchPackageManager();
  }

  get requested(): boolean {
    return this.requestedAt !== null;
  }

  request(signal: StopSignal): void {
    if (this.requestedAt === null) {
      this.requestedAt = performance.now();
      this.resolveFirst(signal);
    } else if (performance.now() - this.requestedAt > SAME_KEYSTROKE_MS) this.onSecondRequest();
  }

  close(): void {
    this.starter.close();
    for (const signal of SIGNALS) process.off(signal, this.onSignal);
  }
}
