import { attempt, sleep, type Task } from "../base/tasks.ts";
import { REMOTE_METADATA_TOPIC } from "../config/tiered-storage.ts";
import type { Ports } from "../ports/index.ts";
import type { RemoteStore } from "../ports/remote-store.ts";
import type { ReplicaManager } from "../replication/replica-manager.ts";
import {
  type Claim,
  claimName,
  claimNumber,
  clusterFolder,
  decodeClaim,
  encodeClaim,
  newestClaim,
  nextClaim,
  OWNERS,
} from "./saved/format.ts";
import { StoreMembership } from "./store-membership.ts";
import { inStore, TierError } from "./store-tasks.ts";

/** Time for which a confirmation allows changes, in ms. */
const VALID_MS = 1000;
/** Time within which a broker that has just caught up with the metadata learns of a new topic, in ms. */
const METADATA_LAG_MS = 10_000;
const POLL_MS = 100;

type NumberedClaim = Claim & { readonly number: number };

/**
 * Keeps a broker from changing another cluster's store. The newest claim names the owner. The first cluster
 * makes claim 1, and only a recovery or a takeover makes a later one. Clusters can be formatted with the same id,
 * so the owner also records its instance: the id of its `__remote_log_metadata`, without which it changes nothing.
 */
export class StoreOwner {
  /** Called if the store is another cluster's, unless this broker has changed it since it started. */
  onRefused: (problem: string) => void = () => {};
  /** Throws TierError if the cluster has used another store. Called before the instance is recorded in this one. */
  checkUnrecordedStore: () => Task = function* () {};
  /** Whether this broker has seen the cluster without `__remote_log_metadata`, when it cannot have used a store. */
  isClusterNew = false;
  /** Identifies the last confirmed ownership; null if there was none. It changes if the store was emptied. */
  term: string | null = null;
  readonly membership: StoreMembership;
  /** Returns the value of `holdfast.remote.store.takeover`. */
  private readonly takeoverToken: () => string | null;
  private readonly store: RemoteStore;
  private readonly ports: Ports;
  private readonly replicas: ReplicaManager;
  private readonly clusterId: string;
  private readonly instanceName: string;
  private confirmedMs: number = Number.NEGATIVE_INFINITY;
  private readonly failedChecks = new Map<string, { readonly error: TierError; readonly atMs: number }>();

  constructor(store: RemoteStore, ports: Ports, replicas: ReplicaManager, takeoverToken: () => string | null) {
    this.membership = new StoreMembership(store, ports, replicas);
    this.takeoverToken = takeoverToken;
    this.store = store;
    this.ports = ports;
    this.replicas = replicas;
    this.clusterId = replicas.options.logs.clusterId;
    this.instanceName = `${clusterFolder(this.clusterId)}/instance`;
  }

  private get instanceId(): string | undefined {
    return this.replicas.image.topics.byName.get(REMOTE_METADATA_TOPIC)?.id;
  }

  /** Returns whether any cluster has claimed the store. */
  *isClaimed(): Task<boolean> {
    return (yield* this.newestClaim()) !== null;
  }

  private *newestClaim(): Task<string | null> {
    return newestClaim(yield* inStore<readonly string[]>((done) => this.store.objects.list(OWNERS, done)));
  }

  /** Claims a store that has no owner. Throws TierError unless the owner has this cluster's id. */
  *claim(): Task<NumberedClaim> {
    return yield* this.requireClaim(yield* this.newestClaim());
  }

  /** Waits until the broker serves, and claims the store unless the cluster has used one, which may not be mounted. */
  *claimForNewCluster(): Task {
    while (this.replicas.image.offset < 0) yield* sleep(this.ports.timers, POLL_MS);
    if (this.instanceId === undefined) yield* this.claim();
  }

  private *requireClaim(newest: string | null): Task<NumberedClaim> {
    const name = newest ?? nextClaim(null);
    const claim = (yield* this.read(name)) ?? (yield* this.create(name, this.clusterId));
    if (claim.id === this.clusterId) return { ...claim, number: claimNumber(name) };
    return this.refuse(
      `cluster ${claim.id}${name === nextClaim(null) ? "" : ", which was recovered from it"}, ` +
        `but this broker belongs to cluster ${this.clusterId}`,
    );
  }

  /** Waits until the broker serves. Throws TierError if the store belongs to another instance of its cluster. */
  *checkInstance(): Task {
    const { clock, timers } = this.ports;
    const instance = yield* this.read(this.instanceName);
    if (instance === null) return;
    while (this.replicas.image.offset < 0) yield* sleep(timers, POLL_MS);
    const lagMs = Math.min(instance.timeMs + METADATA_LAG_MS - clock.wallMs(), METADATA_LAG_MS);
    if (this.instanceId === undefined && lagMs > 0) yield* sleep(timers, Math.ceil(lagMs));
    this.requireInstance(instance);
  }

