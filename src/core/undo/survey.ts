import type { Task } from "../base/tasks.ts";
import { type Uuid, ZERO_UUID } from "../base/uuid.ts";
import { TRANSACTION_COORDINATOR } from "../metadata/coordinator-types.ts";
import { notesIn } from "../metadata/undo-notes.ts";
import { type BrokerCopy, catalogue, type Entry, type LackReport } from "./catalogue.ts";
import type { UndoContext } from "./context.ts";
import { UndoError } from "./errors.ts";

/** Number of times that a broker whose metadata is behind is asked again, and the time between, in ms. */
const LAGGING = { attempts: 40, pauseMs: 50 };

/** What the brokers of the cluster keep. */
export interface Survey {
  readonly entries: readonly Entry[];
  readonly missingBrokers: readonly number[];
  /** Number of transactions that wrote to the given topic and have no outcome yet; null if a coordinator is missing. */
  readonly openTransactions: number | null;
}

/** Asks all brokers what they keep. Each must have applied the metadata that this one has. */
export function* survey(context: UndoContext, topicId: Uuid = ZERO_UUID): Task<Survey> {
  const { image } = context;
  function* ask(brokerId: number) {
    for (let attempts = 1; ; attempts++) {
      const kept = yield* context.ask(brokerId, { listKept: { topicId } }, "kept");
      if (kept.metadataOffset >= image.offset) return kept;
      if (attempts === LAGGING.attempts) throw new UndoError(`the metadata of broker ${brokerId} is behind`);
      yield* context.pause(LAGGING.pauseMs);
    }
  }
  const ids = [...image.cluster.brokers.keys()].sort((a, b) => a - b);
  const answers = yield* context.all(ids.map(ask));
  const byTopic = new Map<Uuid, { copies: BrokerCopy[]; lacking: LackReport[] }>();
  const reportsOf = (id: Uuid) => {
    const reports = byTopic.get(id) ?? { copies: [], lacking: [] };
    byTopic.set(id, reports);
    return reports;
  };
  for (const id of notesIn(image, "deleted").keys()) reportsOf(id);
  const missingBrokers: number[] = [];
  const coordinated = new Set<number>();
  let open = 0;
  for (const [at, answer] of answers.entries()) {
    const brokerId = ids[at];
    if (answer instanceof UndoError) {
      missingBrokers.push(brokerId);
      continue;
    }
    const copies = yield* context.inSlices(answer.copies, (some) => some.map((copy) => ({ ...copy, brokerId })));
    for (const copy of copies) reportsOf(copy.topicId).copies.push(copy);
    for (const range of answer.lacking) reportsOf(range.topicId).lacking.push(range);
    for (const partition of answer.transactionPartitions) coordinated.add(partition);
    open += answer.openTransactions;
  }
  const coordinators = image.topics.byName.get(TRANSACTION_COORDINATOR.topic)?.partitions.length ?? 0;
  const entries = yield* context.inSlices([...byTopic.keys()], (topicIds) => {
    const copies = topicIds.flatMap((id) => reportsOf(id).copies);
    const lacking = topicIds.flatMap((id) => reportsOf(id).lacking);
    return catalogue(image, { copies, lacking, missingBrokers }, topicIds);
  });
  entries.sort((a, b) => b.timeMs - a.timeMs);
  return { entries, missingBrokers, openTransactions: coordinated.size < coordinators ? null : open };
}
