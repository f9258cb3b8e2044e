// In a compacted topic, the last record of a key is its state, so a resend must not replace a newer one.

import { mayRead } from "../access/topic-rights.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import type { ReadRecord } from "../records/record-reader.ts";
import { searchRecords } from "../search/search-records.ts";
import { copyRecord } from "../search/search-step.ts";
import { topicConfigs } from "../topics/topic-configs.ts";
import { withoutEarlierFailure } from "./context.ts";
import { isSame } from "./identity.ts";
import { OVERWRITE_ADVICE } from "./reports.ts";
import type { Restored } from "./restorer.ts";

/** The last record of one key, by partition. A key moves when partitions are added. */
type LastRecords = Map<number, ReadRecord>;

/**
 * Returns why each record that would undo a change of its key is held back, also if that cannot be checked.
 * Moves records with a hashed partition to the one that has their key, where later changes will replace them.
 */
export async function checkKeys(
  admin: Admin,
  ports: RecordPorts,
  candidates: readonly Restored[],
): Promise<Map<Restored, string>> {
  const outdated = new Map<Restored, string>();
  const keyed = candidates.filter(({ record }) => record.key !== null);
  for (const topic of new Set(keyed.map((each) => each.topic))) {
    const isCompacted = (await topicConfigs(admin, [topic], "cleanup.policy")).get(topic)?.includes("compact");
    if (isCompacted === false) continue;
    const records = keyed.filter((each) => each.topic === topic);
    const lasts = (await mayRead(admin, topic)) ? await readLast(admin, ports, topic, records) : null;
    const policy = isCompacted
      ? `${topic} is compacted`
      : `${topic} may be compacted (checking that needs DescribeConfigs)`;
    for (const each of records) {
      const last = lasts?.get(keyText(each.record.key));
      if (each.isHashed && last?.size) {
        each.partition = [...last.values()].reduce((a, b) => (b.timestamp > a.timestamp ? b : a)).partition;
        each.isHashed = false;
      }
      const change = last === undefined ? "finding newer values of the key needs Read" : changeOf(each, last);
      if (change === null) continue;
      outdated.set(each, `${policy}, and ${change}. ${OVERWRITE_ADVICE}`);
    }
  }
  return outdated;
}

/** Returns how the key's state differs from the record that failed; null if it does not. */
function changeOf({ topic, partition, letter, content, record }: Restored, last: LastRecords): string | null {
  const isOrigin = (letter.context?.origin.topic || topic) === topic;
  if (last.size === 0) return isOrigin && record.value !== null ? "the key has since been deleted" : null;
  const since = last.get(partition)?.timestamp ?? -Infinity;
  // Only the origin is sure to have the headers that the record had.
  const isLike = (found: ReadRecord, own: Restored["record"]): boolean =>
    isSame(found.value, own.value) && (content.originTimestamp === undefined || headersOf(found) === headersOf(own));
  const newer = [...last.values()].find(
    (each) => each.timestamp >= since && !isLike(each, content.record) && !isLike(each, record),
  );
  if (newer === undefined) return null;
  if (isSame(newer.value, content.record.value)) return "the key now has other headers";
  return newer.value === null ? "the key has since been deleted" : "the key now has another value";
}

/** Returns the headers that a resend would keep, as text for comparisons. */
function headersOf({ headers = [] }: Restored["record"]): string {
  const own = withoutEarlierFailure(headers);
  return own.map(({ key, value }) => `${keyText(key)}=${keyText(value)}`).join(" ");
}

/** Reads the topic from the oldest of `records` on, and returns the last records of their keys. */
async function readLast(
  admin: Admin,
  ports: RecordPorts,
  topic: string,
  records: readonly Restored[],
): Promise<Map<string, LastRecords>> {
  const lasts = new Map(records.map(({ record }): [string, LastRecords] => [keyText(record.key), new Map()]));
  const since = Math.min(...records.map(({ content, isHashed }) => (isHashed ? 0 : (content.originTimestamp ?? 0))));
  const matches = ({ key }: ReadRecord): boolean => lasts.has(keyText(key));
  const keep = (found: ReadRecord): boolean => {
    const record = copyRecord(found);
    lasts.get(keyText(record.key))?.set(record.partition, record);
    return true;
  };
  const { ends } = await searchRecords(admin, topic, ports, { matches, since, isolation: "read_committed" }, keep);
  // An open transaction may still commit, and hides all records after it.
  await searchRecords(admin, topic, ports, { matches, from: ends }, keep);
  return lasts;
}

function keyText(key: Uint8Array | null): string {
  return key?.join() ?? "null";
}
