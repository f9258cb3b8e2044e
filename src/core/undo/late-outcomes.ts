import type { Uuid } from "../base/uuid.ts";
import { type DeletedTopic, outcomeSubject, readNote } from "../metadata/undo-notes.ts";
import type { TransactionFields } from "../transactions/transaction.ts";
import type { UndoContext, UndoRequest } from "./context.ts";
import { UndoError } from "./errors.ts";

/** Time after a deletion in which a transaction may still have begun on the old topic, in ms. */
const LAG_MS = 10_000;
const RETRY_MS = 500;

/**
 * Has the controller note how a transaction ended that wrote to a deleted topic. Its coordinator cannot write a
 * marker there, but commits it all the same.
 */
export class LateOutcomes {
  private readonly context: UndoContext;
  private readonly deleted = new Map<Uuid, DeletedTopic>();
  /** The same notes by the name of their topic, because the end of every transaction looks for them. */
  private readonly byName = new Map<string, Map<Uuid, DeletedTopic>>();
  /** The topic ids of the outcomes that are not noted yet, by subject. */
  private readonly pending = new Map<string, Uuid>();

  constructor(context: UndoContext) {
    this.context = context;
  }

  /** Called when the note of a deleted topic may have appeared or ended. */
  onNoteChanged(topicId: Uuid): void {
    const note = readNote(this.context.notes, "deleted", topicId);
    const topic = (note ?? this.deleted.get(topicId))?.topic;
    if (topic === undefined) return;
    const namesakes = this.byName.get(topic) ?? new Map<Uuid, DeletedTopic>();
    for (const notes of [this.deleted, namesakes]) {
      if (note === null) notes.delete(topicId);
      else notes.set(topicId, note);
    }
    if (namesakes.size === 0) this.byName.delete(topic);
    else this.byName.set(topic, namesakes);
  }

  /** Called with a transaction whose commit or abort is durable. */
  onDecided(fields: TransactionFields): void {
    if (this.deleted.size === 0) return;
    const notes = [...fields.partitions.keys()].flatMap((topic) => [...(this.byName.get(topic) ?? [])]);
    for (const [topicId, note] of notes) {
      const { producerId, producerEpoch: markerEpoch, clientVersion, state } = fields;
      if (!this.lacksOutcome(topicId, note, fields) || this.pending.has(outcomeSubject(topicId, producerId))) continue;
      const recordEpoch = clientVersion >= 2 ? markerEpoch - 1 : markerEpoch;
      this.pending.set(outcomeSubject(topicId, producerId), topicId);
      this.send({ topicId, producerId, isCommit: state === "PrepareCommit", recordEpoch, markerEpoch });
    }
  }

  /** Returns how many outcomes a restore of the topic must still wait for, given this coordinator's transactions. */
  countOpen(topicId: Uuid, transactions: Iterable<{ readonly fields: TransactionFields }>): number {
    const note = this.deleted.get(topicId);
    let count = [...this.pending.values()].filter((id) => id === topicId).length;
    for (const { fields } of transactions) {
      const isOpen = fields.state === "Ongoing" || fields.state === "PrepareCommit" || fields.state === "PrepareAbort";
      if (isOpen && note !== undefined && this.lacksOutcome(topicId, note, fields)) count++;
    }
    return count;
  }

  /** Only a producer's first outcome counts, because its later transactions write to a new topic with the same name. */
  private lacksOutcome(topicId: Uuid, { topic, timeMs }: DeletedTopic, fields: TransactionFields): boolean {
    if (!fields.partitions.has(topic) || fields.startMs > timeMs + LAG_MS) return false;
    return readNote(this.context.notes, "outcome", outcomeSubject(topicId, fields.producerId)) === null;
  }

  private send(noteOutcome: Required<NonNullable<UndoRequest["noteOutcome"]>>): void {
    const { context } = this;
    const { topicId, producerId } = noteOutcome;
    context.tasks.run(context.change({ noteOutcome }), (result) => {
      if (result instanceof UndoError && result.isRetriable && this.deleted.has(topicId)) {
        context.ports.timers.schedule(RETRY_MS, { onTimer: () => this.send(noteOutcome) });
        return;
      }
      this.pending.delete(outcomeSubject(topicId, producerId));
      if (!(result instanceof UndoError)) return;
      const fields = { topicId, producerId, reason: result.message };
      context.ports.logger.warn("The outcome of a transaction could not be noted; an undo will abort it.", fields);
    });
  }
}
