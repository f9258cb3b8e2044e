import type { EventFeed } from "../base/events.ts";
import type { MetadataImage } from "../metadata/image.ts";
import type { Ports } from "../ports/index.ts";
import type { ReplicationOptions } from "./replication-options.ts";
import type { ReplicationThrottles } from "./throttles/replication-throttles.ts";

/** State and services that all parts of replication share. The replica manager provides them. */
export interface ReplicaContext {
  readonly ports: Ports;
  readonly options: ReplicationOptions;
  readonly events: EventFeed;
  readonly throttles: ReplicationThrottles;
  readonly nodeId: number;
  readonly interBrokerListener: string;
  /** The last published metadata image. Partitions may not have applied all of it yet. */
  readonly image: MetadataImage;
  /**
   * Returns the monotonic time. Event loop stalls are excluded, because requests that arrived
   * during a stall may still be unread in the sockets.
   */
  activeMs(): number;
}
