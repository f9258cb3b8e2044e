import { GROUP_COORDINATOR, SHARE_COORDINATOR, TRANSACTION_COORDINATOR } from "../metadata/coordinator-types.ts";
import {
  type CoordinatorRecordType,
  decodeRecordKey,
  decodeRecordValue,
  recordTypeOf,
} from "../protocol/coordinator-record.ts";
import { GroupRecords } from "../protocol/group-records.ts";
import { ShareRecords } from "../protocol/share-records.ts";
import { TransactionRecords } from "../protocol/transaction-records.ts";

const TYPES: Readonly<Record<string, readonly CoordinatorRecordType[]>> = {
  [GROUP_COORDINATOR.topic]: Object.values(GroupRecords),
  [TRANSACTION_COORDINATOR.topic]: Object.values(TransactionRecords),
  [SHARE_COORDINATOR.topic]: Object.values(ShareRecords),
};

/** Returns the type and key of a record, such as "OffsetCommit group=billing topic=orders partition=0 committed=7". */
export function nameRecord(topic: string, key: Uint8Array, value: Uint8Array | null): string {
  const record = TYPES[topic]?.find(({ type }) => type === recordTypeOf(key));
  if (record === undefined) return `a record of type ${recordTypeOf(key)}`;
  const words = [record.name];
  try {
    for (const [name, field] of Object.entries(decodeRecordKey(record, key))) words.push(`${name}=${field}`);
    if (record === GroupRecords.OffsetCommit && value !== null)
      words.push(`committed=${decodeRecordValue(GroupRecords.OffsetCommit, value).value.offset}`);
  } catch {
    // Decoding may be the very step that failed, and the caller reports that error.
    words.push("unreadable");
  }
  return words.join(" ");
}
