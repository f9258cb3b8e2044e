import { formatListedLog } from "../inventory/inventory.ts";
import { listLog } from "../inventory/log-listing.ts";
import type { Log } from "../log.ts";
import type { LogDirectory } from "./log-directory.ts";

/** Collects what a running node says about its logs in the inventory and in Kafka's file of recovery points. */
export class RecoveryLines {
  private readonly recoveryPoints: string[] = [];
  private readonly listing: string[] = [];

  add(log: Log): void {
    if (log.failure !== null || !log.hasDirectory) return;
    const point = Math.max(log.checkpoint.recoveryPoint, log.damage?.expectedEnd ?? 0);
    this.recoveryPoints.push(`${log.topic} ${log.partition} ${point}`);
    this.listing.push(formatListedLog(listLog(log, false)));
  }

  /** Calls `done` once for each of the two files. */
  writeTo(directory: LogDirectory, done: (() => void) | null): void {
    if (!directory.online) return;
    directory.recoveryPointFile.writeLines(this.recoveryPoints, done);
    directory.writeInventory(this.listing.join(""), done);
  }
}
