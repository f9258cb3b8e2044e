import type { Ports, Work } from "../ports/index.ts";
import type { Task } from "./tasks.ts";

// Every replica runs the same code on the same data, so a bug that stops one node stops them all. A job therefore
// catches its errors, calls `contain`, and drops its own state. Code that changes shared state throws `fatal` errors,
// which no job can contain (decision 74).

/** The mark is a field and not a class, so that the error keeps its class and its stack trace. */
type MarkedError = Error & { fatalWork?: Work };

/** Marks an error that has interrupted a change of shared state, so that it stops the node. The first mark counts. */
export function fatal(error: unknown, work: Work): Error {
  const marked: MarkedError = error instanceof Error ? error : new Error(String(error));
  marked.fatalWork ??= work;
  return marked;
}

/** Returns the work that a fatal error has interrupted; null if the error has no mark. */
export function fatalWorkOf(error: unknown): Work | null {
  return (error as MarkedError | null)?.fatalWork ?? null;
}

/**
 * Reports an unexpected error of one job. The caller must then drop whatever the job may have half changed. Rethrows
 * the error if it is fatal, or if the node contains nothing, as in tests.
 */
export function contain({ failures, observer }: Ports, error: unknown, work: Work): void {
  if (fatalWorkOf(error) !== null) throw error;
  observer?.onHandlerFailed?.(error, work);
  if (failures === undefined) throw fatal(error, work);
  failures.add(work, error);
}

/** Runs `task`. Contains an unexpected error, and throws an `Expected` one instead, which the caller already handles. */
export function* contained<T>(
  ports: Ports,
  task: Task<T>,
  Expected: new (message: string) => Error,
  work: () => Work,
): Task<T> {
  try {
    return yield* task;
  } catch (error) {
    if (error instanceof Expected) throw error;
    contain(ports, error, work());
    throw new Expected(`an unexpected error occurred (${String(error)})`);
  }
}

export function workOn(
  log: { readonly topic: string; readonly partition: number },
  job: string,
  offset?: number,
): Work {
  return { job, topic: log.topic, partition: log.partition, offset };
}

/** Returns a phrase such as "compaction of users-0 at offset 17". */
export function describeWork({ job, topic, partition, offset, detail }: Work): string {
  const log = topic === undefined ? "" : ` of ${topic}-${partition}`;
  return `${job}${log}${offset === undefined ? "" : ` at offset ${offset}`}${detail === undefined ? "" : ` (${detail})`}`;
}
