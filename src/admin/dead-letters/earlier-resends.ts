// Brokers do not reveal whether a topic exists to a user without rights on it. So before such a user starts a ledger,
// the origins are searched for the records that another ledger would account for.

import { mayRead } from "../access/topic-rights.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { topicExists } from "../lookups.ts";
import type { ReadRecord } from "../records/record-reader.ts";
import { searchRecords } from "../search/search-records.ts";
import { isTopicName } from "../topics/topic-spec.ts";
import { originText } from "./context.ts";
import { fingerprint } from "./ledger.ts";
import { LetterReader, type Selection, selectionBounds } from "./letters.ts";
import { placeText } from "./reports.ts";

/** Returns TOPIC:PARTITION@OFFSET of a record that repeats an earlier dead letter; null if none is found. */
export async function findEarlierResend(
  admin: Admin,
  ports: RecordPorts,
  { topic, headerNames }: Selection,
): Promise<string | null> {
  const contentId = (record: ReadRecord): string => fingerprint("", record, ports);
  /** The time of the first dead letter with each content, by origin. */
  const origins = new Map<string, Map<string, number>>();
  const failed = new Set<string>();
  const all = { topic, headerNames, filter: {} };
  const reader = new LetterReader(admin, ports, all);
  await reader.read(await selectionBounds(admin, all), async (letter) => {
    const { record, context } = letter;
    if (context === null) return true;
    const times = origins.get(context.origin.topic) ?? new Map<string, number>();
    origins.set(context.origin.topic, times);
    failed.add(originText(context));
    const content = await reader.originals.contentOf(letter);
    for (const each of [record, typeof content === "string" ? record : content.record].map(contentId))
      times.set(each, Math.min(record.timestamp, times.get(each) ?? Infinity));
    return true;
  });
  for (const [origin, times] of origins) {
    if (!isTopicName(origin) || !(await topicExists(admin, origin)) || !(await mayRead(admin, origin))) continue;
    const place = (record: ReadRecord): string => `${origin}:${placeText(record)}`;
    const since = [...times.values()].reduce((a, b) => Math.min(a, b));
    const matches = (record: ReadRecord): boolean =>
      record.timestamp > (times.get(contentId(record)) ?? Infinity) && !failed.has(place(record));
    const found: string[] = [];
    await searchRecords(admin, origin, ports, { since, matches }, (record) => found.push(place(record)) === 0);
    if (found.length > 0) return found[0];
  }
  return null;
}
