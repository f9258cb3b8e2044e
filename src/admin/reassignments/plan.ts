import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { Failure } from "../../runtime/failure.ts";

export interface PlanBroker {
  readonly id: number;
  readonly rack: string | null;
}

export interface PlanPartition extends TopicPartition {
  readonly replicas: readonly number[];
}

/** The old and new replicas of a partition; the first of each is the preferred leader. */
export interface Move extends TopicPartition {
  readonly before: readonly number[];
  readonly after: readonly number[];
}

interface Draft extends Move {
  readonly after: number[];
}

/**
 * Returns the moves that take every replica off broker `leaving`, and no other. `brokers` are all
 * brokers, and `targets` those that may get replicas. Throws a `Failure` if a replica has nowhere to go.
 */
export function planDrain(
  partitions: readonly PlanPartition[],
  brokers: readonly PlanBroker[],
  targets: readonly number[],
  leaving: number,
): Move[] {
  const layout = new Layout(
    partitions,
    brokers,
    targets.filter((id) => id !== leaving),
  );
  // Partitions with more replicas have fewer choices, so they choose first.
  const drafts = layout.drafts
    .filter(({ before }) => before.includes(leaving))
    .sort((a, b) => b.before.length - a.before.length);
  for (const draft of drafts) {
    const target = layout.bestTarget(draft, leaving);
    if (target === undefined)
      throw new Failure(
        `The replica of ${nameOf(draft)} on broker ${leaving} has nowhere to go: no running, uncordoned broker is without one.`,
        "Add a broker first, or lower the replication factor with `holdfast topic reassign`.",
      );
    layout.replace(draft, leaving, target);
  }
  layout.balanceReplicas((draft, id) => !draft.before.includes(id));
  layout.balanceLeaders(drafts.filter(({ before }) => before[0] === leaving));
  return layout.moves();
}

/**
 * Returns the moves that spread each partition over the racks, and then even out the replicas and
 * preferred leaders of the brokers in `targets`. Replicas on other brokers stay.
 */
export function planBalance(
  partitions: readonly PlanPartition[],
  brokers: readonly PlanBroker[],
  targets: readonly number[],
): Move[] {
  const layout = new Layout(partitions, brokers, targets);
  layout.spreadOverRacks();
  layout.balanceReplicas(() => true);
  layout.balanceLeaders(layout.drafts);
  return layout.moves();
}

class Counts<Key> {
  private readonly counts = new Map<Key, number>();

  of(key: Key): number {
    return this.counts.get(key) ?? 0;
  }

  add(key: Key, amount: number): void {
    this.counts.set(key, this.of(key) + amount);
  }
}

type IsMovable = (draft: Draft, broker: number) => boolean;

/** An assignment of replicas while it is being planned. */
class Layout {
  readonly drafts: readonly Draft[];
  private readonly targets: readonly number[];
  /** Rack of each broker. As in Apache Kafka's controller, the brokers without a rack form one rack. */
  private readonly racks: ReadonlyMap<number, string | null>;
  private readonly replicas = new Counts<number>();
  private readonly topicReplicas = new Map<string, Counts<number>>();

  constructor(partitions: readonly PlanPartition[], brokers: readonly PlanBroker[], targets: readonly number[]) {
    this.drafts = partitions.map(({ topic, partition, replicas }) => ({
      topic,
      partition,
      before: replicas,
      after: [...replicas],
    }));
    this.targets = targets;
    this.racks = new Map(brokers.map(({ id, rack }) => [id, rack]));
    for (const { topic } of partitions) this.topicReplicas.set(topic, new Counts());
    for (const draft of this.drafts) for (const id of draft.after) this.count(draft, id, 1);
  }

  moves(): Move[] {
    return this.drafts.filter(({ before, after }) => before.join() !== after.join());
  }

  replace(draft: Draft, from: number, to: number): void {
    draft.after[draft.after.indexOf(from)] = to;
    this.count(draft, from, -1);
    this.count(draft, to, 1);
  }

