import { type Task, TaskRunner } from "../../core/base/tasks.ts";
import { AbortedBatches } from "../../core/client/aborted-batches.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { RecordCursor } from "../../core/protocol/records/cursor.ts";
import { type ServedRecord, Verdict } from "../judge/judge.ts";
import { SIM_COMPRESSION } from "../ports.ts";
import type { ScenarioCluster } from "../scenario-cluster.ts";
import { clientFor } from "./client.ts";
import { endOffsetOf, readRecords, splitBatches } from "./records.ts";
import { TaskClient } from "./task-client.ts";

const EARLIEST = -2;
const LATEST = -1;
const STEP_US = 50_000;
const TIMEOUT_US = 30_000_000;

export interface FullRead {
  /** Offset from which the partition was read without a gap. */
  readonly start: number;
  readonly committed: ServedRecord[];
  readonly aborted: ServedRecord[];
}

/** Reads a partition from its start to its current end: from its leader, or from the ISR's member number `member`. */
export function* readInFull(client: TaskClient, topic: string, partition: number, member?: number): Task<FullRead> {
  const end = yield* listOffset(client, topic, partition, LATEST);
  let read: FullRead = { start: 0, committed: [], aborted: [] };
  let broker = -1;
  for (let fetchOffset = 0; fetchOffset < end;) {
    if (broker < 0) {
      const { leaderId, isrNodes } = yield* client.until(() => client.describe(topic, partition));
      broker = member === undefined ? leaderId : (isrNodes[member] ?? leaderId);
    }
    const topics = [{ topic, partitions: [{ partition, fetchOffset, partitionMaxBytes: 1 << 20 }] }];
    const body = { topics, isolationLevel: 1, minBytes: 1, maxWaitMs: 200 };
    const fetched = (yield* client.call(client.client.link(broker), Apis.Fetch, 12, body))?.responses[0]?.partitions[0];
    if (fetched?.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
      const start = yield* listOffset(client, topic, partition, EARLIEST);
      // Each replica applies the retention itself, so a follower may start later than its leader.
      if (start <= fetchOffset) broker = (yield* client.describe(topic, partition))?.leaderId ?? -1;
      else [fetchOffset, read] = [start, { start, committed: [], aborted: [] }];
    } else if (fetched?.errorCode === ErrorCode.NONE && fetched.records?.length) {
      const aborted = new AbortedBatches(fetched.abortedTransactions ?? [], new RecordCursor(SIM_COMPRESSION));
      for (const batch of splitBatches(fetched.records)) {
        const into = aborted.has(batch, 0) ? read.aborted : read.committed;
        for (const record of readRecords(batch, [], fetchOffset))
          into.push({ ...record, partition: `${topic}-${partition}` });
        fetchOffset = endOffsetOf(batch);
      }
    } else {
      broker = -1;
      yield* client.pause();
    }
  }
  return read;
}

function listOffset(client: TaskClient, name: string, partitionIndex: number, timestamp: number): Task<number> {
  const body = { replicaId: -1, topics: [{ name, partitions: [{ partitionIndex, timestamp }] }] };
  return client.until(function* () {
    const response = yield* client.call(yield* client.leaderOf(name, partitionIndex), Apis.ListOffsets, 7, body);
    const result = response?.topics[0].partitions[0];
    return result?.errorCode === ErrorCode.NONE && result.offset;
  });
}

/** Continues the run until every topic has been read from each of its in-sync replicas, and judges these reads. */
export function judgeAllTopics(world: ScenarioCluster): void {
  const { judge, simulation } = world;
  const process = simulation.startProcess(world.clientMachines[0], "judge");
  const tasks = new TaskRunner(null);
  const written = [...judge.topics.values()].filter(({ partitions }) =>
    partitions.some(({ records }) => records.length > 0),
  );
  const copies = written.flatMap((topic) =>
    Array.from({ length: topic.replicationFactor }, (_, member) => {
      const copy = {
        topic: topic.name,
        records: [] as ServedRecord[],
        starts: [] as number[],
        unread: new Set<string>(),
      };
      for (const [index, { name }] of topic.partitions.entries()) {
        const client = new TaskClient(clientFor(world, process, "judge", []));
        if (!judge.mayBeLost(name)) copy.unread.add(name);
        const read = function* (): Task {
          const { start, committed } = yield* readInFull(client, topic.name, index, member);
          copy.records.push(...committed);
          copy.starts[index] = start;
        };
        simulation.runAs(process, () => tasks.run(read(), () => copy.unread.delete(name)));
      }
      return copy;
    }),
  );
  const deadlineUs = simulation.nowUs + TIMEOUT_US;
  do simulation.runUntil(simulation.nowUs + STEP_US);
  while (copies.some(({ unread }) => unread.size > 0) && simulation.nowUs < deadlineUs);
  for (const { topic, records, starts, unread } of copies) {
    if (unread.size > 0) throw new Verdict(31, `${[...unread].join(", ")} cannot be read in full after healing`);
    judge.onReadInFull(topic, records, starts);
  }
}
