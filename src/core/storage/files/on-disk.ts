import { type Task, wait } from "../../base/tasks.js";
import type { DiskCompletion, DiskError } from "../../ports/index.js";

/** Runs disk operations in parallel, and waits for all of them. Throws the first DiskError. */
export function* onDisk(...operations: ((completion: DiskCompletion) => void)[]): Task {
  const errors: DiskError[] = [];
  let pending = operations.length;
  let onIdle = (): void => {};
  const onDiskDone = (error: DiskError | null): void => {
    if (error !== null) errors.push(error);
    if (--pending === 0) onIdle();
  };
  for (const start of operations) start({ onDiskDone });
  if (pending > 0) yield* wait((resume) => (onIdle = resume));
  if (errors.length > 0) throw errors[0];
}
