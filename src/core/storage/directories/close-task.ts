import { DiskError, type Ports, type TimerTask } from "../../ports/index.js";
import type { CloseCompletion, LogManager } from "../log-manager.js";
import type { LogCompletion } from "../pending-flushes.js";
import { saveEpochs } from "./log-checkpointer.js";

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
    if (this.isBusy()) {
      this.ports.timers.schedule(CLOSE_POLL_MS, this);
      return;
    }
    try {
      this.manager.finishClose(this.brokerEpoch);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.ports.logger.error("The clean shutdown marker could not be written; the next start will recover the logs.", {
        error: error.message,
      });
      this.manager.abandon();
    }
    this.completion.onClosed();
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
    }
    return false;
  }
}
