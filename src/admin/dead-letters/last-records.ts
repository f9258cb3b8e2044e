// Follows the last records of some keys in a topic. Each record is read only once, however often the keys are checked.

import type { RecordCursor } from "../../core/protocol/records/cursor.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { type ReadRecord, requireTopic } from "../records/record-reader.ts";
import { type SearchBounds, type SearchOptions, searchBounds, searchRecords } from "../search/search-records.ts";
import { topicConfigs } from "../topics/topic-configs.ts";
import { type Header, withoutEarlierFailure } from "./context.ts";

/** The last record of a key in one partition. A key moves when partitions are added. */
export interface LastRecord extends Pick<ReadRecord, "partition" | "offset" | "timestamp" | "value"> {
  /** The result of `headersText`. */
  readonly headers: string;
}

/** The keys to follow, each as its `bytesText`, and the time of the first record to read, in ms since 1970. */
export interface WantedKeys {
  readonly keys: Set<string>;
  since: number;
}

/** What has been read at one isolation level. */
interface Reading {
  readonly lasts: Map<string, LastRecord[]>;
  next: ReadonlyMap<number, number>;
}

/** Time for which a topic is trusted to keep tombstones if this user may not see its configs, in ms. */
const ASSUMED_RETENTION_MS = 60_000;
const HASHES_PER_KEY = 32;
const FNV_PRIME = 0x01000193;
/** Most arguments in one call. */
const CHUNK_BYTES = 4096;

export class LastRecords {
  private readonly admin: Admin;
  private readonly ports: RecordPorts;
  private readonly topic: string;
  private readonly wanted: WantedKeys;
  /** 1 at the hash of each wanted key, which rules out most other keys without making a string of them. */
  private readonly hashes: Uint8Array;
  /** The topic's id and leader epochs. If they change, its logs may have other records at the offsets already read. */
  private lineage = "";
  /** Time at which the latest update began, in ms since 1970. */
  private updatedMs = 0;
  private committed = newReading();
  /** Records that an open transaction hid when they were read. */
  private held = newReading();

  constructor(admin: Admin, ports: RecordPorts, topic: string, wanted: WantedKeys) {
    this.admin = admin;
    this.ports = ports;
    this.topic = topic;
    this.wanted = wanted;
    this.hashes = new Uint8Array(HASHES_PER_KEY * wanted.keys.size + 1);
    for (const key of wanted.keys) {
      let hash = 0;
      for (let at = 0; at < key.length; at++) hash = nextHash(hash, key.charCodeAt(at));
      this.hashes[hash % this.hashes.length] = 1;
    }
  }

  covers({ keys, since }: WantedKeys): boolean {
    return since >= this.wanted.since && keys.isSubsetOf(this.wanted.keys);
  }

  /** Reads the topic's new records. Returns a function that finds a key's last records from the time `since` on. */
  async update(since: number): Promise<(key: string) => LastRecord[]> {
    const { admin, topic } = this;
    const previous = { lineage: this.lineage, updatedMs: this.updatedMs };
    this.updatedMs = admin.runtime.wallMs();
    this.lineage = await this.currentLineage();
    const { next: starts } = await searchBounds(admin, topic, { since, isolation: "read_committed" });
    const continued = this.lineage === previous.lineage ? await this.readOn() : null;
    const isWhole = continued !== null && (await this.keepsTombstonesSince(previous.updatedMs));
    if (!isWhole) [this.committed, this.held] = [newReading(), newReading()];
    const stable = isWhole ? continued : await this.readOn();
    const { committed, held } = this;
    const isFrom = (last: LastRecord, offsets: SearchBounds["next"]): boolean =>
      last.offset >= (offsets.get(last.partition) ?? 0);
    return (key) => {
      const closed = committed.lasts.get(key)?.filter((last) => isFrom(last, starts)) ?? [];
      const open = held.lasts.get(key)?.filter((last) => isFrom(last, stable));
      if (open === undefined) return closed;
      return [...closed.filter((last) => !open.some(({ partition }) => partition === last.partition)), ...open];
    };
  }

  private async currentLineage(): Promise<string> {
    const { topicId, partitions } = await requireTopic(this.admin, this.topic);
    const epochs = partitions.map((each) => `${each.partitionIndex} ${each.leaderId} ${each.leaderEpoch}`);
    return [topicId, ...epochs.sort()].join();
  }

  /** Returns whether compaction cannot yet have removed a tombstone that was written after `timeMs`. */
  private async keepsTombstonesSince(timeMs: number): Promise<boolean> {
    const { admin, topic } = this;
    const retentionMs = (await topicConfigs(admin, [topic], "delete.retention.ms")).get(topic) ?? ASSUMED_RETENTION_MS;
    return admin.runtime.wallMs() - timeMs < Number(retentionMs);
  }

  /** Reads to the end of the topic, and returns its last stable offsets. */
  private async readOn(): Promise<SearchBounds["ends"]> {
    const { committed, held, wanted } = this;
    const stable = await this.read(committed, {
      since: wanted.since,
      from: committed.next,
      isolation: "read_committed",
    });
    // An open transaction may still commit, and hides all records after it.
    const from = new Map([...stable].map(([each, end]) => [each, Math.max(end, held.next.get(each) ?? 0)]));
    await this.read(held, { from });
    return stable;
  }

  private async read(reading: Reading, range: SearchOptions): Promise<SearchBounds["ends"]> {
    const { hashes, wanted } = this;
    const skips = ({ bytes, keyAt, keyLength }: RecordCursor): boolean => {
      let hash = 0;
      for (let at = keyAt; at < keyAt + keyLength; at++) hash = nextHash(hash, bytes[at]);
      return keyLength < 0 || hashes[hash % hashes.length] === 0;
    };
    const bounds = await searchRecords(this.admin, this.topic, this.ports, { ...range, skips }, (record) => {
      const { partition, offset, timestamp, key, value, headers } = record;
      const text = bytesText(key as Uint8Array);
      if (!wanted.keys.has(text)) return true;
      const last = {
        partition,
        offset,
        timestamp,
        value: value && new Uint8Array(value),
        headers: headersText(headers),
      };
      const lasts = reading.lasts.get(text);
      const at = lasts?.findIndex((each) => each.partition === partition) ?? -1;
      if (lasts === undefined) reading.lasts.set(text, [last]);
      else lasts[at < 0 ? lasts.length : at] = last;
      return true;
    });
    reading.next = bounds.ends;
    return bounds.ends;
  }
}

function nextHash(hash: number, byte: number): number {
  return Math.imul(hash ^ byte, FNV_PRIME) & 0x3fffffff;
}

function newReading(): Reading {
  return { lasts: new Map(), next: new Map() };
}

/** Returns the headers that a resend would keep, as text for comparisons. */
export function headersText(headers: readonly Header[] = []): string {
  if (headers.length === 0) return "";
  const field = (bytes: Uint8Array | null): string => (bytes === null ? "-" : `${bytes.length} ${bytesText(bytes)}`);
  return withoutEarlierFailure(headers)
    .map(({ key, value }) => field(key) + field(value))
    .join("");
}

/** Returns a string with one character for each byte. */
export function bytesText(bytes: Uint8Array): string {
  if (bytes.length <= CHUNK_BYTES) return Reflect.apply(String.fromCharCode, null, bytes);
  let text = "";
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) text += bytesText(bytes.subarray(at, at + CHUNK_BYTES));
  return text;
}
