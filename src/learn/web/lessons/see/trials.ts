import type { Death, MomentRuns, Way } from "../../../../console/moments";
import { ROWS, type RowId } from "../../../lessons/see";

/** The results of all runs so far. */
export interface TrialResults {
  /** Events on the message's path; null until they have been simulated. */
  readonly way: Way | null;
  /**
   * Result of killing the leader at each event, by row; null for events that have not been tried
   * yet.
   */
  readonly deaths: Readonly<Record<RowId, readonly (Death | null)[]>>;
  /** Row whose events are being tried; null if there is none. */
  readonly runningRow: RowId | null;
  readonly runs: number;
  /** Total real time of all runs, in ms. */
  readonly ms: number;
  /** Error from the last run; "" if the run succeeded. */
  readonly problem: string;
}

const NOTHING: TrialResults = {
  way: null,
  deaths: { whole: [], cut: [], alone: [], mended: [] },
  runningRow: null,
  runs: 0,
  ms: 0,
  problem: "",
};

/**
 * Number of runs to request in parallel. Between requests, the worker can run the cluster that
 * other pages show.
 */
const PARALLEL_RUNS = 3;

/** Simulates a message's path and the result of killing the leader at each event on that path. */
export class Trials {
  results: TrialResults = NOTHING;
  private readonly moments: MomentRuns;
  private seed: number;
  private readonly listeners = new Set<() => void>();

  constructor(moments: MomentRuns, seed: number) {
    this.moments = moments;
    this.seed = seed;
    void this.open();
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  };

  readonly getResults = (): TrialResults => this.results;

  /** Starts over with a new seed, and therefore a different message path. */
  startOver(): void {
    this.seed++;
    this.results = NOTHING;
    void this.open();
  }

  async kill(row: RowId, index: number): Promise<void> {
    if (this.results.runningRow !== null || this.results.deaths[row][index] != null) return;
    await this.runTimed(row, () => this.runTrial(row, index));
  }

  /** Tries all remaining events of a row, in order, until `stop` is called. */
  async tryAll(row: RowId): Promise<void> {
    const { way, runningRow } = this.results;
    if (way === null || runningRow !== null) return;
    let next = 0;
    const runNext = async (): Promise<void> => {
      while (this.results.runningRow === row && next < way.marks.length) {
        const index = next++;
        if (this.results.deaths[row][index] == null) await this.runTrial(row, index);
      }
    };
    await this.runTimed(row, () => Promise.all(Array.from({ length: PARALLEL_RUNS }, runNext)));
  }

  stop(): void {
    if (this.results.runningRow !== null) this.update({ runningRow: null });
  }

  private async open(): Promise<void> {
    const { seed } = this;
    this.update({});
    try {
      const way = await this.moments.way(seed);
      if (seed === this.seed) this.update({ way });
    } catch (problem) {
      this.update({ problem: (problem as Error).message });
    }
  }

  private async runTimed(row: RowId, work: () => Promise<unknown>): Promise<void> {
    const { seed } = this;
    const { ms } = this.results;
    const began = performance.now();
    let problem = "";
    this.update({ runningRow: row, problem });
    try {
      await work();
    } catch (error) {
      problem = (error as Error).message;
    }
    if (seed === this.seed) this.update({ runningRow: null, ms: ms + performance.now() - began, problem });
  }

  private async runTrial(row: RowId, index: number): Promise<void> {
    const { seed } = this;
    const mark = this.results.way?.marks[index];
    if (mark === undefined) return;
    const death = await this.moments.death(seed, ROWS[row].setup, mark);
    if (seed !== this.seed) return;
    const { deaths, runs } = this.results;
    const rowDeaths = [...deaths[row]];
    rowDeaths[index] = death;
    this.update({ deaths: { ...deaths, [row]: rowDeaths }, runs: runs + 1 });
  }

  private update(changes: Partial<TrialResults>): void {
    this.results = { ...this.results, ...changes };
    for (const listener of this.listeners) listener();
  }
}