  /** Throws TierError unless this broker may change the store. */
  *confirm(): Task {
    const startedMs = this.ports.clock.monotonicMs();
    if (startedMs - this.confirmedMs < VALID_MS) return;
    const { instanceId, recorded, claim } = yield* this.identify();
    yield* this.unlessJustFailed("membership", this.requireMembership(claim.number));
    const instance = recorded ?? (yield* this.create(this.instanceName, instanceId));
    this.requireInstance(instance);
    this.term = `${claim.timeMs} ${instance.timeMs}`;
    this.confirmedMs = startedMs;
  }

  /** Throws TierError unless this is the store that the cluster has used. A copy of the cluster may read it too. */
  *confirmReading(): Task {
    if (this.ports.clock.monotonicMs() - this.confirmedMs >= VALID_MS) yield* this.identify();
  }

  private *identify(): Task<{ instanceId: string; recorded: Claim | null; claim: NumberedClaim }> {
    const { instanceId } = this;
    if (instanceId === undefined) throw new TierError(`${REMOTE_METADATA_TOPIC} does not exist`);
    const newest = yield* this.newestClaim();
    const existing = newest === null ? null : yield* this.requireClaim(newest);
    const recorded = yield* this.read(this.instanceName);
    if (recorded !== null) this.requireInstance(recorded);
    else if (!this.isClusterNew || this.term !== null)
      yield* this.unlessJustFailed("store", this.checkUnrecordedStore());
    // The claim comes last, so that the mount point of a missing store stays empty.
    return { instanceId, recorded, claim: existing ?? (yield* this.claim()) };
  }

  /** Runs a check that is too expensive to repeat for each partition. */
  private *unlessJustFailed(kind: "store" | "membership", check: Task): Task {
    const { clock } = this.ports;
    const failed = this.failedChecks.get(kind);
    if (failed !== undefined && clock.monotonicMs() - failed.atMs < VALID_MS) throw failed.error;
    const error = yield* attempt(check, TierError);
    if (!(error instanceof TierError)) return;
    this.failedChecks.set(kind, { error, atMs: clock.monotonicMs() });
    throw error;
  }

  /** Throws TierError if this broker is not a member, unless an operator has given it the store. */
  private *requireMembership(newest: number): Task {
    const { membership, store, ports } = this;
    const exclusion = yield* membership.check(newest);
    if (exclusion === null) return;
    if (exclusion.takeoverToken === "" || exclusion.takeoverToken !== this.takeoverToken())
      throw new TierError(exclusion.problem);
    // The original's permit may be from a store that this one has replaced.
    const number = Math.max(newest, membership.permit.highestClaim) + 1;
    const timeMs = Math.round(ports.clock.wallMs());
    const claim = yield* this.create(claimName(number), this.clusterId, timeMs);
    if (claim.id !== this.clusterId || claim.timeMs !== timeMs) throw new TierError("another takeover came first");
    membership.admit(number);
    ports.logger.warn("This cluster has taken over the remote store.", { store: store.location, claim: number });
  }

  private requireInstance({ id }: Claim): void {
    if (id === this.instanceId) return;
    const own = this.instanceId === undefined ? "this cluster has none" : `this cluster's has ${this.instanceId}`;
    this.refuse(
      `another cluster with the id ${this.clusterId}, or to this one before it lost its data: ` +
        `its ${REMOTE_METADATA_TOPIC} has the id ${id}, but ${own}`,
      " If the quorum was rebuilt without this store, repeat `holdfast recover quorum` with it.",
    );
  }

  private *read(name: string): Task<Claim | null> {
    const object = yield* inStore<Uint8Array | null>((done) => this.store.objects.get(name, done));
    const claim = object && decodeClaim(object);
    if (object !== null && claim === null) throw new TierError(`${name} in ${this.store.location} is damaged`);
    return claim;
  }

  /** Tries to make the claim `name` for `id`, in a race with other brokers. Returns the claim that won. */
  private *create(name: string, id: string, timeMs = this.ports.clock.wallMs()): Task<Claim> {
    const object = encodeClaim({ id, timeMs });
    yield* inStore((done) => this.store.objects.create(name, object, done));
    const created = yield* this.read(name);
    if (created === null) throw new TierError(`${name} in ${this.store.location} has disappeared`);
    return created;
  }

  private refuse(owner: string, advice = ""): never {
    const problem =
      `The remote store ${this.store.location} belongs to ${owner}. ` +
      "Give each cluster a directory or key.prefix of its own. " +
      "To bring back a lost cluster, use `holdfast recover --from-bucket`." +
      advice;
    this.confirmedMs = Number.NEGATIVE_INFINITY;
    if (this.term === null) this.onRefused(problem);
    throw new TierError(problem);
  }
}
