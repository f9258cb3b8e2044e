import { HISTORY_MS, type Throughput, type TopicEndOffsets } from "./shapes.ts";

/** Minimum time between two samples, in ms. It limits their number, however many pages poll. */
export const MIN_SAMPLE_GAP_MS = 1_500;

/** The topics that have grown, and their rates in the same order. */
interface Sample {
  readonly at: number;
  readonly names: readonly string[];
  readonly rates: readonly number[];
}

/** Keeps the rate at which topics have grown. */
export class ThroughputHistory {
  private last: { readonly at: number; readonly topics: ReadonlyMap<string, TopicEndOffsets> } | null = null;
  private samples: Sample[] = [];
  private rates: Throughput["topics"] = [];

  /** Adds the end offsets that were read at time `at`, in ms since 1970. */
  add(at: number, topics: readonly TopicEndOffsets[]): void {
    const { last } = this;
    if (last !== null && at >= last.at && at - last.at < MIN_SAMPLE_GAP_MS) return;
    // All samples share one string for each name.
    const named = topics.map((each) => ({ ...each, name: last?.topics.get(each.name)?.name ?? each.name }));
    this.last = { at, topics: new Map(named.map((each) => [each.name, each])) };
    // Time goes back when a simulated run is rewound.
    this.samples = this.samples.filter(({ at: time }) => time < at && at - time <= HISTORY_MS);
    this.rates = [];
    if (last === null || at < last.at) return;
    this.rates = named.map(({ name, ends, counted }) => {
      const old = last.topics.get(name);
      // If the number of partitions has changed, the sums cannot be compared.
      const grown = old === undefined || old.counted !== counted ? 0 : Math.max(0, ends - old.ends);
      return { name, rate: (grown * 1000) / (at - last.at) };
    });
    const grown = this.rates.filter(({ rate }) => rate > 0);
    this.samples.push({ at, names: grown.map(({ name }) => name), rates: grown.map(({ rate }) => rate) });
  }

  get report(): Throughput {
    return this.reportOf(() => true);
  }

  /** Returns the throughput as if only the topics existed for which `isShown` holds. */
  reportOf(isShown: (topic: string) => boolean): Throughput {
    return {
      points: this.samples.map(({ at, names, rates }) => [
        at,
        rates.reduce((sum, rate, index) => (isShown(names[index]) ? sum + rate : sum), 0),
      ]),
      topics: this.rates.filter(({ name }) => isShown(name)),
    };
  }
}
