import { DiskError, type Ports, type TimerTask } from "../../ports/index.ts";
import { formatListedLog } from "../inventory/inventory.ts";
import { listLog } from "../inventory/log-listing.ts";
import type { CloseCompletion, LogManager } from "../log-manager.ts";
import type { LogCompletion } from "../pending-flushes.ts";
import { saveEpochs } from "./log-checkpointer.ts";
import type { LogDirectory } from "./log-directory.ts";

const CLOSE_POLL_MS = 2;

/**
 * Closes all logs. First saves indexes and snapshots, then flushes each log, and finally writes
 * checkpoints and markers.
 */
export class CloseTask implements LogCompletion, TimerTask {
  private readonly manager: LogManager;
  private readonly ports: Ports;
  private readonly brokerEpoch: number;
  private readonly completion: CloseCompletion;
  private waiting = 0;

  constructor(manager: LogManager, ports: Ports, brokerEpoch: number, completion: CloseCompletion) {
    this.manager = manager;
    this.ports = ports;
    this.brokerEpoch = brokerEpoch;
    this.completion = completion;
  }

  start(): void {
    this.manager.context.newFolders.finish();
    for (const journal of this.manager.context.journals.values()) journal.close();
    const logs = this.manager.logsToClose();
    this.waiting = logs.length;
    for (const log of logs) {
      const isPrepared = log.guard(() => log.prepareClose());
      if (isPrepared && log.epochs.dirty) saveEpochs(log);
      log.flush(this);
    }
    if (logs.length === 0) this.ports.timers.schedule(0, this);
  }

  onLogDone(): void {
    this.waiting--;
    if (this.waiting === 0) this.ports.timers.schedule(0, this);
  }

  onTimer(): void {
    // After a fatal error, the logs were dropped without a flush. A marker would call them complete, and an inventory
    // would leave them out.
    if (this.manager.isAbandoned) return;
    if (this.isBusy()) {
      this.ports.timers.schedule(CLOSE_POLL_MS, this);
      return;
    }
    try {
      for (const directory of this.manager.openDirectories)
        if (directory.online && this.manager.isLoaded) this.writeFinalCheckpoints(directory);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.ports.logger.error("The clean shutdown marker could not be written; the next start will recover the logs.", {
        error: error.message,
      });
    }
    this.manager.abandon();
    this.completion.onClosed();
  }

  /** Writes the checkpoints and the clean shutdown marker, after everything has been synced. Throws DiskError. */
  private writeFinalCheckpoints(directory: LogDirectory): void {
    const recovery: string[] = [];
    const starts: string[] = [];
    const highWatermarks: string[] = [];
    const cleaned: string[] = [];
    let listing = "";
    for (const log of this.manager.logsIn(directory)) {
      if (log.failure !== null || !log.hasDirectory) continue;
      const name = `${log.topic} ${log.partition}`;
      recovery.push(`${name} ${Math.max(log.flushedOffset, log.damage?.expectedEnd ?? 0)}`);
      if (log.logStartOffset > 0 || log.context.hasTiers) starts.push(`${name} ${log.logStartOffset}`);
      if (log.offsets.cleanedOffset > 0) cleaned.push(`${name} ${log.offsets.cleanedOffset}`);
      highWatermarks.push(`${name} ${log.highWatermark}`);
      listing += formatListedLog(listLog(log, true));
    }
    if (cleaned.length > 0) directory.cleanedOffsetFile.writeLinesNow(cleaned);
    directory.recoveryPointFile.writeLinesNow(recovery);
    directory.startOffsetFile.writeLinesNow(starts);
    directory.highWatermarkFile.writeLinesNow(highWatermarks);
    directory.writeCleanMarker(this.brokerEpoch);
    directory.writeLastInventory(listing);
  }

  private isBusy(): boolean {
    for (const log of this.manager.logsToClose()) {
      if (log.epochs.dirty) saveEpochs(log);
      if (log.compaction?.isSwapping === true || log.epochs.dirty || !log.syncer.isIdle || log.writer.isHeld)
        return true;
    }
    for (const directory of this.manager.openDirectories) {
      const { recoveryPointFile, startOffsetFile, highWatermarkFile, inventoryFile, cleanedOffsetFile } = directory;
      const files = [recoveryPointFile, startOffsetFile, highWatermarkFile, inventoryFile, cleanedOffsetFile];
      for (const file of files) {
        if (directory.online && !file.isIdle) return true;
      }
      const journal = directory.online ? this.manager.context.journals.get(directory.path) : undefined;
      if (journal?.isIdle === true) journal.removeIfOpen();
      if (journal?.isIdle === false) return true;
    }
    return false;
  }
}
