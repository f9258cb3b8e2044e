import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import type { SimProcess } from "../kernel/process.ts";
import type { MemberFault, MembersPlan } from "../scenario.ts";

/** A group member that lives as long as its process. */
interface SlotMember {
  readonly memberId: string;
  start(): void;
  leave(onLeft: () => void): void;
  onKilled?(): void;
}

type NewMember = (process: SimProcess, memberId: string, index: number) => SlotMember;

/** Runs the members of a share or streams group, each in its own process, and injects their faults. */
export class MemberSlots {
  private readonly world: CheckedCluster;
  private readonly groupId: string;
  private readonly plan: MembersPlan;
  private readonly newMember: NewMember;
  private readonly slots: ({ readonly process: SimProcess; readonly member: SlotMember } | null)[];
  private startCount = 0;

  constructor(world: CheckedCluster, groupId: string, plan: MembersPlan, newMember: NewMember) {
    this.world = world;
    this.groupId = groupId;
    this.plan = plan;
    this.newMember = newMember;
    this.slots = Array.from({ length: plan.members }, () => null);
  }

  scheduleFaults(): void {
    const { world } = this;
    for (const fault of this.plan.faults) world.onClientTime(fault.atMs, () => this.injectFault(fault));
    world.onClientTime(world.scenario.chaosToMs, () => {
      for (const slot of this.slots) if (slot !== null) world.simulation.unstall(slot.process);
    });
  }

  startMembers(): void {
    for (const index of this.slots.keys()) this.world.later(1, () => this.startMember(index));
  }

  private startMember(index: number): void {
    const { simulation, clientMachines } = this.world;
    const memberId = `${this.groupId}-m${index}.${this.startCount++}`;
    const process = simulation.startProcess(clientMachines[index % 2], memberId);
    const member = this.newMember(process, memberId, index);
    this.slots[index] = { process, member };
    simulation.runAs(process, () => member.start());
  }

  private injectFault({ kind, member: index, durationMs }: MemberFault): void {
    const { world } = this;
    const slot = this.slots[index];
    if (slot === null || slot.process.stalled) return;
    world.note(`member ${slot.member.memberId}: ${kind} for ${durationMs} ms`);
    const healsInUs = () => Math.max(1, world.scenario.chaosToMs * 1000 - world.simulation.nowUs);
    const afterwards = (body: () => void) => world.later(Math.min(durationMs * 1000, healsInUs()), body);
    const restart = () => {
      if (this.slots[index] !== slot) return;
      world.simulation.killProcess(slot.process, false);
      slot.member.onKilled?.();
      this.slots[index] = null;
      afterwards(() => this.startMember(index));
    };
    if (kind === "crash") restart();
    else if (kind === "leave")
      world.simulation.runAs(slot.process, () => slot.member.leave(() => world.later(1, restart)));
    else {
      world.simulation.stall(slot.process);
      afterwards(() => world.simulation.unstall(slot.process));
    }
  }
}
