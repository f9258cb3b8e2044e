import { type Task, wait } from "../base/tasks.ts";
import { errorName } from "../protocol/errors.ts";
import type { Log } from "../storage/log.ts";
import { LogRead } from "../storage/log-read.ts";
import { TierError } from "./store-tasks.ts";

const READ_BYTES = 1048576;

class LocalRead extends LogRead {
  resume: () => void = () => {};

  override onLogRead(): void {
    this.resume();
  }
}

/** Reads and checks the first batches of the offsets `[from, to)` on this disk. Throws TierError. */
export function* readLocal(log: Log, from: number, to: number): Task<LogRead> {
  const read = new LocalRead();
  read.startOffset = from;
  read.maxOffset = to;
  read.maxBytes = READ_BYTES;
  read.isBackground = true;
  if (!log.read(read)) {
    yield* wait((done) => {
      read.resume = done;
    });
  }
  if (read.error !== 0) throw new TierError(`the local log cannot be read at offset ${from}: ${errorName(read.error)}`);
  return read;
}

export function release({ loans }: LogRead): void {
  for (const loan of loans) loan.release();
}
