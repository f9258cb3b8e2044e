import type { Task } from "../../core/base/tasks.ts";
import { DELETE } from "../../core/metadata/controller/configs.ts";
import { ConfigResource, type PartitionImage } from "../../core/metadata/image.ts";
import { isReassigning } from "../../core/metadata/partition.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { mayLowerMinimum } from "../promise/fault-model.ts";
import type { OperatorAction, TopicPlan } from "../scenario.ts";
import { call, isAccepted, type Operator, TIMEOUT_MS } from "./requests.ts";
import { changeVoters } from "./voters.ts";

export const MIN_ISR = "min.insync.replicas";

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
    // No disk is damaged after this, so it is rare.
    const isOne = random.chance(0.15) && mayLowerMinimum(world);
    world.requested.hasMinimumOfOne ||= isOne;
    return setConfig(operator, "", MIN_ISR, isOne ? 1 : random.between(2, world.replicationFactor));
  },

  "set ack.after"(operator) {
    const { world, random } = operator;
    // Without a saved value, a node's file decides, and only `write` is ever in it.
    const value = random.pick(["write", "fsync", world.scenario.ackAfter === "fsync" ? null : "fsync"]);
    if (value === "write") {
      world.requested.hasWriteAcks = true;
      world.isDurable = false;
    }
    return setConfig(operator, "", "holdfast.ack.after", value);
  },

  *elect(operator, { topic, partition }) {
    const topicPartitions = [{ topic: topic.name, partitions: [partition.index] }];
    const response = yield* call(operator, Apis.ElectLeaders, 2, { topicPartitions, timeoutMs: TIMEOUT_MS });
    return isAccepted(response?.replicaElectionResults[0]?.partitionResult[0]);
  },

  *reassign(operator, { topic, partition }) {
    const { world, random } = operator;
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
/** Sets a config of a topic, or of the cluster if `topic` is empty. A value of null deletes the config. */
export function* setConfig(
  operator: Operator,
  topic: string,
  name: string,
  value: string | number | null,
): Task<boolean> {
  const resourceType = topic === "" ? ConfigResource.broker : ConfigResource.topic;
  const config = value === null ? { name, configOperation: DELETE, value } : { name, value: String(value) };
  const resources = [{ resourceType, resourceName: topic, configs: [config] }];
  return isAccepted((yield* call(operator, Apis.IncrementalAlterConfigs, 1, { resources }))?.responses[0]);
}
