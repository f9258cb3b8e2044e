// The messages between the page and the worker that runs the simulated cluster. They contain only
// plain data.

import type { ConsoleEvent, Hello } from "../../console/event.ts";
import type { Mark, Setup } from "../../console/moments.ts";

/** Virtual time in whole microseconds since the cluster started. */
export type Moment = number;

/**
 * Virtual time by which all brokers are ready. Before this time, actions cannot be executed and
 * runs cannot be opened.
 */
export const SERVING_US: Moment = 1_000_000;

/** A POST request to the console's routes, such as `/api/run`, `/api/fault` or `/api/chapter`. */
export interface Command {
  readonly path: string;
  readonly body: unknown;
}

/** A command and the virtual time at which it is executed. */
export interface Action extends Command {
  readonly at: Moment;
}

/**
 * All actions of a run, in order. Together with the seed, they determine the whole run, so
 * replaying them produces the same events.
 */
export type Script = readonly Action[];

/** Limits for scripts. Without them, a link could keep a browser busy forever. */
export const SCRIPT_LIMITS = {
  /** Maximum duration of a run: one hour. */
  us: 3_600_000_000,
  actions: 500,
  /** Maximum length of each action's path and body, serialized as JSON. */
  bytes: 65_536,
} as const;

/** Messages from the page to the worker. */
export type ToWorker =
  /**
   * Starts a new cluster with this seed and script, and plays it up to virtual time `us`. Ends all
   * event streams. The script's later actions run as scheduled, unless the user acts first.
   */
  | { readonly type: "open"; readonly seed: number; readonly script: Script; readonly us: Moment }
  /**
   * Sets the speed of virtual time: 1 is real time, 0.1 is a tenth of real time, and 0 stops time.
   * Time is stopped after `open`.
   */
  | { readonly type: "speed"; readonly speed: number }
  /** Continues until a broker event is sent to the page, and then stops time. */
  | { readonly type: "step" }
  /**
   * Moves to an earlier or later virtual time in the same run. Moving back requires a replay, which
   * ends all event streams, as `open` does.
   */
  | { readonly type: "to"; readonly us: Moment }
  /**
   * Executes a POST request to the console. The request is added to the script at the current time
   * and replaces all later actions. The `answer` arrives when enough virtual time has passed. A
   * request that only reads data, such as consumer lag or messages, is handled like `ask`.
   */
  | { readonly type: "do"; readonly id: number; readonly command: Command }
  /**
   * Executes a GET request to the console. `path` includes the query string. The request never
   * changes the run, and gets a response even while time is stopped.
   */
  | { readonly type: "ask"; readonly id: number; readonly path: string }
  /**
   * Opens an event stream that starts after event number `since`, or with the next event if `since`
   * is omitted. The worker sends a `hello` and then an `event` for each event, like `/api/events`.
   */
  | {
      readonly type: "watch";
      readonly id: number;
      readonly topic: string | null;
      readonly partition: number;
      readonly since?: number;
    }
  /** Closes an event stream. */
  | { readonly type: "leave"; readonly id: number }
  /**
   * Requests the events on a message's path, from a separate run. The response is an `answer`, as
   * for `ask`.
   */
  | { readonly type: "way"; readonly id: number; readonly seed: number }
  /** Requests the result of killing the leader at one of the events on the message's path. */
  | {
      readonly type: "death";
      readonly id: number;
      readonly seed: number;
      readonly setup: Setup;
      readonly mark: Mark;
    };

/** Messages from the worker to the page. */
export type FromWorker =
  /** Signals that the worker is ready to accept `open`. This is the worker's first message. */
  | { readonly type: "ready"; readonly release: string }
  /**
   * The current virtual time, sent after each change and several times per second while time is
   * running. `until` is the target time while the run is fast-forwarded after `open` or `to`, and
   * null otherwise.
   */
  | {
      readonly type: "time";
      readonly us: Moment;
      /** Current time on the brokers' clocks, in ms since 1970. */
      readonly ms: number;
      readonly speed: number;
      readonly until: Moment | null;
    }
  /** The seed and all actions, sent after each change. */
  | { readonly type: "script"; readonly seed: number; readonly script: Script }
  /**
   * The hash of everything that has happened up to `us`, sent whenever time stops. Identical runs
   * have the same hash.
   */
  | { readonly type: "hash"; readonly us: Moment; readonly hash: string }
  /** An error shown to the user if a request is invalid or the cluster cannot continue. */
  | { readonly type: "failed"; readonly error: string; readonly advice: string }
  /** The response to `do` or `ask`, in the format that the console's server uses. */
  | { readonly type: "answer"; readonly id: number; readonly status: number; readonly body: unknown }
  | { readonly type: "hello"; readonly id: number; readonly hello: Hello }
  /** An event on an event stream. `id` matches the id of the `watch` message. */
  | { readonly type: "event"; readonly id: number; readonly event: ConsoleEvent };
