import { Apis } from "../../../src/core/protocol/apis.ts";
import type { Supervisor } from "./supervisor.ts";

/** A topic's only partition, as a broker describes it. */
interface PartitionView {
  readonly topic: string;
  readonly leaderId: number;
  readonly replicaNodes: readonly number[];
  readonly isrNodes: readonly number[];
}

/** Returns the partitions that node `id` knows; null if it does not respond. */
export function partitionsSeenBy(supervisor: Supervisor, id: number): PartitionView[] | null {
  const response = supervisor.send({ api: Apis.Metadata, version: 9, body: { topics: null }, errorOf: () => 0 }, [id]);
  return response?.topics.map(({ name, partitions }) => ({ topic: name as string, ...partitions[0] })) ?? null;
}

/** Waits until every node reports a leader and a full ISR for every partition. */
export function awaitFullIsr(supervisor: Supervisor): void {
  const isFullOn = (id: number): boolean => {
    const partitions = partitionsSeenBy(supervisor, id);
    const short = partitions?.find((each) => each.leaderId < 0 || each.isrNodes.length < each.replicaNodes.length);
    if (short !== undefined) supervisor.obstacle = `${short.topic} has leader ${short.leaderId}, ISR ${short.isrNodes}`;
    return partitions !== null && short === undefined;
  };
  supervisor.eventually("every ISR is full", () => supervisor.cluster.ids.every(isFullOn) || null);
}

/** Asks for node `id` to lead the topics. Returns whether it leads them already. */
export function requestLeadership(supervisor: Supervisor, id: number, topics: readonly string[]): boolean {
  const others = partitionsSeenBy(supervisor, id)?.filter(
    (each) => topics.includes(each.topic) && each.leaderId !== id,
  );
  if (others === undefined) return false;
  if (others.length === 0) return true;
  const replicas = [id, ...supervisor.cluster.ids.filter((other) => other !== id)];
  const moves = others
    .filter(({ replicaNodes }) => replicaNodes[0] !== id)
    .map(({ topic }) => ({ name: topic, partitions: [{ partitionIndex: 0, replicas }] }));
  if (moves.length > 0) {
    const body = { timeoutMs: 1000, topics: moves };
    supervisor.send({ api: Apis.AlterPartitionReassignments, version: 0, body, errorOf: () => 0 }, [id]);
  }
  const topicPartitions = others.map(({ topic }) => ({ topic, partitions: [0] }));
  const body = { electionType: 0, topicPartitions, timeoutMs: 1000 };
  supervisor.send({ api: Apis.ElectLeaders, version: 2, body, errorOf: () => 0 }, [id]);
  supervisor.obstacle = `${others[0].topic} has leader ${others[0].leaderId}, ISR ${others[0].isrNodes}`;
  return false;
}
