import type { RecordError } from "../protocol/records/validate.ts";

/** The result of an append. Each log reuses one object, so copy any fields that you need later. */
export class AppendResult {
  /** Error code of the append. If it is not 0, nothing was appended. */
  error = 0;
  message: string | null = null;
  recordErrors: readonly RecordError[] = NO_RECORD_ERRORS;
  firstOffset = -1;
  lastOffset = -1;
  /** Time at which the broker appended the records, in ms; −1 if the topic uses CreateTime. */
  logAppendTime = -1;
  logStartOffset = -1;
  /**
   * Whether the batch is a retry of an earlier batch. If so, nothing was appended, and the offsets
   * are those of the earlier batch.
   */
  isDuplicate = false;
  recordCount = 0;
  bytes = 0;
  /** Timestamp of the newest record; −1 if there is none. */
  maxTimestamp = -1;
  /** Whether the log still uses the memory of the appended bytes. It copies all but very large batches. */
  keepsBytes = false;

  reset(logStartOffset: number): void {
    this.error = 0;
    this.message = null;
    this.recordErrors = NO_RECORD_ERRORS;
    this.firstOffset = -1;
    this.lastOffset = -1;
    this.logAppendTime = -1;
    this.logStartOffset = logStartOffset;
    this.isDuplicate = false;
    this.recordCount = 0;
    this.bytes = 0;
    this.maxTimestamp = -1;
    this.keepsBytes = false;
  }

  fail(error: number, message: string | null): this {
    this.error = error;
    this.message = message;
    return this;
  }
}

const NO_RECORD_ERRORS: readonly RecordError[] = [];
