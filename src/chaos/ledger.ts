import type { ScenarioName } from "./report.ts";

/** A record that was fed to the program. */
export interface Input {
  readonly id: number;
  readonly scenario: ScenarioName;
  readonly key: string;
  /** Position in an input topic; "" and −1 on standard input or an endpoint. */
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** Set if no format can parse the record, so that the program owes only its dead letter. */
  readonly isInvalid?: true;
}

/** A record, line or HTTP call that the program has written. */
export interface Written {
  readonly ids: readonly number[];
  readonly key: string | null;
  /** The content, for comparing states; null for a tombstone. */
  readonly text: string | null;
  /** Partition within which the order is known; null if it is unknown. */
  readonly partition: number | null;
  readonly isDeadLetter?: boolean;
}

/** Returns the name of a partition, such as "orders-1". */
export function placeOf({ topic, partition }: { readonly topic: string; readonly partition: number }): string {
  return `${topic}-${partition}`;
}

/** Compares what went into the program with what came out. */
export class Ledger {
  readonly inputs: Input[] = [];
  /** Number of outputs that the baseline has shown for each remainder of an id, divided by this list's length. */
  pattern: readonly number[] = [1];
  written: readonly Written[] = [];
  /** The ids in a store that the program writes in addition to its topic; null if there is no such store. */
  rows: ReadonlySet<number> | null = null;
  /** For an aggregate, whose outputs do not belong to single records, the test that replaces counting them. */
  private readonly isAggregated: ((input: Input) => boolean) | null;
  private counts = new Map<number, number>();
  private deadLetters = new Set<number>();

  constructor(isAggregated: ((input: Input) => boolean) | null) {
    this.isAggregated = isAggregated;
  }

  /** Replaces the outputs. */
  update(written: readonly Written[]): void {
    this.written = written;
    this.counts = new Map();
    this.deadLetters = new Set();
    for (const { ids, isDeadLetter } of written) {
      for (const id of ids) {
        if (isDeadLetter) this.deadLetters.add(id);
        else if (this.isAggregated === null) this.counts.set(id, (this.counts.get(id) ?? 0) + 1);
      }
    }
  }

  countOf({ id }: Input): number {
    return this.counts.get(id) ?? 0;
  }

  /** Returns the number of outputs that a record should have, which is 0 if the program filters it out. */
  expectedOf({ id }: { readonly id: number }): number {
    return this.pattern[id % this.pattern.length];
  }

  isDeadLetter({ id }: Input): boolean {
    return this.deadLetters.has(id);
  }

  isDone(input: Input): boolean {
    if (input.isInvalid) return this.isDeadLetter(input) || this.countOf(input) > 0;
    return this.isAggregated?.(input) ?? (this.countOf(input) >= this.expectedOf(input) || this.isDeadLetter(input));
  }

  /** Returns whether a record is in only one of the topic and the store. */
  isMismatched(input: Input): boolean {
    if (this.rows === null || this.expectedOf(input) === 0 || this.isDeadLetter(input)) return false;
    return this.rows.has(input.id) !== this.countOf(input) > 0;
  }

  inputsOf(scenario: ScenarioName): Input[] {
    return this.inputs.filter((input) => input.scenario === scenario);
  }

  /** Returns a function that lists the inputs that have got surplus outputs since this call. */
  watchDuplicates(): () => Input[] {
    const before = this.counts;
    return () =>
      this.inputs.filter(
        (input) => this.countOf(input) > Math.max(1, this.expectedOf(input), before.get(input.id) ?? 0),
      );
  }

  /**
   * Returns the inputs of those keys whose outputs do not contain them in order. A replay repeats
   * records, so any subsequence counts. Only outputs with the same key and partition have an order.
   */
  reordered(inputs: readonly Input[]): Input[] {
    const byId = new Map(inputs.map((input) => [input.id, input]));
    const lanes = new Map<string, { partitions: Set<number | null>; seen: Input[] }>();
    for (const { ids, key, partition, isDeadLetter } of this.written) {
      for (const input of isDeadLetter ? [] : ids.flatMap((id) => byId.get(id) ?? [])) {
        const name = JSON.stringify([placeOf(input), input.key, key]);
        const lane = lanes.get(name) ?? { partitions: new Set(), seen: [] };
        lanes.set(name, lane);
        lane.partitions.add(partition);
        lane.seen.push(input);
      }
    }
    return [...lanes.values()].flatMap(({ partitions, seen }) => {
      if (partitions.size > 1 || partitions.has(null)) return [];
      const expected = inputs.filter((input) => seen.includes(input));
      const matched = seen.reduce((count, input) => (input === expected[count] ? count + 1 : count), 0);
      return matched === expected.length ? [] : expected;
    });
  }
}
