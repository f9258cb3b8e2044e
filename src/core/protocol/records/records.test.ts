import assert from "node:assert/strict";
import { test } from "node:test";
import { gunzipSync, gzipSync } from "node:zlib";
import { writeInt32, writeInt64 } from "../../base/bytes.ts";
import { crc32c, crc32cUpdate } from "../../base/crc32c.ts";
import { type CodecId, type Compression, CompressionError } from "../../ports/index.ts";
import { ErrorCode } from "../errors.ts";
import * as batch from "./batch.ts";
import { type BatchOptions, buildBatch, type RecordInput } from "./builder.ts";
import { compressRecords, decompressRecords } from "./compression.ts";
import { buildEndTransactionMarker, ControlType, parseControlType } from "./control.ts";
import { RecordCursor } from "./cursor.ts";
import { BatchValidator, type ValidationRules } from "./validate.ts";

/**
 * A `Compression` that supports gzip. For snappy, it only prepends a marker, which is enough to
 * test the framing.
 */
class TestCompression implements Compression {
  supports(codec: CodecId): boolean {
    return codec === 1 || codec === 2;
  }

  compress(codec: CodecId, bytes: Uint8Array): Uint8Array {
    if (codec === 1) return new Uint8Array(gzipSync(bytes));
    return Uint8Array.from([7, ...bytes]);
  }

  decompress(codec: CodecId, bytes: Uint8Array, maxBytes: number): Uint8Array {
    if (codec === 1) {
      try {
        return new Uint8Array(gunzipSync(bytes, { maxOutputLength: maxBytes }));
      } catch (error) {
        const { code, message } = error as NodeJS.ErrnoException;
        throw new CompressionError(message, code === "ERR_BUFFER_TOO_LARGE");
      }
    }
    if (bytes[0] !== 7 || bytes.length - 1 > maxBytes) throw new CompressionError("damaged");
    return bytes.slice(1);
  }
}

const PORTS = { digest: { crc32c, crc32cUpdate }, compression: new TestCompression() };
const NOW = 1_700_000_000_000;
const text = (value: string): Uint8Array => new TextEncoder().encode(value);

const RULES: ValidationRules = {
  maxMessageBytes: 1048588,
  compact: false,
  compressionType: "producer",
  compressionLevel: null,
  messageTimestampType: "CreateTime",
  messageTimestampBeforeMaxMs: Number.MAX_SAFE_INTEGER,
  messageTimestampAfterMaxMs: 3600000,
};

function records(count: number): RecordInput[] {
  return Array.from({ length: count }, (_, i) => ({
    key: i % 2 === 0 ? text(`key ${i}`) : null,
    value: i % 3 === 0 ? null : text("value ".repeat(i)),
    timestamp: NOW + ((i * 7919) % 100) - 50,
    headers:
      i % 4 === 0
        ? [
            { key: text("h"), value: null },
            { key: text("i"), value: text("x") },
          ]
        : [],
  }));
}

function buildTestBatch(options: Partial<BatchOptions> = {}, list = records(10)): Uint8Array {
  return buildBatch({ timestamp: NOW, ...options }, list, PORTS);
}

function updateCrc(bytes: Uint8Array): Uint8Array {
  writeInt32(bytes, 17, crc32c(bytes, 21, 12 + new DataView(bytes.buffer).getInt32(8)));
  return bytes;
}

function validate(bytes: Uint8Array, rules: Partial<ValidationRules> = {}, version = 12, fromClient = true) {
  const validator = new BatchValidator(PORTS);
  const all = { ...RULES, ...rules };
  if (validator.check(bytes, all, NOW, fromClient, version)) validator.complete(all, 100, 3, NOW);
  return validator;
}

test("records round-trip with each compression codec", () => {
  for (const codec of [0, 1, 2] as const) {
    const bytes = buildTestBatch({ codec, baseOffset: 40 });
    const cursor = new RecordCursor(PORTS.compression);
    cursor.reset(bytes, 0);
    const expected = records(10);
    for (let i = 0; i < 10; i++) {
      assert.ok(cursor.next(), cursor.flaw ?? "");
      assert.equal(cursor.offset, 40 + i);
      assert.equal(cursor.timestamp, expected[i].timestamp);
      assert.deepEqual(cursor.key, expected[i].key);
      assert.deepEqual(cursor.value, expected[i].value);
      assert.deepEqual(cursor.headers, expected[i].headers);
    }
    assert.ok(!cursor.next());
    assert.equal(cursor.flaw, null);
    assert.equal(batch.crc(bytes, 0), batch.computeCrc(PORTS.digest, bytes, 0));
    assert.equal(batch.recordCount(bytes, 0), 10);
    assert.equal(batch.maxTimestamp(bytes, 0), Math.max(...expected.map((one) => one.timestamp as number)));
  }
});

