import { type Task, wait } from "../../base/tasks.ts";
import { type Disk, type DiskCompletion, DiskError, type Ports } from "../../ports/index.ts";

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

/** Throws DiskError. */
export function statOf(disk: Disk, path: string): { bytes: number; modifiedMs: number } {
  const file = disk.open(path, false);
  try {
    return { bytes: file.size(), modifiedMs: file.modifiedMs() };
  } finally {
    file.close();
  }
}

/** Runs `work` on a retained copy, whose disk errors must not fail any log. Returns whether it succeeded. */
export function tryOnCopy({ logger }: Ports, path: string, work: () => void): boolean {
  try {
    work();
    return true;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    logger.warn("A retained copy could not be read or changed on disk.", { path, error: error.message });
    return false;
  }
}
