import type { ThrottleSide } from "../../core/replication/throttles/replication-throttles.ts";

/** A topic's lists of throttled replicas; "" if a list is not set. */
export type ThrottleLists = Readonly<Record<ThrottleSide, string>>;

/** Returns the partition and broker of each entry in a list other than `*`. */
export function parseThrottleList(list: string): (readonly [partition: number, broker: number])[] {
  return [...list.matchAll(/(\d+):(\d+)/g)].map(([, partition, broker]) => [Number(partition), Number(broker)]);
}

/**
 * Returns whether the lists are those of a move, as opposed to an operator's own. Nothing records who
 * set them, but Holdfast and Apache Kafka's tool both list a partition's new replicas as followers,
 * and only its other replicas as leaders. Holdfast leaves a list of `*` in place of either.
 */
export function isThrottleOfMove({ leader, follower }: ThrottleLists): boolean {
  if (leader === "" || follower === "") return false;
  if (leader === "*" || follower === "*") return leader !== follower;
  const senders = parseThrottleList(leader);
  const replicas = new Set(senders.map(String));
  const partitions = new Set(senders.map(([partition]) => partition));
  return parseThrottleList(follower).every((entry) => partitions.has(entry[0]) && !replicas.has(String(entry)));
}
