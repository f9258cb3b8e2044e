import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { test } from "node:test";
import { SIM_CODECS } from "../../../sim/ports.ts";
import { SeededRandom } from "../../base/random.ts";
import { AbortedBatches } from "../../client/aborted-batches.ts";
import { buildBatch } from "../../protocol/records/builder.ts";
import { buildEndTransactionMarker } from "../../protocol/records/control.ts";
import { RecordCursor } from "../../protocol/records/cursor.ts";
import { inOrderOfRecords } from "./aborted-order.ts";

const filterOfKafkaJs = createRequire(import.meta.url)("kafkajs/src/consumer/filterAbortedMessages.js");

/** Returns the ended transactions of three producers, with one record in each batch. */
function randomLog(random: SeededRandom) {
  const entries: { offset: number; producerId: number; isMarker: boolean; isAborted: boolean }[] = [];
  const aborted: { producerId: number; firstOffset: number; lastOffset: number }[] = [];
  const open = new Map<number, typeof entries>();
  for (let offset = 0; offset < 30 || open.size > 0; offset++) {
    const producerId = offset < 30 ? random.below(3) : [...open.keys()][0];
    const entry = { offset, producerId, isMarker: offset >= 30 || random.below(3) === 0, isAborted: false };
    const own = [...(open.get(producerId) ?? []), entry];
    entries.push(entry);
    open.set(producerId, own);
    if (!entry.isMarker) continue;
    open.delete(producerId);
    if (random.below(3) === 0) continue;
    for (const each of own) each.isAborted = true;
    if (own.length > 1) aborted.push({ producerId, firstOffset: own[0].offset, lastOffset: offset });
  }
  // Compaction removes aborted records before their markers.
  return { entries: entries.filter((each) => each.isMarker || !each.isAborted || random.below(4) > 0), aborted };
}

test("kafkajs and a client that sorts the list both deliver exactly the committed records of any response", () => {
  for (let seed = 1; seed <= 1000; seed++) {
    const random = new SeededRandom(seed);
    const log = randomLog(random);
    const from = random.below(20);
    const to = from + 1 + random.below(20);
    const entries = log.entries.filter(({ offset }) => offset >= from && offset < to);
    const chunks = entries.map(({ offset: baseOffset, producerId, isMarker, isAborted }) => {
      const header = { baseOffset, producerId, producerEpoch: 0, timestamp: 0 };
      return isMarker
        ? buildEndTransactionMarker({ ...header, commit: !isAborted, coordinatorEpoch: 0 }, SIM_CODECS)
        : buildBatch({ ...header, isTransactional: true }, [{ key: null, value: null }], SIM_CODECS);
    });
    const overlapping = log.aborted.filter(({ firstOffset, lastOffset }) => lastOffset >= from && firstOffset < to);
    const abortedTransactions = inOrderOfRecords(overlapping, chunks, new RecordCursor(SIM_CODECS.compression));
    const committed = entries.filter((each) => !each.isMarker && !each.isAborted).map(({ offset }) => offset);

    const messages = entries.map(({ offset, producerId, isMarker, isAborted }) => {
      const key = isMarker ? Buffer.of(0, 0, 0, isAborted ? 0 : 1) : null;
      return { offset, key, batchContext: { producerId, inTransaction: true } };
    });
    const delivered: typeof messages = filterOfKafkaJs({ messages, abortedTransactions });
    assert.deepEqual(
      delivered.flatMap(({ key, offset }) => (key === null ? offset : [])),
      committed,
      `seed ${seed}`,
    );

    // Older releases of aiokafka and @platformatic/kafka crash at an abort marker whose transaction is not listed.
    for (const transaction of overlapping.filter(({ lastOffset }) => lastOffset < to))
      assert.ok(abortedTransactions.includes(transaction), `seed ${seed}`);

    const sorted = new AbortedBatches(abortedTransactions, new RecordCursor(SIM_CODECS.compression));
    const kept = entries.filter(({ isMarker }, at) => !sorted.has(chunks[at], 0) && !isMarker);
    assert.deepEqual(
      kept.map(({ offset }) => offset),
      committed,
      `seed ${seed}`,
    );
  }
});
