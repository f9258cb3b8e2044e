import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { EngineName } from "../../src/cluster/engine.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { SeededRandom } from "../../src/core/base/random.ts";
import { ZERO_UUID } from "../../src/core/base/uuid.ts";
import { type Acl, AclOperation, AclPattern, AclPermission, AclResource } from "../../src/core/metadata/acls.ts";
import { ConfigResource } from "../../src/core/metadata/image.ts";
import { type Api, Apis } from "../../src/core/protocol/apis.ts";
import type { Input } from "../../src/core/protocol/schema.ts";
import { writeBatch } from "../../src/sim/workload/records.ts";
import { makeTopic, startCluster, until, withAdmin } from "../support/cluster.ts";
import { HostClient } from "../support/host-client.ts";

// Sends requests of all kinds from clients with random permissions. The responses must be the same
// as Apache Kafka's. All clients are User:ANONYMOUS and differ only in their addresses.

const ROUNDS = 12;
const ADMIN_HOST = "127.0.0.1";
const TOPICS = ["orders", "payments"];
const PROPERTIES = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  // This config lets the administrator create the first entries.
  "allow.everyone.if.no.acl.found": "true",
};

const { topic, group, cluster, transactionalId } = AclResource;
const NAMES: Readonly<Record<number, readonly string[]>> = {
  [topic]: ["orders", "payments", "absent", "o", "*"],
  [group]: ["billing", "audit", "b", "*"],
  [transactionalId]: ["tx-1", "tx-2", "tx", "*"],
  [cluster]: ["kafka-cluster"],
};
const OPERATIONS: Readonly<Record<number, readonly number[]>> = {
  [topic]: [2, 3, 4, 5, 6, 7, 8, 10, 11],
  [group]: [2, 3, 6, 8, 10, 11],
  [transactionalId]: [2, 4, 8],
  [cluster]: [2, 5, 6, 7, 8, 9, 10, 11, 12],
};

function randomAcl(random: SeededRandom, host: string): Acl {
  const resourceType = random.pick([topic, topic, topic, group, group, cluster, cluster, transactionalId]);
  const resourceName = random.pick(NAMES[resourceType]);
  const isPrefix = ["o", "b", "tx"].includes(resourceName);
  return {
    resourceType,
    resourceName,
    patternType: isPrefix ? AclPattern.prefixed : AclPattern.literal,
    principal: random.chance(0.2) ? "User:*" : "User:ANONYMOUS",
    host,
    operation: random.pick(OPERATIONS[resourceType]),
    permissionType: random.chance(0.15) ? AclPermission.deny : AclPermission.allow,
  };
}

/** A request: the API, the version and the body. */
type ApiRequest = readonly [Api, number, object];

