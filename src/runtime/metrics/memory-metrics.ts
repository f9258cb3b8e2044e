import { MEMORY_SHARES, type MemoryShares } from "../../core/config/memory/budget.js";
import type { HoldfastNode } from "../../core/server/node.js";
import type { NodePorts } from "../process/ports.js";
import type { Exposition } from "./exposition.js";

/** Adds the memory budget, and how much of each share is in use. */
export function exposeMemory({ config, parts }: HoldfastNode, ports: NodePorts, into: Exposition): void {
  // Brokers in a test's process share its memory.
  if (!parts?.heap) return;
  const { front, logs } = parts;
  const heap = parts.heap.update();
  const sizes: MemoryShares = { ...config.memory.shares, heap: heap.limit };
  const used: MemoryShares = {
    heap: heap.used,
    requests: front.memory.usedBytes,
    responses: front.bufferedResponses.bytes,
    tls: ports.network.tlsMemory.bytes,
    tails: logs.context.tail.bytes,
    indexes: logs.context.indexPages.bytes,
    cleaner: logs.cleaner.keyBytes,
    workers: ports.worker.memoryBytes,
  };
  into.gauge("holdfast_memory_limit_bytes", "Memory that the node divides into shares.", config.memory.limitBytes);
  into.family("holdfast_memory_share_bytes", "gauge", "Size of a share of the memory, as set at the start.");
  for (const share of MEMORY_SHARES) into.sample(Math.min(sizes[share], config.memory.limitBytes), { share });
  into.family("holdfast_memory_used_bytes", "gauge", "Memory in use within a share.");
  for (const share of MEMORY_SHARES) into.sample(used[share], { share });
  into.family("holdfast_memory_waiting_requests", "gauge", "Requests that wait for room in a share.");
  into.sample(front.memory.waitingCount, { share: "requests" });
  into.sample(front.bufferedResponses.waiting.size, { share: "responses" });
}
