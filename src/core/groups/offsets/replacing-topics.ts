import type { Uuid } from "../../base/uuid.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import { notesIn, restoresIn } from "../../metadata/undo-notes.ts";

/**
 * Returns the names of the topics that `holdfast undo` is restoring in the place of another one, by id. The positions
 * that running consumers have under these names belong to the other topic.
 */
export function replacingTopics(image: MetadataImage): Map<Uuid, string> {
  const { topics } = image;
  const names = new Map<Uuid, string>();
  const restoring = restoresIn(image);
  if (restoring.size === 0) return names;
  const deleted = [...notesIn(image, "deleted")];
  for (const [topicId, { sourceId }] of restoring) {
    const name = topics.byId.get(topicId)?.name;
    if (name !== undefined && deleted.some(([id, { topic }]) => topic === name && id !== sourceId))
      names.set(topicId, name);
  }
  return names;
}
