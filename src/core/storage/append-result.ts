import type { RecordError } from "../protocol/records/validate.js";

/** The result of an append. Each log reuses one object, so copy any fields that you need later. */
export class AppendResult {
  /** Error code of the append. If it is not 0, nothing was appended. */
  error: number;
  message: string | null;
  recordErrors: readonly RecordError[];
  firstOffset: number;
  lastOffset: number;
  /** Time at which the broker appended the records, in ms; −1 if the topic uses CreateTime. */
  logAppendTime: number;
  logStartOffset: number;
  /**
   * Whether the batch is a retry of an earlier batch. If so, nothing was appended, and the offsets
   * are those of the earlier batch.
   */
  isDuplicate: boolean;
  recordCount: number;
  bytes: number;
  /** Timestamp of the newest record; −1 if there is none. */
  maxTimestamp: number;

  constructor() {
    this.error = 0;
    this.message = null;
    this.recordErrors = NO_RECORD_ERRORS;
    this.firstOffset = -1;
    this.lastOffset = -1;
    this.logAppendTime = -1;
    this.logStartOffset = -1;
    this.isDuplicate = false;
    this.recordCount = 0;
    this.bytes = 0;
    this.maxTimestamp = -1;
  }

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
  }

  fail(error: number, message: string | null): this {
    this.error = error;
    this.message = message;
    return this;
  }
}

const NO_RECORD_ERRORS: readonly RecordError[] = [];