/** Returns requests of all kinds. Their effects, if any, are the same on both engines. */
function allRequests(ids: readonly string[], round: number): ApiRequest[] {
  const partitions = [{ partitionIndex: 0, partition: 0, index: 0, timestamp: -1 }];
  const named = ["orders", "payments", "absent", "__consumer_offsets"].map((name) => ({ name, partitions }));
  const byId = ids.map((topicId) => ({ topicId, partitions }));
  const records = writeBatch({ producerId: -1, producerEpoch: -1, baseSequence: -1, timestamp: 1, values: ["x"] });
  const partitionData = [{ index: 0, records }];
  const fetched = [{ partition: 0, partitionMaxBytes: 1000, fetchOffset: 0 }];
  const { topic: ofTopic, broker, group: ofGroup, brokerLogger } = ConfigResource;
  const resources = [
    [ofTopic, "orders"],
    [ofTopic, "absent"],
    [ofGroup, "billing"],
    [broker, "1"],
    [brokerLogger, "1"],
  ].map(([resourceType, resourceName]) => ({ resourceType, resourceName }));
  const configKeys = ["retention.ms", "log.retention.ms", "consumer.session.timeout.ms", "root"];
  const altered = resources.map((resource, i) => ({
    ...resource,
    configs: [{ name: configKeys[[0, 0, 2, 1, 3][i]], value: ["60000", "60000", "45000", "60000", "INFO"][i] }],
  }));
  const transactional = { transactionalId: "tx-1", producerId: 999, producerEpoch: 0 };
  const newTopics = ["orders", "absent", "payments-2"].map((name) => ({
    name,
    numPartitions: 1,
    replicationFactor: 1,
  }));
  const allTopics = { topics: null, includeTopicAuthorizedOperations: true };
  return [
    [Apis.Metadata, 12, allTopics],
    [Apis.Metadata, 4, { topics: named.map(({ name }) => ({ name })), allowAutoTopicCreation: false }],
    [Apis.Metadata, 10, { topics: [{ name: "orders" }], includeClusterAuthorizedOperations: true }],
    [
      Apis.Metadata,
      13,
      { topics: ids.map((topicId) => ({ topicId, name: null })), includeTopicAuthorizedOperations: true },
    ],
    [Apis.DescribeTopicPartitions, 0, { topics: [], responsePartitionLimit: 100 }],
    [Apis.DescribeTopicPartitions, 0, { topics: named.map(({ name }) => ({ name })), responsePartitionLimit: 100 }],
    [Apis.DescribeCluster, 2, { includeClusterAuthorizedOperations: true }],
    [
      Apis.Produce,
      9,
      { acks: 1, timeoutMs: 1000, topicData: named.slice(0, 3).map(({ name }) => ({ name, partitionData })) },
    ],
    [Apis.Produce, 13, { acks: 1, timeoutMs: 1000, topicData: ids.map((topicId) => ({ topicId, partitionData })) }],
    [
      Apis.Fetch,
      12,
      { maxBytes: 10, topics: named.slice(0, 3).map(({ name }) => ({ topic: name, partitions: fetched })) },
    ],
    [Apis.Fetch, 13, { maxBytes: 10, topics: ids.map((topicId) => ({ topicId, partitions: fetched })) }],
    [
      Apis.ListOffsets,
      7,
      { topics: named.slice(0, 3).map(({ name }) => ({ name, partitions: [{ partitionIndex: 0, timestamp: -2 }] })) },
    ],
    [
      Apis.OffsetForLeaderEpoch,
      4,
      {
        topics: named.slice(0, 3).map(({ name }) => ({ topic: name, partitions: [{ partition: 0, leaderEpoch: 0 }] })),
      },
    ],
    [
      Apis.DeleteRecords,
      2,
      {
        topics: named.slice(0, 3).map(({ name }) => ({ name, partitions: [{ partitionIndex: 0, offset: 0 }] })),
        timeoutMs: 1000,
      },
    ],
    [Apis.DescribeProducers, 0, { topics: named.slice(0, 3).map(({ name }) => ({ name, partitionIndexes: [0] })) }],
    [Apis.FindCoordinator, 4, { keyType: 0, coordinatorKeys: ["billing", "audit"] }],
    [Apis.FindCoordinator, 3, { keyType: 1, key: "tx-1" }],
    [
      Apis.JoinGroup,
      5,
      { groupId: "audit", sessionTimeoutMs: 10_000, protocolType: "consumer", protocols: [{ name: "r" }] },
    ],
    [Apis.SyncGroup, 3, { groupId: "audit", memberId: "m", generationId: 1 }],
    [Apis.Heartbeat, 4, { groupId: "audit", memberId: "m", generationId: 1 }],
    [Apis.LeaveGroup, 4, { groupId: "audit", members: [{ memberId: "m" }] }],
    [Apis.OffsetCommit, 8, { groupId: "billing", generationIdOrMemberEpoch: -1, topics: named }],
    [Apis.OffsetCommit, 10, { groupId: "billing", generationIdOrMemberEpoch: -1, topics: byId }],
    [Apis.OffsetFetch, 8, { groups: ["billing", "audit"].map((groupId) => ({ groupId, topics: null })) }],
    [Apis.OffsetFetch, 7, { groupId: "billing", topics: named.map(({ name }) => ({ name, partitionIndexes: [0] })) }],
    [
      Apis.OffsetFetch,
      10,
      { groups: [{ groupId: "billing", topics: ids.map((topicId) => ({ topicId, partitionIndexes: [0] })) }] },
    ],
    [Apis.OffsetDelete, 0, { groupId: "billing", topics: [{ name: "absent", partitions }] }],
    [Apis.DescribeGroups, 5, { groups: ["billing", "audit"], includeAuthorizedOperations: true }],
    [Apis.ListGroups, 5, {}],
    [Apis.DeleteGroups, 2, { groupsNames: ["absent", "b-2"] }],
    [Apis.InitProducerId, 4, { transactionalId: null, transactionTimeoutMs: 1000 }],
    [Apis.InitProducerId, 4, { transactionalId: "tx-2", transactionTimeoutMs: 60_000 }],
    [
      Apis.AddPartitionsToTxn,
      3,
      {
        v3AndBelowTransactionalId: "tx-1",
        v3AndBelowProducerId: 999,
        v3AndBelowTopics: named.slice(0, 3).map(({ name }) => ({ name, partitions: [0] })),
      },
    ],
    [
      Apis.AddPartitionsToTxn,
      4,
      { transactions: [{ ...transactional, topics: [{ name: "orders", partitions: [0] }] }] },
    ],
    [Apis.AddOffsetsToTxn, 3, { ...transactional, groupId: "billing" }],
    [Apis.EndTxn, 3, { ...transactional, committed: true }],
    [Apis.TxnOffsetCommit, 3, { ...transactional, groupId: "billing", topics: named.slice(0, 3) }],
    [Apis.DescribeTransactions, 0, { transactionalIds: ["tx-1", "tx-2"] }],
    [Apis.ListTransactions, 1, {}],
    [Apis.WriteTxnMarkers, 1, { markers: [{ producerId: 999, topics: [{ name: "absent", partitionIndexes: [0] }] }] }],
    [Apis.CreateTopics, 7, { topics: newTopics, validateOnly: true, timeoutMs: 5000 }],
    [
      Apis.CreatePartitions,
      3,
      {
        topics: ["orders", "absent"].map((name) => ({ name, count: 5, assignments: null })),
        validateOnly: true,
        timeoutMs: 5000,
      },
    ],
    [Apis.DeleteTopics, 5, { topicNames: ["absent", `doomed-${round}`], timeoutMs: 5000 }],
    [
      Apis.DeleteTopics,
      6,
      { topics: [{ name: "absent" }, { topicId: "AAAAAAAAAAAAAAAAAAAAZg", name: null }], timeoutMs: 5000 },
    ],
    [Apis.DescribeConfigs, 4, { resources: resources.map((each) => ({ ...each, configurationKeys: configKeys })) }],
    [Apis.AlterConfigs, 2, { resources: altered.slice(0, 4), validateOnly: true }],
    [Apis.IncrementalAlterConfigs, 1, { resources: altered, validateOnly: true }],
    [Apis.ListConfigResources, 1, { resourceTypes: [broker] }],
    [Apis.DescribeLogDirs, 4, { topics: [{ topic: "absent", partitions: [0] }] }],
    [Apis.AlterReplicaLogDirs, 2, { dirs: [{ path: "/none", topics: [{ name: "orders", partitions: [0] }] }] }],
    [
      Apis.ElectLeaders,
      2,
      { electionType: 0, topicPartitions: [{ topic: "absent", partitions: [0] }], timeoutMs: 5000 },
    ],
    [
      Apis.AlterPartitionReassignments,
      0,
      { topics: [{ name: "absent", partitions: [{ partitionIndex: 0, replicas: null }] }], timeoutMs: 5000 },
    ],
    [Apis.ListPartitionReassignments, 0, { topics: null, timeoutMs: 5000 }],
    [Apis.DescribeClientQuotas, 1, { components: [] }],
    [Apis.DescribeUserScramCredentials, 0, { users: [{ name: "nobody" }] }],
    [Apis.UpdateFeatures, 1, { featureUpdates: [], validateOnly: true, timeoutMs: 5000 }],
    [Apis.UnregisterBroker, 0, { brokerId: 77 }],
    [Apis.DescribeAcls, 3, filterOf({ resourceType: topic, resourceName: "none" })],
    [Apis.CreateAcls, 3, { creations: [] }],
    [Apis.DeleteAcls, 3, { filters: [filterOf({ resourceName: "none" })] }],
  ];
}

