import { counted } from "../../base/text.ts";
import { nameOf, type TopicPartition } from "../../base/topic-partition.ts";
import type { MetadataImage, PartitionImage } from "../../metadata/image.ts";
import type { ImageConfigs } from "../../metadata/image-configs.ts";
import type { Finding } from "../health/findings.ts";

export interface StopQuestion {
  /** The node to stop; null for any one node. */
  readonly nodeId: number | null;
  /** Whether to accept the downtime of a partition or quorum that is too small to spare a node. */
  readonly allowsDowntime: boolean;
  /** Returns whether the answer may name a topic. If absent, it may name all. */
  readonly mayDescribe?: (topic: string) => boolean;
}

/** A reason not to stop a node. */
export interface StopObstacle {
  /** A whole sentence if there are no `partitions`, or else the words before their names. */
  readonly problem: string;
  readonly partitions: readonly TopicPartition[];
}

/** A broker's response to a stop check. */
export interface BrokerEvidence {
  /** Reason why none of the broker's replicas counts, such as "does not respond"; null if they do. */
  readonly problem: string | null;
  /** Damaged replicas, as `topic-partition`. */
  readonly damaged: ReadonlySet<string>;
}

/** Facts that, except for the links, were all established after the question was asked. */
export interface StopEvidence {
  readonly image: MetadataImage;
  /** Whether each voter has fetched the committed metadata, by id. */
  readonly voters: ReadonlyMap<number, boolean>;
  readonly brokers: ReadonlyMap<number, BrokerEvidence>;
  readonly brokenLinks: readonly Finding[];
}

const MAX_NAMES = 3;

/** Returns the reasons not to stop the node; none if it is safe. */
export function stopObstacles(question: StopQuestion, evidence: StopEvidence, configs: ImageConfigs): StopObstacle[] {
  const { image, voters } = evidence;
  const affected = new Map<string, TopicPartition[]>();
  for (const topic of image.topics.byId.values()) {
    const { minInsyncReplicas } = configs.valuesOf(topic.name, image);
    for (const partition of topic.partitions) {
      const place = { topic: topic.name, partition: partition.index };
      const name = nameOf(place);
      // A replica that is still being added is not needed yet.
      const members = partition.replicas.filter((id) => !partition.addingReplicas.includes(id));
      const needed = Math.max(minInsyncReplicas, Math.ceil(members.length / 2));
      const problemOf = (id: number): string | null => replicaProblem(evidence, partition, name, id);
      for (const problem of groupProblems(question, members, needed, problemOf, TOO_FEW_REPLICAS)) {
        const places = affected.get(problem);
        if (places === undefined) affected.set(problem, [place]);
        else places.push(place);
      }
    }
  }
  const voterProblem = (id: number): string | null =>
    voters.get(id) ? null : `Controller ${id} is down or behind the metadata log.`;
  const majority = Math.floor(voters.size / 2) + 1;
  const tooFewVoters = `A quorum of ${counted(voters.size, "controller")} cannot spare one (see allow-downtime).`;
  const quorumProblems = groupProblems(question, [...voters.keys()], majority, voterProblem, tooFewVoters);
  // The remaining nodes may need any of their links, but none of those of the node that stops.
  const links = evidence.brokenLinks.filter(({ node }) => node === null || node !== question.nodeId);
  return [
    ...[...new Set(links.map(({ message }) => message)), ...quorumProblems].map((problem) => ({
      problem,
      partitions: [],
    })),
    ...[...affected].map(([problem, partitions]) => ({ problem, partitions })),
  ];
}

/** Returns an obstacle as a sentence. It counts all partitions, but names only those that the asker may describe. */
export function obstacleText({ problem, partitions }: StopObstacle, { mayDescribe }: StopQuestion): string {
  if (partitions.length === 0) return problem;
  const names: string[] = [];
  for (const each of partitions) {
    if (names.length === MAX_NAMES) break;
    if (mayDescribe?.(each.topic) ?? true) names.push(nameOf(each));
  }
  if (names.length === 0) return `${problem}: ${counted(partitions.length, "partition")}.`;
  const more = partitions.length - names.length;
  return `${problem}: ${names.join(", ")}${more > 0 ? ` and ${more} more` : ""}.`;
}

const TOO_FEW_REPLICAS = "The replication factor is too low to spare a replica (see allow-downtime)";

/**
 * Returns the problems of a partition or quorum that must keep `needed` healthy members. The node
 * itself must be healthy too, so that the check also shows when a restarted node has caught up.
 */
function groupProblems(
  { nodeId, allowsDowntime }: StopQuestion,
  members: readonly number[],
  needed: number,
  problemOf: (id: number) => string | null,
  tooSmall: string,
): string[] {
  if (nodeId !== null && !members.includes(nodeId)) return [];
  const problems = members.flatMap((id) => problemOf(id) ?? []);
  if (members.length <= needed) return allowsDowntime ? problems : [...problems, tooSmall];
  const canSpare = nodeId !== null && problemOf(nodeId) === null && members.length - problems.length > needed;
  return canSpare ? [] : problems;
}

function replicaProblem(evidence: StopEvidence, partition: PartitionImage, name: string, id: number): string | null {
  const broker = evidence.image.cluster.brokers.get(id);
  const response = evidence.brokers.get(id);
  if (broker === undefined || broker.fenced || response === undefined) return `Broker ${id} is not in the cluster`;
  if (broker.inControlledShutdown) return `Broker ${id} is shutting down`;
  if (response.problem !== null) return `Broker ${id} ${response.problem}`;
  if (response.damaged.has(name)) return `Broker ${id} has damaged replicas`;
  return partition.isr.includes(id) && partition.leader >= 0 ? null : `Broker ${id} is not in sync`;
}
