import { type BackupStore, LEASE_MS, PlaceFull } from "../../../src/backup/store.ts";
import { Failure } from "../../../src/runtime/failure.ts";
import { MemoryStore } from "../../support/memory-store.ts";
import type { Program, World } from "./world.ts";

/** The true times between which the state that an object describes was read. */
export interface Origin {
  readonly startedMs: number;
  readonly announcedMs: number;
  readonly sentMs: number;
}

/** A model of a bucket or directory. A request takes effect at some time before its response, even if its sender dies. */
export class Place {
  readonly name: string;
  /** The objects without delays or faults, for the judge. */
  readonly contents = new MemoryStore();
  readonly origins = new Map<string, Origin>();
  /** The objects that a fault has ever removed or replaced. */
  readonly lost = new Set<string>();
  /** The objects in which a fault has flipped a bit. They count as `lost` too. */
  readonly flipped = new Set<string>();
  hasConditionalWrites = true;
  /** Time after which the lease of a killed writer ends, in ms. */
  leaseMs = LEASE_MS;
  capacityBytes = Number.POSITIVE_INFINITY;
  /** Longest delay of a write, in ms. */
  slowMs = 0;
  /** Share of the requests that fail. Half of these take effect nevertheless. */
  errorRate = 0;
  private readonly world: World;
  private lease: { readonly holder: Program; readonly takenMs: number } | null = null;

  constructor(world: World, name: string) {
    this.world = world;
    this.name = name;
  }

  get usedBytes(): number {
    return [...this.contents.objects.values()].reduce((sum, { length }) => sum + length, 0);
  }

  lose(name: string): void {
    this.contents.objects.delete(name);
    this.lost.add(name);
  }

  flip(name: string, bit: number): void {
    const bytes = this.contents.objects.get(name) as Uint8Array;
    this.contents.objects.set(name, bytes.with(bit >> 3, bytes[bit >> 3] ^ (1 << (bit & 7))));
    this.lost.add(name);
    this.flipped.add(name);
  }

  heal(): void {
    [this.capacityBytes, this.slowMs, this.errorRate] = [Number.POSITIVE_INFINITY, 0, 0];
  }

  /** Returns the place as one program reaches it. */
  openFor(program: Program): BackupStore {
    const { objects } = this.contents;
    const write = (name: string, view: Uint8Array, isNew: boolean): Promise<boolean> => {
      const bytes = new Uint8Array(view);
      const origin = { startedMs: program.startedMs, announcedMs: program.announcedMs, sentMs: this.world.trueMs };
      return this.request(program, this.slowMs, () => {
        const old = objects.get(name);
        if (isNew && old !== undefined && this.hasConditionalWrites) return false;
        if (this.capacityBytes < Number.POSITIVE_INFINITY && this.usedBytes + bytes.length > this.capacityBytes)
          return new PlaceFull(`${this.name} is full.`);
        if (old !== undefined && Buffer.compare(old, bytes) === 0) return true;
        if (isNew && old !== undefined) this.lost.add(name);
        objects.set(name, bytes);
        this.origins.set(name, origin);
        return true;
      });
    };
    const sizesIn = (folder: string): Map<string, number> =>
      new Map([...objects].flatMap(([name, { length }]) => (name.startsWith(`${folder}/`) ? [[name, length]] : [])));
    return {
      location: this.name,
      lanes: 4,
      list: (folder) => this.request(program, 0, () => sizesIn(folder)),
      get: (name) => this.request(program, 0, () => objects.get(name) ?? null),
      put: async (name, bytes) => void (await write(name, bytes, false)),
      putNew: (name, bytes) => write(name, bytes, true),
      remove: (names) => this.request(program, this.slowMs, () => void names.map((name) => objects.delete(name))),
      lock: () => this.lock(program),
    };
  }

  private async lock(program: Program): Promise<() => Promise<void>> {
    await program.runtime.pause(1);
    const { lease, world } = this;
    if (lease !== null && (lease.holder.process.alive || world.trueMs < lease.takenMs + this.leaseMs))
      throw new Failure(`Another backup is writing to ${this.name}.`);
    this.lease = { holder: program, takenMs: world.trueMs };
    return async () => {
      await program.runtime.pause(1);
      this.lease = null;
    };
  }

  private async request<R>(program: Program, slowMs: number, effect: () => R | Failure): Promise<R> {
    const { world } = this;
    const { random } = world;
    const delayMs = random.between(1, 20) + (slowMs > 0 && random.chance(0.5) ? random.below(slowMs) : 0);
    const fails = random.chance(this.errorRate);
    let result: R | Failure = new Failure(`${this.name} does not respond.`);
    if (program.process.alive && (!fails || random.chance(0.5))) {
      world.cluster.later(delayMs * 1000, () => {
        const outcome = effect();
        if (!fails) result = outcome;
      });
    }
    await program.runtime.pause(delayMs + 1);
    if (result instanceof Failure) throw result;
    return result;
  }
}
