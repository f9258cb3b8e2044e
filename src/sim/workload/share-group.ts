import { ConfigResource, configKey } from "../../core/metadata/image.ts";
import { Apis } from "../../core/protocol/apis.ts";
import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import { SharePartitionChecker } from "../checkers/share-checker.ts";
import { LOCK_MS } from "../configs/group-properties.ts";
import type { MembersPlan } from "../scenario.ts";
import { type ClusterClient, clientFor } from "./client.ts";
import { MemberSlots } from "./member-slots.ts";
import type { AssignedPartition } from "./share-fetcher.ts";
import { type MemberGroup, ShareMember } from "./share-member.ts";

const GROUP_CONFIGS = [
  { name: "share.auto.offset.reset", configOperation: 0, value: "earliest" },
  { name: "share.delivery.count.limit", configOperation: 0, value: "25" },
];

/** Runs the share group of a world, and injects the faults of its members. */
export class ShareWorkload implements MemberGroup {
  readonly world: CheckedCluster;
  readonly groupId = "s0";
  readonly topics: readonly string[];
  private readonly checkers: readonly SharePartitionChecker[];
  private readonly places = new Map<SharePartitionChecker, AssignedPartition>();
  private readonly slots: MemberSlots;

  constructor(world: CheckedCluster, plan: MembersPlan) {
    this.world = world;
    const { topics } = world.scenario;
    this.topics = topics.map(({ name }) => name);
    this.slots = new MemberSlots(world, this.groupId, plan, (process, id) => new ShareMember(this, process, id));
    this.checkers = topics.flatMap(({ name, partitions }) =>
      Array.from({ length: partitions }, (_, index) => new SharePartitionChecker(world, name, index, LOCK_MS)),
    );
  }

  start(): void {
    const { world } = this;
    const process = world.simulation.startProcess(world.clientMachines[0], "share-admin");
    const admin = clientFor(world, process, "share-admin");
    world.simulation.runAs(process, () => this.configure(admin));
    this.slots.scheduleFaults();
  }

  partitionOf(topicId: string, index: number): AssignedPartition {
    const name = this.world.checker.committed?.topics.byId.get(topicId)?.name;
    const checker = this.checkers.find(({ topic, partition }) => topic === name && partition === index);
    if (checker === undefined) throw new Error(`a share member is assigned the unknown partition ${topicId}-${index}`);
    const place = this.places.get(checker) ?? { topicId, checker };
    this.places.set(checker, place);
    return place;
  }

  finish(): void {
    for (const each of this.checkers) each.finish();
  }

  /** Sets the group's configs, and starts the members once all brokers have them. */
  private configure(admin: ClusterClient): void {
    const { world, groupId } = this;
    const key = configKey(ConfigResource.group, groupId);
    if (world.checker.states.every(({ node, image }) => node.isDead || image?.configs.byResource.has(key))) {
      this.slots.startMembers();
      return;
    }
    const resources = [{ resourceType: ConfigResource.group, resourceName: groupId, configs: GROUP_CONFIGS }];
    const checkAgain = () => admin.ports.timers.schedule(200, { onTimer: () => this.configure(admin) });
    admin.anyLink().send(Apis.IncrementalAlterConfigs, 1, { resources }, 2000, checkAgain, checkAgain);
  }
}