test("a batch truncated at any position is reported as invalid", () => {
  const bytes = buildTestBatch();
  const cursor = new RecordCursor(PORTS.compression);
  for (let length = 61; length < bytes.length; length++) {
    const cut = bytes.slice(0, length);
    writeInt32(cut, 8, length - 12);
    cursor.reset(cut, 0);
    while (cursor.next()) {}
    assert.notEqual(cursor.flaw, null, `truncated to ${length}`);
  }
});

test("reading corrupt records never throws", () => {
  const cursor = new RecordCursor(PORTS.compression);
  let seed = 1;
  for (let round = 0; round < 3000; round++) {
    const bytes = buildTestBatch({}, records(4));
    for (let i = 0; i < 6; i++) {
      seed = (seed * 1103515245 + 12345) & 0x7fffffff;
      bytes[61 + (seed % (bytes.length - 61))] = seed >> 8;
    }
    cursor.reset(bytes, 0);
    let count = 0;
    while (cursor.next()) count++;
    assert.ok(count <= 4);
  }
});

test("snappy records are read in either framing but always written in Java's framing", () => {
  const plain = text("some text ".repeat(9000));
  const framed = compressRecords(PORTS.compression, 2, plain);
  assert.deepEqual([...framed.subarray(0, 8)], [0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0]);
  assert.deepEqual(decompressRecords(PORTS.compression, 2, framed, 0, framed.length), plain);
  const raw = PORTS.compression.compress(2, plain);
  assert.deepEqual(decompressRecords(PORTS.compression, 2, raw, 0, raw.length), plain);
  const cut = framed.subarray(0, framed.length - 1);
  assert.throws(() => decompressRecords(PORTS.compression, 2, cut, 0, cut.length), CompressionError);
});

test("a batch that exceeds the decompressed size limit is rejected with an error that names the config", () => {
  const batch = () => buildTestBatch({ codec: 1 }, [{ key: null, value: new Uint8Array(5_000_000) }]);
  assert.ok(batch().length < 5_000_000 / 900);
  assert.equal(validate(batch()).error, ErrorCode.NONE);
  const strict = new BatchValidator(PORTS, 4_000_000);
  assert.equal(strict.check(batch(), RULES, NOW, true, 12), false);
  assert.equal(strict.error, ErrorCode.MESSAGE_TOO_LARGE);
  assert.match(strict.message ?? "", /holdfast\.decompressed\.batch\.max\.bytes allows \(4000000\)/);
});

test("timestamps in nanoseconds, including Go's zero time, are kept unless the topic sets a limit", () => {
  const zeroTime = -6_795_364_578_871_345_152n;
  for (const timestamp of [1_797_531_652_521_813_019n, zeroTime, 2n ** 63n - 1n, -(2n ** 63n)]) {
    const sent = buildTestBatch({ codec: 0 }, [{ key: null, value: text("x") }]);
    const view = new DataView(sent.buffer, sent.byteOffset);
    view.setBigInt64(27, timestamp);
    view.setBigInt64(35, timestamp);
    updateCrc(sent);
    const before = sent.slice();
    const noLimit = { ...RULES, messageTimestampAfterMaxMs: Number.MAX_SAFE_INTEGER };
    assert.equal(validate(sent.slice(), noLimit).error, ErrorCode.NONE, String(timestamp));
    const stored = validate(sent.slice(), noLimit).bytes;
    assert.deepEqual(stored.subarray(27, 35), before.subarray(27, 35));
    const cursor = new RecordCursor(PORTS.compression);
    cursor.reset(stored, 0);
    assert.ok(cursor.next());
    assert.equal(cursor.exactTimestamp, String(timestamp));
    // As in Apache Kafka, a batch whose latest timestamp is before 1970 is treated as having no
    // timestamp.
    if (timestamp > 0n) assert.deepEqual(stored.subarray(16), before.subarray(16));
    // The default limit is one hour in the future. As in Apache Kafka, the lowest possible
    // timestamp is treated as a future timestamp.
    const isPast = timestamp === zeroTime;
    assert.equal(validate(sent).error, isPast ? ErrorCode.NONE : ErrorCode.INVALID_TIMESTAMP, String(timestamp));
  }
});

