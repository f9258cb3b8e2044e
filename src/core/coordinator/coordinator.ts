import type { MetadataImage } from "../metadata/image.ts";
import type { MetadataPublisher } from "../metadata/loader.ts";

/**
 * A coordinator that a broker runs, such as the group coordinator. `onMetadata` is called for every
 * metadata change between `start` and `stop`.
 */
export interface Coordinator extends MetadataPublisher {
  /**
   * Called when the broker has opened its replicas. Until then, requests fail with NOT_COORDINATOR.
   */
  start(image: MetadataImage): void;
  /** Stops the coordinator and fails pending requests with NOT_COORDINATOR. Always called last. */
  stop(): void;
}
