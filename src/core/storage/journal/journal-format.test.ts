import assert from "node:assert/strict";
import { test } from "node:test";
import { concatBytes } from "../../base/bytes.ts";
import { SeededRandom } from "../../base/random.ts";
import { setBaseOffset, setPartitionLeaderEpoch } from "../../protocol/records/batch.ts";
import { batchOf } from "../testing/batches.ts";
import { TEST_TOPIC_ID } from "../testing/opened.ts";
import { TestPorts } from "../testing/ports.ts";
import { encodeLogName, FrameBuilder, JOURNAL_FILES, JOURNAL_FOLDER } from "./journal-format.ts";
import { StoredJournal } from "./stored-journal.ts";

const PARTITIONS = 3;

function batchAt(offset: number, epoch: number, text = `record ${offset}`): Uint8Array {
  const batch = batchOf([text]);
  setBaseOffset(batch, 0, offset);
  setPartitionLeaderEpoch(batch, 0, epoch);
  return batch;
}

function read(ports: TestPorts, ...files: Uint8Array[]): StoredJournal {
  ports.disk.makeDirectory(`/data/${JOURNAL_FOLDER}`);
  files.forEach((bytes, i) => {
    ports.disk.writeFileAtomicallySync(`/data/${JOURNAL_FOLDER}/${JOURNAL_FILES[i]}`, bytes);
  });
  const journal = new StoredJournal(ports, "/data");
  while (!journal.step()) {}
  return journal;
}

function tail(journal: StoredJournal, partition: number, offset: number, epoch: number): Buffer {
  return Buffer.from(journal.tailAfter(TEST_TOPIC_ID, partition, { offset, epoch })?.next() ?? []);
}

function frameOf(ports: TestPorts, lap: number, offset: number, epoch: number, batches: Uint8Array[]): Uint8Array {
  const builder = new FrameBuilder();
  builder.add(encodeLogName(TEST_TOPIC_ID, 0), { offset, epoch }, batches, concatBytes(batches).length);
  return builder.finish(ports.digest, lap);
}

/** Returns a journal file, and the batches of each partition from offset 1 on. */
function randomJournal(ports: TestPorts, random: SeededRandom): { bytes: Uint8Array; logs: Uint8Array[][] } {
  const logs: Uint8Array[][] = Array.from({ length: PARTITIONS }, () => []);
  const builder = new FrameBuilder();
  const frames = Array.from({ length: random.between(1, 5) }, () => {
    for (let entries = random.between(1, 6); entries > 0; entries--) {
      const partition = random.below(PARTITIONS);
      const offset = logs[partition].length + 1;
      const batches = Array.from({ length: random.between(1, 3) }, (_, i) =>
        batchAt(offset + i, 0, "x".repeat(random.below(3000))),
      );
      builder.add(encodeLogName(TEST_TOPIC_ID, partition), { offset, epoch: 0 }, batches, concatBytes(batches).length);
      logs[partition].push(...batches);
    }
    return builder.finish(ports.digest, 1).slice();
  });
  return { bytes: concatBytes(frames), logs };
}

test("a journal continues a log from any of its batches", () => {
  for (let seed = 1; seed <= 30; seed++) {
    const ports = new TestPorts();
    const { bytes, logs } = randomJournal(ports, new SeededRandom(seed).fork());
    const journal = read(ports, bytes);
    logs.forEach((batches, partition) => {
      for (let kept = 0; kept <= batches.length; kept++)
        assert.ok(tail(journal, partition, kept + 1, 0).equals(Buffer.concat(batches.slice(kept))), `seed ${seed}`);
    });
  }
});

test("a damaged journal yields the first batches of a log or none, but never other bytes", () => {
  let shortened = 0;
  for (let seed = 1; seed <= 200; seed++) {
    const ports = new TestPorts();
    const random = new SeededRandom(seed).fork();
    const { bytes, logs } = randomJournal(ports, random);
    // Every other flip hits the first frame's header, whose fields are read before its CRC is checked.
    bytes[random.below(seed % 2 === 0 ? 16 : bytes.length)] ^= 1 << random.below(8);
    const journal = read(ports, random.chance(0.3) ? bytes.subarray(0, random.below(bytes.length)) : bytes);
    logs.forEach((batches, partition) => {
      const [found, all] = [tail(journal, partition, 1, 0), Buffer.concat(batches)];
      assert.ok(found.equals(all.subarray(0, found.length)), `seed ${seed}`);
      if (found.length < all.length) shortened++;
    });
  }
  assert.ok(shortened > 100);
});

test("frames that remain from an earlier lap are not read", () => {
  const ports = new TestPorts();
  const frames = [frameOf(ports, 3, 1, 0, [batchAt(1, 0)]), frameOf(ports, 1, 2, 0, [batchAt(2, 0)])];
  assert.deepEqual(tail(read(ports, concatBytes(frames)), 0, 1, 0), Buffer.from(batchAt(1, 0)));
});

test("what was written after a truncation replaces what was truncated, whichever file has it", () => {
  const ports = new TestPorts();
  const truncated = frameOf(ports, 2, 1, 0, [batchAt(1, 0), batchAt(2, 0), batchAt(3, 0)]);
  const journal = read(ports, frameOf(ports, 3, 2, 0, [batchAt(2, 5)]), truncated);
  assert.deepEqual(tail(journal, 0, 2, 0), Buffer.from(batchAt(2, 5)));
  assert.equal(tail(journal, 0, 3, 5).length, 0);
  // A log with another epoch at that offset has other records before it, too.
  assert.equal(tail(journal, 0, 2, 4).length, 0);
});
