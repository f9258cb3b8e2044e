import type { Admin } from "../../admin/admin.ts";
import { KeyPlacement } from "../../admin/records/key-placement.ts";
import { PARTITIONERS } from "../../admin/records/partitioners.ts";
import type { SenderOptions } from "../../admin/records/record-sender.ts";
import type { ProduceOptions } from "../commands/produce.ts";
import { counted, note } from "../output/output.ts";

const ADVICE =
  "To send it anyway, use --partition, or --partitioner with murmur2 (Java), crc32 (librdkafka) or fnv1a (sarama).";
/** Number of offsets from which a search for keys takes long enough to be announced. */
const LONG_SEARCH_OFFSETS = 1_000_000;

/** Returns the function with which `produce` finds the partitions of keys. */
export function keyChooser(
  admin: Admin,
  topic: string,
  { partitioner, tombstone }: ProduceOptions,
): NonNullable<SenderOptions["place"]> {
  if (partitioner !== undefined)
    return async (records, partitions) =>
      records.map((each) =>
        each.key === null ? each : { ...each, partition: PARTITIONERS[partitioner](each.key, partitions) },
      );
  const placement = new KeyPlacement(admin, topic, {
    advice: ADVICE,
    mustDelete: tombstone,
    onSearch(offsets) {
      if (offsets >= LONG_SEARCH_OFFSETS)
        note(`Searching about ${counted(offsets)} for the keys' partitions. --partition or --partitioner skips this.`);
    },
  });
  return (records, partitions) => placement.place(records, partitions);
}