function filterOf(filter: Partial<Acl>) {
  return {
    resourceTypeFilter: filter.resourceType ?? AclResource.any,
    resourceNameFilter: filter.resourceName ?? null,
    patternTypeFilter: filter.patternType ?? AclPattern.any,
    principalFilter: filter.principal ?? null,
    hostFilter: filter.host ?? null,
    operation: filter.operation ?? AclOperation.any,
    permissionType: filter.permissionType ?? AclPermission.any,
  };
}

/**
 * Fields to ignore, because they differ between any two clusters or do not depend on permissions.
 */
const IGNORED_FIELDS = new Set(
  `throttleTimeMs errorMessage clusterId controllerId host port rack brokers nodeId nodeEndpoints sessionId leaderEpoch
  offlineReplicas timestamp offset endOffset baseOffset logAppendTimeMs logStartOffset highWatermark lastStableOffset
  records lowWatermark memberId producerId producerEpoch committedOffset transactionTimeoutMs transactionStartTimeMs
  configs coordinatorEpoch activeProducers committedLeaderEpoch logDir usableBytes totalBytes currentLeader abortedTransactions
  preferredReadReplica topicConfigs configSource synonyms`.split(/\s+/),
);

/** A cluster that runs one of the two engines, and its clients. */
class Side {
  readonly cluster: LocalCluster;
  readonly admin: HostClient;
  readonly port: number;
  private readonly names: Map<string, string>;
  private aclCount = 0;

