// The conditions "record" and "records" of `waitFor`.

import type { Admin } from "../admin/admin.ts";
import { recordPorts } from "../admin/client/record-ports.ts";
import { pause } from "../admin/readiness.ts";
import { RecordReader } from "../admin/records/record-reader.ts";
import { RecordDecoder } from "../admin/registry/record-decoder.ts";
import { counted } from "../core/base/text.ts";
import { Failure } from "../runtime/failure.ts";
import type { ClusterAccess } from "./lifecycle/cluster-access.ts";
import { recordLine } from "./record-text.ts";
import { ONLY_DATA, type RecordData, type RecordsMatch, recordData, type TopicRecord, withMethods } from "./records.ts";
import { type Condition, type Deadline, LAST_LOOK_MS } from "./waiting/deadline.ts";
import { RecordSearch, SHOWN_RECORDS } from "./waiting/record-search.ts";

const POLL_MS = 25;

/**
 * Waits for matching records. The topic need not exist yet. Fetches at least once, so that even a
 * short timeout finds records that are already there.
 */
export class RecordsWait implements Condition<TopicRecord[]> {
  private readonly access: ClusterAccess;
  private readonly match: RecordsMatch;
  private search: RecordSearch;
  /** The reason why the last attempt to read failed; "" if it did not. */
  private problem = "";

  constructor(access: ClusterAccess, match: RecordsMatch) {
    this.access = access;
    this.match = match;
    this.search = new RecordSearch(match);
  }

  async run(deadline: Deadline): Promise<TopicRecord[] | null> {
    const { access, match } = this;
    const { topic, partition } = match;
    const finish = ONLY_DATA in match ? (data: RecordData) => data as TopicRecord : withMethods;
    const lastLookMs = (): number =>
      deadline.isAbandoned ? 0 : Math.max(deadline.leftMs, LAST_LOOK_MS - deadline.elapsedMs);
    const ports = await recordPorts();
    let from = new Map<number, number>();
    let lastAdmin: Admin | null = null;
    let decoder: RecordDecoder | undefined;
    do {
      access.requireOpen();
      try {
        const admin = await access.admin();
        // After a restore, the same offsets may hold other records, and an import may reuse schema ids.
        if (admin !== lastAdmin) {
          from.clear();
          decoder = access.registry && new RecordDecoder(access.registry);
        }
        lastAdmin = admin;
        if (from.size === 0) this.search = new RecordSearch(match);
        const { search } = this;
        const reader: RecordReader = new RecordReader(admin, topic, ports, {
          ...{ partitions: partition === undefined ? null : [partition], fromBeginning: true, from, follow: true },
          // A reader that follows ignores its end, but would look up the log's bounds after each async test.
          to: from,
          isolation: "read_committed",
          prepare: decoder?.prepare,
          stop: () => {
            if (reader.hasFetched) this.problem = "";
            const leftMs = reader.hasFetched ? deadline.leftMs : lastLookMs();
            return search.isPending || !access.isCurrent(admin) || leftMs <= 0;
          },
        });
        await reader.read((record) => !deadline.isAbandoned && search.offer(recordData(record, decoder)));
        from = reader.nextOffsets();
        this.problem = "";
      } catch (error) {
        // The topic may not exist yet, so try again.
        if (!(error instanceof Failure)) throw error;
        from = new Map();
        this.problem = ` ${error.message}`;
        await pause(POLL_MS);
      }
      await this.search.settle(lastLookMs());
      if (this.search.isComplete)
        return this.search.found.map(finish).sort((a, b) => a.partition - b.partition || a.offset - b.offset);
    } while (deadline.leftMs > 0);
    access.requireOpen();
    return null;
  }

  describe(within: string): string {
    const { topic, partition, count, where } = this.match;
    const { found, rejected, lastRejected, isPending } = this.search;
    const place = partition === undefined ? topic : `${topic}-${partition}`;
    const arrived = count === 1 ? "No matching record" : `Only ${found.length} of ${count} matching records`;
    const others = where === undefined ? "" : `; ${counted(rejected, "other")} did`;
    const problem = isPending ? " `where` has not settled for the next one." : this.problem;
    const list = (heading: string, records: readonly RecordData[]): string[] =>
      records.length === 0 ? [] : [heading, ...records.map((record) => `- ${recordLine(withMethods(record))}`)];
    return [
      `${arrived} arrived in ${place} ${within}${others}.${problem}`,
      ...list("The last that matched:", found.slice(-SHOWN_RECORDS)),
      ...list("The last that did not match:", lastRejected),
    ].join("\n");
  }
}
