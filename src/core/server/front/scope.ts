import type { EventFeed } from "../../base/events.js";
import type { ControllerChannel } from "../../client/controller-channel.js";
import type { NodeConfig } from "../../config/node-config.js";
import type { GroupCoordinator } from "../../groups/group-coordinator.js";
import type { Controller } from "../../metadata/controller.js";
import type { MetadataImage } from "../../metadata/image.js";
import type { Ports, TlsStores } from "../../ports/index.js";
import type { RaftNode } from "../../raft/raft-node.js";
import type { ReplicaManager } from "../../replication/replica-manager.js";
import type { StandardAuthorizer } from "../../security/authorizer.js";
import type { Transactions } from "../../transactions/transactions.js";
import type { TransactionalAppends } from "../broker/transactional-appends.js";
import type { FailureDetector } from "../controller/failure-detector.js";
import type { MetadataPropagation } from "../controller/metadata-propagation.js";
import type { FrontServices } from "../front-services.js";

/** The parts of one node that handlers use. */
export interface ServerScope {
  readonly ports: Ports;
  readonly config: NodeConfig;
  readonly clusterId: string;
  readonly events: EventFeed;
  /** The latest published metadata image. */
  readonly image: MetadataImage;
  /**
   * The authorizer; null if `authorizer.class.name` is not set, in which case every client may do
   * everything.
   */
  readonly authorizer: StandardAuthorizer | null;
  /** Key and trust stores of the TLS listeners; null if they cannot change. */
  readonly tlsStores: TlsStores | null;
  readonly raft: RaftNode;
  /** The replicas of this broker; null if the node is only a controller. */
  readonly replicas: ReplicaManager | null;
  /** The group coordinator; null if the node is only a controller. */
  readonly groups: GroupCoordinator | null;
  /** The transaction services of this broker; null if the node is only a controller. */
  readonly transactions: Transactions | null;
  /**
   * Service that verifies and appends producers' batches; null if the node is only a controller.
   */
  readonly appends: TransactionalAppends | null;
  /** This node's controller; null if the node is only a broker. */
  readonly controller: Controller | null;
  /** The controller's failure detector; null if the node is only a broker. */
  readonly failureDetector: FailureDetector | null;
  /** Waits until the brokers have applied a change; null if the node is only a broker. */
  readonly propagation: MetadataPropagation | null;
  /** Channel for this broker's requests to the active controller. */
  readonly channel: ControllerChannel;
  /** Shared services: metrics, topic creation, producer ids. */
  readonly services: FrontServices;
}
