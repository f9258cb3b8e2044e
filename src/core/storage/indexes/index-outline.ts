import { readInt32, readInt64 } from "../../base/bytes.ts";
import { checksum, EMPTY_CHECKSUM } from "../files/checksum.ts";

/** One of the two numbers of an entry. Neither decreases from one entry to the next. */
export type Column = 0 | 1;

/** Returns a number of an entry. The second is an int32, and the first takes the remaining bytes. */
export function readColumn(bytes: Uint8Array, entry: number, entryBytes: number, column: Column): number {
  const at = entry * entryBytes;
  if (column === 1) return readInt32(bytes, at + entryBytes - 4);
  return entryBytes === 8 ? readInt32(bytes, at) : readInt64(bytes, at);
}

/** Returns the last of `count` ascending values that is at most `target`, as an index; −1 if there is none. */
export function lastAtMost(count: number, target: number, valueAt: (index: number) => number): number {
  let low = 0;
  let high = count - 1;
  while (low <= high) {
    const middle = (low + high) >>> 1;
    if (valueAt(middle) <= target) low = middle + 1;
    else high = middle - 1;
  }
  return high;
}

const NO_NUMBERS = new Float64Array(0);

/** What stays in memory of an index file: enough to find the one page that a lookup needs, and to check it. */
export class IndexOutline {
  /** Number of entries that the outline covers. */
  count = 0;
  /** For each page, both columns of its first entry, and the checksum of the file up to its end. */
  private numbers: Float64Array = NO_NUMBERS;
  private readonly entryBytes: number;
  private readonly entriesPerPage: number;

  constructor(entryBytes: number, entriesPerPage: number) {
    this.entryBytes = entryBytes;
    this.entriesPerPage = entriesPerPage;
  }

  get pageCount(): number {
    return Math.ceil(this.count / this.entriesPerPage);
  }

  get checksum(): number {
    return this.checksumBefore(this.pageCount);
  }

  /** Makes room for `count` entries in all. */
  reserve(count: number): void {
    const { numbers } = this;
    const length = 3 * Math.ceil(count / this.entriesPerPage);
    if (length <= numbers.length) return;
    this.numbers = new Float64Array(length);
    this.numbers.set(numbers);
  }

  /** Adds the next entries of the file. */
  add(bytes: Uint8Array): void {
    const { entryBytes, entriesPerPage } = this;
    const total = bytes.length / entryBytes;
    this.reserve(this.count + total);
    for (let entry = 0; entry < total;) {
      const at = 3 * Math.floor(this.count / entriesPerPage);
      const used = this.count % entriesPerPage;
      if (used === 0) {
        this.numbers[at] = readColumn(bytes, entry, entryBytes, 0);
        this.numbers[at + 1] = readColumn(bytes, entry, entryBytes, 1);
      }
      const end = Math.min(total, entry + entriesPerPage - used);
      this.numbers[at + 2] = checksum(bytes, entry * entryBytes, end * entryBytes, this.checksum);
      this.count += end - entry;
      entry = end;
    }
  }

  /** Removes `page` and the later ones. */
  removeFrom(page: number): void {
    this.count = page * this.entriesPerPage;
  }

  /** Returns the page with the last entry whose `column` is at most `target`; −1 if there is none. */
  pageFor(column: Column, target: number): number {
    return lastAtMost(this.pageCount, target, (page) => this.numbers[page * 3 + column]);
  }

  matches(page: number, bytes: Uint8Array): boolean {
    return checksum(bytes, 0, bytes.length, this.checksumBefore(page)) === this.checksumBefore(page + 1);
  }

  private checksumBefore(page: number): number {
    return page === 0 ? EMPTY_CHECKSUM : this.numbers[page * 3 - 1];
  }
}