test("a valid batch is assigned offsets and a leader epoch but is otherwise unchanged", () => {
  const bytes = buildTestBatch();
  const before = bytes.slice();
  const result = validate(bytes);
  assert.equal(result.error, 0, result.message ?? "");
  assert.equal(result.bytes, bytes);
  assert.equal(batch.baseOffset(bytes, 0), 100);
  assert.equal(batch.partitionLeaderEpoch(bytes, 0), 3);
  assert.deepEqual(bytes.subarray(17), before.subarray(17));
  assert.equal(result.recordCount, 10);
  assert.equal(result.maxTimestamp, batch.maxTimestamp(before, 0));
});

test("a wrong maximum timestamp is corrected, and the CRC is updated", () => {
  const bytes = buildTestBatch();
  const right = batch.maxTimestamp(bytes, 0);
  writeInt64(bytes, 35, 5);
  updateCrc(bytes);
  const result = validate(bytes);
  assert.equal(result.error, 0);
  assert.equal(batch.maxTimestamp(result.bytes, 0), right);
  assert.equal(batch.crc(result.bytes, 0), batch.computeCrc(PORTS.digest, result.bytes, 0));
});

test("LogAppendTime gives all records the broker's timestamp", () => {
  const result = validate(buildTestBatch(), { messageTimestampType: "LogAppendTime" });
  assert.equal(result.logAppendTime, NOW);
  assert.ok(batch.isLogAppendTime(result.bytes, 0));
  const cursor = new RecordCursor(PORTS.compression);
  cursor.reset(result.bytes, 0);
  while (cursor.next()) assert.equal(cursor.timestamp, NOW);
  assert.equal(batch.crc(result.bytes, 0), batch.computeCrc(PORTS.digest, result.bytes, 0));
});

test("the broker compresses or decompresses batches as compression.type requires", () => {
  for (const [from, type, to] of [
    [0, "gzip", 1],
    [1, "uncompressed", 0],
    [1, "snappy", 2],
    [1, "producer", 1],
    [1, "gzip", 1],
  ] as const) {
    const result = validate(buildTestBatch({ codec: from, producerId: 9, producerEpoch: 1, baseSequence: 5 }), {
      compressionType: type,
    });
    assert.equal(result.error, 0, result.message ?? "");
    assert.equal(batch.codecOf(result.bytes, 0), to);
    assert.equal(batch.baseSequence(result.bytes, 0), 5);
    assert.equal(batch.crc(result.bytes, 0), batch.computeCrc(PORTS.digest, result.bytes, 0));
    const cursor = new RecordCursor(PORTS.compression);
    cursor.reset(result.bytes, 0);
    let count = 0;
    while (cursor.next()) assert.deepEqual(cursor.value, records(10)[count++].value);
    assert.equal(count, 10);
  }
});

test("records with wrong offset deltas are renumbered", () => {
  const bytes = buildTestBatch({}, records(3));
  const cursor = new RecordCursor(PORTS.compression);
  cursor.reset(bytes, 0);
  cursor.next();
  cursor.next();
  // The byte before the key's length is the offset delta.
  bytes[cursor.keyLengthAt - 1] = 0;
  const result = validate(updateCrc(bytes));
  assert.equal(result.error, 0, result.message ?? "");
  cursor.reset(result.bytes, 0);
  const offsets: number[] = [];
  while (cursor.next()) offsets.push(cursor.offset);
  assert.deepEqual(offsets, [100, 101, 102]);
  assert.equal(batch.crc(result.bytes, 0), batch.computeCrc(PORTS.digest, result.bytes, 0));
});

