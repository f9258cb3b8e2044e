import { formatBytes } from "../../base/text.ts";
import type { TlsStores } from "../../ports/tls-stores.ts";
import { freeInodeShare, MIN_FREE_DISK_SHARE } from "../../storage/directories/disk-reserve.ts";
import type { LogManager } from "../../storage/log-manager.ts";
import { durationText, type Finding, finding } from "./findings.ts";

// Findings about what a node can run out of: memory, descriptors, disk space and time.

/** An amount in use, and the amount at which the process fails. */
export interface Usage {
  readonly used: number;
  readonly limit: number;
}

/** The resources of a node's process. */
export interface ProcessUsage {
  /** Resident memory, and the memory of the container or machine, in bytes. */
  readonly memory: Usage;
  /** Open files without the connections, and the limit for both. */
  readonly files: Usage;
}

const DAY_MS = 86_400_000;
const MAX_MEMORY_SHARE = 0.9;
const MAX_DESCRIPTOR_SHARE = 0.8;
const CERTIFICATE_NOTICE_MS = 30 * DAY_MS;
/** A shorter interval asks the scrubber to run all the time, so a pass may still take this long. */
const MIN_SCRUB_LIMIT_MS = 3_600_000;

export function* processFindings(id: number, usage: ProcessUsage, connections: number): Iterable<Finding> {
  const { memory } = usage;
  if (memory.used > memory.limit * MAX_MEMORY_SHARE) {
    const message = `Node ${id} uses ${formatBytes(memory.used)} of its ${formatBytes(memory.limit)} of memory.`;
    yield finding("memory-low", id, message);
  }
  const { used, limit } = usage.files;
  if (used + connections <= limit * MAX_DESCRIPTOR_SHARE) return;
  const message = `Node ${id} has ${used} files and ${connections} connections open, and its limit for both is ${limit}.`;
  yield finding("descriptors-low", id, message);
}

export function* spaceFindings(id: number, logs: LogManager, directories: Iterable<string>): Iterable<Finding> {
  for (const path of directories) {
    const space = logs.context.reserveOf(path).space();
    if (space === null) continue;
    const byteShare = space.totalBytes === 0 ? 1 : space.usableBytes / space.totalBytes;
    const share = Math.min(byteShare, freeInodeShare(space));
    if (share >= MIN_FREE_DISK_SHARE) continue;
    const what = share < byteShare ? "of its inodes free, beyond those kept for its partitions' next files" : "free";
    yield finding("disk-space-low", id, `The disk of ${path} on node ${id} has ${Math.floor(100 * share)}% ${what}.`);
  }
}

export function* certificateFindings(id: number, stores: TlsStores, nowMs: number): Iterable<Finding> {
  if (stores.unusedReason !== null) {
    const reason = stores.unusedReason.replace(/\.$/, "");
    yield finding("certificate-unused", id, `Node ${id} does not use its new certificate or trust store: ${reason}.`);
  }
  for (const { listeners, subject, expiresMs } of stores.certificates()) {
    if (expiresMs - nowMs >= CERTIFICATE_NOTICE_MS) continue;
    const name = `The certificate ${subject} for ${listeners.join(", ")} on node ${id}`;
    if (expiresMs > nowMs)
      yield finding("certificate-expiring", id, `${name} expires in ${durationText(expiresMs - nowMs)}.`);
    else yield finding("certificate-expired", id, `${name} expired ${durationText(nowMs - expiresMs)} ago.`);
  }
}

/** `nowMs` is the monotonic time. */
export function* scrubberFindings(id: number, logs: LogManager, nowMs: number): Iterable<Finding> {
  const { scrubBytesPerSecond, scrubIntervalMs } = logs.context.config;
  if (scrubBytesPerSecond === 0) return;
  const { lastScrubPassMs, scrubStartMs } = logs.context.repairStats;
  const limitMs = Math.max(MIN_SCRUB_LIMIT_MS, scrubIntervalMs);
  let bytes = 0;
  for (const log of logs.logs()) bytes += log.sizeInBytes;
  const plannedMs = (1000 * bytes) / scrubBytesPerSecond;
  const passMs = Math.max(plannedMs, lastScrubPassMs, nowMs - (scrubStartMs ?? nowMs));
  if (passMs <= limitMs) return;
  const rate = plannedMs > limitMs ? ` above ${Math.ceil((1000 * bytes) / limitMs)}` : "";
  const message = `Node ${id} needs at least ${durationText(passMs)} to check its logs for damage, which exceeds holdfast.scrub.interval.ms. Raise that, or holdfast.scrub.bytes.per.second${rate}.`;
  yield finding("scrubber-behind", id, message);
}
