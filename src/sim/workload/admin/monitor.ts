import { type Task, TaskRunner } from "../../../core/base/tasks.ts";
import { type Api, Apis, type RequestOf, type ResponseOf } from "../../../core/protocol/apis.ts";
import { ErrorCode } from "../../../core/protocol/errors.ts";
import { Violation } from "../../checkers/violation.ts";
import type { ScenarioCluster } from "../../scenario-cluster.ts";
import { clientFor } from "../client.ts";
import { TaskClient } from "../task-client.ts";

const PAUSE_MS = 2000;
/** A check before a stop waits twice for nodes that do not respond. */
const TIMEOUT_MS = 6000;
/** Time after healing within which all nodes have started, in ms. */
const SETTLE_MS = 9000;
const MAX_TIMESTAMP = -3;
const ANY = 1;
const TOPIC = 2;
const BROKER = 4;
const GROUP = 32;

/**
 * Sends the requests of `status`, the console, a backup and Apache Kafka's tools while faults happen. None may make a
 * handler throw, each must get a response after healing, and the judge checks the offsets found for timestamps.
 */
export class Monitor {
  private readonly world: ScenarioCluster;
  private readonly tasks = new TaskRunner(null);
  /** The requests that got no response, with the number of times in a row since healing. */
  private readonly unanswered = new Map<string, number>();

  constructor(world: ScenarioCluster) {
    this.world = world;
  }

  start(): void {
    const { world } = this;
    const process = world.simulation.startProcess(world.clientMachines[0], "monitor");
    for (const round of [this.describeCluster, this.describeClients, this.searchOffsets]) {
      const client = new TaskClient(clientFor(world, process, "monitor", []));
      const repeat = function* (monitor: Monitor): Task {
        for (; ; yield* client.pause(PAUSE_MS)) yield* round.call(monitor, client);
      };
      world.simulation.runAs(process, () => this.tasks.run(repeat(this), () => {}));
    }
  }

  /** Sends a request in its latest version to any broker. */
  private *ask<A extends Api>(client: TaskClient, api: A, body: RequestOf<A>): Task<ResponseOf<A> | null> {
    const isHealed = this.world.simulation.nowUs > (this.world.scenario.chaosToMs + SETTLE_MS) * 1000;
    const response = yield* client.call(client.client.anyLink(), api, api.maxVersion, body, TIMEOUT_MS);
    const request = `${api.name} with ${Object.keys(body)}`;
    const times = response === null && isHealed ? (this.unanswered.get(request) ?? 0) + 1 : 0;
    if (times > 2) throw new Violation(31, `${request} gets no response after healing`);
    this.unanswered.set(request, times);
    return response;
  }

  private *describeCluster(client: TaskClient): Task {
    const quorum = [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }];
    const resources = [
      { resourceType: TOPIC, resourceName: this.world.scenario.topics[0].name, configurationKeys: null },
      { resourceType: BROKER, resourceName: "1", configurationKeys: ["log.retention.ms", "log.dirs"] },
      { resourceType: GROUP, resourceName: "any", configurationKeys: null },
    ];
    yield* this.ask(client, Apis.Metadata, { topics: null });
    yield* this.ask(client, Apis.DescribeTopicPartitions, { topics: [], responsePartitionLimit: 7 });
    yield* this.ask(client, Apis.DescribeQuorum, { topics: quorum });
    yield* this.ask(client, Apis.DescribeCluster, { includeClusterAuthorizedOperations: true });
    yield* this.ask(client, Apis.DescribeCluster, { includeRetention: true });
    yield* this.ask(client, Apis.DescribeCluster, { backup: { includeMetadata: true } });
    yield* this.ask(client, Apis.DescribeLogDirs, { topics: null, includeHealth: true, includeRemote: true });
    yield* this.ask(client, Apis.DescribeLogDirs, { topics: [], stopCheck: { allowsDowntime: false } });
    yield* this.ask(client, Apis.DescribeConfigs, { resources, includeSynonyms: true, includeDocumentation: true });
    yield* this.ask(client, Apis.ListConfigResources, {});
    yield* this.ask(client, Apis.ListPartitionReassignments, { topics: null });
    const featureUpdates = [{ feature: "metadata.version", maxVersionLevel: 31 }];
    yield* this.ask(client, Apis.UpdateFeatures, { featureUpdates, validateOnly: true });
    this.world.count("cluster described");
  }

  private *describeClients(client: TaskClient): Task {
    const groups = (yield* this.ask(client, Apis.ListGroups, {}))?.groups ?? [];
    const groupIds = groups.map(({ groupId }) => groupId);
    const allOffsets = { groups: groupIds.map((groupId) => ({ groupId, topics: null })) };
    yield* this.ask(client, Apis.DescribeGroups, { groups: groupIds });
    for (const api of [Apis.ConsumerGroupDescribe, Apis.ShareGroupDescribe, Apis.StreamsGroupDescribe])
      yield* this.ask(client, api, { groupIds, includeAuthorizedOperations: true });
    yield* this.ask(client, Apis.OffsetFetch, allOffsets);
    yield* this.ask(client, Apis.DescribeShareGroupOffsets, { ...allOffsets, includeInFlight: true });
    const transactions = (yield* this.ask(client, Apis.ListTransactions, {}))?.transactionStates ?? [];
    const transactionalIds = transactions.map(({ transactionalId }) => transactionalId);
    yield* this.ask(client, Apis.DescribeTransactions, { transactionalIds });
    const topics = [...this.world.judge.topics.keys()].map((name) => ({ name, partitionIndexes: [0] }));
    yield* this.ask(client, Apis.DescribeProducers, { topics });
    yield* this.ask(client, Apis.DescribeCluster, { includeClients: true });
    yield* this.ask(client, Apis.DescribeClientQuotas, {});
    yield* this.ask(client, Apis.DescribeUserScramCredentials, { users: null });
    const anyKind = { resourceTypeFilter: ANY, patternTypeFilter: ANY, operation: ANY, permissionType: ANY };
    const anyName = { resourceNameFilter: null, principalFilter: null, hostFilter: null };
    yield* this.ask(client, Apis.DescribeAcls, { ...anyKind, ...anyName });
  }

  private *searchOffsets(client: TaskClient): Task {
    const { judge, scenario } = this.world;
    const { random, clock } = client.client.ports;
    for (const { name, partitions } of scenario.topics) {
      const partitionIndex = random.below(partitions);
      const timestamp = random.below(4) === 0 ? MAX_TIMESTAMP : clock.wallMs() - random.below(20_000);
      const body = { replicaId: -1, topics: [{ name, partitions: [{ partitionIndex, timestamp }] }] };
      const response = yield* client.call(yield* client.leaderOf(name, partitionIndex), Apis.ListOffsets, 7, body);
      const found = response?.topics[0].partitions[0];
      if (found?.errorCode !== ErrorCode.NONE || found.offset < 0) continue;
      const wanted = timestamp === MAX_TIMESTAMP ? found.timestamp : timestamp;
      judge.onOffsetFound(`${name}-${partitionIndex}`, wanted, found.offset);
      this.world.count("offset found for a timestamp");
    }
  }
}
