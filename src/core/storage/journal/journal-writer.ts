import { ZERO_UUID } from "../../base/uuid.js";
import { batchBytes, lastOffset, partitionLeaderEpoch } from "../../protocol/records/batch.js";
import type { LocalLog } from "../local-log.js";
import type { Journal, JournalEntry, JournaledLog } from "./journal.js";
import { type BatchEnd, encodeLogName } from "./journal-format.js";

/** The part of `Log` that its journal entries use. */
export interface JournalUser extends LocalLog, JournaledLog {
  /** The journal that may take the log's writes; null if they need no sync, or must be synced directly. */
  readonly journal: Journal | null;
  readonly truncations: number;
  onJournaled(from: number, to: number): void;
}

/**
 * Offers a log's writes to the journal. An entry names the batch that it follows in the same file,
 * so the first write to a segment, or after a start or a truncation, is always synced directly.
 */
export class JournalWriter {
  private readonly log: JournalUser;
  private name: Uint8Array | null = null;
  /** The previous write; null if it was not offered. */
  private last: Write | null = null;

  constructor(log: JournalUser) {
    this.log = log;
  }

  /** Returns whether the journal takes the batches that were just written at `position` of a segment. */
  offer(position: number, chunks: readonly Uint8Array[], length: number, truncations: number): boolean {
    const { log, last } = this;
    const { journal } = log;
    this.last = null;
    if (journal === null || log.topicId === ZERO_UUID || truncations !== log.truncations) return false;
    journal.prepare();
    const end = endOf(chunks[chunks.length - 1]);
    const continues = last !== null && last.truncations === truncations && position > 0;
    this.last = new Write(log, continues ? last.end : end, end);
    this.name ??= encodeLogName(log.topicId, log.partition);
    return continues && journal.add(this.last, this.name, chunks, length);
  }
}

class Write implements JournalEntry {
  readonly log: JournalUser;
  readonly previous: BatchEnd;
  readonly end: BatchEnd;
  readonly truncations: number;

  constructor(log: JournalUser, previous: BatchEnd, end: BatchEnd) {
    this.log = log;
    this.previous = previous;
    this.end = end;
    this.truncations = log.truncations;
  }

  onCommitted(): void {
    const { log } = this;
    // After a truncation, these offsets may belong to other records. The truncation syncs what remains.
    if (log.failure === null && log.truncations === this.truncations)
      log.onJournaled(this.previous.offset, this.end.offset);
  }
}

function endOf(batches: Uint8Array): BatchEnd {
  let at = 0;
  while (at + batchBytes(batches, at) < batches.length) at += batchBytes(batches, at);
  return { offset: lastOffset(batches, at) + 1, epoch: partitionLeaderEpoch(batches, at) };
}
