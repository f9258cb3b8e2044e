import { attempt, type Task } from "../../base/tasks.ts";
import { RecordCursor } from "../../protocol/records/cursor.ts";
import type { ForgottenLog } from "../../replication/tiers/tier-manager.ts";
import { mayHaveForgottenTiering, REBUILD_EPOCHS } from "../deleted-topics.ts";
import type { MetadataTopic } from "../metadata-topic.ts";
import { decodeSegmentEvent } from "../segment-events.ts";
import { TierError } from "../store-tasks.ts";
import type { TierContext } from "../tier-context.ts";
import { logFolder, parseLogFolder, parseVersion } from "./format.ts";
import type { StateWriter } from "./state-writer.ts";
import { finishedIn } from "./tiered-state.ts";

/**
 * Returns the saved logs whose topics the metadata lacks, although they were not deleted, or does not
 * know as tiered since a rebuild. Throws TierError.
 */
export function* findForgottenLogs(
  context: TierContext,
  metadata: MetadataTopic,
  states: StateWriter,
): Task<ForgottenLog[]> {
  const { deletedTopics, host, ports } = context;
  const { image } = host.replicas;
  const isKnown = (topicId: string): boolean => {
    const topic = image.topics.byId.get(topicId);
    return topic !== undefined && !mayHaveForgottenTiering(image, topic.name);
  };
  const unknown = new Map<string, { topicId: string; partition: number; offset: number }>();
  for (const name of [...(yield* states.list("logs"))].sort()) {
    const place = parseLogFolder(name);
    const offset = parseVersion(name.slice(name.indexOf("/") + 1))?.metadataOffset;
    if (place !== null && offset !== undefined && !isKnown(place.topicId))
      unknown.set(logFolder(place), { ...place, offset });
  }
  const forgotten: ForgottenLog[] = [];
  for (const [folder, { topicId, partition, offset }] of unknown) {
    const state = yield* states.newest(folder);
    if (state === null || state.start === state.end || state.batches.length === 0) continue;
    const existed = states.isFormerOwners(state) ? null : { offset, epoch: state.metadataEpoch ?? 0 };
    const fate = deletedTopics.fateOf(topicId, existed);
    // A leader that has remote records goes on saving its state after the rebuild.
    const isPast = existed !== null && (image.epoch - existed.epoch >= REBUILD_EPOCHS || image.offset >= offset);
    if (fate === "exists" ? !isPast : fate !== "forgotten") continue;
    // Only the events of its segments have the topic's name.
    const cursor = new RecordCursor(ports.compression);
    cursor.reset(state.batches, 0);
    const topic = cursor.next() ? decodeSegmentEvent(cursor)?.topic : undefined;
    if (topic === undefined) continue;
    const place = { topic, topicId, partition };
    if (fate === "exists") {
      // A topic that stopped being tiered on purpose keeps its last saved state, but not its segments.
      yield* attempt(metadata.catchUp(metadata.indexOf(place)), TierError);
      const { deletedIds } = metadata.segmentsOf(place);
      if (finishedIn(place, state, ports).every(({ id }) => deletedIds.has(id))) continue;
    }
    forgotten.push({ ...place, from: state.start, to: state.end });
  }
  return forgotten;
}