  /** Returns the best broker for the replica on `from`: by rack, then by load. Undefined if there is none. */
  bestTarget(draft: Draft, from: number): number | undefined {
    return this.targets
      .filter((id) => !draft.after.includes(id))
      .sort(
        (a, b) =>
          this.rackMates(draft, from, a) - this.rackMates(draft, from, b) ||
          this.replicas.of(a) - this.replicas.of(b) ||
          this.topicGap(draft, a, b),
      )[0];
  }

  spreadOverRacks(): void {
    for (const draft of this.drafts) {
      const sources = draft.after.filter((id) => this.targets.includes(id));
      for (const from of sources.sort((a, b) => this.replicas.of(b) - this.replicas.of(a))) {
        const to = this.bestTarget(draft, from);
        if (to !== undefined && this.rackMates(draft, from, to) < this.rackMates(draft, from, from))
          this.replace(draft, from, to);
      }
    }
  }

  /** Moves one replica at a time from the fullest broker to the emptiest that can take one. */
  balanceReplicas(isMovable: IsMovable): void {
    const candidates = new Map<string, Iterator<Draft>>();
    const moveOne = (): boolean => {
      const ascending = this.targets.toSorted((a, b) => this.replicas.of(a) - this.replicas.of(b));
      for (const from of ascending.toReversed()) {
        for (const to of ascending) {
          if (this.replicas.of(from) - this.replicas.of(to) < 2) break;
          const drafts = candidates.get(`${from} ${to}`) ?? this.candidates(from, to, isMovable);
          candidates.set(`${from} ${to}`, drafts);
          const next = drafts.next();
          if (next.done === true) continue;
          this.replace(next.value, from, to);
          return true;
        }
      }
      return false;
    };
    for (;;) {
      if (moveOne()) continue;
      // A move may have made a partition eligible that a search had already passed.
      candidates.clear();
      if (!moveOne()) return;
    }
  }

  /**
   * Yields the partitions that can move between two brokers without crowding a rack. The topics that
   * are most uneven come first, so that a new broker gets its share of each topic, and so of the data.
   */
  private *candidates(from: number, to: number, isMovable: IsMovable): Generator<Draft> {
    const canMove = (draft: Draft): boolean =>
      draft.after.includes(from) &&
      !draft.after.includes(to) &&
      isMovable(draft, from) &&
      this.rackMates(draft, from, to) <= this.rackMates(draft, from, from);
    const drafts = this.drafts.filter(canMove);
    for (let gap = 2 ** Math.ceil(Math.log2(drafts.length + 1)); gap >= 1; gap /= 2)
      for (const draft of drafts) if (this.topicGap(draft, from, to) >= gap && canMove(draft)) yield draft;
    for (const draft of drafts) if (canMove(draft)) yield draft;
  }

  /** Evens out the preferred leaders by reordering the replicas of `drafts`, which copies nothing. */
  balanceLeaders(drafts: readonly Draft[]): void {
    const leaders = new Counts<number>();
    for (const { after } of this.drafts) leaders.add(after[0], 1);
    for (let hasChanged = true; hasChanged;) {
      hasChanged = false;
      for (const { after } of drafts) {
        const [best] = after.filter((id) => this.targets.includes(id)).sort((a, b) => leaders.of(a) - leaders.of(b));
        if (best === undefined || leaders.of(after[0]) - leaders.of(best) < 2) continue;
        leaders.add(after[0], -1);
        leaders.add(best, 1);
        after.unshift(...after.splice(after.indexOf(best), 1));
        hasChanged = true;
      }
    }
  }

  /** Returns how many replicas of a partition, apart from the one on `from`, are in the rack of broker `id`. */
  private rackMates({ after }: Draft, from: number, id: number): number {
    return after.filter((other) => other !== from && this.racks.get(other) === this.racks.get(id)).length;
  }

  /** Returns how many more replicas of a partition's topic broker `a` has than broker `b`. */
  private topicGap({ topic }: Draft, a: number, b: number): number {
    const counts = this.topicReplicas.get(topic) as Counts<number>;
    return counts.of(a) - counts.of(b);
  }

  private count({ topic }: Draft, id: number, amount: number): void {
    this.replicas.add(id, amount);
    this.topicReplicas.get(topic)?.add(id, amount);
  }
}