  private constructor(running: LocalCluster, port: number, admin: HostClient, names: Map<string, string>) {
    this.cluster = running;
    this.port = port;
    this.admin = admin;
    this.names = names;
  }

  static async start(engine: EngineName): Promise<Side> {
    const running = await startCluster({ engine, brokers: 1, properties: PROPERTIES });
    for (const name of TOPICS) await makeTopic(running, `${name}:1:1`);
    const ids = await withAdmin(running, (admin) => admin.metadata(TOPICS));
    const names = new Map(ids.topics.map(({ name, topicId }) => [topicId, name as string]));
    const port = running.brokers[0].plan.port;
    const side = new Side(running, port, await HostClient.open(port, ADMIN_HOST), names);
    await side.create(
      [topic, group, cluster, transactionalId].map((resourceType) => ({
        resourceType,
        resourceName: resourceType === cluster ? "kafka-cluster" : "*",
        patternType: AclPattern.literal,
        principal: "User:ANONYMOUS",
        host: ADMIN_HOST,
        operation: AclOperation.all,
        permissionType: AclPermission.allow,
      })),
    );
    // Both coordinators must be loaded, and a group and a transactional id must exist, before
    // responses are compared.
    const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: "" }];
    const topics = TOPICS.map((name) => ({ name, partitions }));
    await until("a group has offsets", 60_000, async () => {
      await side.admin.call(Apis.FindCoordinator, 4, { keyType: 0, coordinatorKeys: ["billing"] });
      const request = { groupId: "billing", generationIdOrMemberEpoch: -1, topics };
      const response = await side.admin.call(Apis.OffsetCommit, 8, request);
      return !/"errorCode":[^0]/.test(JSON.stringify(response));
    });
    await until("a producer has a transactional id", 60_000, async () => {
      await side.admin.call(Apis.FindCoordinator, 4, { keyType: 1, coordinatorKeys: ["tx-1"] });
      const request = { transactionalId: "tx-1", transactionTimeoutMs: 60_000 };
      const response = (await side.admin.call(Apis.InitProducerId, 4, request)) as { errorCode: number };
      return response.errorCode === 0;
    });
    return side;
  }

  get topicIds(): string[] {
    return [...this.names.keys()];
  }

  /** Creates access control entries, and waits until the broker has applied them. */
  async create(acls: readonly Acl[]): Promise<void> {
    const creations = acls.map(({ patternType: resourcePatternType, ...acl }) => ({ ...acl, resourcePatternType }));
    await this.admin.call(Apis.CreateAcls, 3, { creations });
    this.aclCount += new Set(acls.map((acl) => JSON.stringify(acl))).size;
    await until("the broker knows the entries", 30_000, async () => {
      const response = (await this.admin.call(Apis.DescribeAcls, 3, filterOf({}))) as {
        resources: { acls: unknown[] }[];
      };
      return response.resources.reduce((sum, { acls: all }) => sum + all.length, 0) === this.aclCount;
    });
  }

  untilAcl(state: "exists" | "is gone", filter: ReturnType<typeof filterOf>): Promise<void> {
    return until(`the entry ${state} on the broker`, 30_000, async () => {
      const { resources } = (await this.admin.call(Apis.DescribeAcls, 3, filter)) as { resources: unknown[] };
      return (resources.length > 0 ? "exists" : "is gone") === state;
    });
  }

  /**
   * Returns the fields of the response that depend on permissions, in a form that can be compared.
   */
  async comparableResponse(client: HostClient, [api, version, body]: ApiRequest): Promise<string> {
    const response = await client.call(api, version, body as Input<Api["request"]>);
    return JSON.stringify(this.comparable(response, true));
  }

  private comparable(value: unknown, isTop = false): unknown {
    if (typeof value !== "object" || value === null) return value;
    // If the response has a top-level error, clients ignore its other fields.
    if ("errorCode" in value && isTop && value.errorCode !== 0) return { errorCode: value.errorCode };
    if (Array.isArray(value)) {
      const all = value.map((each) => JSON.stringify(this.comparable(each)));
      return all.sort().map((text) => JSON.parse(text) as unknown);
    }
    const fields = Object.entries(value).filter(([name]) => !IGNORED_FIELDS.has(name));
    return Object.fromEntries(
      fields.map(([name, field]) => [name, name === "topicId" ? this.nameOf(field as string) : this.comparable(field)]),
    );
  }

  private nameOf(topicId: string): string {
    return topicId === ZERO_UUID ? "no id" : (this.names.get(topicId) ?? "another topic's id");
  }

  async stop(): Promise<void> {
    this.admin.close();
    await this.cluster.stop();
  }
}

