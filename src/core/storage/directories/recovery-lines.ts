import { formatListedLog } from "../inventory/inventory.ts";
import { listLog } from "../inventory/log-listing.ts";
import type { Log } from "../log.ts";
import type { LogDirectory } from "./log-directory.ts";

/** Collects what a running node says about its logs in the inventory and in Kafka's file of recovery points. */
export class RecoveryLines {
  private readonly recoveryPoints: string[] = [];
  private readonly listing: string[] = [];
  /** The recovery points in the inventory, by the logs' keys in `AnnouncementFile`. */
  readonly listedPoints = new Map<number, number>();

  add(log: Log): void {
    if (log.failure !== null || !log.hasDirectory) return;
    const point = Math.max(log.checkpoint.recoveryPoint, log.damage?.expectedEnd ?? 0);
    this.recoveryPoints.push(`${log.topic} ${log.partition} ${point}`);
    this.listing.push(formatListedLog(listLog(log, false)));
    this.listedPoints.set(log.writer.announcer.key, log.checkpoint.recoveryPoint);
  }

  /** Calls `done` once for each of the two files, or only `onListed` for the inventory if that is given. */
  writeTo(directory: LogDirectory, done: (() => void) | null, onListed: (() => void) | null = done): void {
    if (!directory.online) return;
    directory.recoveryPointFile.writeLines(this.recoveryPoints, done);
    directory.writeInventory(this.listing.join(""), onListed);
  }
}
