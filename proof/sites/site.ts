import type { Socket } from "node:net";
import type { ClientRuntime } from "../../src/admin/client/client-runtime.ts";
import type { BrokerProcess } from "../../src/cluster/broker-process.ts";
import type { BrokerCommand } from "../../src/cluster/engine.ts";
import type { BrokerPlan } from "../../src/cluster/plan.ts";
import type { ClientSettings } from "../clients/settings.ts";
import type { Settings } from "../configs/node-config.ts";

export const SITE_NAMES = ["namespaces", "loopback"] as const;
export type SiteName = (typeof SITE_NAMES)[number];

/** A fault of the network that is in force. */
export interface Disturbance {
  /** Returns whether the fault has affected any traffic. */
  hasHit(): boolean | Promise<boolean>;
  heal(): unknown;
}

/** What clients lose: the responses or all data of their open connections, or new connections too. */
export type ClientLoss = "responses" | "connections" | "access";

export interface MetricsLogin {
  readonly authority: string;
  readonly token: string;
}

/** Where the brokers and clients run, and the network between them. */
export interface Site {
  /** Addresses and login of the proof's own requests, which the faults of the clients' network spare. */
  readonly adminServers: string;
  readonly adminRuntime: ClientRuntime | undefined;
  /** The same login, as properties of a Java client. */
  readonly adminSettings: Readonly<Record<string, string>>;
  readonly clientAccess: Pick<ClientSettings, "servers" | "login">;
  /** The authority's certificate and the token with which Prometheus reads the metrics; null if they are open. */
  readonly metricsLogin: MetricsLogin | null;
  /** Returns a node's settings with the paths, addresses and security of this site. Changes nothing else. */
  adapt(broker: BrokerPlan, given: Settings): Settings;
  /** Returns a command that runs on a broker's machine, or on that of the clients. */
  place(host: number | "clients", command: BrokerCommand): BrokerCommand;
  /** Waits until the clients can work with the brokers, which have just started. */
  untilReady(brokers: readonly BrokerProcess[], topics: readonly string[], limitMs: number): Promise<void>;
  /** Opens a connection that needs no login. */
  connect(broker: number): Socket;
  /** Blocks the traffic from the brokers in `a` to those in `b`, and back unless `oneWay` is set. */
  partition(a: number[], b: number[], oneWay: boolean): Promise<Disturbance>;
  dropClientTraffic(broker: number, loss: ClientLoss): Promise<Disturbance>;
  /** Adds `ms` in each direction. */
  delayClients(broker: number, ms: number): Promise<Disturbance>;
  close(): unknown;
}
