import type { EventFeed } from "../../base/events.ts";
import type { ControllerChannel } from "../../client/controller-channel.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import type { GroupCoordinator } from "../../groups/group-coordinator.ts";
import type { Controller } from "../../metadata/controller.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { Ports, TlsStores } from "../../ports/index.ts";
import type { RaftNode } from "../../raft/raft-node.ts";
import type { ReplicaManager } from "../../replication/replica-manager.ts";
import type { StandardAuthorizer } from "../../security/authorizer.ts";
import type { TokenSecrets } from "../../security/delegation-tokens.ts";
import type { StartupLogin } from "../../security/startup-login.ts";
import type { Shares } from "../../shares/shares.ts";
import type { Transactions } from "../../transactions/transactions.ts";
import type { Undo } from "../../undo/undo.ts";
import type { GroupWatch } from "../applications/group-watch.ts";
import type { WatchedLogs } from "../applications/watched-logs.ts";
import type { TransactionalAppends } from "../broker/transactional-appends.ts";
import type { FailureDetector } from "../controller/failure-detector.ts";
import type { ForwardedRequests } from "../controller/forwarded-requests.ts";
import type { MetadataPropagation } from "../controller/metadata-propagation.ts";
import type { RetentionWitnesses } from "../controller/retention-witnesses.ts";
import type { DiskWatch } from "../disks/disk-watch.ts";
import type { FrontServices } from "../front-services.ts";
import type { Finding } from "../health/findings.ts";
import type { LinkWatch } from "../links/link-watch.ts";
import type { BrokerRooms } from "../state/broker-rooms.ts";
import type { StateGuard } from "../state/state-guard.ts";

/** The parts of one node that handlers on any listener may use. */
export interface ServerScope {
  readonly ports: Ports;
  readonly config: NodeConfig;
  readonly clusterId: string;
  /** Random id of this process. */
  readonly incarnationId: string;
  readonly events: EventFeed;
  /** The latest published metadata image. */
  readonly image: MetadataImage;
  /**
   * The authorizer; null if `authorizer.class.name` is not set, in which case every client may do
   * everything.
   */
  readonly authorizer: StandardAuthorizer | null;
  /** Secrets of the delegation tokens; null if tokens are disabled. */
  readonly tokenSecrets: TokenSecrets | null;
  readonly startupLogin?: StartupLogin;
  /** Key and trust stores of the TLS listeners; null if they cannot change. */
  readonly tlsStores: TlsStores | null;
  readonly raft: RaftNode;
  readonly health: { findings(): readonly Finding[]; backupAgeMs(): number | null };
  /** Limits on the state that clients add; absent if there are none. */
  readonly state?: StateGuard;
  readonly diskWatch: Pick<DiskWatch, "measure">;
  readonly links: Pick<LinkWatch, "onReport" | "ownReport" | "broken">;
  /** Channel for this broker's requests to the active controller. */
  readonly channel: ControllerChannel;
  /** Shared services: metrics, topic creation, producer ids. */
  readonly services: FrontServices;
}

/** The scope of handlers on a broker's listener. */
export interface BrokerScope extends ServerScope {
  readonly replicas: ReplicaManager;
  readonly groups: GroupCoordinator;
  readonly transactions: Transactions;
  readonly shares: Shares;
  readonly undo: Undo;
  readonly groupWatch: GroupWatch;
  readonly watchedLogs: WatchedLogs;
  /** Service that verifies and appends producers' batches. */
  readonly appends: TransactionalAppends;
}

/** The scope of handlers on a controller's listener. */
export interface ControllerScope extends ServerScope {
  readonly controller: Controller;
  readonly failureDetector: FailureDetector;
  /** Waits until the brokers have applied a change. */
  readonly propagation: MetadataPropagation;
  readonly forwarded: ForwardedRequests;
  readonly rooms: BrokerRooms;
  readonly witnesses: RetentionWitnesses;
}

/** The scopes of a node. The scope of a role that the node does not have is null. */
export interface NodeScopes {
  readonly server: ServerScope;
  readonly broker: BrokerScope | null;
  readonly controller: ControllerScope | null;
}
