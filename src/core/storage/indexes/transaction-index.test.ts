import assert from "node:assert/strict";
import { test } from "node:test";
import { openLog } from "../testing/opened.ts";
import { TransactionIndex } from "./transaction-index.ts";

test("partial trailing entries left by a power failure are removed", () => {
  const { log, ports } = openLog();
  const index = new TransactionIndex(ports.disk, `${log.directory}/00000000000000000050.txnindex`);
  const fill = (): void => {
    index.keepFirst(0);
    index.append(9, 50, 52, 53);
    index.append(9, 60, 62, 63);
    // Only the producer ids of the last two entries reached the disk. If these entries were kept,
    // consumers would skip everything that this producer ever wrote.
    index.append(9, 0, 0, 0);
    index.append(9, 0, 0, 0);
  };
  fill();
  index.truncateTo(50);
  assert.deepEqual(index.transactions(), []);
  fill();
  index.truncateTo(57);
  assert.deepEqual(
    index.transactions().map(({ firstOffset }) => firstOffset),
    [50],
  );
  fill();
  index.truncateTo(70);
  assert.equal(index.count, 2);
});

test("a search finds exactly the transactions that overlap its range", () => {
  const { log, ports } = openLog();
  const index = new TransactionIndex(ports.disk, `${log.directory}/00000000000000000050.txnindex`);
  // Each transaction begins before the previous one has ended.
  for (let first = 50; first < 90; first += 4) index.append(first, first, first + 5, first + 4);
  for (let from = 48; from < 95; from++) {
    const found: { producerId: number; firstOffset: number }[] = [];
    index.collect(from, from + 3, found);
    const expected = index.transactions().filter((each) => each.lastOffset >= from && each.firstOffset < from + 3);
    assert.deepEqual(
      found,
      expected.map(({ producerId, firstOffset }) => ({ producerId, firstOffset })),
    );
  }
});
