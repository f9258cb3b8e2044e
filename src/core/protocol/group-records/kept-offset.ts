/**
 * Holdfast's record type 10000: a committed offset of a deleted topic, kept for `holdfast undo`.
 * Apache Kafka and earlier releases skip records of unknown types.
 */
import { coordinatorRecord } from "../coordinator-record.ts";
import { int32, int64, message, string, uuid } from "../schema.ts";

export const KeptOffset = coordinatorRecord(
  10_000,
  "KeptOffset",
  message("KeptOffsetKey", "0", "none", { group: string("0"), topicId: uuid("0"), partition: int32("0") }),
  message("KeptOffsetValue", "0", "0+", { offset: int64("0+"), metadata: string("0+") }),
);
