import { MEMORY_SHARES, type MemoryShares } from "../../core/config/memory/budget.ts";
import { STATE_KINDS } from "../../core/config/memory/state-kinds.ts";
import type { HoldfastNode } from "../../core/server/node.ts";
import type { StateGuard } from "../../core/server/state/state-guard.ts";
import type { NodePorts } from "../process/ports.ts";
import type { Exposition } from "./exposition.ts";

/** Adds the memory budget, and how much of each share is in use. */
export function exposeMemory({ config, parts }: HoldfastNode, ports: NodePorts, into: Exposition): void {
  // Brokers in a test's process share its memory.
  if (!parts?.state.heap) return;
  const { front, logs } = parts;
  exposeState(parts.state, into);
  const heap = parts.state.heap.usage;
  into.single("holdfast_heap_limit_bytes", heap.limit);
  into.single("holdfast_heap_live_bytes", heap.used);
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
  into.single("holdfast_memory_limit_bytes", config.memory.limitBytes);
  into.family("holdfast_memory_share_bytes");
  for (const share of MEMORY_SHARES) into.sample(Math.min(sizes[share], config.memory.limitBytes), { share });
  into.family("holdfast_memory_used_bytes");
  for (const share of MEMORY_SHARES) into.sample(used[share], { share });
  into.family("holdfast_memory_waiting_requests");
  into.sample(front.memory.waitingCount, { share: "requests" });
  into.sample(front.bufferedResponses.waiting.size, { share: "responses" });
}

function exposeState(state: StateGuard, into: Exposition): void {
  const { accounts } = state;
  state.refresh();
  into.family("holdfast_state_bytes");
  for (const kind of STATE_KINDS) into.sample(Math.round(accounts[kind].bytes), { kind });
  into.family("holdfast_state_limit_bytes");
  for (const kind of STATE_KINDS) into.sample(Math.round(state.limitOf(kind)), { kind });
  into.family("holdfast_state_rejections_total");
  for (const kind of STATE_KINDS) into.sample(accounts[kind].rejections, { kind });
  into.single("holdfast_heap_rejections_total", accounts.producers.rejections + accounts.transactions.rejections);
}
