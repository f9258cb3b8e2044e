import type { Task } from "../base/tasks.ts";
import type { Ports } from "../ports/index.ts";
import type { RemoteStore } from "../ports/remote-store.ts";
import type { ReplicaManager } from "../replication/replica-manager.ts";
import type { StoreExclusion } from "../replication/tiers/tier-manager.ts";
import { type BrokerReport, clusterFolder, decodeReport } from "./saved/format.ts";
import { StorePermit } from "./store-permit.ts";
import { inStore, TierError } from "./store-tasks.ts";

/** Limit of the time for which the owner must be silent before a takeover, in ms. */
const MAX_SILENCE_MS = 300_000;

/**
 * Tells the brokers of the store's owner from those of a copy, which has the same ids. A broker is a member if
 * it has a current permit, or if a member has reported its incarnation id, which a copy does not inherit.
 */
export class StoreMembership {
  readonly permit: StorePermit;
  /** Number of the claim under which this process may change the store; 0 if there is none. */
  claim = 0;
  /** null unless the last check has excluded this broker. */
  exclusion: StoreExclusion | null = null;
  private readonly store: RemoteStore;
  private readonly ports: Ports;
  private readonly replicas: ReplicaManager;
  /** Sequence number of this broker's report in the store, when it was admitted. */
  private reportedSequence = 0;
  private isStoreShared = false;
  /** Identifies the reports that were read last, and since when they are unchanged, in monotonic ms. */
  private watched = { times: "", sinceMs: 0 };

  constructor(store: RemoteStore, ports: Ports, replicas: ReplicaManager) {
    this.store = store;
    this.ports = ports;
    this.replicas = replicas;
    this.permit = new StorePermit(ports, replicas.options.logs);
  }

  /** Whether this broker is excluded, or runs on a copy and has not been admitted yet. */
  get mayBeCopy(): boolean {
    return this.exclusion !== null || (this.claim === 0 && this.permit.isCopy);
  }

  /** Returns why this broker may not change a store whose newest claim is `newest`, or null. Throws TierError. */
  *check(newest: number): Task<StoreExclusion | null> {
    if (this.claim >= newest) {
      // A later claim disappears if the store is replaced or restored.
      this.exclusion = null;
      return null;
    }
    const { permit, replicas } = this;
    const reports = yield* this.readReports();
    const self = replicas.image.cluster.brokers.get(replicas.nodeId);
    if (self?.epoch !== replicas.options.controller.brokerEpoch) throw new TierError("the broker is not registered");
    const members = [...reports.values()].filter(({ claim }) => claim > 0);
    this.reportedSequence = reports.get(replicas.nodeId)?.sequence ?? 0;
    const witness = members.find(
      ({ claim, incarnations }) => claim >= newest && incarnations.includes(self.incarnationId),
    );
    const flaw = this.flawOfPermit(newest, members.length > 0) ?? this.flawOfStore(newest, members);
    if (flaw === null || witness !== undefined) this.admit(Math.max(newest, permit.claim, witness?.claim ?? 0));
    if (this.claim >= newest) return null;
    const laterRecords = this.laterRecordsIn(reports.get(replicas.nodeId));
    const advice =
      laterRecords === ""
        ? "If the cluster has moved to other disks, run `holdfast recover --take-over-store`"
        : `The owner ran on after these directories were copied: ${laterRecords}. \`holdfast recover --from-bucket\` recovers what it uploaded`;
    const problem =
      `${flaw}, and no broker that owns ${this.store.location} has confirmed it as part of its cluster yet. ` +
      `Nothing is uploaded or deleted. ${advice}`;
    const takeoverToken = this.tokenFor(self.incarnationId, [...reports.values()]);
    this.exclusion = { problem, takeoverToken, laterRecords };
    return this.exclusion;
  }

  /** Compares this broker's tiered logs and permit with the last report of the owner's broker that has its id. */
  private laterRecordsIn(report: BrokerReport | undefined): string {
    const behind = (report?.logs ?? []).flatMap(({ topicId, partition, end }) => {
      const log = this.replicas.partitionById(topicId, partition)?.log;
      // A damaged log, such as one on a new disk, is about to catch up.
      if (log?.remote == null || log.damage !== null || log.appendEndOffset >= end) return [];
      return `${log.topic}-${partition} reached offset ${end}, but ends at ${log.appendEndOffset} here`;
    });
    if (behind.length > 1) return `${behind[0]}, and ${behind.length - 1} more partitions are behind`;
    // The offsets prove nothing once clients write to the copy, and they do not show changed configs.
    const { highestSequence } = this.permit;
    const isOutdated = highestSequence > 0 && highestSequence < (report?.sequence ?? 0);
    return behind[0] ?? (isOutdated ? "it may have had later records, topics and configs" : "");
  }

