import { formatListedLog } from "../inventory/inventory.js";
import { listLog } from "../inventory/log-listing.js";
import type { Log } from "../log.js";
import type { LogDirectory } from "./log-directory.js";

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
