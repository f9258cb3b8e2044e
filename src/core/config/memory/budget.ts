import { formatBytes } from "../../base/text.ts";

const MIB = 2 ** 20;
const UNLIMITED = Number.POSITIVE_INFINITY;
/** Memory for Node, the program's code and its threads, which is not divided. */
const PROGRAM_BYTES = 96 * MIB;
export const MIN_MEMORY_LIMIT_BYTES: number = 256 * MIB;

export type MemoryShare = "heap" | "requests" | "responses" | "tls" | "tails" | "indexes" | "cleaner" | "workers";
export type MemoryShares = Readonly<Record<MemoryShare, number>>;

export interface ShareRule {
  readonly percent: number;
  /** Size beyond which more memory is of no use. It also applies to a node without a limit. */
  readonly maxMib: number;
  /** Config that sets the share. */
  readonly config?: string;
}

/** What the percentages leave is for connections, replication, spare buffers and garbage. */
const RULES: Readonly<Record<MemoryShare, ShareRule>> = {
  heap: { percent: 35, maxMib: UNLIMITED },
  requests: { percent: 8, maxMib: 256, config: "queued.max.request.bytes" },
  responses: { percent: 10, maxMib: 256, config: "holdfast.buffered.responses.max.bytes" },
  tls: { percent: 4, maxMib: 128 },
  tails: { percent: 4, maxMib: 32 },
  indexes: { percent: 2, maxMib: 16 },
  cleaner: { percent: 6, maxMib: 128, config: "log.cleaner.dedupe.buffer.size" },
  workers: { percent: 5, maxMib: 256 },
};

export type HeapPart =
  | "fetchSessions"
  | "scrape"
  | "registryRequests"
  | "telemetry"
  | "quotas"
  | "authorizer"
  | "topicLists"
  | "remoteIndexes"
  | "remoteBlocks"
  | "savedSchemas"
  | "applications"
  | "events"
  | "auditCounts"
  | "directoryHints";

/** The parts of the heap's share for what a node can do without. */
export const HEAP_PARTS: Readonly<Record<HeapPart, ShareRule>> = {
  fetchSessions: { percent: 10, maxMib: 128 },
  scrape: { percent: 10, maxMib: 128 },
  registryRequests: { percent: 10, maxMib: 64 },
  telemetry: { percent: 8, maxMib: UNLIMITED },
  quotas: { percent: 2, maxMib: 128 },
  authorizer: { percent: 2, maxMib: 12 },
  topicLists: { percent: 2, maxMib: 16 },
  remoteIndexes: { percent: 5, maxMib: 16 },
  remoteBlocks: { percent: 10, maxMib: 32 },
  savedSchemas: { percent: 30, maxMib: 64 },
  applications: { percent: 2, maxMib: 4 },
  events: { percent: 2, maxMib: 6 },
  auditCounts: { percent: 1, maxMib: 4 },
  directoryHints: { percent: 2, maxMib: 32 },
};

export const MEMORY_SHARES = Object.keys(RULES) as readonly MemoryShare[];

/** What the system allows a node's process, in bytes. */
export interface ProcessLimits {
  /** Limit of the control group, or the machine's memory. */
  readonly memoryBytes: number;
  /** Value of `--max-old-space-size`; null if it is not set. */
  readonly heapBytes: number | null;
}

/** A node's memory limit and its division, in bytes. */
export interface MemoryBudget {
  /** Infinite for a node that shares its process and has no configured limit. */
  readonly limitBytes: number;
  readonly shares: MemoryShares;
}

/** Divides the limit. `configuredBytes` is `holdfast.memory.limit.bytes`, and `properties` must be valid. */
export function memoryBudget(
  configuredBytes: number,
  properties: ReadonlyMap<string, string>,
  limits?: ProcessLimits,
): MemoryBudget {
  const limitBytes = configuredBytes > 0 ? configuredBytes : (limits?.memoryBytes ?? UNLIMITED);
  const sizeOf = (share: MemoryShare): number => {
    const name = RULES[share].config;
    if (name === undefined || !properties.has(name))
      return (share === "heap" ? limits?.heapBytes : null) ?? defaultShare(share, limitBytes);
    const bytes = Number(properties.get(name));
    return bytes > 0 ? bytes : UNLIMITED;
  };
  return { limitBytes, shares: Object.fromEntries(MEMORY_SHARES.map((each) => [each, sizeOf(each)])) as MemoryShares };
}

function defaultShare(share: MemoryShare, limitBytes: number): number {
  const { percent, maxMib } = RULES[share];
  const dividedMib = (Math.max(limitBytes, MIN_MEMORY_LIMIT_BYTES) - PROGRAM_BYTES) / MIB;
  return Math.min(maxMib, Math.floor((dividedMib * percent) / 100)) * MIB;
}

/** Returns the size of a part of the heap, in bytes. */
export function heapPart(part: HeapPart, { shares }: MemoryBudget): number {
  const { percent, maxMib } = HEAP_PARTS[part];
  return Math.min(maxMib * MIB, Math.floor((shares.heap * percent) / 100));
}

/** Returns the size of a part as a fraction of its maximum, by which a small node scales the caps of its tables. */
export function heapPartScale(part: HeapPart, budget: MemoryBudget): number {
  return heapPart(part, budget) / (HEAP_PARTS[part].maxMib * MIB);
}

/** Returns the default of a config that sets a share; null for any other config. */
export function budgetedDefault(name: string, { limitBytes }: MemoryBudget): number | null {
  const share = MEMORY_SHARES.find((each) => RULES[each].config === name);
  // Clients expect Apache Kafka's default for `queued.max.request.bytes`, which is −1.
  return share === undefined || share === "requests" ? null : defaultShare(share, limitBytes);
}

/** Returns why a node with this budget may run out of memory; null if the budget fits. */
export function budgetWarning({ limitBytes, shares }: MemoryBudget, availableBytes: number): string | null {
  const limit = `The memory limit is ${formatBytes(limitBytes)}`;
  if (limitBytes > availableBytes)
    return `${limit}, but the node has only ${formatBytes(availableBytes)}. Lower holdfast.memory.limit.bytes.`;
  if (limitBytes < MIN_MEMORY_LIMIT_BYTES)
    return `${limit}, but a busy node needs at least ${formatBytes(MIN_MEMORY_LIMIT_BYTES)}.`;
  if (MEMORY_SHARES.reduce((sum, share) => sum + shares[share], PROGRAM_BYTES) <= limitBytes) return null;
  const raised = MEMORY_SHARES.filter((share) => shares[share] > defaultShare(share, limitBytes)).map((share) => {
    const size = shares[share] === UNLIMITED ? "unlimited" : formatBytes(shares[share]);
    const name = RULES[share].config ?? "--max-old-space-size";
    return `${name} is ${size} instead of ${formatBytes(defaultShare(share, limitBytes))}`;
  });
  return `${limit}, and these settings do not fit: ${raised.join("; ")}. Remove them, or raise the limit.`;
}
