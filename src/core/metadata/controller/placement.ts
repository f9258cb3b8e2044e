import { crc32c } from "../../base/crc32c.ts";
import { SeededRandom } from "../../base/random.ts";
import type { Random } from "../../ports/random.ts";
import { isInternalTopic } from "../coordinator-types.ts";

export interface UsableBroker {
  readonly id: number;
  readonly rack: string | null;
  readonly fenced: boolean;
}

/** Reason why replicas cannot be placed, used as the message of INVALID_REPLICATION_FACTOR. */
export type PlacementError = string;

/**
 * Distributes replicas across racks and brokers (Kafka: StripedReplicaPlacer). Leaders rotate
 * through the racks, and each partition has replicas in as many racks as possible. A fenced broker
 * gets a replica only if its rack has no unfenced broker left, and is never the first replica.
 * Returns the replicas of each partition, or the reason why they cannot be placed.
 */
export function placeReplicas(
  random: Random,
  brokers: readonly UsableBroker[],
  partitionCount: number,
  replicationFactor: number,
): number[][] | PlacementError {
  if (replicationFactor <= 0) {
    return `Invalid replication factor ${replicationFactor}: the replication factor must be positive.`;
  }
  if (!brokers.some((broker) => !broker.fenced)) {
    return "All brokers are currently fenced, or have all their log directories cordoned.";
  }
  if (replicationFactor > brokers.length) {
    return (
      `The target replication factor of ${replicationFactor} cannot be reached because only ${brokers.length} ` +
      "broker(s) are registered or some brokers have all their log directories cordoned."
    );
  }
  const racks = new Racks(random, brokers);
  const placements: number[][] = [];
  for (let i = 0; i < partitionCount; i++) placements.push(racks.place(replicationFactor));
  return placements;
}

/** Matches the prefix of a namespace of the embedded API, which is different in each run. */
const NAMESPACE_PREFIX = /^.+-[0-9a-f]{8}-/;
/** Makes placement 0 keep the manual's topics, "orders" and "invoices", and the coordinators on three brokers. */
const SALT = 100;

/** Partitions that are added to a topic. */
export interface NewPartitions {
  readonly topic: string;
  /** Index of the first new partition. */
  readonly first: number;
  readonly count: number;
  readonly replicationFactor: number;
}

/**
 * Like `placeReplicas`, but the result depends only on the arguments, and not on other topics or on the time of the
 * call (`holdfast.placement`). Tests rely on the results, so they must stay the same in later releases.
 *
 * A counter would spread a few topics more evenly, but it depends on the order of creation, which differs when a failed
 * test is repeated alone. A name needs no state. The price is that two topics may share a leader.
 */
export function placeRepeatably(
  placement: number,
  brokers: readonly UsableBroker[],
  { topic, first, count, replicationFactor }: NewPartitions,
): number[][] | PlacementError {
  const name = Uint8Array.from(topic.replace(NAMESPACE_PREFIX, ""), (character) => character.charCodeAt(0));
  const random = new SeededRandom((placement + SALT) * 2 ** 32 + crc32c(name, 0, name.length));
  // If every broker gets a replica, it must not matter whether a broker that has just died is fenced yet.
  // Unlike in Apache Kafka, a new partition's first replica may then be fenced, and the next one leads.
  const ignoresFencing = replicationFactor === brokers.length && brokers.some(({ fenced }) => !fenced);
  const usable = ignoresFencing ? brokers.map((broker) => ({ ...broker, fenced: false })) : brokers;
  // Skip the first round, in which the replicas always follow each other in the order of their ids.
  const skipped = usable.filter(({ fenced }) => !fenced).length;
  const placed = placeReplicas(random, usable, skipped + first + count, replicationFactor);
  if (typeof placed === "string") return placed;
  // Tests often generate group ids, so a coordinator must not depend on the partition to which its key belongs.
  return placed.slice(skipped + first).map((replicas) => (isInternalTopic(topic) ? placed[skipped] : replicas));
}

