import { nameOf } from "../../core/base/topic-partition.ts";
import { allPartitions } from "../../core/client/assignors.ts";
import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import { Violation } from "../checkers/violation.ts";
import type { SimProcess } from "../kernel/process.ts";
import type { GroupPlan, MemberFault } from "../scenario.ts";
import { clientFor } from "./client.ts";
import { ConsumerProtocolMember } from "./consumer-member.ts";
import { GroupMember } from "./group-member.ts";

/** A group member that uses either protocol and lives as long as its process. */
interface Member {
  readonly phase: string;
  /** Generation of a classic member, or member epoch of a consumer protocol member. */
  readonly generation: number;
  start(): void;
  leave(onLeft: () => void): void;
  /** Stops consuming because the member's process is exiting. */
  stop?(): void;
}

/** A slot for one member of a group. The member can stop and restart several times. */
interface MemberSlot {
  readonly group: GroupSlots;
  readonly name: string;
  readonly instanceId: string | null;
  process: SimProcess | null;
  member: Member | null;
  /** Number of times that the member has started or stopped. */
  changeCount: number;
}

interface GroupSlots {
  readonly plan: GroupPlan;
  /** Partition count of each topic that the group consumes. */
  readonly partitionCounts: ReadonlyMap<string, number>;
  readonly slots: MemberSlot[];
  /** Virtual time at which the group was last seen to be stable, in µs; −1 if never. */
  stableAtUs: number;
}

/**
 * Runs the consumer groups of a world and injects member faults. Checks that the groups make
 * progress after healing (invariant 31).
 */
export class GroupWorkload {
  readonly world: CheckedCluster;
  private readonly groups: GroupSlots[];
  private healedAtUs = -1;

  constructor(world: CheckedCluster) {
    this.world = world;
    const { groups, topics } = this.world.scenario;
    this.groups = groups.map((plan) => {
      const consumed = topics.filter(({ name }) => plan.topics.includes(name));
      const partitionCounts = new Map(consumed.map(({ name, partitions }) => [name, partitions]));
      const group: GroupSlots = { plan, partitionCounts, slots: [], stableAtUs: -1 };
      for (let i = 0; i < plan.members; i++) {
        const name = `${plan.name}-m${i}`;
        const instanceId = i < plan.staticMembers ? name : null;
        group.slots.push({ group, name, instanceId, process: null, member: null, changeCount: 0 });
      }
      return group;
    });
  }

  start(): void {
    const { world } = this;
    for (const group of this.groups) {
      for (const slot of group.slots) this.startMember(slot);
      for (const fault of group.plan.faults) {
        world.onClientTime(fault.atMs, () => this.injectFault(group.slots[fault.member], fault));
      }
    }
    if (this.groups.length === 0) return;
    world.onClientTime(world.scenario.chaosToMs, () => {
      this.healedAtUs = world.simulation.nowUs;
      for (const { slots } of this.groups) {
        for (const slot of slots) {
          if (slot.process !== null) world.simulation.unstall(slot.process);
          this.startMember(slot);
        }
      }
    });
  }

  private startMember(slot: MemberSlot): void {
    if (slot.process !== null) return;
    const { simulation, clientMachines } = this.world;
    const process = simulation.startProcess(clientMachines[slot.changeCount % 2], slot.name);
    const client = clientFor(this.world, process, slot.name);
    const { plan, partitionCounts } = slot.group;
    const isConsumer =
      plan.protocol === "consumer" || (plan.protocol === "mixed" && slot.group.slots.indexOf(slot) % 2 === 0);
    const member: Member = isConsumer
      ? new ConsumerProtocolMember(this, client, plan, slot.name, slot.instanceId)
      : new GroupMember(this, client, plan, slot.name, slot.instanceId, partitionCounts);
    slot.process = process;
    slot.member = member;
    slot.changeCount++;
    simulation.runAs(process, () => member.start());
  }

  private stopMember(slot: MemberSlot): void {
    slot.member?.stop?.();
    if (slot.process !== null) this.world.simulation.killProcess(slot.process, false);
    slot.process = null;
    slot.member = null;
    slot.changeCount++;
  }

  private injectFault(slot: MemberSlot, fault: MemberFault): void {
    const { world } = this;
    const { process, member } = slot;
    if (process === null || member === null || process.stalled) return;
    world.note(`member ${slot.name}: ${fault.kind} for ${fault.durationMs} ms`);
    world.count(`member: ${fault.kind}`);
    const later = (body: () => void) => world.later(fault.durationMs * 1000, body);
    switch (fault.kind) {
      case "crash":
        this.stopMember(slot);
        later(() => this.startMember(slot));
        return;
      case "stall":
        world.simulation.stall(process);
        later(() => world.simulation.unstall(process));
        return;
      case "leave":
        world.simulation.runAs(process, () => {
          member.leave(() => {
            // Wait for the end of the current turn, so that no handler is interrupted.
            world.later(1, () => {
              if (slot.process === process) this.stopMember(slot);
              later(() => this.startMember(slot));
            });
          });
        });
        return;
    }
  }

  /** Called when a member has its partitions and knows their committed offsets. */
  onRunning(plan: GroupPlan): void {
    for (const group of this.groups) {
      if (group.plan === plan && this.describeInstability(group) === null)
        group.stableAtUs = this.world.simulation.nowUs;
    }
  }

  /**
   * Returns why a group is not stable, or null if it is. All members must consume in the same
   * generation. For a consumer protocol group, the state in the log must also have settled.
   */
  private describeInstability({ plan, partitionCounts, slots }: GroupSlots): string | null {
    const generation = slots[0].member?.generation;
    if (!slots.every(({ member }) => member?.phase === "run" && member.generation === generation))
      return `its ${plan.members} members are not in the same generation`;
    if (plan.protocol === "classic") return null;
    return this.world.checker.groups.describeUnsettled(
      plan.name,
      plan.members,
      allPartitions(partitionCounts).map(nameOf),
    );
  }

  /**
   * Checks invariant 31: after healing, each group is stable, and its members have consumed all
   * records and committed their offsets.
   */
  finish(): void {
    const { checker } = this.world;
    for (const group of this.groups) {
      const { plan, stableAtUs } = group;
      if (checker.groups.isTainted(plan.name)) continue;
      // It is enough that the group was stable at some time after healing. Another rebalance may be
      // in progress, because the network stays slow.
      const unstable = stableAtUs < this.healedAtUs ? this.describeInstability(group) : null;
      if (unstable !== null) throw new Violation(31, `group ${plan.name} was never stable after healing: ${unstable}`);
      const lag = this.describeLag(group);
      if (lag !== null) throw new Violation(31, lag);
    }
  }

  /** Whether a group has yet to commit some records. A slow network can delay that for seconds. */
  get isLagging(): boolean {
    return this.groups.some(
      (group) => !this.world.checker.groups.isTainted(group.plan.name) && this.describeLag(group) !== null,
    );
  }

  private describeLag({ plan, partitionCounts }: GroupSlots): string | null {
    const { checker } = this.world;
    for (const each of allPartitions(partitionCounts)) {
      const name = nameOf(each);
      const truth = checker.checkerNamed(each.topic, each.partition);
      if (truth === null || truth.tainted || truth.trueHighWatermark === 0) continue;
      const position = checker.groups.committedOffset(plan.name, name);
      if (position !== truth.trueHighWatermark)
        return `group ${plan.name} has committed ${position} of ${name} after healing, but the high watermark is ${truth.trueHighWatermark}`;
    }
    return null;
  }
}
