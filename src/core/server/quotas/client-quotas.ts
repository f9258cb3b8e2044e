import { javaAddress } from "../../base/network-address.ts";
import { heapPart } from "../../config/memory/budget.ts";
import { ENTRY_BYTES } from "../../config/memory/state-kinds.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { type ClientQuota, findClientQuota, type QuotaName } from "../../metadata/client-quotas.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { Clock } from "../../ports/index.ts";
import type { RequestContext } from "../front/request-context.ts";
import { ClientMutationQuota, TokenBucket } from "./client-mutations.ts";
import { Rate, type RateWindows } from "./rate.ts";

/** Number of tracked clients above which idle clients are evicted. */
const CLIENT_EVICTION_THRESHOLD = 1000;
/** Clients choose their ids, so only this much of a key is kept. Longer keys with the same start share their usage. */
const MAX_KEY_CHARS = 1024;
/** Shortest wait of a rejected connection, in ms. Apache Kafka's idle acceptor closes them at this interval. */
const MIN_REJECTION_MS = 500;
const UNLIMITED = { isAdmitted: true, waitMs: 0 } as const;

type Quotas = MetadataImage["clientQuotas"];

/** The client that sent a request. */
interface Client {
  readonly caller: RequestContext;
  readonly clientId: string | null;
}

/**
 * Measures client usage and throttles clients that exceed their quotas (Kafka: ClientQuotaManager).
 * Each node measures independently. Every method takes the quotas of the latest metadata image as a
 * parameter.
 */
export class ClientQuotas {
  private readonly clock: Clock;
  private readonly windows: RateWindows;
  private readonly mutationWindows: RateWindows;
  private readonly rates: UsageTable<Rate>;
  private readonly buckets: UsageTable<TokenBucket>;
  /** The quotas from which `quotaCache` and `byAddress` were computed. */
  private quotas: Quotas | null = null;
  /** Quotas of clients that have sent requests, by quota name, client id and user. */
  private quotaCache = new Map<string, ClientQuota | null>();
  /**
   * Maximum connections per second, by IP address. The default limit is stored under the empty
   * string.
   */
  private byAddress = new Map<string, number>();
  /** Whether any quota limits request processing time. */
  private hasTimeQuota = false;

  constructor(clock: Clock, config: NodeConfig) {
    this.clock = clock;
    this.windows = createWindows(config.number("quota.window.num"), config.number("quota.window.size.seconds"));
    this.mutationWindows = createWindows(
      config.number("controller.quota.window.num"),
      config.number("controller.quota.window.size.seconds"),
    );
    const capacity = heapPart("quotas", config.memory) / ENTRY_BYTES.quotaClient;
    this.rates = new UsageTable(() => new Rate(this.windows), capacity);
    this.buckets = new UsageTable(() => new TokenBucket(this.mutationWindows), capacity);
  }

  /** Records produced bytes. Returns the client's throttle time, in ms. */
  countProduced(bytes: number, client: Client, quotas: Quotas): number {
    const quota = this.findQuota("producer_byte_rate", client, quotas);
    if (quota === null) return 0;
    const nowMs = this.clock.monotonicMs();
    const rate = this.rates.of(`producer_byte_rate ${quota.sharedBy}`, nowMs);
    rate.add(bytes, nowMs);
    return rate.throttleTimeMs(quota.limit, nowMs);
  }

  /**
   * Decides whether fetched bytes may be sent, and if so records them. Muting the connection would
   * not be enough, because the client could open another one.
   */
  admitFetched(bytes: number, client: Client, quotas: Quotas): ReturnType<Rate["admit"]> {
    const quota = this.findQuota("consumer_byte_rate", client, quotas);
    if (quota === null) return UNLIMITED;
    const nowMs = this.clock.monotonicMs();
    return this.rates.of(`consumer_byte_rate ${quota.sharedBy}`, nowMs).admit(bytes, quota.limit, nowMs);
  }

  /**
   * Returns the maximum size of one fetch, in bytes, which is the client's quota summed over all
   * windows.
   */
  maxFetchBytes(client: Client, quotas: Quotas): number {
    const quota = this.findQuota("consumer_byte_rate", client, quotas);
    if (quota === null) return Number.POSITIVE_INFINITY;
    return (quota.limit * Math.max(1, this.windows.count - 1) * this.windows.ms) / 1000;
  }

  /** Returns whether request processing time must be measured. */
  hasRequestTimeQuota(quotas: Quotas): boolean {
    if (quotas.size === 0) return false;
    this.updateQuotas(quotas);
    return this.hasTimeQuota;
  }

  /** Records the event loop time that was spent on a client's request. */
  countTime(ms: number, client: Client, quotas: Quotas): void {
    const quota = this.findQuota("request_percentage", client, quotas);
    if (quota === null) return;
    const nowMs = this.clock.monotonicMs();
    // 10 ms per second is 1%.
    this.rates.of(`request_percentage ${quota.sharedBy}`, nowMs).add(ms / 10, nowMs);
  }

