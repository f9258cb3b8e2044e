import type { EventFeed } from "../base/events.ts";
import type { CallHandler, NoResponse } from "../client/peer-link.ts";
import type { NodeConfig } from "../config/node-config.ts";
import type { TopicSettings } from "../config/settings.ts";
import type { MetadataImage } from "../metadata/image.ts";
import type { Api } from "../protocol/apis.ts";
import type { Input } from "../protocol/schema.ts";
import type { Log } from "../storage/log.ts";
import type { LogManager } from "../storage/log-manager.ts";

/** A client for requests to the active controller, such as the server's `ControllerChannel`. */
export interface ControllerRequests {
  /** Broker epoch; −1 if this broker is not registered. */
  readonly brokerEpoch: number;
  /**
   * Finds the active controller and sends it the request. Calls exactly one method of the handler,
   * in a later turn.
   */
  call<A extends Api>(
    api: A,
    body: Input<A["request"]>,
    handler: CallHandler<A>,
    options?: { readonly timeoutMs?: number; readonly maxVersion?: number },
  ): void;
}

/** Topic configs, with defaults from the cluster and the node. */
export interface TopicConfigs {
  /** Returns a topic's effective configs. The topic need not be in the image. */
  valuesOf(topic: string, image: MetadataImage): Pick<TopicSettings, "log" | "minInsyncReplicas">;
}

/** Callbacks that report replication events to the rest of the broker. All methods are optional. */
export interface ReplicationHooks {
  /** Called after each failed fetch from a broker. */
  onPeerUnreachable?(brokerId: number, why: NoResponse): void;
  /** Called regularly while a follower does not fetch. */
  onFollowerOverdue?(): void;
  /** Called when `FollowerContacts.silentBrokers` has changed. */
  onSilentBrokers?(): void;
  /** Called when the controller should get the replicas' reports without delay. */
  onReportsChanged?(): void;
  /**
   * Called when all partitions have applied the image from `ReplicaManager.start` and the
   * controller knows about any damaged logs. The broker must not be unfenced earlier, because it
   * could be elected on the basis of an ISR or ELR membership that it has to give up.
   */
  onStarted?(): void;
}

export interface ReplicationOptions {
  readonly config: NodeConfig;
  readonly logs: LogManager;
  readonly events: EventFeed;
  readonly controller: ControllerRequests;
  readonly topics: TopicConfigs;
  readonly hooks: ReplicationHooks;
  /**
   * Returns whether an active controller is known. Without one, in-sync replicas serve reads in
   * place of dead leaders.
   */
  hasController(): boolean;
  /** Returns whether the controller may have elected other leaders without this broker's knowledge. */
  isIsolated(): boolean;
  /** Returns whether this broker's metadata may be outdated because of a silence. By default, it is not. */
  mayBeOutdated?(): boolean;
  /** Returns whether this broker is finding out if it was replaced during a stall. By default, it is not. */
  isInDoubt?(): boolean;
  /** Returns why there is no room for the state that a producer's batch adds, or null. By default, there is room. */
  admitBatch?(log: Log, producerId: number, records: Uint8Array): string | null;
}
