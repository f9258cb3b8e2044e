import { HISTORY_MS, type Throughput, type TopicEndOffsets } from "./shapes.js";

/** Minimum time between two samples, in ms. It limits their number, however many pages poll. */
export const MIN_SAMPLE_GAP_MS = 1_500;

/** Keeps the rate at which topics have grown. Only the latest sample has a rate per topic. */
export class ThroughputHistory {
  private last: { readonly at: number; readonly topics: ReadonlyMap<string, TopicEndOffsets> } | null = null;
  private points: Throughput["points"] = [];
  private rates: Throughput["topics"] = [];

  /** Adds the end offsets that were read at time `at`, in ms since 1970. */
  add(at: number, topics: readonly TopicEndOffsets[]): void {
    const { last } = this;
    if (last !== null && at >= last.at && at - last.at < MIN_SAMPLE_GAP_MS) return;
    this.last = { at, topics: new Map(topics.map((each) => [each.name, each])) };
    // Time goes back when a simulated run is rewound.
    this.points = this.points.filter(([time]) => time < at && at - time <= HISTORY_MS);
    this.rates = [];
    if (last === null || at < last.at) return;
    this.rates = topics.map(({ name, ends, counted }) => {
      const old = last.topics.get(name);
      // If the number of partitions has changed, the sums cannot be compared.
      const grown = old === undefined || old.counted !== counted ? 0 : Math.max(0, ends - old.ends);
      return { name, rate: (grown * 1000) / (at - last.at) };
    });
    this.points = [...this.points, [at, this.rates.reduce((sum, { rate }) => sum + rate, 0)]];
  }

  get report(): Throughput {
    return { points: this.points, topics: this.rates };
  }
}
