import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../base/random.ts";
import { randomUuid } from "../../base/uuid.ts";
import { EMPTY_VOTER_RECORD, readVoterFile, trustVoter } from "../../raft/voters/voter-file.ts";
import { TestPorts } from "../testing/ports.ts";
import { decodeInventory, encodeInventory, formatListedLog, type Inventory, type ListedLog } from "./inventory.ts";
import { WRITTEN_ENDS_FILE, WrittenEnds } from "./written-ends.ts";

function randomInventory(random: SeededRandom): Inventory {
  const offset = () => random.pick([0, random.below(1000), random.below(2 ** 52)]);
  const list = <T>(item: () => T) => Array.from({ length: random.below(4) }, item);
  const index = () => ({ count: offset(), checksum: random.next() });
  const seal = () => ({
    size: offset() - 1,
    firstCrc: random.next(),
    maxTimestamp: offset() - 2,
    offsetOfMaxTimestamp: offset(),
    offsetIndex: index(),
    timeIndex: index(),
    transactionIndex: index(),
  });
  const logs = list(
    (): ListedLog => ({
      topic: random.pick(["log", "epochs", "segment", "a-1.b_c"]),
      partition: random.below(1000),
      topicId: randomUuid(random),
      logStartOffset: offset(),
      recoveryPoint: offset(),
      writtenPoint: offset() - 1,
      highWatermark: offset(),
      cleanedOffset: offset(),
      gapsEnd: offset(),
      checkedFrom: offset(),
      compaction: { cleanBelow: offset(), forgottenBelow: offset(), markersForgottenBelow: offset() },
      isUnverified: random.chance(0.5),
      ...(random.chance(0.3) && { lostEnd: offset() }),
      epochs: list(() => ({ epoch: random.below(100), startOffset: offset() })),
      segments: list(() => ({
        baseOffset: offset(),
        seal: seal(),
        ...(random.chance(0.2) && { swap: { mergedCount: random.below(3), seal: seal() } }),
        ...(random.chance(0.5) && { landmark: { offset: offset(), crc: random.next() } }),
      })),
    }),
  );
  const text = () => random.pick(["", "plain", "two words", "line\nbreak", "100% größer"]);
  return {
    head: {
      clusterId: text(),
      nodeId: random.below(100),
      directoryId: randomUuid(random),
      isStopped: random.chance(0.5),
      brokerEpoch: offset() - 1,
      bootId: text(),
      identity: text(),
    },
    logs: new Map(logs.map((log) => [`${log.topic}-${log.partition}`, log])),
  };
}

/** Returns a copy of `bytes` that is cut short or has a flipped bit. */
function damaged(bytes: Uint8Array, random: SeededRandom): Uint8Array {
  const at = random.below(bytes.length);
  return random.chance(0.3)
    ? bytes.slice(0, at)
    : bytes.map((byte, i) => (i === at ? byte ^ (1 << random.below(8)) : byte));
}

test("an inventory reads back as it was written, and a damaged one is rejected", () => {
  for (let seed = 0; seed < 500; seed++) {
    const random = new SeededRandom(seed);
    const inventory = randomInventory(random);
    const bytes = encodeInventory(inventory.head, [...inventory.logs.values()].map(formatListedLog).join(""));
    assert.deepEqual(decodeInventory(bytes), inventory, `seed ${seed}`);
    assert.equal(decodeInventory(damaged(bytes, random)), null, `seed ${seed}`);
  }
});

test("a damaged file of written ends gives the right end or none, and a reboot voids it", () => {
  for (let seed = 0; seed < 200; seed++) {
    const random = new SeededRandom(seed);
    const { disk, loop } = new TestPorts();
    disk.makeDirectory("/data");
    const written = new WrittenEnds(disk, "/data");
    written.open(loop);
    written.activate();
    const topicId = randomUuid(random);
    const ends = [0, 1, 2].map(() => ({ offset: 1 + random.below(2 ** 50), epoch: random.below(9), gapsEnd: seed }));
    for (const [partition, end] of ends.entries())
      written.slotsOf(topicId, partition).note(end.offset, end.epoch, seed);
    const read = () => {
      const loaded = new WrittenEnds(disk, "/data");
      loaded.load(true);
      return ends.map((_, partition) => loaded.endOf(topicId, partition));
    };
    assert.deepEqual(read(), ends);
    const path = `/data/${WRITTEN_ENDS_FILE}`;
    disk.writeFileAtomicallySync(path, damaged(disk.readFile(path), random));
    for (const [partition, end] of read().entries()) if (end !== null) assert.deepEqual(end, ends[partition]);
    disk.boot = "another boot";
    assert.deepEqual(read(), [null, null, null]);
  }
});

test("a voter file survives a flipped bit, and is rejected if it is cut short", () => {
  for (let seed = 0; seed < 200; seed++) {
    const ports = new TestPorts();
    ports.disk.makeDirectory("/data");
    trustVoter(ports, "/data");
    const whole = ports.disk.readFile("/data/holdfast.voter");
    const bytes = damaged(whole, new SeededRandom(seed));
    ports.disk.writeFileAtomicallySync("/data/holdfast.voter", bytes);
    const expected = bytes.length === whole.length ? { ...EMPTY_VOTER_RECORD, isTrusted: true } : null;
    assert.deepEqual(readVoterFile(ports, "/data"), expected, `seed ${seed}`);
  }
});
