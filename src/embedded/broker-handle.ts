import type { Corruption, CorruptionSpec } from "../cluster/faults/corruption.ts";
import type { PowerLoss } from "../cluster/faults/power-losses.ts";
import type { Fault } from "./faults.ts";

/** One broker of a cluster, with methods to inject faults and recover from them. */
export interface BrokerHandle {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  /** Whether the broker is running and not paused. */
  readonly isUp: boolean;
  /** Kills the broker, like SIGKILL. Its data is kept. */
  kill(): Promise<void>;
  /** Hands over the broker's partition leaderships and shuts the broker down cleanly. */
  stop(): Promise<void>;
  /** Starts the broker, or restarts it if it is running. Resolves once it is serving clients. */
  restart(): Promise<void>;
  /**
   * Kills the broker and deletes its data, as if its machine were lost. After `restart`, the broker
   * refetches all data from the other brokers.
   */
  wipe(): Promise<void>;
  /**
   * Damages a log on the broker's disk, and returns exactly what was changed. The broker may be
   * running or down, and is not notified.
   */
  corrupt(spec: CorruptionSpec): Promise<Corruption>;
  /**
   * Kills the broker and discards the data that it has not synced. After `restart`, the broker sees
   * that its machine has rebooted. A broker that is already down loses no data.
   */
  powerLoss(): Promise<PowerLoss>;
  /** Pauses the broker, like SIGSTOP, until the fault is healed. Its connections stay open. */
  pause(): Promise<Fault>;
  /** Delays each write and sync of the broker's disk by `msPerWrite`, until the fault is healed. */
  slowDisk(options: { readonly msPerWrite: number }): Promise<Fault>;
}
