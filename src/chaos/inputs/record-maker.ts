import { placeOf } from "../ledger.js";
import type { Source } from "../plan/plan.js";
import { chooseKeys, FIRST_ID, KEYS, PARTITIONS, render } from "./templates.js";

/** A record that is about to be fed. Everything in it follows from its id. */
export interface NewInput {
  readonly id: number;
  readonly topic: string;
  readonly partition: number;
  /** The value of `{{key}}`. */
  readonly keyNumber: number;
  readonly key: string;
  readonly value: string;
}

/** Ids are skipped in blocks of this size if an earlier run has used one of them. */
const ID_BLOCK = 1000;

/** Makes records that take turns among the partitions, keys, templates and input topics. */
export class RecordMaker {
  /** Number of ids after which the turns repeat. */
  readonly period: number;
  private readonly kinds: readonly { source: Source; template: string; keys: readonly number[] }[];
  private usedBlocks = new Set<number>();
  private nextId = FIRST_ID;

  constructor(sources: readonly Source[]) {
    this.kinds = sources.flatMap((source) => {
      const keys = chooseKeys(source.key);
      return source.records.map((template) => ({ source, template, keys }));
    });
    this.period = KEYS * this.kinds.length;
  }

  /** Avoids the ids that an earlier run has left in a file or store. */
  skip(ids: readonly number[]): void {
    this.usedBlocks = new Set(ids.map(blockOf));
  }

  recordOf(id: number): NewInput {
    const { source, template, keys } = this.kinds[Math.floor(id / KEYS) % this.kinds.length];
    const keyNumber = keys[id % KEYS];
    const [key, value] = [render(source.key, id, keyNumber), render(template, id, keyNumber)];
    return { id, topic: source.topic, partition: id % PARTITIONS, keyNumber, key, value };
  }

  next(): NewInput {
    while (this.usedBlocks.has(blockOf(this.nextId))) this.nextId += ID_BLOCK;
    return this.recordOf(this.nextId++);
  }

  /**
   * Returns the next records, of which at least `count` have an output according to `pattern`, and at least one in each
   * partition in which any has.
   */
  take(count: number, pattern: readonly number[]): NewInput[] {
    const hasOutput = ({ id }: NewInput): boolean => pattern[id % pattern.length] > 0;
    const cycle = Array.from({ length: this.period * pattern.length }, (_, at) => this.recordOf(FIRST_ID + at));
    const unreached = new Set(cycle.filter(hasOutput).map(placeOf));
    const records: NewInput[] = [];
    for (let left = count; left > 0 || unreached.size > 0; ) {
      const record = this.next();
      records.push(record);
      if (!hasOutput(record)) continue;
      unreached.delete(placeOf(record));
      left--;
    }
    return records;
  }
}

function blockOf(id: number): number {
  return Math.floor(id / ID_BLOCK);
}
