import type { JsonIndex } from "./json-index.ts";
import type { Node } from "./json-scanner.ts";

/** In place of a position: before the first name, or for a name that the table lacks. */
export const NO_POSITION = -1;

/** The names that a schema gives to the members of an object. Most lookups need not decode the name. */
export class NameTable {
  readonly names: readonly string[];
  private readonly positions: ReadonlyMap<string, number>;
  /** Each name in UTF-8. */
  private readonly spellings: readonly (readonly number[])[];
  /** The position that last followed each position, because most values have their names in the same order. */
  private readonly followers: number[];

  constructor(names: readonly string[]) {
    this.names = names;
    this.positions = new Map(names.map((name, position) => [name, position]));
    // Half of a surrogate pair can only be written with an escape, and no string is spelled with a bare 0.
    this.spellings = names.map((name) => (name.isWellFormed() ? [...Buffer.from(name)] : [0]));
    this.followers = [...names.keys(), 0];
  }

  /** Returns the position of a member's name in `names`. `previous` is the result for the preceding member. */
  find(index: JsonIndex, name: Node, previous: number): number {
    if (this.names.length === 0) return NO_POSITION;
    const guess = this.followers[previous + 1];
    if (index.isSpelled(name, this.spellings[guess])) return guess;
    const position = this.positions.get(index.string(name)) ?? NO_POSITION;
    if (position !== NO_POSITION) this.followers[previous + 1] = position;
    return position;
  }
}
