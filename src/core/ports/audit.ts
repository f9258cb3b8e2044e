/** Destination of the audit log. It never blocks, and drops entries that it cannot store. */
export interface AuditSink {
  write(timeMs: number, entry: object): void;
  /** Number of entries that were dropped. */
  readonly dropped: number;
}
