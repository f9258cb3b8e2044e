// What a node reports about a metadata log that it has found damaged at its start.
import type { Log } from "../storage/log.ts";
import { StorageError } from "../storage/storage-error.ts";

/** `snapshotOffset` is that of the newest intact snapshot, or 0. */
export function describeLogDamage({ damage, logStartOffset }: Log, snapshotOffset: number): string {
  if (damage !== null) return damage.detail;
  return logStartOffset > snapshotOffset
    ? `it starts at offset ${logStartOffset}, but no intact snapshot contains the records before it`
    : "a batch has the wrong leader epoch";
}

/** Returns the error with which the only voter stops. */
export function lastCopyDamaged(log: Log, snapshotOffset: number): StorageError {
  const message = `The metadata log in ${log.directory} is damaged: ${describeLogDamage(log, snapshotOffset)}. No other controller has a copy. Restore the directory, or run "holdfast recover quorum" with this node's configuration.`;
  return new StorageError("DAMAGED", log.directory, message);
}
