import { readInt32, writeInt32 } from "../base/bytes.ts";
import { partitionForKey } from "../base/partitioner.ts";
import { uuidToBytes } from "../base/uuid.ts";
import type { RemotePartition, RemoteSegmentInfo } from "../ports/remote-store.ts";
import { decode, encode } from "../protocol/codec.ts";
import { ProtocolError } from "../protocol/protocol-error.ts";
import type { RecordInput } from "../protocol/records/builder.ts";
import { array, bool, bytes, int8, int32, int64, message, string, struct, uuid } from "../protocol/schema.ts";
import { asciiBytes, asciiText } from "../storage/files/checkpoint-file.ts";

// The records of `__remote_log_metadata`, in Apache Kafka's format.

/** States of a remote segment (Kafka: RemoteLogSegmentState). */
export const SegmentState = { COPY_STARTED: 0, COPY_FINISHED: 1, DELETE_STARTED: 2, DELETE_FINISHED: 3 } as const;

/** The fields that Holdfast adds in a record header, which Apache Kafka ignores. */
interface Extras {
  /** Offset of a metadata image in which the topic existed; −1 if unknown. */
  readonly metadataOffset: number;
  /** Epoch of that image; 0 if unknown. */
  readonly metadataEpoch?: number;
  /** CRC-32C of each of `REMOTE_INDEXES`, or −1 for an index that does not exist. Empty if unknown. */
  readonly checksums: readonly number[];
}

/** A change of a segment's state. */
export interface SegmentEvent extends RemotePartition, Extras {
  readonly id: string;
  readonly state: number;
  readonly brokerId: number;
  readonly eventTimestamp: number;
  /** The new segment; null if the event updates a known one. */
  readonly added: (RemoteSegmentInfo & { readonly hasAborts: boolean }) | null;
}

const segmentId = struct("0+").of({
  partition: struct("0+").of({ topic: string("0+"), topicId: uuid("0+"), partition: int32("0+") }),
  id: uuid("0+"),
});

const Addition = message("RemoteLogSegmentMetadataRecord", "0", "0+", {
  segmentId,
  startOffset: int64("0+"),
  endOffset: int64("0+"),
  brokerId: int32("0+"),
  maxTimestamp: int64("0+"),
  eventTimestamp: int64("0+"),
  epochs: array("0+").of({ epoch: int32("0+"), startOffset: int64("0+") }),
  sizeBytes: int32("0+"),
  customMetadata: bytes("0+", { nullable: "0+", default: null }),
  state: int8("0+"),
  txnIndexEmpty: bool("0+", { tag: 0 }),
});

const Update = message("RemoteLogSegmentMetadataUpdateRecord", "0", "0+", {
  segmentId,
  brokerId: int32("0+"),
  eventTimestamp: int64("0+"),
  customMetadata: bytes("0+", { nullable: "0+", default: null }),
  state: int8("0+"),
});

const FRAME_VERSION = 1;
const FRAME_BYTES = 3;
const ADDITION = 0;
const UPDATE = 1;
const HEADER = "holdfast";
const EPOCH_HEADER = "holdfast.epoch";

export function encodeSegmentEvent(event: SegmentEvent): RecordInput {
  const { topic, topicId, partition, id, added, state, brokerId, eventTimestamp } = event;
  const common = { segmentId: { partition: { topic, topicId, partition }, id }, state, brokerId, eventTimestamp };
  const body =
    added === null
      ? encode(Update, 0, common)
      : encode(Addition, 0, { ...added, ...common, txnIndexEmpty: !added.hasAborts });
  const value = new Uint8Array(FRAME_BYTES + body.length);
  value.set([FRAME_VERSION, added === null ? UPDATE : ADDITION, 0]);
  value.set(body, FRAME_BYTES);
  const extras = [event.metadataOffset, ...event.checksums].join(" ");
  const headers = [{ key: asciiBytes(HEADER), value: asciiBytes(extras) }];
  if (event.metadataEpoch) headers.push({ key: asciiBytes(EPOCH_HEADER), value: asciiBytes(`${event.metadataEpoch}`) });
  return { key: null, value, headers };
}

/** Returns the records that bring a segment into its state, in a cluster whose first image has its topic. */
export function eventsOf(
  segment: NonNullable<SegmentEvent["added"]> & Pick<SegmentEvent, "state" | "checksums">,
): RecordInput[] {
  const { state } = segment;
  const common = { ...segment, metadataOffset: 0 };
  const addition = encodeSegmentEvent({ ...common, state: SegmentState.COPY_STARTED, added: segment, checksums: [] });
  return state === SegmentState.COPY_STARTED ? [addition] : [addition, encodeSegmentEvent({ ...common, added: null })];
}

/** Returns null for a record that is not a segment's event. */
export function decodeSegmentEvent({ value, headers = [] }: RecordInput): SegmentEvent | null {
  if (value === null || value[0] !== FRAME_VERSION || value[1] > UPDATE || value[2] !== 0) return null;
  const numbersIn = (name: string): number[] => {
    const header = headers.find(({ key }) => asciiText(key) === name)?.value;
    const numbers = header == null ? [] : asciiText(header).split(" ").map(Number);
    return numbers.every(Number.isSafeInteger) ? numbers : [];
  };
  const [metadataOffset = -1, ...checksums] = numbersIn(HEADER);
  const [metadataEpoch] = numbersIn(EPOCH_HEADER);
  const extras = { metadataOffset, checksums, ...(metadataEpoch === undefined ? {} : { metadataEpoch }) };
  try {
    const addition = value[1] === ADDITION ? decode(Addition, 0, value, FRAME_BYTES) : null;
    const { segmentId, state, brokerId, eventTimestamp } = addition ?? decode(Update, 0, value, FRAME_BYTES);
    const common = { ...segmentId.partition, id: segmentId.id, brokerId, eventTimestamp };
    if (addition === null) return { ...common, state, ...extras, added: null };
    const { startOffset, endOffset, sizeBytes, maxTimestamp } = addition;
    const epochs = addition.epochs.toSorted((a, b) => a.epoch - b.epoch);
    const added = { ...common, startOffset, endOffset, sizeBytes, maxTimestamp, epochs };
    return { ...common, state, ...extras, added: { ...added, hasAborts: !addition.txnIndexEmpty } };
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    return null;
  }
}

/** Returns the partition that has the events of a tiered partition (Kafka: RemoteLogMetadataTopicPartitioner). */
export function metadataPartitionOf({ topicId, partition }: RemotePartition, count: number): number {
  const id = new Uint8Array(16);
  uuidToBytes(topicId, id, 0);
  let hash = 1;
  for (const part of [readInt32(id, 8) ^ readInt32(id, 12), readInt32(id, 0) ^ readInt32(id, 4), partition])
    hash = (Math.imul(hash, 31) + part) | 0;
  const key = new Uint8Array(4);
  writeInt32(key, 0, hash);
  return partitionForKey(key, count);
}
