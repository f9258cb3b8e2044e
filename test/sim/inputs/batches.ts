import { crc32c } from "../../../src/core/base/crc32c.ts";
import type { CodecId } from "../../../src/core/ports/index.ts";
import { CODEC_MASK } from "../../../src/core/protocol/records/batch.ts";
import { compressRecords } from "../../../src/core/protocol/records/compression.ts";
import {
  array,
  bytes,
  type Input,
  int8,
  int16,
  int32,
  int64,
  message,
  type Value,
} from "../../../src/core/protocol/schema.ts";
import { SIM_COMPRESSION } from "../../../src/sim/ports.ts";
import { Draft, Output } from "./raw-encoder.ts";

const nullableBytes = bytes("0+", { nullable: "0+" });

/** The fields of a record batch. Each `…Error` is added to a value that follows from the records. */
const Batch = message("RecordBatch", "0", "none", {
  baseOffset: int64("0+"),
  leaderEpoch: int32("0+", { default: -1 }),
  magic: int8("0+", { default: 2 }),
  attributes: int8("0+"),
  lastOffsetDeltaError: int32("0+"),
  baseTimestamp: int64("0+"),
  maxTimestampError: int64("0+"),
  producerId: int64("0+", { default: -1 }),
  producerEpoch: int16("0+", { default: -1 }),
  baseSequence: int32("0+", { default: -1 }),
  countError: int32("0+"),
  records: array("0+").of({
    attributes: int8("0+"),
    timestampDelta: int64("0+"),
    offsetDeltaError: int32("0+"),
    key: nullableBytes,
    value: nullableBytes,
    headers: array("0+").of({ key: bytes("0+"), value: nullableBytes }),
  }),
});
export type BatchInput = Input<typeof Batch>;

/** Returns a batch whose length and CRC stay valid when its fields are replaced. */
export function batch(input: BatchInput): Uint8Array {
  return Draft.of(Batch, 0, input, ({ value }) => encodeBatch(value as Value<typeof Batch>)).asBytes();
}

function encodeBatch(value: Value<typeof Batch>): Uint8Array {
  const { records, baseTimestamp } = value;
  const all = new Output();
  for (const [i, record] of records.entries()) {
    const body = new Output()
      .integer(1, record.attributes)
      .zigzag(record.timestampDelta)
      .zigzag(i + record.offsetDeltaError);
    writeSized(body, record.key, record.value);
    body.zigzag(record.headers.length);
    for (const header of record.headers) writeSized(body, header.key, header.value);
    writeSized(all, body.bytes);
  }
  const codec = value.attributes & CODEC_MASK;
  const checked = new Output()
    .integer(2, value.attributes)
    .integer(4, records.length - 1 + value.lastOffsetDeltaError)
    .integer(8, baseTimestamp)
    .integer(8, BigInt(baseTimestamp) + BigInt(value.maxTimestampError))
    .integer(8, value.producerId)
    .integer(2, value.producerEpoch)
    .integer(4, value.baseSequence)
    .integer(4, records.length + value.countError)
    .raw(codec >= 1 && codec <= 4 ? compressRecords(SIM_COMPRESSION, codec as CodecId, all.bytes) : all.bytes).bytes;
  return new Output()
    .integer(8, value.baseOffset)
    .integer(4, checked.length + 9)
    .integer(4, value.leaderEpoch)
    .integer(1, value.magic)
    .integer(4, crc32c(checked, 0, checked.length))
    .raw(checked).bytes;
}

function writeSized(out: Output, ...values: (Uint8Array | null)[]): void {
  for (const each of values) {
    out.zigzag(each?.length ?? -1);
    if (each !== null) out.raw(each);
  }
}