test("invalid batches from producers get the same errors as in Apache Kafka", () => {
  const cases: [string, Uint8Array, number, Partial<ValidationRules>?, number?][] = [
    ["no bytes", new Uint8Array(0), ErrorCode.INVALID_RECORD],
    ["half a batch", buildTestBatch().subarray(0, 50), ErrorCode.INVALID_RECORD],
    ["two batches", Uint8Array.from([...buildTestBatch(), ...buildTestBatch()]), ErrorCode.INVALID_RECORD],
    [
      "a wrong CRC",
      (() => {
        const b = buildTestBatch();
        b[70] ^= 1;
        return b;
      })(),
      ErrorCode.CORRUPT_MESSAGE,
    ],
    [
      "a nonsensical length",
      (() => {
        const b = buildTestBatch();
        writeInt32(b, 8, 3);
        return b;
      })(),
      ErrorCode.CORRUPT_MESSAGE,
    ],
    [
      "format 0",
      (() => {
        const b = buildTestBatch();
        b[16] = 0;
        return b;
      })(),
      ErrorCode.INVALID_RECORD,
    ],
    [
      "format 1",
      (() => {
        const b = buildTestBatch();
        b[16] = 1;
        return b;
      })(),
      ErrorCode.INVALID_RECORD,
    ],
    [
      "format 3",
      (() => {
        const b = buildTestBatch();
        b[16] = 3;
        return b;
      })(),
      ErrorCode.CORRUPT_MESSAGE,
    ],
    ["a base offset", buildTestBatch({ baseOffset: 5 }), ErrorCode.INVALID_RECORD],
    ["a control batch", buildTestBatch({ isControl: true }), ErrorCode.INVALID_RECORD],
    [
      "a wrong count",
      (() => {
        const b = buildTestBatch();
        writeInt32(b, 57, 9);
        return updateCrc(b);
      })(),
      ErrorCode.INVALID_RECORD,
    ],
    [
      "no records",
      (() => {
        const b = buildTestBatch();
        writeInt32(b, 57, 0);
        return updateCrc(b);
      })(),
      ErrorCode.INVALID_RECORD,
    ],
    [
      "a count and an offset range that are both too high",
      (() => {
        const b = buildTestBatch();
        writeInt32(b, 57, 11);
        writeInt32(b, 23, 10);
        return updateCrc(b);
      })(),
      ErrorCode.INVALID_RECORD,
    ],
    ["an id without a sequence", buildTestBatch({ producerId: 4, producerEpoch: 0 }), ErrorCode.INVALID_RECORD],
    [
      "zstd in an old request",
      (() => {
        const b = buildTestBatch();
        b[22] = 4;
        return updateCrc(b);
      })(),
      ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
      {},
      6,
    ],
    ["too large", buildTestBatch(), ErrorCode.MESSAGE_TOO_LARGE, { maxMessageBytes: 100 }],
    [
      "a compressed record that is too large",
      buildTestBatch({ codec: 1 }, [{ key: null, value: new Uint8Array(100) }]),
      ErrorCode.INVALID_RECORD,
      { maxRecordBytes: 100 },
    ],
    [
      "a timestamp in the future",
      buildTestBatch({}, [{ key: null, value: null, timestamp: NOW + 3600001 }]),
      ErrorCode.INVALID_TIMESTAMP,
    ],
    [
      "a timestamp too far in the past",
      buildTestBatch({}, [{ key: null, value: null, timestamp: NOW - 1001 }]),
      ErrorCode.INVALID_TIMESTAMP,
      { messageTimestampBeforeMaxMs: 1000 },
    ],
    ["no key", buildTestBatch(), ErrorCode.INVALID_RECORD, { compact: true }],
    [
      "damaged compression",
      (() => {
        const b = buildTestBatch({ codec: 1 });
        b[80] ^= 255;
        return updateCrc(b);
      })(),
      ErrorCode.INVALID_RECORD,
    ],
  ];
  for (const [name, bytes, error, rules, version] of cases) {
    const result = validate(bytes, rules, version);
    assert.equal(result.error, error, `${name}: ${result.message}`);
    assert.notEqual(result.message, null);
  }
  const result = validate(buildTestBatch(), { compact: true });
  assert.deepEqual(
    result.recordErrors.map((one) => one.batchIndex),
    [1, 3, 5, 7, 9],
  );
});

test("a producer's LogAppendTime flag is cleared on a CreateTime topic, as in Apache Kafka", () => {
  const result = validate(buildTestBatch({ logAppendTime: true }));
  assert.equal(result.error, 0);
  assert.ok(!batch.isLogAppendTime(result.bytes, 0));
});

test("a transaction marker is a control batch that only a coordinator can write", () => {
  const marker = buildEndTransactionMarker(
    { timestamp: NOW, producerId: 4, producerEpoch: 2, coordinatorEpoch: 9, commit: false },
    PORTS,
  );
  assert.equal(validate(marker.slice()).error, ErrorCode.INVALID_RECORD);
  const result = validate(marker, {}, 12, false);
  assert.equal(result.error, 0, result.message ?? "");
  const cursor = new RecordCursor(PORTS.compression);
  cursor.reset(result.bytes, 0);
  assert.ok(cursor.next());
  assert.equal(parseControlType(cursor.key), ControlType.ABORT);
});

test("a timestamp near the 64-bit maximum is rejected, not misread", () => {
  const bytes = buildTestBatch({}, [{ key: null, value: null }]);
  bytes.set([0x7f, 255, 255, 255, 255, 255, 255, 255], 27);
  const result = validate(updateCrc(bytes));
  assert.equal(result.error, ErrorCode.INVALID_TIMESTAMP);
});