class Racks {
  private readonly random: Random;
  private readonly racks: Rack[];
  private readonly unfencedCount: number;
  private epoch = 0;
  private offset: number;

  constructor(random: Random, brokers: readonly UsableBroker[]) {
    this.random = random;
    const byName = new Map<string | null, UsableBroker[]>();
    for (const broker of brokers) {
      const inRack = byName.get(broker.rack);
      if (inRack === undefined) byName.set(broker.rack, [broker]);
      else inRack.push(broker);
    }
    const names = [...byName.keys()].sort(compareRacks);
    this.racks = names.map((name) => new Rack(random, byName.get(name) as UsableBroker[]));
    this.unfencedCount = brokers.filter((broker) => !broker.fenced).length;
    this.offset = random.below(this.racks.length);
  }

  place(replicationFactor: number): number[] {
    const { racks } = this;
    // Shuffle the order once every broker has been the first replica. Otherwise, the same brokers
    // would always share partitions.
    if (this.epoch === this.unfencedCount && this.unfencedCount > 1) {
      shuffle(this.random, racks);
      for (const rack of racks) rack.shuffle(this.random);
      this.epoch = 0;
    }
    if (this.offset === racks.length) this.offset = 0;
    const placed: number[] = [];
    let first = this.offset;
    for (;;) {
      const broker = racks[first].unfenced.next(this.epoch);
      if (broker >= 0) {
        placed.push(broker);
        break;
      }
      first = (first + 1) % racks.length;
    }
    let at = this.offset;
    while (placed.length < replicationFactor) {
      let broker = -1;
      // Skip the leader's rack in the first round, so that every other rack gets a replica before
      // this rack gets its second replica.
      if (at === first) first = -1;
      else broker = racks[at].next(this.epoch);
      at = (at + 1) % racks.length;
      if (broker >= 0) placed.push(broker);
    }
    this.epoch++;
    this.offset++;
    return placed;
  }
}

class Rack {
  readonly unfenced: BrokerRing;
  readonly fenced: BrokerRing;

  constructor(random: Random, brokers: readonly UsableBroker[]) {
    this.unfenced = new BrokerRing(
      random,
      brokers.filter((broker) => !broker.fenced).map((broker) => broker.id),
    );
    this.fenced = new BrokerRing(
      random,
      brokers.filter((broker) => broker.fenced).map((broker) => broker.id),
    );
  }

  /**
   * Returns the rack's next broker in this epoch, starting with unfenced brokers. Returns −1 once
   * all brokers have been returned.
   */
  next(epoch: number): number {
    const broker = this.unfenced.next(epoch);
    return broker >= 0 ? broker : this.fenced.next(epoch);
  }

  shuffle(random: Random): void {
    this.fenced.shuffle(random);
    this.unfenced.shuffle(random);
  }
}

/**
 * A rack's brokers, arranged in a ring. Each epoch visits every broker once and starts one position
 * later than the previous epoch.
 */
class BrokerRing {
  private readonly brokers: number[];
  private index = 0;
  private offset: number;
  private epoch = 0;

  constructor(random: Random, brokers: number[]) {
    this.brokers = brokers.sort((a, b) => a - b);
    this.offset = brokers.length === 0 ? 0 : random.below(brokers.length);
  }

  next(epoch: number): number {
    const { length } = this.brokers;
    if (length === 0) return -1;
    if (this.epoch !== epoch) {
      this.epoch = epoch;
      this.index = 0;
      this.offset = (this.offset + 1) % length;
    }
    if (this.index >= length) return -1;
    return this.brokers[(this.index++ + this.offset) % length];
  }

  shuffle(random: Random): void {
    shuffle(random, this.brokers);
  }
}

function shuffle<T>(random: Random, items: T[]): void {
  for (let i = items.length - 1; i > 0; i--) {
    const j = random.below(i + 1);
    const item = items[i];
    items[i] = items[j];
    items[j] = item;
  }
}

function compareRacks(a: string | null, b: string | null): number {
  if (a === b) return 0;
  if (a === null) return -1;
  if (b === null) return 1;
  return a < b ? -1 : 1;
}
