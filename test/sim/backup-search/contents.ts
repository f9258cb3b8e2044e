// Reads what a backup or a running cluster contains, in the judge's terms.

import { throwIfError } from "../../../src/admin/admin.ts";
import { callFetch, LAST_FETCH_WITH_NAMES } from "../../../src/admin/records/fetch-records.ts";
import { EARLIEST, listOffsets } from "../../../src/admin/records/partition-offsets.ts";
import type { Backup } from "../../../src/backup/backup.ts";
import { nameOf } from "../../../src/core/base/topic-partition.ts";
import { GROUP_COORDINATOR, isInternalTopic } from "../../../src/core/metadata/coordinator-types.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { decodeRecordKey, decodeRecordValue, recordTypeOf } from "../../../src/core/protocol/coordinator-record.ts";
import { GroupRecords } from "../../../src/core/protocol/group-records.ts";
import {
  batchBytes,
  isControl,
  isTransactional,
  lastOffset,
  producerId,
} from "../../../src/core/protocol/records/batch.ts";
import { ControlType, parseControlType } from "../../../src/core/protocol/records/control.ts";
import { RecordCursor } from "../../../src/core/protocol/records/cursor.ts";
import { SIM_CODECS } from "../../../src/sim/ports.ts";
import { type Client, GROUPS, TRANSACTIONAL_GROUP } from "./clients.ts";
import type { Contents, FoundLog, FoundPosition, FoundRecord } from "./judge.ts";
import type { LogId } from "./told.ts";

/** The last version of OffsetFetch for a single group. */
const FETCH_POSITIONS_VERSION = 7;
/** A large value has only spaces after this many bytes. */
const TEXT_BYTES = 20;

function textOf(bytes: Uint8Array): string {
  return String(Buffer.from(bytes.subarray(0, TEXT_BYTES))).trim();
}

/** Decodes the batches of a log, and gives each transaction's records the outcome of its marker. */
class Records {
  readonly found: FoundRecord[] = [];
  private readonly open = new Map<number, FoundRecord[]>();
  private readonly cursor = new RecordCursor(SIM_CODECS.compression);

  add(batch: Uint8Array): void {
    const { cursor, open } = this;
    const producer = producerId(batch, 0);
    for (cursor.reset(batch, 0); cursor.next();) {
      const { offset, key, value } = cursor;
      if (isControl(batch, 0)) {
        const state = parseControlType(key) === ControlType.COMMIT ? "committed" : "aborted";
        for (const record of open.get(producer) ?? []) record.state = state;
        open.delete(producer);
        continue;
      }
      const state = isTransactional(batch, 0) ? "open" : "plain";
      const record: FoundRecord = { offset, key: textOf(key as Uint8Array), value: value && textOf(value), state };
      this.found.push(record);
      if (state === "open") open.set(producer, [...(open.get(producer) ?? []), record]);
    }
  }
}

/** Throws a `Failure` if a restore would. */
export async function contentsOfBackup(backup: Backup): Promise<Contents> {
  const { OffsetCommit } = GroupRecords;
  const cursor = new RecordCursor(SIM_CODECS.compression);
  const [logs, positions]: [FoundLog[], FoundPosition[]] = [[], []];
  const addPositions = (batch: Uint8Array): void => {
    for (cursor.reset(batch, 0); cursor.next();) {
      const { key, value } = cursor;
      if (key === null || value === null || recordTypeOf(key) !== OffsetCommit.type) continue;
      const { offset, metadata: tag } = decodeRecordValue(OffsetCommit, value).value;
      positions.push({ group: decodeRecordKey(OffsetCommit, key).group, offset, tag });
    }
  };
  for (const log of backup.manifest.logs) {
    if (log.topic === GROUP_COORDINATOR.topic && log.end > 0) await backup.readRestored(log, addPositions);
    if (isInternalTopic(log.topic)) continue;
    const records = new Records();
    await backup.readRestored(log, (batch) => records.add(batch));
    logs.push({ ...log, records: records.found });
  }
  return { logs, positions };
}

/** Reads a partition from its leader. Throws a `Failure`. */
export async function readLog(client: Client, log: LogId): Promise<FoundLog> {
  const { topic, partition } = log;
  const link = await client.leaderOf(log);
  const records = new Records();
  let fetchOffset = (await listOffsets(link, [log], EARLIEST)).get(nameOf(log))?.offset ?? -1;
  for (;;) {
    const topics = [{ topic, partitions: [{ partition, fetchOffset, partitionMaxBytes: 1 << 24 }] }];
    const request = { replicaId: -1, maxBytes: 1 << 24, sessionEpoch: -1, topics, wantsEmptyBatches: true };
    const [fetched] = (await callFetch(link, request, 5000, LAST_FETCH_WITH_NAMES)).responses[0].partitions;
    throwIfError(fetched.errorCode, null, nameOf(log));
    const bytes = fetched.records ?? new Uint8Array(0);
    if (bytes.length === 0) return { ...log, records: records.found };
    for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
      records.add(bytes.subarray(at, at + batchBytes(bytes, at)));
      fetchOffset = lastOffset(bytes, at) + 1;
    }
  }
}

/** Throws a `Failure` unless all leaders and coordinators respond. */
export async function contentsOfCluster(client: Client): Promise<Contents> {
  const [logs, positions]: [FoundLog[], FoundPosition[]] = [[], []];
  for (const { name, topicId, partitions, isInternal } of (await client.admin.metadata(null)).topics) {
    for (const { partitionIndex: partition } of isInternal ? [] : partitions)
      logs.push(await readLog(client, { topic: name ?? "", topicId, partition }));
  }
  for (const group of [...GROUPS, TRANSACTIONAL_GROUP]) {
    const link = await client.coordinatorOf(group, "group");
    const request = { groupId: group, topics: null };
    const { errorCode, topics } = await link.call(Apis.OffsetFetch, request, undefined, FETCH_POSITIONS_VERSION);
    throwIfError(errorCode, null, group);
    for (const { committedOffset: offset, metadata } of topics.flatMap(({ partitions }) => partitions))
      positions.push({ group, offset, tag: metadata ?? "" });
  }
  return { logs, positions };
}
