import type { NodeConfig } from "../../config/node-config.ts";
import type { Ports } from "../../ports/index.ts";
import { Apis } from "../../protocol/apis.ts";
import type { ReplicaManager } from "../../replication/replica-manager.ts";
import { firstRetainedOffset } from "../../storage/deletion/retention-forecast.ts";
import { sizeAndAgeOf } from "../../storage/deletion/retention-limits.ts";
import type { Log } from "../../storage/log.ts";
import { BrokerLinks } from "../../transactions/broker-links.ts";
import type { LogBounds } from "./group-history.ts";

/** Share of its retention after which a record is about to expire. */
const EXPIRING_SHARE = 0.75;
/** A forecast is repeated after a hundredth of the retention time, within these limits, in ms. */
const MIN_FORECAST_MS = 1_000;
const MAX_FORECAST_MS = 60_000;
const TIMEOUT_MS = 5_000;
/** Time after which a leader's response is outdated, in ms. */
const MAX_AGE_MS = 15_000;
const FIRST_VERSION = 2;
const UNKNOWN: LogBounds = { start: 0, end: -1, expiring: 0 };

/** A partition without a replica on this broker. */
interface RemoteLog {
  bounds: LogBounds;
  /** Monotonic time of the request that returned the bounds. */
  atMs: number;
  /** What the watch has needed since the last `refresh`. */
  need: "nothing" | "bounds" | "forecast";
}

/** Finds the bounds of the logs that groups read: in this broker's replicas, or else at their leaders. */
export class WatchedLogs {
  private readonly ports: Ports;
  private readonly replicas: ReplicaManager;
  private readonly links: BrokerLinks;
  private readonly remote = new Map<string, Map<number, RemoteLog>>();
  /** The leaders that have not responded to the last request yet. */
  private readonly asked = new Set<number>();
  private readonly forecasts = new WeakMap<Log, { readonly atMs: number; readonly expiring: number }>();

  constructor(ports: Ports, config: NodeConfig, replicas: ReplicaManager) {
    this.ports = ports;
    this.replicas = replicas;
    this.links = new BrokerLinks(ports, {
      clientId: `broker-${config.nodeId}-groups`,
      listener: config.interBrokerListenerName,
      requestTimeoutMs: TIMEOUT_MS,
    });
  }

  close(): void {
    this.links.close();
  }

  boundsOf(topic: string, partition: number, isLate: boolean): LogBounds {
    // No group is to blame for a partition that nobody can read, or for commits that go to another coordinator.
    if (this.leaderOf(topic, partition) < 0 || this.replicas.followers.isIsolated) return UNKNOWN;
    if (this.replicas.partition(topic, partition) !== null) return this.localBoundsOf(topic, partition, isLate);
    const logs = this.remote.get(topic) ?? new Map<number, RemoteLog>();
    const known = logs.get(partition) ?? { bounds: UNKNOWN, atMs: 0, need: "bounds" };
    this.remote.set(topic, logs.set(partition, known));
    if (known.need !== "forecast") known.need = isLate ? "forecast" : "bounds";
    return this.ports.clock.monotonicMs() - known.atMs > MAX_AGE_MS ? UNKNOWN : known.bounds;
  }

  localBoundsOf(topic: string, partition: number, isLate: boolean): LogBounds {
    const log = this.replicas.partition(topic, partition)?.log ?? null;
    if (log === null || log.failure !== null) return UNKNOWN;
    // What only compaction removes, a later record has replaced.
    const start = log.config.delete ? log.logStartOffset : 0;
    return { start, end: log.highWatermark, expiring: isLate ? this.expiringIn(log) : 0 };
  }

  /** Requests the bounds that have been needed since the last call, and forgets the others. */
  refresh(): void {
    const byLeader = new Map<number, Map<string, [number, RemoteLog][]>>();
    for (const [topic, logs] of this.remote) {
      for (const entry of logs) {
        const leader = this.leaderOf(topic, entry[0]);
        if (entry[1].need === "nothing") logs.delete(entry[0]);
        else if (leader >= 0 && !this.asked.has(leader)) {
          const topics = byLeader.get(leader) ?? new Map<string, [number, RemoteLog][]>();
          const entries = topics.get(topic) ?? [];
          byLeader.set(leader, topics.set(topic, entries));
          entries.push(entry);
        }
      }
      if (logs.size === 0) this.remote.delete(topic);
    }
    for (const [leader, topics] of byLeader) this.request(leader, topics);
    for (const logs of this.remote.values()) for (const known of logs.values()) known.need = "nothing";
  }

  private request(leader: number, topics: ReadonlyMap<string, readonly [number, RemoteLog][]>): void {
    const atMs = this.ports.clock.monotonicMs();
    const wanted = Array.from(topics, ([topic, entries]) => ({
      topic,
      partitions: entries.map(([partition, { need }]) => ({ partition, isLate: need === "forecast" })),
    }));
    this.asked.add(leader);
    const handler = {
      onResponse: ({ bounds }: { readonly bounds: readonly LogBounds[] }): void => {
        this.asked.delete(leader);
        for (const [at, [, known]] of [...topics.values()].flat().entries()) {
          known.bounds = bounds[at] ?? UNKNOWN;
          known.atMs = atMs;
        }
      },
      onNoResponse: (): void => void this.asked.delete(leader),
    };
    this.links.call(
      leader,
      this.replicas.image,
      Apis.DescribeCluster,
      { boundsOf: { topics: wanted } },
      handler,
      FIRST_VERSION,
    );
  }

  private leaderOf(topic: string, partition: number): number {
    return this.replicas.image.topics.byName.get(topic)?.partitions[partition]?.leader ?? -1;
  }

  private expiringIn(log: Log): number {
    if (!log.hasTopicConfig || log.context.retention.isHeld) return 0;
    const atMs = this.ports.clock.monotonicMs();
    const { retentionMs, retentionBytes } = sizeAndAgeOf(log.config);
    const periodMs = Number.isFinite(retentionBytes) ? 5 * MIN_FORECAST_MS : MAX_FORECAST_MS;
    const known = this.forecasts.get(log);
    if (known !== undefined && atMs - known.atMs < Math.max(MIN_FORECAST_MS, Math.min(periodMs, retentionMs / 100)))
      return known.expiring;
    const limits = { retentionMs: EXPIRING_SHARE * retentionMs, retentionBytes: EXPIRING_SHARE * retentionBytes };
    let expiring = 0;
    log.guard(() => {
      expiring = Math.max(0, firstRetainedOffset(log, limits));
    });
    this.forecasts.set(log, { atMs, expiring });
    return expiring;
  }
}
