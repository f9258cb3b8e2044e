import { TabWorld } from "./tab-world.ts";

/** Virtual time that the spare world runs between checks of `isLate`, in µs. */
const SLICE_US = 1_000_000;
/**
 * Maximum virtual time by which a query world may be ahead of the displayed world, in µs. Each
 * query takes some virtual time, so after too many queries the query world would return data from
 * the future.
 */
const AHEAD_MAX_US = 100_000;

/**
 * Creates separate worlds for queries, because a query would change the displayed world's future. A
 * query world has played the same script up to the same virtual time, and is reused while time is
 * stopped. A spare world also follows the displayed one, so that the next query does not have to
 * wait for a replay of the whole run.
 */
export class QueryWorlds {
  private readonly turn: () => Promise<void>;
  private queried: { readonly world: TabWorld; readonly runKey: string } | null = null;
  private spare: TabWorld | null = null;

  constructor(turn: () => Promise<void>) {
    this.turn = turn;
  }

  /** Drops the worlds, because the displayed run has changed. */
  forget(): void {
    this.queried = null;
    this.spare = null;
  }

  /** Returns a query world at the same virtual time as the displayed world. */
  async at(shown: TabWorld): Promise<TabWorld> {
    const runKey = `${shown.us} ${shown.hash}`;
    if (this.queried?.runKey === runKey && this.queried.world.us <= shown.us + AHEAD_MAX_US) return this.queried.world;
    const world = this.spare ?? this.createWorld(shown);
    this.spare = null;
    world.plan(shown.executed);
    await world.runTo(shown.us);
    this.queried = { world, runKey };
    return world;
  }

  /**
   * Plays the spare world towards the virtual time of the displayed world, until `isLate` returns
   * true.
   */
  async prepare(shown: TabWorld, isLate: () => boolean): Promise<void> {
    this.spare ??= this.createWorld(shown);
    const { spare } = this;
    spare.plan(shown.executed);
    while (spare.us < shown.us && !isLate()) await spare.runTo(Math.min(shown.us, spare.us + SLICE_US));
  }

  private createWorld(shown: TabWorld): TabWorld {
    return new TabWorld(shown.seed, [], this.turn);
  }
}
