import type { SeededRandom } from "../../core/base/random.ts";
import type { Ports } from "../../core/ports/index.ts";
import {
  REMOTE_INDEXES,
  type RemoteIndex,
  type RemoteSegmentInfo,
  type RemoteStore,
  type StoreCompletion,
  type TieredStorage,
} from "../../core/ports/remote-store.ts";
import type { TierHost } from "../../core/tiers/tier-context.ts";
import { Tiers } from "../../core/tiers/tiers.ts";
import { type Simulation, WorldEvent } from "../kernel/simulation.ts";
import { USUAL_LIMITS } from "../limits.ts";

/** The objects of one segment. */
export interface StoredSegment {
  readonly info: RemoteSegmentInfo;
  readonly objects: Map<RemoteIndex | "records", Uint8Array>;
}

/** An object store that all simulated brokers share. A change takes effect even if its caller dies. */
export class SimStore {
  /** The segments that have at least one object, by id. */
  readonly segments = new Map<string, StoredSegment>();
  /** The objects next to the segments, by name. */
  readonly objects = new Map<string, Uint8Array>();
  /** Longest duration of an operation, in ms. */
  latencyMs = 5;
  /** Probability that an operation fails. A failed change may take effect partly, completely or late. */
  failureRate = 0;
  /** Returns the longest time after which a change that fails now may still take effect, in ms. */
  lateMs = (): number => USUAL_LIMITS.lateStoreMs;
  isDown = false;
  /** Called when a broker begins an operation that changes objects. */
  onChange: ((nodeId: number, uploaded: StoredSegment | null) => void) | null = null;
  private readonly simulation: Simulation;
  private readonly random: SeededRandom;

  constructor(simulation: Simulation, random: SeededRandom) {
    this.simulation = simulation;
    this.random = random;
  }

  /** The port that gives a broker tiered storage in this store. */
  readonly port: TieredStorage = {
    open: (host: TierHost, done) => {
      const tiers = new Tiers(host, this.storeFor(host.ports, host.replicas.nodeId));
      host.ports.timers.schedule(0, { onTimer: () => done(tiers) });
    },
  };

  storeFor(ports: Pick<Ports, "timers">, nodeId: number): RemoteStore {
    const read = <T>(done: StoreCompletion<T>, result: () => T | undefined): void =>
      this.operate(ports, [], (isFailed) => {
        const value = isFailed ? undefined : result();
        const problem = isFailed ? "the store failed" : "no such object";
        done(value === undefined ? { problem, isDamage: !isFailed } : { value });
      });
    const change = (done: StoreCompletion, uploaded: StoredSegment | null, effects: (() => void)[]): void => {
      this.onChange?.(nodeId, uploaded);
      this.operate(ports, effects, (isFailed) =>
        done(isFailed ? { problem: "the store failed" } : { value: undefined }),
      );
    };
    const { objects } = this;
    const write = (done: StoreCompletion, effect: () => void): void =>
      this.operate(ports, [effect], (isFailed) =>
        done(isFailed ? { problem: "the store failed" } : { value: undefined }),
      );
    return {
      location: "/remote",
      objects: {
        list: (folder, done) =>
          read(done, () =>
            [...objects.keys()].flatMap((name) => (name.startsWith(`${folder}/`) ? name.slice(folder.length + 1) : [])),
          ),
        get: (name, done) => read(done, () => objects.get(name) ?? null),
        put: (name, bytes, done) => write(done, () => objects.set(name, bytes)),
        create: (name, bytes, done) => write(done, () => objects.has(name) || objects.set(name, bytes)),
        remove: (name, done) => write(done, () => objects.delete(name)),
      },
      check: (done) => read(done, () => null),
      upload: (info) => {
        const records = new Uint8Array(info.sizeBytes);
        let position = 0;
        return {
          write: (bytes, done) => {
            records.set(bytes, position);
            position += bytes.length;
            change(done, null, []);
          },
          finish: (indexes, done) => {
            const objects: StoredSegment["objects"] = new Map([["records", records]]);
            for (const index of REMOTE_INDEXES) if (indexes[index] !== null) objects.set(index, indexes[index].slice());
            const puts = [...objects].map(([name, bytes]) => () => {
              const stored = this.segments.get(info.id) ?? { info, objects: new Map() };
              this.segments.set(info.id, stored);
              stored.objects.set(name, bytes);
            });
            change(done, { info, objects }, puts);
          },
          close: () => {},
        };
      },
      readRecords: ({ id }, position, into, done) =>
        read(done, () => {
          const bytes = this.segments
            .get(id)
            ?.objects.get("records")
            ?.subarray(position, position + into.length);
          if (bytes !== undefined) into.set(bytes);
          return bytes?.length;
        }),
      readIndex: ({ id }, index, done) =>
        read(done, () => (this.segments.has(id) ? (this.segments.get(id)?.objects.get(index) ?? null) : undefined)),
      remove: ({ id }, done) =>
        change(done, null, [() => this.segments.get(id)?.objects.delete("records"), () => this.segments.delete(id)]),
      list: ({ topicId, partition }, done) =>
        read(done, () =>
          [...this.segments.values()]
            .map(({ info }) => info)
            .filter((info) => info.topicId === topicId && info.partition === partition),
        ),
    };
  }

  private operate(ports: Pick<Ports, "timers">, all: readonly (() => void)[], done: (isFailed: boolean) => void): void {
    const { random } = this;
    const isFailed = this.isDown || random.chance(this.failureRate);
    const delayMs = random.between(1, this.latencyMs);
    const effects = all.slice(0, this.isDown ? 0 : isFailed ? random.below(all.length + 1) : all.length);
    const apply = (): void => {
      for (const effect of effects.splice(0)) effect();
    };
    const effectMs = isFailed && random.chance(0.5) ? random.below(this.lateMs()) : delayMs;
    if (effects.length > 0) this.simulation.schedule(new WorldEvent(apply), effectMs * 1000);
    ports.timers.schedule(delayMs, {
      onTimer: () => {
        if (!isFailed) apply();
        done(isFailed);
      },
    });
  }
}
