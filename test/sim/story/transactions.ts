import { Apis, type ResponseOf } from "../../../src/core/protocol/apis.ts";
import type { StoryCluster } from "./cluster.ts";

/** The key type of a transactional id. */
export const TRANSACTIONAL = 1;

export interface Producer {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** Waits until a key has a coordinator, and returns that broker. By default, the key is a group's id. */
export function coordinatorOf(cluster: StoryCluster, key: string, keyType = 0): number {
  let nodeId = -1;
  const isFound = (): boolean => {
    ({ nodeId } = cluster.request(cluster.contact, Apis.FindCoordinator, 3, { key, keyType }));
    return nodeId >= 0;
  };
  cluster.until(isFound, 5000, `${key} has a coordinator`);
  return nodeId;
}

/** Returns the body of an AddPartitionsToTxn request of version 3, for partition 0. */
export function partitionAddition(producer: Producer, name: string) {
  return {
    v3AndBelowTransactionalId: producer.transactionalId,
    v3AndBelowProducerId: producer.producerId,
    v3AndBelowProducerEpoch: producer.producerEpoch,
    v3AndBelowTopics: [{ name, partitions: [0] }],
  };
}

export function additionError(response: ResponseOf<typeof Apis.AddPartitionsToTxn>): number {
  return response.resultsByTopicV3AndBelow[0].resultsByPartition[0].partitionErrorCode;
}

/** Adds partition 0 of a topic to the producer's transaction. Returns the error code. */
export function addPartition(cluster: StoryCluster, coordinator: number, producer: Producer, name: string): number {
  return additionError(cluster.request(coordinator, Apis.AddPartitionsToTxn, 3, partitionAddition(producer, name)));
}
