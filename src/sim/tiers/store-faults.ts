import type { SeededRandom } from "../../core/base/random.ts";
import { Apis } from "../../core/protocol/apis.ts";
import {
  claimName,
  decodeClaim,
  encodeClaim,
  encodeState,
  OWNERS,
  REPLACEMENT,
  versionName,
} from "../../core/tiers/saved/format.ts";
import { START_WALL_MS } from "../kernel/simulation.ts";
import { SIM_CODECS } from "../ports.ts";
import type { StoreFault } from "../scenario.ts";
import type { ClusterClient } from "../workload/client.ts";
import type { World } from "../world.ts";
import type { SimStore } from "./sim-store.ts";
import type { TierChecker } from "./tier-checker.ts";

/** A topic whose records stay on the disks, so that it survives the loss of the store. */
export const KEPT = "kept";
/** Rise of the claim's number with which another cluster takes over, so that it is above all earlier ones. */
const CLAIM_STEP = 100;
const RIVAL_EPOCH = 1_000_000;
const RIVAL_VERSION = versionName(RIVAL_EPOCH, 1, 0);

/** Injects the faults of the remote store, and does what the guide asks of an operator afterwards. */
export class StoreFaults {
  private readonly world: World;
  private readonly store: SimStore;
  private readonly checker: TierChecker;
  private readonly random: SeededRandom;
  /** Number of changes to the store after which their broker is killed; 0 if none is. */
  private killCountdown = 0;
  private rivalClaim = 0;

  constructor(world: World, store: SimStore, checker: TierChecker, random: SeededRandom) {
    this.world = world;
    this.store = store;
    this.checker = checker;
    this.random = random;
  }

  private get nowMs(): number {
    return this.world.simulation.nowUs / 1000;
  }

  schedule({ atMs, kind, durationMs }: StoreFault): void {
    const { world } = this;
    world.later(atMs * 1000, () => {
      world.count(`fault: store ${kind}`);
      world.note(`FAULT store ${kind} begins`);
      const end = this.begin(kind);
      world.later((Math.min(atMs + durationMs, world.scenario.chaosToMs) - atMs) * 1000, () => {
        world.note(`FAULT store ${kind} ends`);
        end();
      });
    });
  }

  /** Starts a fault. Returns a function that ends it. */
  private begin(kind: StoreFault["kind"]): () => void {
    const { store } = this;
    const set = <T extends object>(target: T, during: Partial<T>, afterwards: Partial<T>): (() => void) => {
      Object.assign(target, during);
      return () => Object.assign(target, afterwards);
    };
    switch (kind) {
      case "slow":
        return set(store, { latencyMs: 1500 }, { latencyMs: 5 });
      case "failing":
        return set(store, { failureRate: 0.3 }, { failureRate: 0 });
      case "down":
        return set(store, { isDown: true }, { isDown: false });
      case "kill":
        this.killCountdown = this.random.between(1, 6);
        return () => {
          this.killCountdown = 0;
        };
      case "lost":
        store.isDown = true;
        return () => this.replace();
      case "copied":
        return this.copy();
      case "taken over":
        this.takeOver();
        return () => {};
    }
  }

  /** Called when a broker changes objects. With the fault `kill`, the broker crashes meanwhile. */
  onChange(nodeId: number): void {
    const { world } = this;
    if (this.killCountdown === 0 || --this.killCountdown > 0) return;
    const kill = { atMs: Math.floor(this.nowMs), kind: "crash", target: "node", node: nodeId - 1 } as const;
    if (this.nowMs < world.scenario.chaosToMs - 100)
      world.later(this.random.below(10_000), () => world.faults.apply({ ...kill, durationMs: 500, a: 0, b: 0 }, 0));
  }

  /** Replaces the store. The operator has saved the segments that may have left a disk, and nothing else. */
  private replace(): void {
    const { store, checker } = this;
    for (const [id, { info }] of store.segments)
      if (info.topic === KEPT && info.startOffset >= checker.offloadedEndOf(KEPT)) store.segments.delete(id);
    store.objects.clear();
    store.objects.set(REPLACEMENT, new Uint8Array(0));
    store.isDown = false;
  }

  /** Starts a copy that follows uploads but not removals. The returned function makes the brokers use that copy. */
  private copy(): () => void {
    const { store, checker } = this;
    const segments = [...store.segments].map(([id, { info, objects }]) => ({ id, info, objects: new Map(objects) }));
    const states = [...store.objects].filter(([name]) => name.includes("/logs/") && !name.endsWith(RIVAL_VERSION));
    return () => {
      for (const { id, info, objects } of segments) {
        if (store.segments.has(id)) continue;
        store.segments.set(id, { info, objects });
        checker.reappeared.add(id);
      }
      for (const [name, bytes] of states) if (!store.objects.has(name)) store.objects.set(name, bytes);
    };
  }

  /** Lets a copy of the cluster take over the store, save states in later leader epochs, and stop. */
  private takeOver(): void {
    const { objects } = this.store;
    const owner = [...objects].find(([name]) => name.startsWith(OWNERS));
    const id = owner && decodeClaim(owner[1])?.id;
    if (id === undefined) return;
    this.rivalClaim += CLAIM_STEP;
    const savedAt = Math.round(START_WALL_MS + this.nowMs);
    objects.set(claimName(this.rivalClaim), encodeClaim({ id, timeMs: savedAt }));
    const empty = { start: 0, end: 0, epochs: [], batches: new Uint8Array(0) };
    const state = encodeState(SIM_CODECS.digest, {
      ...empty,
      savedAt,
      leaderEpoch: RIVAL_EPOCH,
      claim: this.rivalClaim,
    });
    for (const name of [...objects.keys()].filter((each) => each.includes("/logs/") && !each.includes("/superseded/")))
      objects.set(name.slice(0, name.lastIndexOf("/") + 1) + RIVAL_VERSION, state);
  }

  /** Does what `holdfast recover --take-over-store` does, if no running broker may change the store. */
  operate(admin: ClusterClient): void {
    const running = this.world.nodes.flatMap(({ id }) => this.checker.tiersOf(id) ?? []);
    const value = running.find(({ exclusion }) => exclusion?.takeoverToken)?.exclusion?.takeoverToken;
    if (value === undefined || running.some(({ exclusion }) => exclusion === null)) return;
    this.world.count("store taken over by an operator");
    const configs = [{ name: "holdfast.remote.store.takeover", value, configOperation: 0 }];
    const resources = [{ resourceType: 4, resourceName: "", configs }];
    const ignore = (): void => {};
    admin.anyLink().send(Apis.IncrementalAlterConfigs, 1, { resources }, 2000, ignore, ignore);
  }
}
