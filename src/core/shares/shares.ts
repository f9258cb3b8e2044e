import type { NodeConfig } from "../config/node-config.ts";
import type { Coordinator } from "../coordinator/coordinator.ts";
import type { GroupCoordinator } from "../groups/group-coordinator.ts";
import { SHARE_COORDINATOR } from "../metadata/coordinator-types.ts";
import type { MetadataDelta } from "../metadata/delta.ts";
import { SHARE_VERSION } from "../metadata/feature-levels.ts";
import type { MetadataImage } from "../metadata/image.ts";
import type { Ports } from "../ports/index.ts";
import type { ReplicaManager } from "../replication/replica-manager.ts";
import { BrokerLinks } from "../transactions/broker-links.ts";
import { DeadLetters } from "./dead-letters/dead-letters.ts";
import { type CreateTopic, DeadLetterTopics } from "./dead-letters/topics.ts";
import { Persister } from "./persister.ts";
import { ShareCoordinator } from "./share-coordinator.ts";
import { ShareGroupService } from "./share-group-service.ts";
import { ShareLeader } from "./share-leader.ts";
import { ShareOffsets } from "./share-offsets.ts";

/**
 * A broker's parts for share groups (KIP-932): the share coordinator, the share partitions that the
 * broker leads, and what joins its group coordinator to the share coordinators. Until a share group
 * exists, they have no state, timers or connections.
 */
export class Shares implements Coordinator {
  readonly coordinator: ShareCoordinator;
  readonly leader: ShareLeader;
  readonly groups: ShareGroupService;
  readonly offsets: ShareOffsets;
  private readonly links: BrokerLinks;
  private readonly persister: Persister;
  private readonly deadLetterTopics: DeadLetterTopics;
  private readonly deadLetters: DeadLetters;

  constructor(
    ports: Ports,
    config: NodeConfig,
    replicas: ReplicaManager,
    groups: GroupCoordinator,
    createInternalTopic: CreateTopic,
  ) {
    const { nodeId, interBrokerListenerName: listener } = config;
    // A coordinator responds within its write timeout, so a longer silence means a broken connection.
    const requestTimeoutMs = config.number("share.coordinator.write.timeout.ms") + 1000;
    this.links = new BrokerLinks(ports, { clientId: String(nodeId), listener, requestTimeoutMs });
    this.coordinator = new ShareCoordinator(ports, config, replicas);
    const createStateTopic = () => createInternalTopic(SHARE_COORDINATOR.topic);
    this.persister = new Persister(ports, nodeId, this.links, this.coordinator, createStateTopic);
    this.deadLetterTopics = new DeadLetterTopics(ports, config, replicas, createInternalTopic);
    this.deadLetters = new DeadLetters(ports, this.deadLetterTopics);
    this.leader = new ShareLeader(ports, config, replicas, this.persister, this.deadLetters);
    this.groups = new ShareGroupService(groups, this.persister, replicas);
    this.offsets = new ShareOffsets(replicas, this.persister, this.links);
  }

  start(image: MetadataImage): void {
    this.coordinator.start(image);
  }

  stop(): void {
    this.persister.stop();
    this.deadLetters.stop();
    this.leader.closeAllSessions();
    this.coordinator.stop();
    this.links.close();
    this.deadLetterTopics.links.close();
  }

  onMetadata(delta: MetadataDelta, image: MetadataImage): void {
    this.coordinator.onMetadata(delta, image);
    for (const links of [this.links, this.deadLetterTopics.links])
      for (const brokerId of delta.brokersChanged) links.closeIfGone(brokerId, image);
    if (supportsShareGroups(image)) this.leader.onMetadata();
    else this.leader.closeAllSessions();
  }

  /** Ends the locks that are due now, after time was skipped. Returns whether all changes are stored. */
  expireNow(): boolean {
    for (const share of this.leader.sharePartitions()) share.expireLocks();
    return this.leader.sharePartitions().every(({ pendingExpiries }) => pendingExpiries === 0);
  }
}

export function supportsShareGroups({ features }: MetadataImage): boolean {
  return (features.finalized.get(SHARE_VERSION) ?? 0) >= 1;
}
