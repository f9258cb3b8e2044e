import type { SeededRandom } from "../core/base/random.ts";
import type { Ports, Work } from "../core/ports/index.ts";
import { LOCKS_DROPPED } from "./checkers/share-checker.ts";
import { Violation } from "./checkers/violation.ts";
import type { SimProcess } from "./kernel/process.ts";
import type { Fault } from "./scenario.ts";
import type { ScenarioCluster } from "./scenario-cluster.ts";
import type { SimNode } from "./sim-node.ts";

/** The calls that can throw. One in `oneOf` does. An error in a change of shared state must stop the node. */
const PLACES = {
  checksum: { oneOf: 15, isSharedState: false },
  "wall clock": { oneOf: 30, isSharedState: false },
  "monotonic clock": { oneOf: 200, isSharedState: false },
  timer: { oneOf: 50, isSharedState: false },
  append: { oneOf: 10, isSharedState: true },
  commit: { oneOf: 10, isSharedState: true },
} as const;

type Place = keyof typeof PLACES;
/** A fault's `a` chooses one of these. */
export const PLACE_NAMES = Object.keys(PLACES) as Place[];

/** Stands for a bug in the code that called a port. */
export class InjectedError extends Error {
  readonly place: Place;

  constructor(place: Place) {
    super(`an injected error (${place})`);
    this.place = place;
  }
}

/** Makes brokers' ports throw. As in production, a job contains such an error, or else the node stops. */
export class ErrorInjector {
  private readonly world: ScenarioCluster;
  private readonly armed = new Map<SimProcess | null, { place: Place; untilUs: number; random: SeededRandom }>();

  constructor(world: ScenarioCluster) {
    this.world = world;
  }

  /** Makes one kind of call throw now and then, until the fault or the process ends. */
  arm({ process }: SimNode, { a, durationMs }: Fault, random: SeededRandom): boolean {
    if (process === null) return false;
    const untilUs = this.world.simulation.nowUs + durationMs * 1000;
    this.armed.set(process, { place: PLACE_NAMES[a % PLACE_NAMES.length], untilUs, random });
    return true;
  }

  /** Returns a broker's ports with the places that can throw. */
  wrap(ports: Ports): Ports {
    const { clock, digest, timers, observer } = ports;
    return {
      ...ports,
      clock: {
        monotonicMs: this.failing("monotonic clock", () => clock.monotonicMs()),
        wallMs: this.failing("wall clock", () => clock.wallMs()),
        skippedMs: () => clock.skippedMs(),
        clusterTimeOf: (timestamp) => clock.clusterTimeOf(timestamp),
      },
      digest: { ...digest, crc32c: this.failing("checksum", digest.crc32c) },
      timers: { schedule: this.failing("timer", (delayMs, task) => timers.schedule(delayMs, task)) },
      observer: {
        ...observer,
        onAppend: this.failing("append", (log, batches, asLeader) => observer?.onAppend?.(log, batches, asLeader)),
        onHighWatermark: this.failing("commit", (log) => observer?.onHighWatermark?.(log)),
        onHandlerFailed: (error, work) => this.onContained(error, work),
      },
    };
  }

  private failing<A extends unknown[], R>(place: Place, call: (...args: A) => R): (...args: A) => R {
    const { simulation } = this.world;
    const { oneOf, isSharedState } = PLACES[place];
    return (...args) => {
      const armed = this.armed.get(simulation.current);
      if (armed?.place !== place || simulation.nowUs >= armed.untilUs || armed.random.below(oneOf) > 0)
        return call(...args);
      // The checkers must still see what the broker has done.
      if (isSharedState) call(...args);
      throw new InjectedError(place);
    };
  }

  private onContained(error: unknown, { job }: Work): void {
    if (!(error instanceof InjectedError)) throw error;
    if (PLACES[error.place].isSharedState) throw new Violation(65, `a node continues after ${error.stack}`);
    this.world.traffic.expectsServerErrors = true;
    this.world.note(`CONTAINED: ${error.stack}`);
    this.world.count("injected error contained");
    if (job === "delivery") this.world.count(LOCKS_DROPPED);
  }
}
