import type { Source } from "../plan/plan.ts";
import { chooseKeys, FIRST_ID, KEYS, PARTITIONS, render } from "./templates.ts";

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

/** The records of one template in one input. */
export interface RecordKind {
  readonly source: Source;
  readonly template: string;
  readonly keys: readonly number[];
  /** Name for reports, such as `records of "orders"`. */
  readonly label: string;
}

/** Ids are skipped in blocks of this size if an earlier run has used one of them. */
const ID_BLOCK = 1000;

/** Makes records that take turns among the partitions, keys, templates and input topics. */
export class RecordMaker {
  /** Number of ids after which the turns repeat. */
  readonly period: number;
  private readonly kinds: readonly RecordKind[];
  private usedBlocks = new Set<number>();
  private nextId = FIRST_ID;

  constructor(sources: readonly Source[]) {
    this.kinds = sources.flatMap((source) => {
      const keys = chooseKeys(source.key);
      const kinds = source.records.map((template) => ({ source, template, keys, label: labelOf(source, template) }));
      // A repeated template gets more turns, but is still one kind.
      return source.records.map((template) => kinds[source.records.indexOf(template)]);
    });
    this.period = KEYS * this.kinds.length;
  }

  /** Avoids the ids that an earlier run has left in a file or store. */
  skip(ids: readonly number[]): void {
    this.usedBlocks = new Set(ids.map(blockOf));
  }

  recordOf(id: number): NewInput {
    const { source, template, keys } = this.kindOf(id);
    const keyNumber = keys[id % KEYS];
    const [key, value] = [render(source.key, id, keyNumber), render(template, id, keyNumber)];
    return { id, topic: source.topic, partition: id % PARTITIONS, keyNumber, key, value };
  }

  next(): NewInput {
    while (this.usedBlocks.has(blockOf(this.nextId))) this.nextId += ID_BLOCK;
    return this.recordOf(this.nextId++);
  }

  /** Skips ids until the turns, and the remainders of `pattern`, are where they are at `id`. */
  alignWith(id: number, pattern: readonly number[]): void {
    const isAligned = (distance: number): boolean => distance % this.period === 0 && distance % pattern.length === 0;
    while (!isAligned(this.nextId - id) || this.usedBlocks.has(blockOf(this.nextId))) this.nextId++;
  }

  /** Returns the largest number of outputs that a record of each kind has according to `pattern`. */
  outputCounts(pattern: readonly number[]): Map<RecordKind, number> {
    const counts = new Map(this.kinds.map((kind) => [kind, 0]));
    for (const id of this.cycleOf(pattern))
      counts.set(this.kindOf(id), Math.max(counts.get(this.kindOf(id)) ?? 0, pattern[id % pattern.length]));
    return counts;
  }

  /**
   * Returns the next records, of which at least `count` have an output according to `pattern`, and at least one of each
   * kind in each partition in which any has. With `path`, all records that have an output take that path.
   */
  take(count: number, pattern: readonly number[], path: { kind: RecordKind; output: number } | null): NewInput[] {
    const outputsOf = (id: number): number => pattern[id % pattern.length];
    const isWanted = (id: number): boolean =>
      path === null ? outputsOf(id) > 0 : this.kindOf(id) === path.kind && outputsOf(id) >= path.output;
    const laneOf = (id: number): string => `${this.kinds.indexOf(this.kindOf(id))} ${id % PARTITIONS}`;
    const unreached = new Set(this.cycleOf(pattern).filter(isWanted).map(laneOf));
    const records: NewInput[] = [];
    for (let left = count; left > 0 || unreached.size > 0;) {
      const record = this.next();
      if (isWanted(record.id) || outputsOf(record.id) === 0) records.push(record);
      if (!isWanted(record.id)) continue;
      unreached.delete(laneOf(record.id));
      left--;
    }
    return records;
  }

  kindOf(id: number): RecordKind {
    return this.kinds[Math.floor(id / KEYS) % this.kinds.length];
  }

  /** Returns ids with every combination of turn and remainder. */
  private cycleOf(pattern: readonly number[]): number[] {
    return Array.from({ length: this.period * pattern.length }, (_, at) => FIRST_ID + at);
  }
}

function labelOf({ topic, records }: Source, template: string): string {
  const like = topic === "" || new Set(records).size > 1 ? ` like ${template.replace(/\s+/g, " ")}` : "";
  return `records${topic === "" ? "" : ` of "${topic}"`}${like}`;
}

function blockOf(id: number): number {
  return Math.floor(id / ID_BLOCK);
}
