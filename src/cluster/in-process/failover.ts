import type { ClusterFaults } from "../faults/cluster-faults.js";
import type { InProcessBroker } from "./in-process-broker.js";

/**
 * Returns the brokers that are down, or that a network partition separates from a majority. The
 * list is empty if the running brokers that remain are no majority, because they then cannot take
 * over.
 */
export function replaceableBrokers(
  brokers: readonly InProcessBroker[],
  faults: ClusterFaults,
): readonly InProcessBroker[] {
  const isMajority = (some: readonly InProcessBroker[]): boolean => 2 * some.length > brokers.length;
  const running = brokers.filter(({ state }) => state === "running");
  const connected = running.filter(({ plan: { id } }) =>
    isMajority(running.filter(({ plan }) => !faults.separates(id, plan.id))),
  );
  return isMajority(connected) ? brokers.filter((each) => each.state !== "paused" && !connected.includes(each)) : [];
}

/**
 * Describes a partition that one of the `replaceable` brokers still leads, although a running broker
 * could take over. Returns null if there is none.
 */
export function pendingFailover(
  brokers: readonly InProcessBroker[],
  replaceable: readonly InProcessBroker[],
): string | null {
  if (replaceable.length === 0) return null;
  const successors = brokers.filter((each) => each.state === "running" && !replaceable.includes(each));
  for (const { image } of successors) {
    for (const { name, partitions } of image?.topics.byId.values() ?? []) {
      const stuck = partitions.find(
        ({ leader, isr }) =>
          replaceable.some(({ plan }) => plan.id === leader) && successors.some(({ plan }) => isr.includes(plan.id)),
      );
      if (stuck !== undefined)
        return `no broker has replaced broker ${stuck.leader} as leader of ${name}-${stuck.index}`;
    }
  }
  return null;
}
