import { DeniedFailure } from "../../admin/access/rights.ts";
import type { ProducerTransaction } from "../../admin/records/producer-transaction.ts";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { StopSignals } from "../launch/stop-signals.ts";

/** Yields the given batches, but throws when a signal stops the command. */
export type Stoppable = <T>(batches: AsyncIterable<T> | Iterable<T>) => AsyncGenerator<T>;

/**
 * Runs `work` in a single transaction. Commits the transaction at the end, or aborts it if `work`
 * fails or the command is stopped.
 */
export async function runInTransaction(
  transaction: ProducerTransaction,
  work: (untilStopped: Stoppable) => Promise<void>,
): Promise<void> {
  const signals = new StopSignals();
  signals.onSecondRequest = () => process.exit(ExitCode.failure);
  const stopped = signals.first.then((signal): never => {
    throw new Failure(`Stopped by ${signal}.`);
  });
  stopped.catch(() => undefined);
  try {
    await work((batches) => untilStopped(batches, stopped)).catch((error) => abort(transaction, error));
    await transaction.end(true);
  } finally {
    signals.close();
  }
}

/**
 * Aborts the transaction because of `error`. Then rethrows `error`, with the outcome of the abort
 * added to its message.
 */
async function abort(transaction: ProducerTransaction, error: unknown): Promise<never> {
  // Close standard input so that this process does not wait for the remaining input.
  process.stdin.destroy();
  const { transactionalId } = transaction;
  const result = await transaction.end(false).then(
    () =>
      `Transaction ${transactionalId} was aborted, so read_committed consumers will skip all records from this run.`,
    (problem) => `The coordinator will abort transaction ${transactionalId} when it times out. ${messageOf(problem)}`,
  );
  if (!(error instanceof Failure)) throw error;
  throw new Failure(
    error.message,
    error instanceof DeniedFailure ? `${error.advice}\n${result}` : result,
    error.exitCode,
  );
}

async function* untilStopped<T>(batches: AsyncIterable<T> | Iterable<T>, stopped: Promise<never>): AsyncGenerator<T> {
  const iterator = Symbol.asyncIterator in batches ? batches[Symbol.asyncIterator]() : batches[Symbol.iterator]();
  for (;;) {
    const next = await Promise.race([stopped, iterator.next()]);
    if (next.done === true) return;
    yield next.value;
  }
}