const sides: Side[] = [];

before(async () => {
  for (const engine of ["holdfast", "kafka"] as const) sides.push(await Side.start(engine));
});
after(async () => {
  for (const side of sides) await side.stop();
});

test("responses to clients with random permissions match Apache Kafka's", async () => {
  const random = new SeededRandom(30);
  const differences: string[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const host = `127.0.1.${round + 1}`;
    const acls = Array.from({ length: random.below(9) }, () => randomAcl(random, host));
    const clients: HostClient[] = [];
    for (const side of sides) {
      await side.create(acls);
      clients.push(await HostClient.open(side.port, host));
    }
    const requests = sides.map((side) => allRequests(side.topicIds, round));
    for (let i = 0; i < requests[0].length; i++) {
      const [own, apache] = await Promise.all(
        sides.map((side, at) => side.comparableResponse(clients[at], requests[at][i])),
      );
      const [api, version, body] = requests[0][i];
      if (own !== apache) {
        const request = `${api.name} v${version} ${JSON.stringify(body)}`;
        differences.push(`${request}\n  with ${JSON.stringify(acls)}\n  Holdfast: ${own}\n  Apache Kafka: ${apache}`);
      }
      for (const [at, side] of sides.entries()) {
        if (own !== "null" && apache !== "null") break;
        clients[at].close();
        clients[at] = await HostClient.open(side.port, host);
      }
    }
    for (const client of clients) client.close();
  }
  assert.deepEqual(differences, []);
});

