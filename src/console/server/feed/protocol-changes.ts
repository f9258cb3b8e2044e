import type { PartitionView } from "../../event.ts";
import type { ReportedEvent } from "./feed.ts";

/** The state of the whole cluster at one point in time. */
export interface ClusterView {
  readonly brokers: readonly number[];
  /** State of each partition, by name (such as `orders-0`). */
  readonly partitions: ReadonlyMap<string, PartitionSummary>;
}

export interface PartitionSummary {
  readonly topic: string;
  readonly partition: number;
  readonly leader: number;
  readonly epoch: number;
  readonly isr: readonly number[];
  readonly replicas: readonly number[];
}

/**
 * Detail of an event that was derived from the difference between two responses. The event has the
 * time of the second response.
 */
const FROM_PROTOCOL = { via: "protocol" };

/**
 * Returns events for the changes between two states of a partition. `count` returns the number of
 * the next metadata change. This number is a substitute for the partition epoch, which the protocol
 * does not report to clients.
 */
export function partitionChanges(before: PartitionView, after: PartitionView, count: () => number): ReportedEvent[] {
  const changes: ReportedEvent[] = [];
  const { topic, partition, epoch, isr, ends } = after;
  const leader = after.leader ?? -1;
  const place = { topic, partition, epoch, leader, broker: leader };
  for (const [id, end] of Object.entries(ends)) {
    const broker = Number(id);
    const known = before.ends[id] ?? (broker === leader ? estimatePreviousEnd(before, after) : undefined);
    if (known === end) continue;
    if (known !== undefined && end < known) {
      changes.push({ ...place, broker, kind: "truncated", offset: end, detail: { ...FROM_PROTOCOL, from: known } });
      continue;
    }
    // An `appended` event contains the first new offset, but a `replica-appended` event contains
    // the new end offset.
    if (broker !== leader)
      changes.push({
        ...place,
        broker,
        kind: "replica-appended",
        offset: end,
        detail: { ...FROM_PROTOCOL, from: known ?? end },
      });
    else if (known !== undefined)
      changes.push({ ...place, kind: "appended", offset: known, detail: { ...FROM_PROTOCOL, records: end - known } });
  }
  if (before.leader !== after.leader || before.epoch !== epoch)
    changes.push({ ...place, kind: "leader", isr, detail: { ...FROM_PROTOCOL, partitionEpoch: count() } });
  if (before.isr.join() !== isr.join())
    changes.push({ ...place, kind: "isr", isr, detail: { ...FROM_PROTOCOL, partitionEpoch: count() } });
  if (before.elr.join() !== after.elr.join())
    changes.push({
      ...place,
      kind: "elr",
      detail: { ...FROM_PROTOCOL, elr: after.elr.join(), partitionEpoch: count() },
    });
  for (const broker of isr) {
    if (before.isr.includes(broker) || ends[broker] === undefined) continue;
    changes.push({ ...place, broker, kind: "caught-up", offset: ends[broker], detail: FROM_PROTOCOL });
  }
  const hw = after.highWatermark;
  if (before.highWatermark !== hw && hw >= 0)
    changes.push({ ...place, kind: "high-watermark", offset: hw, hw, detail: FROM_PROTOCOL });
  return changes;
}

/**
 * Estimates the previous end offset of a leader's log when that offset is unknown. The estimate is
 * at least the high watermark. A partition in its first leader epoch is assumed to be new, so its
 * log was empty. Returns undefined if no estimate is possible.
 */
function estimatePreviousEnd(before: PartitionView, after: PartitionView): number | undefined {
  if (before.highWatermark >= 0) return before.highWatermark;
  return after.epoch === 0 && after.start >= 0 ? after.start : undefined;
}

/**
 * Keeps the last known end offsets of replicas that do not respond. When such a replica returns,
 * its old offset shows how many records it lost or gained.
 */
export function withKnownEnds(before: PartitionView | undefined, after: PartitionView): PartitionView {
  return before === undefined ? after : { ...after, ends: { ...before.ends, ...after.ends } };
}

/**
 * Returns events for the changes between two states of the cluster. Leaders and ISRs of partitions
 * in `watched` are left out, because they are reported in more detail elsewhere.
 */
export function clusterChanges(before: ClusterView, after: ClusterView, watched: ReadonlySet<string>): ReportedEvent[] {
  const changes: ReportedEvent[] = [];
  const common = { broker: -1, detail: FROM_PROTOCOL };
  for (const peer of before.brokers)
    if (!after.brokers.includes(peer))
      changes.push({ ...common, kind: "fenced", peer, cause: "the cluster's metadata no longer lists it" });
  for (const peer of after.brokers)
    if (!before.brokers.includes(peer)) changes.push({ ...common, kind: "unfenced", peer });
  // Most rounds refresh only the brokers.
  if (before.partitions === after.partitions) return changes;
  const [oldTopics, newTopics] = [topicNames(before), topicNames(after)];
  for (const topic of oldTopics)
    if (!newTopics.has(topic)) changes.push({ ...common, kind: "topic", topic, cause: "deleted" });
  for (const topic of newTopics)
    if (!oldTopics.has(topic)) changes.push({ ...common, kind: "topic", topic, cause: "created" });
  for (const [name, place] of after.partitions) {
    const old = before.partitions.get(name);
    if (old === undefined) continue;
    const { topic, partition, leader, epoch, isr } = place;
    const [from, to] = [old.replicas.join(), place.replicas.join()];
    if (from !== to) {
      const detail = { ...FROM_PROTOCOL, from, to };
      changes.push({ broker: -1, kind: "move", topic, partition, cause: "replicas changed", detail });
    }
    if (watched.has(name)) continue;
    const event = { broker: leader, topic, partition, leader, epoch, isr, detail: FROM_PROTOCOL };
    if (old.leader !== leader || old.epoch !== epoch) changes.push({ ...event, kind: "leader" });
    if (old.isr.join() !== isr.join()) changes.push({ ...event, kind: "isr" });
  }
  return changes;
}

function topicNames(view: ClusterView): Set<string> {
  return new Set([...view.partitions.values()].map(({ topic }) => topic));
}
