import { type Api, Apis, type RequestOf, type ResponseOf } from "../../core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../core/protocol/errors.ts";
import type { SimProcess } from "../kernel/process.ts";
import type { Simulation } from "../kernel/simulation.ts";
import type { BrokerLink } from "../workload/client.ts";

const TIMEOUT_MS = 10_000;

/** The replicas of each partition, or only their numbers if the controller is to place them. */
export type Placement = readonly number[][] | { readonly numPartitions: number; readonly replicationFactor: number };

/** Prepares a healthy cluster. Each method runs the simulation until its response arrives, and throws if it fails. */
export class SetupClient {
  private readonly simulation: Simulation;
  private readonly process: SimProcess;
  private readonly link: BrokerLink;

  constructor(simulation: Simulation, process: SimProcess, link: BrokerLink) {
    this.simulation = simulation;
    this.process = process;
    this.link = link;
  }

  newProducerId(): number {
    const response = this.call(Apis.InitProducerId, 4, { transactionalId: null, transactionTimeoutMs: TIMEOUT_MS });
    requireSuccess("get a producer id", response.errorCode);
    return response.producerId;
  }

  /** Creates a topic, and returns the replicas of each partition. */
  createTopic(name: string, placement: Placement, minInsync: number): (readonly number[])[] {
    const layout =
      "numPartitions" in placement
        ? { ...placement, assignments: [] }
        : {
            numPartitions: -1,
            replicationFactor: -1,
            assignments: placement.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })),
          };
    const configs = [{ name: "min.insync.replicas", value: String(minInsync) }];
    const request = { topics: [{ name, ...layout, configs }], timeoutMs: TIMEOUT_MS };
    requireSuccess("create the topic", this.call(Apis.CreateTopics, 7, request).topics[0].errorCode);
    const { topics } = this.call(Apis.Metadata, 12, { topics: [{ name }], allowAutoTopicCreation: false });
    return topics[0].partitions
      .toSorted((a, b) => a.partitionIndex - b.partitionIndex)
      .map((each) => each.replicaNodes);
  }

  reassign(name: string, placement: readonly number[][]): void {
    const partitions = placement.map((replicas, partitionIndex) => ({ partitionIndex, replicas }));
    const request = { topics: [{ name, partitions }], timeoutMs: TIMEOUT_MS };
    const { errorCode, responses } = this.call(Apis.AlterPartitionReassignments, 0, request);
    for (const each of [{ errorCode }, ...responses.flatMap((topic) => topic.partitions)])
      requireSuccess("reassign the partitions", each.errorCode);
  }

  private call<A extends Api>(api: A, version: number, request: RequestOf<A>): ResponseOf<A> {
    const responses: ResponseOf<A>[] = [];
    const fail = (why: string): never => {
      throw new Error(`${this.link.host} did not respond to ${api.name}: ${why}.`);
    };
    this.simulation.runAs(this.process, () =>
      this.link.send(api, version, request, TIMEOUT_MS, (response) => responses.push(response), fail),
    );
    while (responses.length === 0) this.simulation.step();
    return responses[0];
  }
}

function requireSuccess(what: string, errorCode: number): void {
  if (errorCode !== ErrorCode.NONE) throw new Error(`Could not ${what}: ${errorName(errorCode)}.`);
}
