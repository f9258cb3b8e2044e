import assert from "node:assert/strict";
import { test } from "node:test";
import type { Message, Slice } from "../../shapes.ts";
import { fetchNewestSlice } from "./newest-slice.ts";

/**
 * Returns a log in which a fetch stops at the next offset in `ends`, as if a segment ended there.
 */
function logOf(end: number, ends: readonly number[], recordBytes = 10) {
  const readOffsets: number[] = [];
  const read = async (offset: number): Promise<Slice> => {
    readOffsets.push(offset);
    const next = ends.find((each) => each > offset) ?? end;
    const records = Array.from({ length: next - offset }, (_, index) => recordAt(offset + index, recordBytes));
    return { records, highWatermark: end, start: 0, next, batchError: null };
  };
  return { readOffsets, read };
}

function recordAt(offset: number, bytes: number): Message {
  const value = { bytes, text: "", hex: null, cut: false, decoded: null };
  return { partition: 0, offset, timestamp: 0, key: null, value, headers: [], crc: 0 };
}

const offsets = (slice: Slice): number[] => slice.records.map(({ offset }) => offset);

test("the newest records are read up to the end of the log, in as many fetches as needed", async () => {
  const { read } = logOf(3, [1, 2]);
  const slice = await fetchNewestSlice({ start: 0, end: 3 }, 50, read);
  assert.deepEqual(offsets(slice), [0, 1, 2]);
  assert.equal(slice.next, 3);
});

test("if the records exceed the size limit, the oldest are dropped without leaving a gap", async () => {
  const ends = Array.from({ length: 100 }, (_, index) => index + 1);
  const { read, readOffsets } = logOf(100, ends, 20);
  const slice = await fetchNewestSlice({ start: 0, end: 100 }, 50, read, 100);
  assert.deepEqual(offsets(slice), [95, 96, 97, 98, 99]);
  assert.equal(readOffsets.length, 6);
});

test("reading ends if a partition returns no more records", async () => {
  const emptySlice: Slice = { records: [], highWatermark: 9, start: 0, next: 4, batchError: null };
  assert.deepEqual(await fetchNewestSlice({ start: 0, end: 9 }, 5, async () => emptySlice), emptySlice);
});

test("reading extends further back without duplicates if most offsets have no record", async () => {
  // Records are at every other offset, because each is followed by a transaction marker. Offsets 4
  // to 99 contain only markers. A fetch ends at the next multiple of ten.
  const held = [3, 100, 102, 104, 106, 108];
  const read = async (offset: number): Promise<Slice> => {
    const next = Math.min(110, offset - (offset % 10) + 10);
    const records = held.filter((each) => each >= offset && each < next).map((each) => recordAt(each, 10));
    return { records, highWatermark: 110, start: 0, next, batchError: null };
  };
  const slice = await fetchNewestSlice({ start: 0, end: 110 }, 4, read);
  assert.deepEqual([offsets(slice), slice.next], [[102, 104, 106, 108], 110]);
  assert.deepEqual(offsets(await fetchNewestSlice({ start: 0, end: 110 }, 50, read)), held);
});
