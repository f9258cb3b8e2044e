import { Apis } from "../core/protocol/apis.ts";
import { ErrorCode, errorName, isRetriable } from "../core/protocol/errors.ts";
import type { DescribeQuorumResponse } from "../core/protocol/messages/55-describe-quorum.ts";
import { NoResponseFailure } from "../runtime/failure.ts";
import { onCluster } from "./access/rights.ts";
import { type QuorumView, throwIfError } from "./admin.ts";
import { type Address, BrokerLink } from "./client/broker-link.ts";
import type { ClientRuntime } from "./client/client-runtime.ts";

const RESPONSE_TIMEOUT_MS = 5_000;
const EndpointType = { broker: 1, controller: 2 } as const;
const REQUEST = { topics: [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }] };

export type Quorum = QuorumView["partition"] & Pick<DescribeQuorumResponse, "nodes"> & { readonly clusterId: string };

/**
 * Describes the quorum through one node. A broker forwards the request to the leader, but a controller only names it.
 * Throws a `NoResponseFailure` if a later attempt may succeed.
 */
export async function fetchQuorum(
  address: Address,
  isController: boolean,
  runtime: ClientRuntime,
  clientId?: string,
): Promise<Quorum> {
  const open = (to: Address): BrokerLink => new BrokerLink(to, RESPONSE_TIMEOUT_MS, clientId, runtime);
  let link = open(address);
  try {
    const endpointType = isController ? EndpointType.controller : EndpointType.broker;
    const cluster = await (await link.opened).call(Apis.DescribeCluster, { endpointType }, RESPONSE_TIMEOUT_MS);
    check(cluster);
    const leader = isController ? cluster.brokers.find(({ brokerId }) => brokerId === cluster.controllerId) : undefined;
    if (leader !== undefined) {
      link.close();
      link = open(leader);
    }
    const response = await (await link.opened).call(Apis.DescribeQuorum, REQUEST, RESPONSE_TIMEOUT_MS);
    check(response);
    const [partition] = response.topics[0].partitions;
    check(partition);
    return { ...partition, nodes: response.nodes, clusterId: cluster.clusterId };
  } finally {
    link.close();
  }
}

function check({ errorCode, errorMessage }: { errorCode: number; errorMessage: string | null }): void {
  if (errorCode !== ErrorCode.NONE && isRetriable(errorCode))
    throw new NoResponseFailure(`The quorum has no leader that responds (${errorName(errorCode)}).`);
  throwIfError(errorCode, errorMessage, "Could not describe the quorum", onCluster("describe"));
}
