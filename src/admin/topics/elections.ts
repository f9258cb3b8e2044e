import { groupPartitionsByTopic, nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, errorMessage } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import { onCluster } from "../access/rights.ts";
import { type Admin, throwIfError } from "../admin.ts";
import { retry } from "../groups/groups.ts";
import { fetchEvidence, type PartitionEvidence } from "../recovery/replica-evidence.ts";
import { uncleanElection } from "../recovery/unclean-election.ts";
import type { ElectionKind, ElectionPlan, PartitionReport } from "../reports.ts";
import { describeTopics } from "./topics.ts";

/** Election types in Kafka's protocol. */
const ELECTION_TYPES: Readonly<Record<ElectionKind, number>> = { preferred: 0, unclean: 1 };
const ELECTION_TIMEOUT_MS = 15_000;
const RETRY_PAUSE_MS = 50;

/**
 * Returns the effect that an election would have on each partition that needs one. A partition
 * needs a preferred election if its leader is not its first replica, and an unclean election if it
 * has no leader. If `selected` is null, all partitions are checked.
 */
export async function planElections(
  admin: Admin,
  topic: string,
  selected: readonly number[] | null,
  kind: ElectionKind,
): Promise<ElectionPlan[]> {
  const [{ partitions }] = await describeTopics(admin, [topic]);
  for (const each of selected ?? [])
    if (!partitions.some(({ partition }) => partition === each))
      throw new Failure(`Topic ${topic} has no partition ${each}; its last partition is ${partitions.length - 1}.`);
  const requested = partitions.filter(({ partition }) => selected === null || selected.includes(partition));
  if (kind === "preferred")
    return requested.filter(({ leader, replicas }) => leader !== replicas[0]).map((each) => preferredPlan(topic, each));
  const leaderless = requested.filter(({ leader }) => leader === null);
  const evidence = await fetchEvidence(
    admin,
    leaderless.map((each) => ({ ...each, topic })),
  );
  return evidence.map(uncleanPlan);
}

function preferredPlan(topic: string, { partition, leader, replicas, isr }: PartitionReport): ElectionPlan {
  const [first] = replicas;
  const plan = { topic, partition, leader, logEnd: null, givenUp: [] };
  if (!isr.includes(first) || leader === null) {
    const why = leader === null ? "the partition has no leader" : "it is not in sync";
    return { ...plan, elects: null, says: `Broker ${first}, the first replica, cannot lead: ${why}.` };
  }
  return {
    ...plan,
    elects: first,
    says: `Broker ${first} takes over as leader from broker ${leader}. Nothing is lost.`,
  };
}

function uncleanPlan({ topic, partition, leader, replicas, remote }: PartitionEvidence): ElectionPlan {
  const { elects, givenUp, says } = uncleanElection(replicas, remote);
  return { topic, partition, leader, elects: elects?.broker ?? null, logEnd: elects?.end ?? null, givenUp, says };
}

/**
 * Runs an election and waits until the metadata contains the new leaders. Ignores partitions that
 * no longer need an election.
 */
export async function electLeaders(
  admin: Admin,
  kind: ElectionKind,
  places: readonly TopicPartition[],
): Promise<{ readonly topic: string; readonly partition: number; readonly leader: number }[]> {
  if (places.length === 0) return [];
  const topicPartitions = [...groupPartitionsByTopic(places)].map(([topic, partitions]) => ({ topic, partitions }));
  const request = { electionType: ELECTION_TYPES[kind], topicPartitions, timeoutMs: ELECTION_TIMEOUT_MS };
  for (const deadline = admin.runtime.wallMs() + admin.retryLimitMs; ; await admin.runtime.pause(RETRY_PAUSE_MS)) {
    const link = await admin.anyWithController();
    const { errorCode, replicaElectionResults } = await link.call(Apis.ElectLeaders, request, ELECTION_TIMEOUT_MS);
    throwIfError(errorCode, null, `The ${kind} election`, onCluster("alter"));
    const failed = replicaElectionResults.flatMap(({ topic, partitionResult }) =>
      partitionResult
        .filter(({ errorCode: code }) => code !== ErrorCode.NONE && code !== ErrorCode.ELECTION_NOT_NEEDED)
        .map((each) => ({ ...each, topic })),
    );
    if (failed.length === 0) break;
    // A broker that was just started may become eligible soon, so retry.
    const mayBecomeEligible = failed.every((each) => each.errorCode === ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE);
    if (mayBecomeEligible && admin.runtime.wallMs() < deadline) continue;
    const [{ topic, partitionId, errorCode: code, errorMessage: text }] = failed;
    throwIfError(
      code,
      text ?? errorMessage(code),
      `The ${kind} election for ${topic}-${partitionId} failed`,
      onCluster("alter"),
    );
  }
  return Promise.all(places.map((place) => fetchLeader(admin, place)));
}

async function fetchLeader(admin: Admin, { topic, partition }: TopicPartition) {
  return retry(admin, nameOf({ topic, partition }), async () => {
    const [{ partitions }] = await describeTopics(admin, [topic]);
    const leader = partitions.find((each) => each.partition === partition)?.leader ?? null;
    if (leader === null) return { errorCode: ErrorCode.LEADER_NOT_AVAILABLE, result: null as never };
    return { errorCode: ErrorCode.NONE, result: { topic, partition, leader } };
  });
}
