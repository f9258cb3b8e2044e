import { Budget } from "./limits.ts";

const MAX_CONFLICTS = 10;

/** A reason why a reader's schema cannot read the data of a writer's schema. */
export interface Conflict {
  /** Names of the fields that lead to the conflict; empty for the outermost type. */
  readonly path: readonly string[];
  readonly reason: string;
}

/** Base of the compatibility checks. It compares each pair of types once, so types may be recursive. */
export abstract class Comparison<T> {
  protected readonly budget = new Budget();
  private readonly results = new Map<T, Map<T, readonly Conflict[]>>();
  /** The results without conflicts that other pairs have relied on, including preliminary ones. */
  private readonly assumed = new Set<readonly Conflict[]>();
  /** The pairs that were found compatible, in that order. */
  private readonly compatible: [byWriter: Map<T, readonly Conflict[]>, writer: T][] = [];

  /** Returns the first few conflicts. Throws a `SchemaError` if the types are too complex. */
  compare(reader: T, writer: T): readonly Conflict[] {
    return this.budget.descend(() => {
      const byWriter = this.results.get(reader) ?? new Map<T, readonly Conflict[]>();
      const known = byWriter.get(writer);
      if (known?.length === 0) this.assumed.add(known);
      if (known !== undefined) return known;
      // A pair counts as compatible while it is being compared.
      const assumption: readonly Conflict[] = [];
      const before = this.compatible.length;
      this.results.set(reader, byWriter.set(writer, assumption));
      // Remembering a pair costs several times as much as a plain step.
      this.budget.spend(4);
      const found: Conflict[] = [];
      for (const each of this.conflicts(reader, writer)) if (found.push(each) === MAX_CONFLICTS) break;
      if (found.length === 0) this.compatible.push([byWriter, writer]);
      // The assumption was wrong, so the pairs that may have relied on it must be compared again.
      else if (this.assumed.has(assumption)) for (const [map, key] of this.compatible.splice(before)) map.delete(key);
      byWriter.set(writer, found);
      return found;
    });
  }

  protected abstract conflicts(reader: T, writer: T): Iterable<Conflict>;

  protected reads(reader: T, writer: T): boolean {
    return this.compare(reader, writer).length === 0;
  }

  /** Compares the types of the field `name`. */
  protected compareAt(name: string, reader: T, writer: T): Conflict[] {
    return this.compare(reader, writer).map(({ path, reason }) => conflict(reason, name, ...path));
  }
}

export function conflict(reason: string, ...path: string[]): Conflict {
  return { path, reason };
}
