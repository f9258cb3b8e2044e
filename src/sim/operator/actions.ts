import type { SeededRandom } from "../../core/base/random.js";
import type { Task } from "../../core/base/tasks.js";
import { ConfigResource, type PartitionImage } from "../../core/metadata/image.js";
import { isReassigning } from "../../core/metadata/partition.js";
import { type Api, Apis, type RequestOf, type ResponseOf } from "../../core/protocol/apis.js";
import { ErrorCode } from "../../core/protocol/errors.js";
import { CLUSTER_ID, CONTROLLER_PORT } from "../broker-program.js";
import type { CheckedCluster } from "../checkers/cluster-checker.js";
import type { OperatorAction, TopicPlan } from "../scenario.js";
import type { TaskClient } from "../workload/task-client.js";

export const MIN_ISR = "min.insync.replicas";
const TIMEOUT_MS = 1500;

export interface Operator {
  readonly world: CheckedCluster;
  readonly admin: TaskClient;
  readonly random: SeededRandom;
}

/** The partition that an action is about. */
export interface Subject {
  readonly topic: TopicPlan;
  readonly partition: PartitionImage;
}

/** Each action returns whether the cluster has accepted it. None of them accepts a loss. */
export const ACTIONS: Record<OperatorAction, (operator: Operator, subject: Subject) => Task<boolean>> = {
  "set the minimum ISR of a topic": (operator, { topic }) =>
    setConfig(operator, topic.name, MIN_ISR, operator.random.between(1, topic.replicationFactor + 1)),

  "set the default minimum ISR"(operator) {
    const { world, random } = operator;
    // The workloads on internal topics do not expect a loss, which one bad disk can cause with a minimum of 1.
    const lowest = world.scenario.operator?.sparesDisks ? 1 : 2;
    return setConfig(operator, "", MIN_ISR, random.between(lowest, world.replicationFactor));
  },

  "set ack.after"(operator) {
    const value = operator.random.pick(["write", "fsync", "fsync"]);
    if (value === "write") operator.world.isDurable = false;
    return setConfig(operator, "", "holdfast.ack.after", value);
  },

  *elect(operator, { topic, partition }) {
    const topicPartitions = [{ topic: topic.name, partitions: [partition.index] }];
    const response = yield* call(operator, Apis.ElectLeaders, 2, { topicPartitions, timeoutMs: TIMEOUT_MS });
    return isAccepted(response?.replicaElectionResults[0]?.partitionResult[0]);
  },

  *reassign(operator, { topic, partition }) {
    const { world, random } = operator;
    // The judge may not see a replica that comes and goes, whose bad disk would be an excuse.
    if (topic.replicationFactor < 3) return false;
    const chosen = random.shuffle(world.nodes.map(({ id }) => id)).slice(0, topic.replicationFactor);
    const replicas = isReassigning(partition) && random.chance(0.5) ? null : chosen;
    const topics = [{ name: topic.name, partitions: [{ partitionIndex: partition.index, replicas }] }];
    const response = yield* call(operator, Apis.AlterPartitionReassignments, 0, { topics, timeoutMs: TIMEOUT_MS });
    return isAccepted(response?.responses[0]?.partitions[0]);
  },

  *"unregister a broker"(operator, { partition }) {
    const brokerId = operator.random.pick(partition.replicas);
    if (operator.world.nodes[brokerId - 1].running && operator.random.chance(0.7)) return false;
    return isAccepted(yield* call(operator, Apis.UnregisterBroker, 0, { brokerId }));
  },

  "change the voters": changeVoters,
};

/** Sets a config of a topic, or the cluster's default if `topic` is empty. */
export function* setConfig(operator: Operator, topic: string, name: string, value: string | number): Task<boolean> {
  const resourceType = topic === "" ? ConfigResource.broker : ConfigResource.topic;
  const resources = [{ resourceType, resourceName: topic, configs: [{ name, value: String(value) }] }];
  return isAccepted((yield* call(operator, Apis.IncrementalAlterConfigs, 1, { resources }))?.responses[0]);
}

/** This needs all voters. */
export function* makeQuorumDynamic(operator: Operator): Task {
  if (operator.world.checker.committed?.features.kraftVersion !== 0) return;
  const featureUpdates = [{ feature: "kraft.version", maxVersionLevel: 1, upgradeType: 1 }];
  yield* call(operator, Apis.UpdateFeatures, 2, { featureUpdates });
}

/** Adds an observer to the voters, or removes a voter. */
function* changeVoters(operator: Operator): Task<boolean> {
  const { world, random } = operator;
  const topics = [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }];
  const quorum = (yield* call(operator, Apis.DescribeQuorum, 2, { topics }))?.topics[0]?.partitions[0];
  if (quorum?.errorCode !== ErrorCode.NONE) return false;
  const adds = quorum.observers.length > 0 && random.chance(0.7);
  const { replicaId, replicaDirectoryId } = random.pick(adds ? quorum.observers : quorum.currentVoters);
  const voter = { clusterId: CLUSTER_ID, voterId: replicaId, voterDirectoryId: replicaDirectoryId };
  if (!adds) return isAccepted(yield* call(operator, Apis.RemoveRaftVoter, 0, voter));
  const listeners = [{ name: "CONTROLLER", host: world.nodes[replicaId - 1].machine.address, port: CONTROLLER_PORT }];
  return isAccepted(yield* call(operator, Apis.AddRaftVoter, 0, { ...voter, listeners, timeoutMs: TIMEOUT_MS }));
}

/** Sends a request to a running node. */
function call<A extends Api>(
  { world, admin, random }: Operator,
  api: A,
  version: number,
  body: RequestOf<A>,
): Task<ResponseOf<A> | null> {
  const id = random.shuffle([...world.nodes]).find(({ running }) => running)?.id ?? -1;
  world.note(`OPERATOR to node ${id}: ${api.name} ${JSON.stringify(body)}`);
  return admin.call(admin.client.link(id), api, version, body, TIMEOUT_MS);
}

function isAccepted(result: { readonly errorCode: number } | null | undefined): boolean {
  return result?.errorCode === ErrorCode.NONE;
}
