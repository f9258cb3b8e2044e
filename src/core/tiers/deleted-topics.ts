import { ConfigResource, type MetadataImage } from "../metadata/image.ts";
import { hasClusterHold } from "../metadata/retention-hold.ts";
import { readNote } from "../metadata/undo-notes.ts";

/** The place of an image in the metadata log. The epoch is 0 if it is unknown, and the offset −1. */
export type ImagePosition = Pick<MetadataImage, "offset" | "epoch">;

/**
 * Rise of an epoch that shows a rebuilt quorum. `holdfast recover quorum` adds twice as much to the survivor's
 * epochs, which may be behind the lost ones.
 */
export const REBUILD_EPOCHS = 500;

/** Returns whether a topic is not tiered and was not made so on purpose, while a rebuild's hold on retention lasts. */
export function mayHaveForgottenTiering(image: MetadataImage, topic: string): boolean {
  const isSet = (key: string): boolean =>
    image.configs.of(ConfigResource.topic, topic).get(key)?.trim().toLowerCase() === "true";
  return hasClusterHold(image) && !isSet("remote.storage.enable") && !isSet("remote.log.delete.on.disable");
}

/**
 * Decides whether a topic that is missing from this broker's image was deleted. It may also be newer than the
 * image, or it was in the part of the metadata that a rebuilt quorum has lost, whose offsets are used again.
 */
export class DeletedTopics {
  private readonly replicas: { readonly image: MetadataImage };
  /** For each topic id, an image of the latest epoch in which this broker has seen the topic. */
  private readonly seen = new Map<string, ImagePosition>();
  private noted: MetadataImage | null = null;

  constructor(replicas: { readonly image: MetadataImage }) {
    this.replicas = replicas;
  }

  /** Records which topics exist now. */
  note(): void {
    const { image } = this.replicas;
    if (image.topics === this.noted?.topics && image.epoch === this.noted.epoch) return;
    this.noted = image;
    const position = { offset: image.offset, epoch: image.epoch };
    for (const id of image.topics.byId.keys()) this.seen.set(id, position);
  }

  /** `existed` is an image in which another broker has seen the topic; null if none is known in this history. */
  fateOf(topicId: string, existed: ImagePosition | null): "exists" | "kept" | "deleted" | "too new" | "forgotten" {
    const { image } = this.replicas;
    if (image.topics.byId.has(topicId)) return "exists";
    if (readNote(image.configs.byResource, "deleted", topicId) !== null) return "kept";
    // The note shows that the topic was part of this history, even if the quorum was rebuilt since.
    if (readNote(image.configs.byResource, "purged", topicId) !== null && !hasClusterHold(image)) return "deleted";
    const seen = this.seen.get(topicId);
    const last = existed === null || existed.offset < 0 || (seen?.epoch ?? -1) > existed.epoch ? seen : existed;
    if (last === undefined || image.epoch - last.epoch >= REBUILD_EPOCHS) return "forgotten";
    return image.offset >= last.offset && image.epoch >= last.epoch ? "deleted" : "too new";
  }
}
