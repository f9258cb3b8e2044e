import { SHARE_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import { ConfigResource, type MetadataImage } from "../../core/metadata/image.ts";
import { START_WALL_MS } from "../kernel/simulation.ts";
import type { ScenarioCluster } from "../scenario-cluster.ts";
import { mayBeEmptied } from "./compacted-log.ts";
import { type PartitionChecker, RESTORED_PREFIX } from "./partition-checker.ts";
import type { LogProbe } from "./probes.ts";
import type { ShadowBatch } from "./shadow-log.ts";

/** Upper bound for the error of a good clock, plus the difference that brokers ignore, in ms. */
const CLOCK_ERROR_MS = 2000;
/** Time for which a broker may still apply a replaced config to what had expired by then, in ms. */
const EVIDENCE_MS = 10_000;

/** A topic's committed limits, and the true time at which they were replaced. */
interface Limits {
  readonly retentionMs: number;
  readonly retentionBytes: number;
  untilMs: number;
}

/**
 * Checks invariant 29: a log start offset rises only as far as a request or the committed config
 * allows at that moment, by true time. A topic without configs of its own keeps its records, because
 * the cluster's default is longer than any run.
 */
export class RetentionChecker {
  private readonly world: ScenarioCluster;
  /** The limits that each topic has had, oldest first. */
  private readonly limits = new Map<string, Limits[]>();
  /** The true time at which each batch was committed. A marker's timestamp may come from a wrong clock. */
  private readonly committedMs = new WeakMap<ShadowBatch, number>();
  private configs: MetadataImage["configs"] | null = null;

  constructor(world: ScenarioCluster) {
    this.world = world;
  }

  private get nowMs(): number {
    return START_WALL_MS + this.world.simulation.nowUs / 1000;
  }

  onCommitted({ topics, configs }: MetadataImage): void {
    if (configs === this.configs) return;
    this.configs = configs;
    for (const name of topics.byName.keys()) {
      const own = configs.of(ConfigResource.topic, name);
      const [retentionMs, retentionBytes] = ["retention.ms", "retention.bytes"]
        .map((config) => Number(own.get(config) ?? -1))
        .map((value) => (value < 0 ? Number.POSITIVE_INFINITY : value));
      const history = this.limits.get(name) ?? [];
      const last = history.at(-1);
      if (last?.retentionMs === retentionMs && last.retentionBytes === retentionBytes) continue;
      if (last !== undefined) last.untilMs = this.nowMs;
      this.limits.set(name, [...history, { retentionMs, retentionBytes, untilMs: Number.POSITIVE_INFINITY }]);
    }
  }

  /** Called after each event for each replica of the node that processed it. */
  inspect(nodeId: number, checker: PartitionChecker, log: LogProbe): void {
    const { batches } = checker.truth;
    for (let at = batches.length - 1; at >= 0 && !this.committedMs.has(batches[at]); at--)
      this.committedMs.set(batches[at], this.nowMs);
    const start = log.logStartOffset;
    if (start <= checker.deletableBelow) return;
    const from = checker.deletableBelow;
    checker.deletableBelow = start;
    // A broker may find the remote segments of a deleted topic gone before it learns of the deletion.
    if (checker.isDeleted) return;
    if (checker.tainted || log.topic === SHARE_COORDINATOR.topic || log.topic.startsWith(RESTORED_PREFIX)) return;
    const { nowMs } = this;
    const recent = (this.limits.get(log.topic) ?? []).filter(({ untilMs }) => untilMs > nowMs - EVIDENCE_MS);
    // A replica also counts the records that it has and that are not committed.
    const uncommitted = checker.shadow(nodeId).batches.filter(({ base }) => base >= checker.trueHighWatermark);
    const kept = [...batches, ...uncommitted].filter(({ base }) => base >= start);
    const keptBytes = kept.reduce((sum, { bytes }) => sum + bytes, 0);
    if (recent.some(({ retentionBytes }) => keptBytes >= retentionBytes)) return;
    for (const batch of batches) {
      const { base, last, timestamp } = batch;
      if (last < from || base >= start) continue;
      const times = [timestamp, this.committedMs.get(batch) ?? timestamp];
      const allows = ({ retentionMs, untilMs }: Limits): boolean =>
        times.some((time) => this.ageMs(time, Math.min(nowMs, untilMs)) > retentionMs);
      if (recent.some(allows) || mayBeEmptied(checker, batch)) continue;
      const age = `${Math.round((nowMs - timestamp) / 1000)} s old`;
      checker.fail(
        29,
        `node ${nodeId} starts at ${start}, but no config or request lets offset ${base} go (${age})`,
        base,
      );
    }
  }

  /** Returns an upper bound for a batch's age at `atMs`, including time that was skipped after it was written. */
  private ageMs(timestamp: number, atMs: number): number {
    const { skips, totalMs } = this.world.skipped;
    const writtenMs = timestamp - CLOCK_ERROR_MS;
    // A marker has its broker's time, which includes the earlier skips.
    if (writtenMs > this.nowMs) return atMs + totalMs - writtenMs;
    return skips.reduce((ms, skip) => ms + (skip.atMs > writtenMs ? skip.ms : 0), atMs - writtenMs);
  }
}
