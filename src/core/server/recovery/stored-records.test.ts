import assert from "node:assert/strict";
import { test } from "node:test";
import { concatBytes } from "../../base/bytes.ts";
import { buildBatch } from "../../protocol/records/builder.ts";
import { buildEndTransactionMarker } from "../../protocol/records/control.ts";
import { offsetName } from "../../storage/files/file-names.ts";
import { TestPorts } from "../../storage/testing/ports.ts";
import { segmentFiles } from "./log-walk.ts";
import { storedRecords } from "./stored-records.ts";

const codecs = new TestPorts();

function batch(baseOffset: number, value: Uint8Array = Uint8Array.of(baseOffset), producerId = -1): Uint8Array {
  const producer = producerId < 0 ? {} : { producerId, producerEpoch: 0, isTransactional: true };
  return buildBatch({ baseOffset, leaderEpoch: 0, timestamp: 1, ...producer }, [{ key: null, value }], codecs);
}

function marker(baseOffset: number, producerId: number, commit: boolean): Uint8Array {
  const options = { baseOffset, producerId, commit, timestamp: 1, producerEpoch: 0, coordinatorEpoch: 0 };
  return buildEndTransactionMarker(options, codecs);
}

/** Returns the offsets of the records in the segments, with a string for each problem. */
function read(segments: Record<number, Uint8Array>, onlyCommitted = false): (number | string)[] {
  const ports = new TestPorts();
  ports.disk.makeDirectory("/t-0");
  for (const [base, bytes] of Object.entries(segments))
    ports.disk.writeFileAtomicallySync(`/t-0/${offsetName(Number(base))}.log`, bytes);
  return Array.from(storedRecords(ports, segmentFiles(ports.disk, "/t-0"), onlyCommitted), (part) => {
    if (part.kind === "record") return part.cursor.offset;
    const { from, to } = part.kind === "damage" ? part.damage : part;
    return `${part.kind} ${from} ${to}`;
  });
}

test("a changed bit anywhere in a batch costs at most that batch, and is reported", () => {
  const { length } = batch(0);
  for (let at = 0; at < length; at++) {
    // No CRC covers the leader epoch, and no record depends on it.
    if (at >= 12 && at < 16) continue;
    for (const mask of [1, 0x80]) {
      const bytes = concatBytes([batch(0), batch(1), batch(2), batch(3)]);
      bytes[length + at] ^= mask;
      const expected = at < 8 ? [0, "damage 1 1", 1, 2, 3] : [0, "damage 1 2", 2, 3];
      assert.deepEqual(read({ 0: bytes }), expected, `byte ${at}, mask ${mask}`);
    }
  }
});

test("a missing segment and a cut end are reported", () => {
  const cut = concatBytes([batch(5), batch(6)]).subarray(0, -3);
  assert.deepEqual(read({ 0: batch(0), 5: cut }), [0, "gap 1 5", 5, "damage 6 -1"]);
});

test("a batch inside the value of a damaged record is not taken for a record", () => {
  const damaged = batch(0, batch(7));
  damaged[30] ^= 1;
  assert.deepEqual(read({ 0: concatBytes([damaged, batch(1)]) }), ["damage 0 1", 1]);
});

test("a batch that is larger than the read window is read whole", () => {
  assert.deepEqual(read({ 0: concatBytes([batch(0), batch(1, new Uint8Array(1_100_000)), batch(2)]) }), [0, 1, 2]);
});

test("committed records exclude aborted and unfinished transactions", () => {
  const inTransaction = (offset: number, producer: number): Uint8Array => batch(offset, Uint8Array.of(0), producer);
  const batches = [
    inTransaction(0, 1),
    inTransaction(1, 2),
    marker(2, 1, false),
    marker(3, 2, true),
    batch(4),
    inTransaction(5, 2),
  ];
  assert.deepEqual(read({ 0: concatBytes(batches) }), [0, 1, 4, 5]);
  assert.deepEqual(read({ 0: concatBytes(batches) }, true), ["aborted 0 1", 1, 4, "unfinished 5 6"]);
});
