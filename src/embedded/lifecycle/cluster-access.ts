import type { Admin } from "../../admin/admin.ts";
import type { BrokerViews } from "../../admin/broker-views.ts";
import type { RegistryAccess } from "../../admin/registry/registry-access.ts";
import type { EventLog } from "../events.ts";
import type { FaultHistory } from "../waiting/fault-history.ts";

/** The queries that a wait sends to the brokers. */
export type WaitViews = Pick<BrokerViews, "any" | "link" | "partition">;
/** The part of `EventLog` that a wait uses. */
type WaitEvents = Pick<EventLog, "subscribe" | "listen" | "newestSeq">;

/** The way to a cluster's brokers, which may run in this program or in another. */
export interface ClusterAccess {
  /** Number of brokers. */
  readonly size: number;
  readonly views: WaitViews;
  /** Events of the brokers; null if this program does not receive them. */
  readonly events: WaitEvents | null;
  /** The cluster's schema registry; undefined if it has none, or its address is unknown. */
  readonly registry: RegistryAccess | undefined;
  /** The faults of a cluster that this program runs. */
  readonly history?: FaultHistory;
  /** Reports a likely mistake. Default: a process warning. */
  warn?(text: string, code: string): void;
  /** Returns the current client. A restore replaces it. */
  admin(): Promise<Admin>;
  /** Returns false once `admin` has been replaced or closed. */
  isCurrent(admin: Admin): boolean;
  /** Returns whether the brokers are known to run, so that silence only means a busy machine. */
  isKnownToRun(): boolean;
  /** Throws a `HoldfastError` if the cluster was stopped, or the connection was closed. */
  requireOpen(): void;
  waitUntilInSync(topic: string, timeoutMs: number): Promise<void>;
}
