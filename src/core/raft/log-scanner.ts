import { errorName } from "../protocol/errors.ts";
import type { Log } from "../storage/log.ts";
import { LogRead } from "../storage/log-read.ts";
import type { ControlRecordReader, ControlRecordSink } from "./control-records.ts";

export interface LogScanListener {
  /**
   * Called when the scan has ended. `error` says why the log cannot be read, or is null if the
   * whole log was read.
   */
  onLogScanned(error: string | null): void;
}

const READ_BYTES = 4 * 1024 * 1024;

/** Reads the log once at startup, to find the control records that contain the voters. */
export class LogScanner extends LogRead {
  private readonly log: Log;
  private readonly reader: ControlRecordReader;
  private readonly sink: ControlRecordSink;
  private readonly listener: LogScanListener;

  constructor(log: Log, from: number, reader: ControlRecordReader, sink: ControlRecordSink, listener: LogScanListener) {
    super();
    this.log = log;
    this.reader = reader;
    this.sink = sink;
    this.listener = listener;
    this.startOffset = from;
  }

  start(): void {
    while (this.startOffset < this.log.appendEndOffset) {
      this.maxOffset = this.log.appendEndOffset;
      this.maxBytes = READ_BYTES;
      this.minOneBatch = true;
      if (!this.log.read(this)) return;
      if (!this.takeBatches()) return;
    }
    this.listener.onLogScanned(null);
  }

  onLogRead(): void {
    if (this.takeBatches()) this.start();
  }

  private takeBatches(): boolean {
    let why: string | null = this.error === 0 ? null : errorName(this.error);
    if (why === null && this.chunks.length === 0) why = "no batch was found";
    for (const chunk of this.chunks) why ??= this.reader.read(chunk, this.sink);
    if (why === null) {
      this.startOffset = this.nextOffset;
      return true;
    }
    this.listener.onLogScanned(`The metadata log cannot be read from offset ${this.startOffset}: ${why}.`);
    return false;
  }
}