test("responses to unusual or invalid ACLs and filters match Apache Kafka's", async () => {
  const valid = {
    resourceType: topic,
    resourceName: "temporary",
    resourcePatternType: AclPattern.literal,
    principal: "User:temporary",
    host: "*",
    operation: AclOperation.read,
    permissionType: AclPermission.allow,
  };
  const codes = (field: string): object[] => [0, 1, 2, 4, 6, 7, 16, 99].map((code) => ({ [field]: code }));
  const changes: object[] = [
    ...["resourceType", "resourcePatternType", "operation", "permissionType"].flatMap(codes),
    ...["", "alice", ":", "User:", ":alice", "Group:a"].map((principal) => ({ principal })),
    { resourceName: "" },
    { host: "" },
    { resourceType: cluster },
    { resourceType: cluster, resourceName: "kafka-cluster" },
  ];
  const filter = filterOf({ principal: "User:temporary" });
  const filters = ["resourceTypeFilter", "patternTypeFilter", "operation", "permissionType"]
    .flatMap(codes)
    .map((change) => ({ ...filter, ...change }));
  const requests: ApiRequest[] = [
    ...changes.map((change): ApiRequest => [Apis.CreateAcls, 3, { creations: [{ ...valid, ...change }] }]),
    [Apis.CreateAcls, 3, { creations: [{ ...valid, principal: "nobody" }, valid, valid] }],
    ...filters.map((each): ApiRequest => [Apis.DescribeAcls, 3, each]),
    ...filters.map((each): ApiRequest => [Apis.DeleteAcls, 3, { filters: [each] }]),
    [Apis.DeleteAcls, 3, { filters: [] }],
    [Apis.DeleteAcls, 3, { filters: [filterOf({ resourceName: "temporary" }), filter] }],
    [Apis.DescribeAcls, 3, filter],
  ];
  const differences: string[] = [];
  const lastCreated = filterOf({ principal: "User:temporary", resourceType: cluster, resourceName: "kafka-cluster" });
  const validOnly = filterOf({ ...valid, patternType: valid.resourcePatternType });
  for (const request of requests) {
    // Apache Kafka and a strict broker respond before they have applied a change.
    for (const side of sides) {
      if (request === requests[changes.length]) await side.untilAcl("exists", lastCreated);
      if (request === requests[changes.length + 1]) await side.untilAcl("exists", validOnly);
      if (request === requests.at(-1)) await side.untilAcl("is gone", filter);
    }
    const responses = await Promise.all(
      sides.map(async (side) => {
        const client = await HostClient.open(side.port, ADMIN_HOST);
        const response = await side.comparableResponse(client, request);
        client.close();
        return response;
      }),
    );
    // For some invalid codes, Apache Kafka closes the connection or returns UNKNOWN_SERVER_ERROR.
    const [own, apache] = responses.map((response) => response.replaceAll('"errorCode":-1', '"errorCode":42'));
    if (own === apache || (apache === "null" && own.includes('"errorCode":42'))) continue;
    differences.push(`${request[0].name} ${JSON.stringify(request[2])}: ${responses.join("\n  Apache Kafka: ")}`);
  }
  assert.deepEqual(differences, []);
});
