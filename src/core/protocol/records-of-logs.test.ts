import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../base/random.ts";
import { decode, ProtocolError } from "./codec.ts";
import { ConsumerProtocolSubscription } from "./consumer-protocol/subscription.ts";
import {
  decodeRecordKey,
  decodeRecordValue,
  encodePrefixed,
  encodeRecordKey,
  encodeRecordValue,
  recordTypeOf,
} from "./coordinator-record.ts";
import { GroupRecords } from "./group-records.ts";
import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  METADATA_RECORD_KINDS,
  type MetadataRecord,
  metadataRecordSchema,
} from "./metadata-records.ts";
import { randomValue } from "./testing/random-value.ts";
import { versionsOf } from "./testing/schemas.ts";
import { TransactionRecords } from "./transaction-records.ts";

test("a metadata record uses Kafka's framing", () => {
  const record: MetadataRecord = {
    kind: "FeatureLevelRecord",
    version: 0,
    value: { name: "metadata.version", featureLevel: 30 },
  };
  const bytes = encodeMetadataRecord(record);
  assert.deepEqual([...bytes], [1, 12, 0, 17, ...Buffer.from("metadata.version"), 0, 30, 0]);
  assert.deepEqual(decodeMetadataRecord(bytes), record);
});

test("every metadata record round-trips in every version", () => {
  const random = new SeededRandom(6);
  for (const kind of METADATA_RECORD_KINDS) {
    const schema = metadataRecordSchema(kind);
    for (const version of versionsOf(schema)) {
      const record = { kind, version, value: randomValue(random, schema, version) } as unknown as MetadataRecord;
      assert.deepEqual(decodeMetadataRecord(encodeMetadataRecord(record)), record);
    }
  }
});

test("decoding anything other than exactly one metadata record throws ProtocolError", () => {
  const bytes = encodeMetadataRecord({ kind: "NoOpRecord", version: 0, value: {} });
  const wrong = [
    [],
    [1, 20],
    [2, ...bytes.slice(1)],
    [1, 6, ...bytes.slice(2)],
    [1, 20, 1, 0],
    [...bytes, 0],
    [0xff, 0xff, 0xff, 0xff, 0xff],
  ];
  for (const each of wrong) assert.throws(() => decodeMetadataRecord(Uint8Array.from(each)), ProtocolError);
});

test("a coordinator record's key starts with its type, and its value starts with its version", () => {
  const key = encodeRecordKey(GroupRecords.OffsetCommit, { group: "g", topic: "t", partition: 3 });
  assert.deepEqual([...key], [0, 1, 0, 1, 103, 0, 1, 116, 0, 0, 0, 3]);
  assert.equal(recordTypeOf(key), 1);
  assert.deepEqual(decodeRecordKey(GroupRecords.OffsetCommit, key), { group: "g", topic: "t", partition: 3 });
  const value = encodeRecordValue(TransactionRecords.TransactionLog, 1, { producerId: 5, transactionPartitions: [] });
  assert.equal(value[1], 1);
  const decoded = decodeRecordValue(TransactionRecords.TransactionLog, value);
  assert.equal(decoded.version, 1);
  assert.equal(decoded.value.producerId, 5);
});

test("decoding a coordinator record that is empty, of the wrong type or of an unknown version throws ProtocolError", () => {
  const key = encodeRecordKey(GroupRecords.GroupMetadata, { group: "g" });
  assert.throws(() => decodeRecordKey(GroupRecords.OffsetCommit, key), ProtocolError);
  assert.equal(recordTypeOf(new Uint8Array(1)), -1);
  for (const value of [[], [0], [0, 99, 1, 2, 3], [0xff, 0xff]]) {
    assert.throws(() => decodeRecordValue(GroupRecords.GroupMetadata, Uint8Array.from(value)), ProtocolError);
  }
});

test("an encoded consumer subscription starts with its version", () => {
  const bytes = encodePrefixed(1, ConsumerProtocolSubscription, 1, { topics: ["a"] });
  assert.deepEqual([...bytes.slice(0, 2)], [0, 1]);
  assert.deepEqual(decode(ConsumerProtocolSubscription, 1, bytes, 2).topics, ["a"]);
});
