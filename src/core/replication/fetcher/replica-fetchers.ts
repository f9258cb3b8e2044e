import type { MetadataImage } from "../../metadata/image.ts";
import type { Partition } from "../partition.ts";
import { type FetcherSettings, fetcherSettings } from "./fetcher-settings.ts";
import { type FetcherOwner, ReplicaFetcher } from "./replica-fetcher.ts";

/** Time for which a response may occupy the connection of the in-sync partitions, in ms. */
const MAX_TRANSFER_MS = 100;

/** Fetchers by the id of their leader. */
type Fetchers = Map<number, ReplicaFetcher>;

/**
 * Assigns partitions to fetchers, with one fetcher per leader (Kafka: ReplicaFetcherManager). On a narrow link, replicas
 * that are catching up get a second one, so that producers do not wait behind their responses.
 *
 * On a wide link they stay, because the shared fetch also limits their use of the processor and the disk. Internal
 * topics have no fetcher of their own: with smaller socket reads, that would double a share group's rate beside a
 * saturating producer, but cost the producer 10 to 15 %.
 */
export class ReplicaFetchers {
  private readonly manager: FetcherOwner;
  private readonly settings: FetcherSettings;
  private readonly fetchers: Fetchers = new Map();
  private readonly catchUpFetchers: Fetchers = new Map();
  /** Partitions whose leader's address is unknown. */
  private readonly withoutFetcher = new Set<Partition>();

  constructor(manager: FetcherOwner) {
    this.manager = manager;
    this.settings = fetcherSettings(manager.options.config);
  }

  all(): ReplicaFetcher[] {
    return [...this.fetchers.values(), ...this.catchUpFetchers.values()];
  }

  /** Returns whether the last fetch from a leader failed. */
  isFailing(leaderId: number): boolean {
    return this.fetchers.get(leaderId)?.isFailing ?? false;
  }

  /** Starts, restarts or stops following the partition's leader after the partition has changed. */
  assignFetcher(partition: Partition): void {
    const { fetchState, leaderId } = partition;
    this.withoutFetcher.delete(partition);
    // A log cannot take records while holes keep its producer state incomplete.
    const isWaiting = partition.log?.damage?.reason === "holes";
    const follows = !partition.isRemoved && !partition.isLeader && partition.isUsable && !isWaiting;
    if (!follows || leaderId < 0 || leaderId === this.manager.nodeId) {
      fetchState?.fetcher.unfollow(fetchState);
      return;
    }
    if (fetchState !== null) {
      if (fetchState.fetcher.brokerId === leaderId && fetchState.sent.leaderEpoch === partition.leaderEpoch) return;
      fetchState.fetcher.unfollow(fetchState);
    }
    const fetcher = this.getOrCreateFetcher(this.fetchers, leaderId);
    if (fetcher === null) this.withoutFetcher.add(partition);
    else fetcher.follow(partition);
  }

  /**
   * Called when broker registrations have changed. A leader that restarted or changed its address
   * gets a new connection.
   */
  onBrokersChanged(ids: ReadonlySet<number>, image: MetadataImage): void {
    for (const fetcher of this.all()) {
      if (!ids.has(fetcher.brokerId)) continue;
      const broker = image.cluster.brokers.get(fetcher.brokerId);
      const endpoint = broker?.listeners.get(this.manager.interBrokerListener);
      const isSame =
        broker?.epoch === fetcher.leaderBrokerEpoch &&
        endpoint?.host === fetcher.link.host &&
        endpoint.port === fetcher.link.port;
      if (isSame) continue;
      const fetchStates = fetcher.fetchStates();
      this.close(fetcher);
      for (const { partition } of fetchStates) this.assignFetcher(partition);
    }
    for (const partition of [...this.withoutFetcher]) if (ids.has(partition.leaderId)) this.assignFetcher(partition);
  }

  private moveLaggingPartitions(fetcher: ReplicaFetcher, transferMs: number): void {
    const isForCatchUp = this.catchUpFetchers.get(fetcher.brokerId) === fetcher;
    if (!isForCatchUp && transferMs <= MAX_TRANSFER_MS) return;
    const others = isForCatchUp ? this.fetchers : this.catchUpFetchers;
    for (const each of fetcher.fetchStates()) {
      const isLagging = !each.isCaughtUp && !each.partition.isr.includes(this.manager.nodeId);
      // A partition falls behind while it moves back, so it might never join the ISR if it could leave again.
      const mustMove = isForCatchUp ? !isLagging : isLagging && !each.hasMoved;
      if (mustMove && each.isMovable) this.getOrCreateFetcher(others, fetcher.brokerId)?.adopt(each);
    }
  }

  private getOrCreateFetcher(fetchers: Fetchers, id: number): ReplicaFetcher | null {
    let fetcher = fetchers.get(id);
    if (fetcher !== undefined) return fetcher;
    const broker = this.manager.image.cluster.brokers.get(id);
    const endpoint = broker?.listeners.get(this.manager.interBrokerListener);
    if (broker === undefined || endpoint === undefined) return null;
    fetcher = new ReplicaFetcher(this.manager, this.settings, broker, endpoint, this.moveLaggingPartitions.bind(this));
    fetchers.set(id, fetcher);
    return fetcher;
  }

  /** Closes fetchers that have no partitions. */
  closeIdle(): void {
    for (const fetcher of this.all()) if (fetcher.isEmpty) this.close(fetcher);
  }

  private close(fetcher: ReplicaFetcher): void {
    fetcher.close();
    for (const each of [this.fetchers, this.catchUpFetchers])
      if (each.get(fetcher.brokerId) === fetcher) each.delete(fetcher.brokerId);
  }

  stop(): void {
    for (const fetcher of this.all()) this.close(fetcher);
    this.withoutFetcher.clear();
  }
}
