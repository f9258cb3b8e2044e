import { ZERO_UUID } from "../../base/uuid.ts";
import { lastBatchAt, lastOffset, partitionLeaderEpoch } from "../../protocol/records/batch.ts";
import type { LogAnnouncer } from "../inventory/log-announcer.ts";
import type { LocalLog } from "../local-log.ts";
import type { Journal, JournalEntry, JournaledLog } from "./journal.ts";
import { type BatchEnd, encodeLogName } from "./journal-format.ts";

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
  private readonly announcer: LogAnnouncer;
  private name: Uint8Array | null = null;
  /** The end of the previous write, and the value of `Log.truncations` then; −1 if it was not offered. */
  private lastOffset = 0;
  private lastEpoch = 0;
  private lastTruncations = -1;

  constructor(log: JournalUser, announcer: LogAnnouncer) {
    this.announcer = announcer;
    this.log = log;
  }

  /** Returns whether the journal takes the batches that were just written at `position` of a segment. */
  offer(position: number, chunks: readonly Uint8Array[], length: number, truncations: number): boolean {
    const { log } = this;
    const { journal } = log;
    if (journal === null || log.topicId === ZERO_UUID || truncations !== log.truncations) {
      this.lastTruncations = -1;
      return false;
    }
    journal.prepare();
    const continues = this.lastTruncations === truncations && position > 0;
    const previous = { offset: this.lastOffset, epoch: this.lastEpoch };
    const batches = chunks[chunks.length - 1];
    const at = lastBatchAt(batches);
    this.lastOffset = lastOffset(batches, at) + 1;
    this.lastEpoch = partitionLeaderEpoch(batches, at);
    this.lastTruncations = truncations;
    this.name ??= encodeLogName(log.topicId, log.partition);
    return (
      continues && journal.add(new Write(log, this.announcer, previous, this.lastOffset), this.name, chunks, length)
    );
  }
}

class Write implements JournalEntry {
  readonly log: JournalUser;
  readonly previous: BatchEnd;
  readonly endOffset: number;
  private readonly announcer: LogAnnouncer;
  private readonly truncations: number;

  constructor(log: JournalUser, announcer: LogAnnouncer, previous: BatchEnd, endOffset: number) {
    this.announcer = announcer;
    this.log = log;
    this.previous = previous;
    this.endOffset = endOffset;
    this.truncations = log.truncations;
  }

  onCommitted(): void {
    if (this.announcer.isSyncing) this.announcer.whenDurable(() => this.onDurable());
    else this.onDurable();
  }

  private onDurable(): void {
    const { log } = this;
    // After a truncation, these offsets may belong to other records. The truncation syncs what remains.
    if (log.failure === null && log.truncations === this.truncations)
      log.onJournaled(this.previous.offset, this.endOffset);
  }
}
