import type { Compression, Digest, Network } from "../../core/ports/index.ts";
import type { DenialMemory } from "./denial-memory.ts";
import type { Patience } from "./patience.ts";

export interface RecordPorts {
  readonly digest: Digest;
  readonly compression: Compression;
}

/**
 * Services that a cluster client uses: network, codecs, time and random numbers. A simulated
 * cluster replaces them with simulated versions.
 */
export interface ClientRuntime {
  /** Matches the names of APIs that count as unsupported, even if a broker offers them. */
  readonly ignoredApis?: RegExp;
  readonly network: Network;
  /** The software's name, for a client that acts as an application. The failures of Holdfast's own are no incidents. */
  readonly software?: string;
  /** Whether connections log in with a password or a certificate. */
  readonly hasCredentials?: boolean;
  /** The same login and TLS options, for the brokers' HTTP ports. */
  readonly httpLogin?: {
    readonly userInfo: string | undefined;
    readonly tls: object | undefined;
    /** Returns the TLS options for those ports if the brokers' listener has no TLS. */
    readonly httpsTrust?: () => object;
  };
  /**
   * Returns the current OAuth token; absent if connections log in otherwise. Throws a `Failure` if
   * the issuer provides none.
   */
  readonly currentToken?: () => Promise<string>;
  /** The SASL mechanism, and a way to reach the same listeners as somebody else; absent without SASL. */
  readonly sasl?: {
    readonly mechanism: string;
    /** Name of the user; undefined if the mechanism has none. */
    readonly user: string | undefined;
    withLogin(login: PersonalLogin): ClientRuntime;
  };
  /** Keeps connections from repeating denied requests; absent for clients that do not poll. */
  readonly denials?: DenialMemory;
  recordPorts(): Promise<RecordPorts>;
  /** Returns the time in ms since 1970. */
  wallMs(): number;
  /** Returns the current time on the monotonic clock that timestamps events, in ns. */
  monotonicNs(): number;
  /**
   * Calls `body` once after `ms` milliseconds. If `keepsProcessAlive` is false, the pending call
   * does not keep the process running.
   */
  later(ms: number, body: () => void, keepsProcessAlive?: boolean): ScheduledCall;
  pause(ms: number): Promise<void>;
  /** Returns a random integer from 0 to `bound` − 1. */
  below(bound: number): number;
  /** Called when a request has to wait because the client exceeds a quota. */
  onThrottle?(throttling: Throttling): void;
  /** Whether the user has asked that nothing is changed in the cluster. */
  readonly isReadOnly?: boolean;
  /** The timeouts in the client's file. They apply only with `onWait`. */
  readonly timeouts?: ClientTimeouts | undefined;
  /** Makes an `Admin` wait for a slow cluster (see `Patience`). Called when the client begins to wait for `brokers`. */
  onWait?(brokers: readonly string[], limitMs: number): void;
  /** Set by a patient `Admin` for its connections. */
  readonly patience?: Patience | undefined;
}

export interface ClientTimeouts {
  /** Time to wait for a broker that is running, in ms (`request.timeout.ms`). */
  readonly requestMs?: number | undefined;
  /** Time to wait while no broker responds, in ms (`default.api.timeout.ms`). */
  readonly totalMs?: number | undefined;
}

/** A password, or a source of OAuth tokens that throws a `Failure` if it has none. */
export type PersonalLogin =
  | { readonly mechanism: string; readonly username: string; readonly password: string }
  | { readonly mechanism: "OAUTHBEARER"; currentToken(): Promise<string> };

export interface Throttling {
  /** Address of the broker. */
  readonly broker: string;
  /** Name of the API whose requests exceed the quota. */
  readonly api: string;
  /** Time to wait, in ms; null if the broker does not report it. */
  readonly ms: number | null;
}

export interface ScheduledCall {
  cancel(): void;
}