  /**
   * Returns the throttle time caused by the client's request processing time, in ms. As in Apache
   * Kafka, the result is at most one window.
   */
  requestThrottleTimeMs(client: Client, quotas: Quotas): number {
    const quota = this.findQuota("request_percentage", client, quotas);
    if (quota === null) return 0;
    const nowMs = this.clock.monotonicMs();
    const rate = this.rates.of(`request_percentage ${quota.sharedBy}`, nowMs);
    return Math.min(this.windows.ms, rate.throttleTimeMs(quota.limit, nowMs));
  }

  /**
   * Returns the quota for a request that creates or deletes partitions, or null if there is none.
   */
  mutationQuotaFor(client: Client, isStrict: boolean, quotas: Quotas): ClientMutationQuota | null {
    const quota = this.findQuota("controller_mutation_rate", client, quotas);
    if (quota === null) return null;
    const bucket = this.buckets.of(quota.sharedBy, this.clock.monotonicMs());
    return new ClientMutationQuota(this.clock, bucket, quota.limit, isStrict);
  }

  /**
   * Records a new connection. If the address has exceeded its rate, returns how long to wait before
   * closing the connection, in ms.
   */
  countConnection(address: string, quotas: Quotas): number {
    if (quotas.size === 0) return 0;
    this.updateQuotas(quotas);
    const host = javaAddress(address);
    const limit = this.byAddress.get(host) ?? this.byAddress.get("");
    if (limit === undefined) return 0;
    const nowMs = this.clock.monotonicMs();
    const rate = this.rates.of(`connection_creation_rate ${host}`, nowMs);
    rate.add(1, nowMs);
    const throttleTimeMs = Math.min(this.windows.ms, rate.throttleTimeMs(limit, nowMs));
    if (throttleTimeMs === 0) return 0;
    // A rejected connection is not counted, or a client that keeps retrying would never be able to
    // connect.
    rate.subtract(1);
    return Math.max(MIN_REJECTION_MS, throttleTimeMs);
  }

  private findQuota(name: QuotaName, { caller, clientId }: Client, quotas: Quotas): ClientQuota | null {
    if (quotas.size === 0) return null;
    this.updateQuotas(quotas);
    const user = caller.principal.name;
    const key = JSON.stringify([name, clientId, user]);
    let quota = this.quotaCache.get(key);
    if (quota === undefined) {
      quota = findClientQuota(quotas, name, user, clientId ?? "");
      if (this.quotaCache.size >= CLIENT_EVICTION_THRESHOLD) this.quotaCache.clear();
      if (key.length <= MAX_KEY_CHARS) this.quotaCache.set(key, quota);
    }
    return quota;
  }

  private updateQuotas(quotas: Quotas): void {
    if (quotas === this.quotas) return;
    this.quotas = quotas;
    this.quotaCache.clear();
    this.byAddress.clear();
    this.hasTimeQuota = false;
    for (const { entity, quotas: limits } of quotas.values()) {
      if (limits.has("request_percentage")) this.hasTimeQuota = true;
      const limit = limits.get("connection_creation_rate");
      if (limit !== undefined) this.byAddress.set(javaAddress(entity[0].entityName ?? ""), limit);
    }
  }
}

function createWindows(count: number, seconds: number): RateWindows {
  return { count, ms: seconds * 1000 };
}

interface Usage {
  isIdle(nowMs: number): boolean;
}

/** Recent usage per client. Idle clients are evicted when the table grows large, and others when it is full. */
class UsageTable<U extends Usage> {
  private readonly create: () => U;
  private readonly byClient = new Map<string, U>();
  private readonly capacity: number;
  private maxSize: number = CLIENT_EVICTION_THRESHOLD;

  constructor(create: () => U, capacity: number) {
    this.capacity = capacity;
    this.create = create;
  }

  of(key: string, nowMs: number): U {
    // A slice would keep the whole string in memory.
    const client = key.length > MAX_KEY_CHARS ? [...key.slice(0, MAX_KEY_CHARS)].join("") : key;
    let usage = this.byClient.get(client);
    if (usage !== undefined) return usage;
    if (this.byClient.size >= this.maxSize) this.evict(nowMs);
    usage = this.create();
    this.byClient.set(client, usage);
    return usage;
  }

  private evict(nowMs: number): void {
    // The newest go first, so that a flood of ids does not reset the usage of established clients.
    let kept = 0;
    for (const [client, usage] of this.byClient)
      if (usage.isIdle(nowMs) || ++kept > this.capacity / 2) this.byClient.delete(client);
    this.maxSize = Math.max(CLIENT_EVICTION_THRESHOLD, 2 * this.byClient.size);
  }
}
