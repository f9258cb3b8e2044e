import { constants } from "node:os";
import type { ReadRecord } from "../../admin/records/record-reader.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { Failure } from "../../runtime/failure.ts";
import { stopOnClosedPipe } from "../output/closed-pipe.ts";
import { note, printBytes } from "../output/output.ts";
import { type Arguments, MAX_INT } from "./arguments.ts";
import { lineFormatter } from "./line-formatter.ts";

/** Prints the console consumer's records, and decides when it stops. */
export class ConsumerOutput {
  /** Longest wait for a record, in ms; undefined if there is no limit. */
  readonly timeoutMs: number | undefined;
  isStopped = false;
  onStop: (() => void) | null = null;
  private readonly format: (record: ReadRecord) => Uint8Array;
  private readonly maxCount: number | null;
  private readonly skipsErrors: boolean;
  private count = 0;
  private timer: NodeJS.Timeout | undefined;
  private failure: unknown;

  constructor(args: Arguments) {
    this.format = lineFormatter(args);
    this.maxCount = args.count("max-messages", Number.MAX_SAFE_INTEGER, 0);
    this.timeoutMs = args.count("timeout-ms", MAX_INT, 0) ?? undefined;
    this.skipsErrors = args.has("skip-message-on-error");
  }

  /** Runs `read`, which must end soon after this output stops. Throws the failure that stopped it, if any. */
  async during(read: () => Promise<void>): Promise<void> {
    for (const signal of ["SIGINT", "SIGTERM"] as const)
      process.once(signal, () => {
        process.exitCode = 128 + constants.signals[signal];
        this.stop();
      });
    stopOnClosedPipe(() => this.stop());
    if (this.timeoutMs !== undefined) this.timer = setTimeout(() => this.stop(), this.timeoutMs).unref();
    if (this.maxCount !== 0) await read().catch((error: unknown) => this.stop(error));
    note(`Processed a total of ${this.count} messages`);
    if (this.failure !== undefined) throw this.failure;
  }

  /** Prints a record. Returns whether more records are wanted. */
  show(record: ReadRecord): boolean {
    try {
      printBytes(this.format(record));
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      const message = `${nameOf(record)}@${record.offset}: ${error.message}`;
      if (this.skipsErrors) note(`Skipped ${message}`);
      else this.stop(new Failure(message, "--skip-message-on-error skips such records."));
    }
    this.timer?.refresh();
    if (++this.count === this.maxCount || process.stdout.errored) this.stop();
    return !this.isStopped;
  }

  stop(failure?: unknown): void {
    this.failure ??= failure;
    this.isStopped = true;
    this.onStop?.();
  }
}
