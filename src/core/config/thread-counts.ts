import type { NodeConfig } from "./node-config.ts";
import { type BrokerOverrides, EffectiveBroker } from "./settings.ts";

const NETWORK_THREADS = "num.network.threads";
/**
 * Configs for the thread pools that Apache Kafka can resize at runtime (Kafka: DynamicThreadPool).
 */
const THREAD_COUNTS = [
  NETWORK_THREADS,
  "num.io.threads",
  "num.replica.fetchers",
  "num.recovery.threads.per.data.dir",
  "background.threads",
  "log.cleaner.threads",
  "remote.log.reader.threads",
  "remote.log.manager.copier.thread.pool.size",
  "remote.log.manager.expiration.thread.pool.size",
  "remote.log.manager.follower.thread.pool.size",
] as const;

/**
 * Returns why a running broker rejects a change to its overrides, or null if the change is allowed.
 * A single change may at most double or halve a thread count.
 */
export function validateThreadCounts(before: BrokerOverrides, after: BrokerOverrides, node: NodeConfig): string | null {
  const current = new EffectiveBroker(before, node);
  const next = new EffectiveBroker(after, node);
  for (const name of THREAD_COUNTS) {
    const reason = validateResize(name, current.number(name), next.number(name));
    if (reason !== null) return reason;
  }
  for (const { name: listener } of node.listeners) {
    if (node.controllerListenerNames.includes(listener)) continue;
    const name = `listener.name.${listener.toLowerCase()}.${NETWORK_THREADS}`;
    const requested = listenerThreadCount(name, after, node);
    if (requested === null) continue;
    const reason = validateResize(
      name,
      listenerThreadCount(name, before, node) ?? current.number(NETWORK_THREADS),
      requested,
    );
    if (reason !== null) return reason;
  }
  return null;
}

/** Returns the thread count that is set for one listener, or null if it is not set or invalid. */
function listenerThreadCount(name: string, overrides: BrokerOverrides, node: NodeConfig): number | null {
  const text = overrides.broker.get(name) ?? overrides.cluster.get(name) ?? node.properties.get(name);
  const count = Number(text);
  return Number.isInteger(count) ? count : null;
}

function validateResize(name: string, count: number, requested: number): string | null {
  const lowest = Math.max(1, Math.floor(count / 2));
  const highest = count * 2;
  if (requested === count || (requested >= lowest && requested <= highest)) return null;
  return `Invalid value ${requested} for configuration ${name}: it must be from ${lowest} to ${highest}, half to double the current value ${count}.`;
}
