import type { ScenarioCluster } from "../scenario-cluster.ts";
import type { ConsumerChange, LoggedConsumerGroup } from "./consumer-group-log.ts";
import type { SentCommit } from "./group-checker.ts";
import { Violation } from "./violation.ts";

/** A consuming member, as reported by the simulated client. */
interface ConsumingMember {
  /** Partitions that the member consumes, as "topic id:partition". */
  readonly partitions: ReadonlySet<string>;
}

/**
 * Checks invariants 22 and 23 for groups that use the consumer protocol, in which partitions are
 * reassigned one by one while the members keep their other partitions.
 */
export class ConsumerGroupChecker {
  private readonly world: ScenarioCluster;
  /** Assignments in the committed log, as "group/member/epoch/partitions". */
  private readonly committed = new Set<string>();
  /** Consuming members by group and member id. */
  private readonly consuming = new Map<string, Map<string, ConsumingMember>>();
  /**
   * Members that were removed from their group, or got an assignment from a deposed coordinator,
   * and have not received a current assignment since, as "group/member". They keep consuming until
   * they learn of it. A classic member may even be back in the group by then, because JoinGroup
   * accepts its old member id, as in Kafka.
   */
  private readonly removed = new Set<string>();

  constructor(world: ScenarioCluster) {
    this.world = world;
  }

  /** Checks a committed record against the group's state before that record. */
  onCommitted(name: string, before: LoggedConsumerGroup | null, change: ConsumerChange): void {
    if (change.what === "member" && !change.exists) this.removed.add(`${name}/${change.memberId}`);
    if (before === null) {
      if (change.what === "assignment" && change.value !== null)
        this.recordAssignment(name, change.memberId, change.value);
      return;
    }
    if (change.what === "epoch" && change.epoch !== null && change.epoch < before.epoch) {
      throw new Violation(22, `group ${name}: epoch ${change.epoch} follows ${before.epoch} in the log`);
    }
    if (change.what === "assignment epoch" && change.epoch !== null) {
      const { epoch, assignmentEpoch } = before;
      if (change.epoch < assignmentEpoch || change.epoch > epoch) {
        throw new Violation(
          22,
          `group ${name}: assignment epoch ${change.epoch} follows ${assignmentEpoch}, at group epoch ${epoch}`,
        );
      }
      this.world.count("consumer group assigned");
    }
    if (change.what !== "assignment" || change.value === null) return;
    const { memberId, value } = change;
    if (value.epoch > before.assignmentEpoch) {
      throw new Violation(
        22,
        `group ${name}: ${memberId} is at epoch ${value.epoch}, but the assignment is at ${before.assignmentEpoch}`,
      );
    }
    for (const partition of [...value.assigned.keys(), ...value.revoking.keys()]) {
      const other = before.otherOwner(partition, memberId);
      if (other === null) continue;
      throw new Violation(22, `group ${name}: ${memberId} got ${partition}, which ${other} has not given up`);
    }
    for (const [partition, epoch] of value.assigned) {
      const last = before.lastOwners.get(partition);
      if (last === undefined || last.owner === before.identityOf(memberId) || epoch > last.epoch) continue;
      throw new Violation(
        22,
        `group ${name}: ${memberId} got ${partition} at epoch ${epoch}, but ${last.owner} had it at ${last.epoch}`,
      );
    }
    this.recordAssignment(name, memberId, value);
  }

  private recordAssignment(
    name: string,
    memberId: string,
    value: { readonly epoch: number; readonly assigned: ReadonlyMap<string, number> },
  ): void {
    this.committed.add(assignmentKey(name, memberId, value.epoch, value.assigned.keys()));
  }

  /**
   * Called when a response assigns partitions to a member. The assignment must be committed, and no
   * other member of the group may still be consuming any of the partitions.
   */
  onAssigned(
    name: string,
    group: LoggedConsumerGroup | null,
    memberId: string,
    epoch: number,
    partitions: readonly string[],
  ): void {
    if (!this.committed.has(assignmentKey(name, memberId, epoch, partitions))) {
      throw new Violation(
        22,
        `group ${name}: ${memberId} was given ${partitions.join()} at epoch ${epoch}, which is not in the committed log`,
      );
    }
    this.world.count("consumer assigned");
    // As in Kafka, a deposed coordinator repeats its last assignment, because that needs no write.
    if (epoch < (group?.members.get(memberId)?.epoch ?? 0)) this.removed.add(`${name}/${memberId}`);
    else this.checkExclusive(name, group, memberId, partitions);
  }

  /** Checks that no other member still consumes the partitions that a member has just received. */
  checkExclusive(
    name: string,
    group: LoggedConsumerGroup | null,
    memberId: string,
    partitions: readonly string[],
  ): void {
    // After a stall, a member that was removed from the group may process an outdated response.
    if (!group?.members.has(memberId)) return;
    this.removed.delete(`${name}/${memberId}`);
    for (const [id, other] of this.consuming.get(name) ?? []) {
      if (id === memberId || !group.members.has(id) || this.removed.has(`${name}/${id}`)) continue;
      for (const partition of partitions) {
        if (!other.partitions.has(partition)) continue;
        throw new Violation(22, `group ${name}: ${memberId} was given ${partition}, which ${id} still consumes`);
      }
    }
  }

  /**
   * Called when the set of partitions that a member consumes has changed. An empty set means that
   * the member has stopped.
   */
  onConsuming(name: string, memberId: string, partitions: Iterable<string>): void {
    let members = this.consuming.get(name);
    if (members === undefined) this.consuming.set(name, (members = new Map()));
    const all = new Set(partitions);
    if (all.size === 0) members.delete(memberId);
    else members.set(memberId, { partitions: all });
  }

  /**
   * Checks a committed offset record. The member that committed the offset must have owned the
   * partition at the epoch given in its request.
   */
  checkCommit(name: string, group: LoggedConsumerGroup, topicPartition: string, sent: SentCommit, what: string): void {
    const member = group.members.get(sent.memberId);
    if (member === undefined)
      throw new Violation(23, `${what}, sent by ${sent.memberId}, which is not a member of group ${name}`);
    const since = member.assigned.get(topicPartition) ?? member.revoking.get(topicPartition);
    if (sent.generation === member.epoch || (since !== undefined && since <= sent.generation)) return;
    throw new Violation(
      23,
      `${what}, sent by ${sent.memberId} at epoch ${sent.generation}, but that member is at ${member.epoch}`,
    );
  }
}

function assignmentKey(name: string, memberId: string, epoch: number, partitions: Iterable<string>): string {
  return `${name}/${memberId}/${epoch}/${[...partitions].sort().join()}`;
}