  /** Returns why the broker's own disks do not prove that it is a member, or null if they do. */
  flawOfPermit(newest: number, hasMembers: boolean): string | null {
    const { isCopy, claim, sequence } = this.permit;
    const broker = `broker ${this.replicas.nodeId}`;
    if (isCopy) return `${broker} runs on a copy of its directories`;
    if (claim === 0) return hasMembers ? `${broker} has new directories` : null;
    if (claim < newest) return `the store was taken over since ${broker} last used it`;
    return sequence < this.reportedSequence ? `${broker} has an older state of its disks than the store knows` : null;
  }

  /** A test copy that has taken over its own store must not use that claim for the original's. */
  private flawOfStore(newest: number, members: readonly BrokerReport[]): string | null {
    const known = Math.max(newest, ...members.map(({ claim }) => claim));
    if (members.length === 0 || this.permit.claim <= known) return null;
    return `broker ${this.replicas.nodeId} took over another store, or a later state of this one`;
  }

  /**
   * Throws TierError unless another broker has used this store since this one started, or none is running. Otherwise this
   * broker's configs may name a private directory, or the store from before a move.
   */
  *requireSharedStore(): Task {
    const { image, nodeId } = this.replicas;
    const { brokers } = image.cluster;
    if (this.isStoreShared || [...brokers.values()].every(({ id, fenced }) => id === nodeId || fenced)) return;
    const incarnationId = brokers.get(nodeId)?.incarnationId ?? "";
    const reports = [...(yield* this.readReports())];
    this.isStoreShared ||= reports.some(
      ([id, { incarnations }]) => id !== nodeId && incarnations.includes(incarnationId),
    );
    if (this.isStoreShared) return;
    throw new TierError(
      `${this.store.location} lacks segments, but no other broker has been seen in it since this one started, so ` +
        "nothing is replaced. Check that all brokers have the same rsm.config.dir, or bucket and key.prefix",
    );
  }

  admit(claim: number): void {
    this.claim = Math.max(this.claim, claim);
    this.exclusion = null;
  }

  /** Renews the permit of a member. Returns its fields for the next report. */
  *renew(): Task<Pick<BrokerReport, "claim" | "sequence" | "incarnations">> {
    const { permit, replicas } = this;
    yield* permit.renew(this.claim, Math.max(permit.sequence, this.reportedSequence) + 1);
    const incarnations = [...replicas.image.cluster.brokers.values()].map(({ incarnationId }) => incarnationId);
    return { claim: permit.claim, sequence: permit.sequence, incarnations };
  }

  /** A token is valid only for this process, and only until the owner writes again. */
  private tokenFor(incarnationId: string, reports: readonly BrokerReport[]): string {
    const nowMs = this.ports.clock.monotonicMs();
    const times = reports.map(({ savedAt }) => savedAt).join();
    if (times !== this.watched.times) this.watched = { times, sinceMs: nowMs };
    const silenceMs = Math.min(Math.max(0, ...reports.map(({ intervalMs }) => 2 * intervalMs)), MAX_SILENCE_MS);
    return nowMs - this.watched.sinceMs < silenceMs ? "" : `${incarnationId}.${Math.round(this.watched.sinceMs)}`;
  }

  private *readReports(): Task<Map<number, BrokerReport>> {
    const { objects } = this.store;
    const folder = `${clusterFolder(this.replicas.options.logs.clusterId)}/brokers`;
    const reports = new Map<number, BrokerReport>();
    const names = yield* inStore<readonly string[]>((done) => objects.list(folder, done));
    for (const name of names.filter((each) => /^\d+$/.test(each)).sort()) {
      const object = yield* inStore<Uint8Array | null>((done) => objects.get(`${folder}/${name}`, done));
      const report = object && decodeReport(this.ports.digest, object);
      if (report !== null) reports.set(Number(name), report);
    }
    return reports;
  }
}
