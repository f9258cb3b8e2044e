// In a compacted topic, the last record of a key is its state, so a resend must not replace a newer one.

import { Failure } from "../../runtime/failure.ts";
import { mayRead } from "../access/topic-rights.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { topicConfigs } from "../topics/topic-configs.ts";
import { isSame } from "./identity.ts";
import { bytesText, headersText, type LastRecord, LastRecords, type WantedKeys } from "./last-records.ts";
import { OVERWRITE_ADVICE } from "./reports.ts";
import type { Restored } from "./restorer.ts";

/** Reads what later rounds will check. Each function stops when its callback returns false. */
export interface LookAhead {
  /** The keys and the sizes of the dead letters as they are stored, whether or not they are selected. */
  letters(onLetter: (key: Uint8Array | null, valueBytes: number) => boolean): Promise<void>;
  /** The records that failed, which cost several times as much to find. */
  records(onRecord: (record: Restored) => boolean): Promise<void>;
}

/** Limit of the memory for the last records of the keys that are followed, and what a key needs besides its bytes. */
const MAX_FOLLOWED_BYTES = 256 * 1024 * 1024;
const BYTES_PER_KEY = 400;

/** Checks keys, round by round. The first round also follows the keys of later ones, which then read only new records. */
export class KeyCheck {
  private readonly admin: Admin;
  private readonly ports: RecordPorts;
  private readonly followed = new Map<string, LastRecords>();

  constructor(admin: Admin, ports: RecordPorts) {
    this.admin = admin;
    this.ports = ports;
  }

  /**
   * Returns why each record that would undo a change of its key is held back, also if that cannot be checked.
   * Moves records with a hashed partition to the one that has their key, where later changes will replace them.
   */
  async outdatedAmong(candidates: readonly Restored[], lookAhead?: LookAhead): Promise<Map<Restored, string>> {
    const { admin } = this;
    const outdated = new Map<Restored, string>();
    const keyed = candidates.filter(({ record }) => record.key !== null);
    for (const [topic, records] of Map.groupBy(keyed, (each) => each.topic)) {
      const isCompacted = (await topicConfigs(admin, [topic], "cleanup.policy")).get(topic)?.includes("compact");
      if (isCompacted === false) continue;
      let lastsOf: ((key: string) => LastRecord[]) | undefined;
      if (await mayRead(admin, topic)) {
        const wanted = noKeys();
        for (const each of records) addKey(wanted, each);
        if (!this.followed.get(topic)?.covers(wanted)) await this.follow(keyed, lookAhead);
        lastsOf = await (this.followed.get(topic) as LastRecords).update(wanted.since);
      }
      const policy = isCompacted
        ? `${topic} is compacted`
        : `${topic} may be compacted (checking that needs DescribeConfigs)`;
      for (const each of records) {
        const lasts = lastsOf?.(keyText(each));
        if (each.isHashed && lasts?.length) {
          each.partition = lasts.reduce((a, b) => (b.timestamp > a.timestamp ? b : a)).partition;
          each.isHashed = false;
        }
        const change = lasts === undefined ? "finding newer values of the key needs Read" : changeOf(each, lasts);
        if (change === null) continue;
        outdated.set(each, `${policy}, and ${change}. ${OVERWRITE_ADVICE}`);
      }
    }
    return outdated;
  }

  /**
   * Replaces the followed keys with those of `records`, and as many later ones as memory allows. Most dead letters have
   * their record's key, so their own keys are tried first.
   */
  private async follow(records: readonly Restored[], lookAhead?: LookAhead): Promise<void> {
    const { admin, followed } = this;
    const topics = new Map<string, WantedKeys>();
    let bytes = 0;
    const addRecord = (each: Restored): boolean => {
      const { key, value, headers = [] } = each.record;
      if (key !== null && addKey(topics.getOrInsertComputed(each.topic, noKeys), each)) {
        bytes += memoryOf(key, value?.length ?? 0);
        for (const header of headers) bytes += header.key.length + (header.value?.length ?? 0);
      }
      return bytes < MAX_FOLLOWED_BYTES;
    };
    const guesses = new Set<string>();
    const addLetter = (key: Uint8Array | null, valueBytes: number): boolean => {
      const { size } = guesses;
      if (key !== null && guesses.add(bytesText(key)).size > size) bytes += memoryOf(key, valueBytes);
      return bytes < MAX_FOLLOWED_BYTES;
    };
    for (const each of records) addRecord(each);
    const isFirst = followed.size === 0;
    followed.clear();
    try {
      await (isFirst ? lookAhead?.letters(addLetter) : lookAhead?.records(addRecord));
    } catch (error) {
      // The round that reaches this dead letter reports the failure, after the earlier ones have been sent.
      if (!(error instanceof Failure)) throw error;
    }
    for (const [topic, { keys, since }] of topics) {
      // Later dead letters may be older, as those of another partition often are, so a guess goes twice as far back.
      const wanted =
        guesses.size === 0
          ? { keys, since }
          : { keys: keys.union(guesses), since: Math.min(since, 2 * since - admin.runtime.wallMs()) };
      followed.set(topic, new LastRecords(admin, this.ports, topic, wanted));
    }
  }
}

function memoryOf(key: Uint8Array, valueBytes: number): number {
  return BYTES_PER_KEY + 2 * key.length + valueBytes;
}

function noKeys(): WantedKeys {
  return { keys: new Set(), since: Infinity };
}

/** Returns whether the key is new. */
function addKey(wanted: WantedKeys, each: Restored): boolean {
  const { size } = wanted.keys;
  wanted.since = Math.min(wanted.since, each.isHashed ? 0 : (each.content.originTimestamp ?? 0));
  return wanted.keys.add(keyText(each)).size > size;
}

function keyText({ record }: Restored): string {
  return bytesText(record.key as Uint8Array);
}

/** Returns how the key's state differs from the record that failed; null if it does not. */
function changeOf(
  { topic, partition, letter, content, record }: Restored,
  lasts: readonly LastRecord[],
): string | null {
  const isOrigin = (letter.context?.origin.topic || topic) === topic;
  if (lasts.length === 0) return isOrigin && record.value !== null ? "the key has since been deleted" : null;
  const since = lasts.find((each) => each.partition === partition)?.timestamp ?? -Infinity;
  // Only the origin is sure to have the headers that the record had.
  const isLike = (found: LastRecord, own: Restored["record"]): boolean =>
    isSame(found.value, own.value) &&
    (content.originTimestamp === undefined || found.headers === headersText(own.headers));
  const newer = lasts.find((each) => each.timestamp >= since && !isLike(each, content.record) && !isLike(each, record));
  if (newer === undefined) return null;
  if (isSame(newer.value, content.record.value)) return "the key now has other headers";
  return newer.value === null ? "the key has since been deleted" : "the key now has another value";
}
