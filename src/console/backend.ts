import type { Attempt } from "./attempts.ts";
import type { ConsoleEvent, Hello } from "./event.ts";
import type { MomentRuns } from "./moments.ts";

export interface Watcher {
  onHello(hello: Hello): void;
  /**
   * Called for each event. `isReplayed` means that the event belongs to a replay, which runs as
   * fast as possible.
   */
  onEvent(event: ConsoleEvent, isReplayed: boolean): void;
  /**
   * Called when the stream breaks. After a reconnect, the stream delivers the missed events.
   * `isFinal` means that the stream will not reconnect.
   */
  onLost(isFinal: boolean): void;
}

/**
 * The source of the pages' data: the console's server, or brokers that run in the page. Paths are
 * the same for both.
 */
export interface Backend {
  /** Whether the brokers run in this page. If so, there is no server to send a security policy. */
  readonly isInPage: boolean;
  /**
   * Runs simulations that kill the leader at a chosen event; null for real brokers, which do not
   * support this.
   */
  readonly moments: MomentRuns | null;
  ask(path: string): Promise<Response>;
  /** Sends a POST request. Further attempts at the same change get the response to the first. */
  command(path: string, body: unknown, attempt?: Attempt): Promise<Response>;
  /** Opens an event stream. Returns a function that closes it. */
  watch(path: string, watcher: Watcher): () => void;
  /** Returns the brokers' current time, in ms since 1970. The value may be fractional. */
  now(): number;
  /** Returns a unique name for the next run of the page's producer. */
  nameRun(): string;
  /**
   * Returns a link that replays this run for anyone who opens it, or null if the run is too long
   * for a link. The function itself is null for real brokers, because their runs cannot be
   * replayed.
   */
  readonly linkToRun: (() => Promise<string | null>) | null;
}
