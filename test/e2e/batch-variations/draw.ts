import { SeededRandom } from "../../../src/core/base/random.ts";

export type Bytes = Uint8Array | readonly number[];

/** The random choices behind one batch. A quirk is a choice that no ordinary client makes. */
export class Draw extends SeededRandom {
  readonly quirks = new Set<string>();
  /** Probability of each quirk that is offered. */
  quirkRate = 0;

  /** Returns whether the batch gets the quirk `name`. */
  has(name: string): boolean {
    if (!this.chance(this.quirkRate)) return false;
    this.quirks.add(name);
    return true;
  }

  oneOf<T>(...choices: T[]): T {
    return choices[this.below(choices.length)];
  }

  /** Returns `usual`, or as a quirk one of `others`. */
  vary<T>(name: string, usual: T, ...others: T[]): T {
    return this.has(name) ? this.oneOf(...others) : usual;
  }

  noise(length: number): Uint8Array {
    const bytes = new Uint8Array(length);
    this.fill(bytes);
    return bytes;
  }

  /** Splits `bytes` into up to `count` pieces, none of which is empty. */
  split(bytes: Uint8Array, count: number): Uint8Array[] {
    if (count === 1 || bytes.length < 2) return [bytes];
    const at = 1 + this.below(bytes.length - 1);
    return [bytes.subarray(0, at), ...this.split(bytes.subarray(at), count - 1)];
  }
}

export function join(...parts: Bytes[]): Buffer {
  return Buffer.concat(parts.map((part) => (part instanceof Uint8Array ? part : Uint8Array.from(part))));
}

export function bigEndian(size: number, value: number | bigint): Buffer {
  const digits = BigInt.asUintN(8 * size, BigInt(value)).toString(16);
  return Buffer.from(digits.padStart(2 * size, "0"), "hex");
}

export function littleEndian(size: number, value: number): Buffer {
  return bigEndian(size, value).reverse();
}

/** Returns an unsigned varint, padded to at least `size` bytes. */
export function varint(value: bigint, size = 1): number[] {
  const low = Number(value & 127n);
  return value < 128n && size <= 1 ? [low] : [low | 128, ...varint(value >> 7n, size - 1)];
}

export function piecesOf(bytes: Uint8Array, size: number): Uint8Array[] {
  return Array.from({ length: Math.ceil(bytes.length / size) }, (_, i) => bytes.subarray(i * size, (i + 1) * size));
}

/** Returns the start and end of the first run of at least five equal bytes; null if there is none. */
export function firstRun(bytes: Uint8Array): [number, number] | null {
  const found = /(.)\1{4,}/s.exec(Buffer.from(bytes).toString("latin1"));
  return found === null ? null : [found.index, found.index + found[0].length];
}
