import { nameOf } from "../../core/base/topic-partition.ts";
import { lacksReplica, type PartitionFacts } from "../../core/server/health/cluster-findings.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import { type MoveProgress, withProgress } from "../reassignments/progress.ts";
import type { TopicReport } from "../reports.ts";
import { fetchReassignments } from "../topics/reassignments.ts";
import { topicConfigs } from "../topics/topic-configs.ts";
import { describeTopics } from "../topics/topics.ts";

const TIMEOUT_MS = 3_000;

export interface PartitionSurvey {
  readonly topics: readonly TopicReport[];
  readonly partitions: readonly PartitionFacts[];
  readonly moves: readonly MoveProgress[];
  /** Returns NaN for a topic whose replicas are all in sync. */
  minInsyncReplicas(topic: string): number;
}

/** Describes all partitions. While every ISR is full, that takes only the metadata. */
export async function surveyPartitions(admin: Admin, mayListMoves: boolean): Promise<PartitionSurvey> {
  let topics = await describeTopics(admin, null);
  let partitions = factsOf(topics, []);
  let moves: readonly MoveProgress[] = [];
  if (partitions.some(lacksReplica) && mayListMoves) {
    moves = await fetchMoves(admin);
    // A move that has ended since the topics were described would look like a missing replica.
    if (factsOf(topics, moves).some(lacksReplica)) topics = await describeTopics(admin, null);
    partitions = factsOf(topics, moves);
  }
  const short = partitions.filter(({ leader, isr, replicas }) => leader !== null && isr.length < replicas.length);
  const minimums = await topicConfigs(admin, [...new Set(short.map(({ topic }) => topic))], "min.insync.replicas");
  return { topics, partitions, moves, minInsyncReplicas: (topic) => Number(minimums.get(topic)) };
}

/** Returns no moves if they are unknown, so that their new replicas count as missing. */
async function fetchMoves(admin: Admin): Promise<MoveProgress[]> {
  try {
    return await withProgress(admin, await fetchReassignments(admin, null, TIMEOUT_MS));
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return [];
  }
}

function factsOf(topics: readonly TopicReport[], moves: readonly MoveProgress[]): PartitionFacts[] {
  const added = new Map(moves.map((move) => [nameOf(move), move.adding]));
  return topics.flatMap(({ name: topic, partitions }) =>
    partitions.map((each) => {
      const adding = added.get(nameOf({ topic, partition: each.partition })) ?? [];
      return { ...each, topic, adding };
    }),
  );
}
