import assert from "node:assert/strict";
import { test } from "node:test";
import { type Acl, AclOperation, AclPattern, AclPermission, AclResource, CLUSTER_NAME } from "../../metadata/acls.ts";
import { ConfigResource } from "../../metadata/image.ts";
import { type Api, type ApiName, Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { authorizerWith } from "../../security/authorizer.test.support.ts";
import { API_RULES, type Right, type Rule } from "../../security/authorizer-rules.ts";
import { batchOf } from "../../storage/testing/batches.ts";
import { FrontBench } from "../front/front.test.support.ts";

// Sends a request for each rule in API_RULES: once without the rule's rights, and once with each
// right on its own.

const { TOPIC_AUTHORIZATION_FAILED } = ErrorCode;
const CLIENT = "10.0.0.9";
const BROKER = "10.0.0.1";
/** Rights are granted for all names that begin with these prefixes. */
const PREFIXES: Readonly<Record<number, string>> = {
  [AclResource.topic]: "orders",
  [AclResource.group]: "billing",
  [AclResource.transactionalId]: "payments",
};

interface Case {
  readonly body: object | ((bench: FrontBench) => object);
  /** Request version; defaults to the latest. */
  readonly version?: number;
  /**
   * Whether to withhold the rights of the API's other rules from the client, because they would
   * imply this rule's rights.
   */
  readonly lacksOtherRights?: true;
  /**
   * Returns whether the response is a denial. By default, the test looks for the rule's error code.
   */
  readonly isDenied?: (response: object) => boolean;
}

const lacks =
  (text: string) =>
  (response: object): boolean =>
    !JSON.stringify(response).includes(text);
const ordersId = (bench: FrontBench): string => bench.cluster.topic("orders").id;
const partition = { partitionIndex: 0, partition: 0, index: 0 };
const byName = { topics: [{ name: "orders", partitions: [partition] }] };
const topicOfGroup = (bench: FrontBench) => ({
  groupId: "billing",
  topics: [{ topicId: ordersId(bench), partitions: [partition] }],
});
const resource = (resourceType: number, resourceName: string): Case => ({
  body: { resources: [{ resourceType, resourceName, configs: [], configurationKeys: null }] },
});
const [topicConfigs, groupConfigs, clusterConfigs] = [
  resource(ConfigResource.topic, "orders"),
  resource(ConfigResource.group, "billing"),
  resource(ConfigResource.broker, "1"),
];
const loggerOf1 = resource(ConfigResource.brokerLogger, "1");
const replaceOrders = (allowsNewReaders = false): Case => ({
  body: (bench) => ({
    undo: {
      action: "restore",
      attempt: "a",
      id: "x",
      topicId: ordersId(bench),
      name: "orders",
      replaces: true,
      allowsNewReaders,
    },
  }),
});
const produceBody = (isTransactional: boolean) => (bench: FrontBench) => {
  const producer = isTransactional ? { producerId: 7, producerEpoch: 0, baseSequence: 0, isTransactional } : {};
  const partitionData = [{ index: 0, records: batchOf(["x"], producer) }];
  return { acks: 1, transactionalId: "payments", topicData: [{ topicId: ordersId(bench), partitionData }] };
};
const fetchBody = (replicaId: number) => (bench: FrontBench) => ({
  replicaState: { replicaId, replicaEpoch: -1 },
  topics: [{ topicId: ordersId(bench), partitions: [{ partition: 0, partitionMaxBytes: 1000 }] }],
  maxBytes: 1000,
});
const offsetFetchBody = (bench: FrontBench) => ({
  groups: [{ groupId: "billing", topics: [{ topicId: ordersId(bench), partitionIndexes: [0] }] }],
});
const transaction = { producerId: 7, producerEpoch: 0 };
const addPartitionsCase = {
  version: 3,
  body: {
    v3AndBelowTransactionalId: "payments",
    v3AndBelowProducerId: 7,
    v3AndBelowTopics: [{ name: "orders", partitions: [0] }],
  },
};
const joinOfConsumer = {
  groupId: "billing-2",
  memberId: "m",
  memberEpoch: 0,
  rebalanceTimeoutMs: 60_000,
  topicPartitions: [],
};
const joinOfShareMember = { groupId: "billing-4", memberId: "m", memberEpoch: 0, subscribedTopicNames: ["orders"] };
const joinOfStreamsMember = {
  ...{ groupId: "billing-5", memberId: "m", rebalanceTimeoutMs: 1000 },
  ...{ activeTasks: [], standbyTasks: [], warmupTasks: [] },
  topology: { subtopologies: [{ sourceTopics: ["orders"], stateChangelogTopics: [{ name: "orders-changelog" }] }] },
};
const shareFetchBody = (bench: FrontBench) => ({ ...topicOfGroup(bench), memberId: "m", maxRecords: 1 });
const shareOffsetsBody = { groupId: "billing-4", topics: [{ topicName: "orders", partitions: [partition] }] };
const describeShareOffsets = {
  body: { groups: [{ groupId: "billing-4", topics: [{ topicName: "orders", partitions: [0] }] }] },
};
/** Returns a case whose group has had the requests of `prepare` from a client with all rights. */
const preparedCase = (prepare: (bench: FrontBench) => void, body: (bench: FrontBench) => object): Case => ({
  body: (bench) => {
    const { authorizer } = bench;
    bench.authorizer = null;
    bench.cluster.createTopicWithReplicas("__share_group_state", [1]);
    prepare(bench);
    bench.authorizer = authorizer;
    return body(bench);
  },
});
const stateCase = { node: preparedCase(() => {}, topicOfGroup) };
const createShareGroup = (bench: FrontBench) => sendRequest(bench, Apis.AlterShareGroupOffsets, 0, shareOffsetsBody);
const createOrders = { topics: [{ name: "orders-2", numPartitions: 1, replicationFactor: 1 }], timeoutMs: 1000 };
const deleteOrders = (bench: FrontBench) => ({ topics: [{ topicId: ordersId(bench) }], timeoutMs: 1000 });

/** Rules that are not listed here are tested with a request that contains only the rule's field. */
const CASES: { readonly [A in ApiName]?: { readonly [R in keyof (typeof API_RULES)[A]]?: Case } } = {
  Produce: { transaction: { body: produceBody(true) }, topic: { body: produceBody(false) } },
  Fetch: {
    topic: { body: fetchBody(-1) },
    follower: { body: fetchBody(2), isDenied: (response) => hasError(response, TOPIC_AUTHORIZATION_FAILED) },
  },
  ListOffsets: { topic: { body: byName } },
  Metadata: {
    topic: { body: { topics: [{ name: "orders" }] } },
    creation: { body: { topics: [{ name: "orders-2" }], allowAutoTopicCreation: true } },
    operations: {
      version: 10,
      body: { topics: [], includeClusterAuthorizedOperations: true },
      isDenied: (response) => !lacks('"clusterAuthorizedOperations":0')(response),
    },
  },
  OffsetCommit: { group: { body: topicOfGroup }, topic: { body: topicOfGroup } },
  OffsetFetch: { group: { body: offsetFetchBody }, topic: { body: offsetFetchBody } },
  FindCoordinator: {
    group: { body: { keyType: 0, coordinatorKeys: ["billing"] } },
    transaction: { body: { keyType: 1, coordinatorKeys: ["payments"] } },
    share: { body: { keyType: 2, coordinatorKeys: ["billing:x:0"] } },
  },
  DescribeGroups: { group: { body: { groups: ["billing"] } } },
  ListGroups: { group: { body: {}, isDenied: lacks("billing") } },
  CreateTopics: {
    topic: { body: createOrders },
    configs: { body: createOrders, isDenied: (response) => hasError(response, TOPIC_AUTHORIZATION_FAILED) },
  },
  DeleteTopics: {
    topic: { body: deleteOrders },
    name: { body: deleteOrders, lacksOtherRights: true, isDenied: lacks("orders") },
  },
  DeleteRecords: { topic: { body: { ...byName, timeoutMs: 1000 } } },
  InitProducerId: {
    transaction: { body: { transactionalId: "payments" } },
    idempotence: { body: { transactionalId: null } },
  },
  OffsetForLeaderEpoch: { topic: { body: { topics: [{ topic: "orders", partitions: [partition] }] } } },
  AddPartitionsToTxn: { transaction: addPartitionsCase, topic: addPartitionsCase },
  AddOffsetsToTxn: {
    transaction: { body: { transactionalId: "payments", groupId: "billing", ...transaction } },
    group: { body: { transactionalId: "payments", groupId: "billing", ...transaction } },
  },
  WriteTxnMarkers: {
    cluster: { body: { markers: [{ ...transaction, topics: [{ name: "orders", partitionIndexes: [0] }] }] } },
  },
  CreateAcls: { cluster: { body: { creations: [{ resourceName: "x" }] } } },
  DeleteAcls: { cluster: { body: { filters: [{}] } } },
  AlterReplicaLogDirs: {
    cluster: { body: { dirs: [{ path: "/data", topics: [{ name: "orders", partitions: [0] }] }] } },
  },
  TxnOffsetCommit: {
    transaction: { body: { transactionalId: "payments", groupId: "billing", ...byName } },
    group: { body: { transactionalId: "payments", groupId: "billing", ...byName } },
    topic: { body: (bench) => ({ transactionalId: "payments", ...topicOfGroup(bench) }) },
  },
  DescribeConfigs: { topic: topicConfigs, group: groupConfigs, cluster: clusterConfigs },
  AlterConfigs: { topic: topicConfigs, group: groupConfigs, cluster: clusterConfigs, logger: loggerOf1 },
  IncrementalAlterConfigs: { topic: topicConfigs, group: groupConfigs, cluster: loggerOf1, logger: loggerOf1 },
  AlterClientQuotas: {
    cluster: { body: { entries: [{ entity: [{ entityType: "user", entityName: "a" }], ops: [] }] } },
  },
  CreatePartitions: { topic: { body: { topics: [{ name: "orders", count: 2, assignments: null }], timeoutMs: 1000 } } },
  DeleteGroups: { group: { body: { groupsNames: ["billing"] } } },
  OffsetDelete: { topic: { body: { groupId: "billing", ...byName } } },
  DescribeCluster: {
    backup: { body: { backup: { includeMetadata: true } } },
    disks: { body: { probeDisks: true } },
    bounds: { body: { boundsOf: { topics: [] } } },
    clients: { body: { includeClients: true } },
    retention: { body: { includeRetention: true } },
    retained: { body: { retainedWith: { topics: [{ topic: "orders" }] } }, lacksOtherRights: true },
    access: { body: { includeAccess: true } },
    idle: { body: { listIdleGroups: {} } },
    prune: { body: { pruneTransactions: {} } },
    restoreFrom: replaceOrders(),
    restoreAs: replaceOrders(),
    newReaders: replaceOrders(true),
    compared: { body: { newReaderOf: { source: "orders", copy: "orders" } }, lacksOtherRights: true },
    exported: { body: { hiddenOffsetsOf: { groupId: "billing" } }, lacksOtherRights: true },
    purge: replaceOrders(),
    kept: { body: { listKept: {} } },
    operations: {
      body: { includeClusterAuthorizedOperations: true },
      isDenied: (response) => !lacks('"clusterAuthorizedOperations":0')(response),
    },
  },
  AlterUserScramCredentials: { cluster: { body: { deletions: [{ name: "nobody", mechanism: 1 }] } } },
  DescribeProducers: { topic: { body: { topics: [{ name: "orders", partitionIndexes: [0] }] } } },
  DescribeTransactions: {
    transaction: { body: { transactionalIds: ["payments"] } },
    topic: { body: { transactionalIds: ["payments"] }, isDenied: lacks("orders") },
  },
  ListTransactions: { transaction: { body: {}, isDenied: lacks("payments") } },
  ConsumerGroupHeartbeat: { topic: { body: { ...joinOfConsumer, subscribedTopicNames: ["orders"] } } },
  ConsumerGroupDescribe: {
    group: { body: { groupIds: ["billing-2"] } },
    topic: { body: { groupIds: ["billing-2"] } },
  },
  DescribeTopicPartitions: { topic: { body: { topics: [{ name: "orders" }], responsePartitionLimit: 10 } } },
  ShareGroupHeartbeat: { topic: { body: joinOfShareMember } },
  ShareGroupDescribe: {
    group: { body: { groupIds: ["billing-4"] } },
    topic: preparedCase(
      (bench) => {
        createShareGroup(bench);
        sendRequest(bench, Apis.ShareGroupHeartbeat, 1, joinOfShareMember);
      },
      () => ({ groupIds: ["billing-4"] }),
    ),
  },
  ShareFetch: { topic: { body: shareFetchBody } },
  ShareAcknowledge: {
    topic: preparedCase(
      (bench) => sendRequest(bench, Apis.ShareFetch, 2, { groupId: "billing", memberId: "m" }),
      (bench) => ({ ...shareFetchBody(bench), shareSessionEpoch: 1 }),
    ),
  },
  InitializeShareGroupState: stateCase,
  ReadShareGroupState: stateCase,
  WriteShareGroupState: stateCase,
  DeleteShareGroupState: stateCase,
  ReadShareGroupStateSummary: stateCase,
  StreamsGroupHeartbeat: {
    topic: { body: joinOfStreamsMember },
    creation: { body: joinOfStreamsMember, isDenied: (response) => !lacks("Unauthorized to CREATE")(response) },
  },
  StreamsGroupDescribe: {
    group: { body: { groupIds: ["billing-5"] } },
    topic: preparedCase(
      (bench) => sendRequest(bench, Apis.StreamsGroupHeartbeat, 0, joinOfStreamsMember),
      () => ({ groupIds: ["billing-5"] }),
    ),
  },
  DescribeShareGroupOffsets: { group: describeShareOffsets, topic: describeShareOffsets },
  AlterShareGroupOffsets: { topic: preparedCase(createShareGroup, () => shareOffsetsBody) },
  DeleteShareGroupOffsets: { topic: preparedCase(createShareGroup, () => shareOffsetsBody) },
};

function grant({ operation, resourceType }: Right, host = CLIENT): Acl {
  const prefix = PREFIXES[resourceType];
  return {
    resourceType,
    resourceName: prefix ?? CLUSTER_NAME,
    patternType: prefix === undefined ? AclPattern.literal : AclPattern.prefixed,
    principal: "User:ANONYMOUS",
    host,
    operation,
    permissionType: AclPermission.allow,
  };
}

/** Rights of brokers, which may do everything on the cluster. */
const BROKER_RIGHTS = grant(
  { name: "ClusterAction Cluster", operation: AclOperation.all, resourceType: AclResource.cluster },
  BROKER,
);

/** Returns a broker with a topic, a group with offsets, and an open transaction. */
function preparedBroker(): FrontBench {
  const bench = new FrontBench({ "group.initial.rebalance.delay.ms": "0", "auto.create.topics.enable": "true" });
  bench.startReplicas();
  bench.cluster.createTopicWithReplicas("orders", [1]);
  bench.cluster.createTopicWithReplicas("__consumer_offsets", [1]);
  bench.cluster.createTopicWithReplicas("__transaction_state", [1]);
  bench.testPorts.settle();
  sendRequest(bench, Apis.OffsetCommit, Apis.OffsetCommit.maxVersion, topicOfGroup(bench));
  sendRequest(bench, Apis.ConsumerGroupHeartbeat, 1, { ...joinOfConsumer, subscribedTopicNames: ["orders"] });
  sendRequest(bench, Apis.InitProducerId, 4, { transactionalId: "payments", transactionTimeoutMs: 60_000 });
  const { producerId, producerEpoch } = openTransaction(bench);
  const ids = { v3AndBelowProducerId: producerId, v3AndBelowProducerEpoch: producerEpoch };
  sendRequest(bench, Apis.AddPartitionsToTxn, 3, { ...addPartitionsCase.body, ...ids });
  return bench;
}

function openTransaction(bench: FrontBench): { readonly producerId: number; readonly producerEpoch: number } {
  const request = { transactionalId: "payments", transactionTimeoutMs: 60_000 };
  return sendRequest(bench, Apis.InitProducerId, 4, request) as { producerId: number; producerEpoch: number };
}

function sendRequest(
  bench: FrontBench,
  api: Api,
  version: number,
  body: object,
  kind: "broker" | "controller" = "broker",
) {
  const client = bench.connect(kind, CLIENT);
  client.send(api, version, body as never);
  for (let turn = 0; turn < 3; turn++) {
    bench.testPorts.settle();
    for (const call of bench.calls.filter((each) => each.api === Apis.AllocateProducerIds)) {
      bench.calls.splice(bench.calls.indexOf(call), 1);
      call.respond(Apis.AllocateProducerIds, { errorCode: 0, producerIdStart: 5000, producerIdLen: 1000 });
    }
    bench.forwardCalls(bench.connect("controller", BROKER));
    bench.testPorts.advance(10);
  }
  return client.receive(api, version) as object;
}

/** Returns whether any error code in the response equals `code`. */
function hasError(value: unknown, code: number): boolean {
  if (typeof value !== "object" || value === null) return false;
  return Object.entries(value).some(([name, field]) =>
    /errorCode$/i.test(name) ? field === code : hasError(field, code),
  );
}

for (const api of Object.values(Apis) as Api[]) {
  const name = api.name as ApiName;
  // These APIs need a login, so delegation-tokens.test.ts tests their rules.
  if (name.endsWith("DelegationToken")) continue;
  const rules: Readonly<Record<string, Rule>> = API_RULES[name];
  for (const [key, rule] of Object.entries(rules)) {
    // These filter what a whole cluster reports. test/e2e/undo-rights.slow.test.ts tests them.
    if (key === "undoable" || key === "restoredGroups") continue;
    const kind = rule.listener ?? (api.listeners.includes("broker") ? "broker" : "controller");
    const field = rule.field === undefined ? {} : { [rule.field]: PREFIXES[rule.rights[0].resourceType] };
    const { body, version, lacksOtherRights, isDenied }: Case = (
      CASES[name] as Readonly<Record<string, Case>> | undefined
    )?.[key] ?? { body: field };
    const others = Object.values(rules).filter(
      ({ listener }) => lacksOtherRights !== true && (listener ?? kind) === kind,
    );
    const granted = others
      .map(({ rights }) => rights[rights.length - 1])
      .filter((right) => !rule.rights.some((own) => own.name === right.name))
      // Alter implies Describe.
      .filter((right) => right.name !== "Alter Cluster" || rule.rights[0].name !== "Describe Cluster")
      .map((right) => grant(right));
    const isDeniedWith = (...rights: readonly Right[]): boolean => {
      const bench = preparedBroker();
      bench.authorizer = authorizerWith([BROKER_RIGHTS, ...granted, ...rights.map((right) => grant(right))]);
      const request = typeof body === "function" ? body(bench) : body;
      const response = sendRequest(bench, api, version ?? rule.maxVersion ?? api.maxVersion, request, kind);
      assert.equal(bench.front.metrics.handlerFailures, 0);
      return isDenied?.(response) ?? hasError(response, rule.errorCode);
    };
    const names = rule.rights.map((right) => right.name).join(" or ");
    test(`${name} on a ${kind}'s listener needs ${names} (${key})`, () => {
      assert.equal(isDeniedWith(), true, `denied without ${names}`);
      for (const right of rule.rights) assert.equal(isDeniedWith(right), false, `allowed with ${right.name}`);
    });
  }
}

test("a denied WriteTxnMarkers names the producer of each marker", () => {
  const bench = preparedBroker();
  bench.authorizer = authorizerWith([BROKER_RIGHTS]);
  const topics = [{ name: "orders", partitionIndexes: [0] }];
  const markers = [41, 42].map((producerId) => ({ producerId, topics }));
  const response = sendRequest(bench, Apis.WriteTxnMarkers, 1, { markers }) as ResponseOf<typeof Apis.WriteTxnMarkers>;
  assert.deepEqual(
    response.markers.map((marker) => [marker.producerId, marker.topics[0].partitions[0].errorCode]),
    [41, 42].map((producerId) => [producerId, ErrorCode.CLUSTER_AUTHORIZATION_FAILED]),
  );
});

test("Produce authorizes the empty topic name like any other", () => {
  const bench = preparedBroker();
  bench.authorizer = authorizerWith([BROKER_RIGHTS]);
  const topicData = [{ name: "", partitionData: [{ index: 0, records: batchOf(["x"]) }] }];
  assert.ok(hasError(sendRequest(bench, Apis.Produce, 12, { acks: 1, topicData }), TOPIC_AUTHORIZATION_FAILED));
});

test("without an authorizer, the ACL APIs return SECURITY_DISABLED", () => {
  const bench = new FrontBench();
  for (const api of [Apis.DescribeAcls, Apis.CreateAcls, Apis.DeleteAcls]) {
    const request = api === Apis.DescribeAcls ? {} : { creations: [{}], filters: [{}] };
    assert.ok(hasError(sendRequest(bench, api, 3, request), ErrorCode.SECURITY_DISABLED), api.name);
  }
});

test("the log names the client that changed an ACL", () => {
  const bench = preparedBroker();
  bench.authorizer = authorizerWith([], { superUsers: ["User:ANONYMOUS"] });
  const { patternType: resourcePatternType, ...acl } = grant(API_RULES.ListOffsets.topic.rights[0]);
  sendRequest(bench, Apis.CreateAcls, 3, { creations: [{ ...acl, resourcePatternType }] });
  const filter = { resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null };
  sendRequest(bench, Apis.DeleteAcls, 3, {
    filters: [{ ...filter, hostFilter: null, operation: 1, permissionType: 1 }],
  });
  const changes = bench.testPorts.logger.lines.filter(({ message }) => message.endsWith("access control entries."));
  const fields = {
    principal: "User:ANONYMOUS",
    host: CLIENT,
    count: 1,
    entries: `allow User:ANONYMOUS describe topic orders* from ${CLIENT}`,
  };
  assert.deepEqual(
    changes.map((change) => [change.message, change.fields]),
    [
      ["Created access control entries.", fields],
      ["Deleted access control entries.", fields],
    ],
  );
});

test("a regex subscription excludes topics that the member may not describe", () => {
  const bench = preparedBroker();
  bench.cluster.createTopicWithReplicas("payments", [1]);
  const describeOrders = API_RULES.ConsumerGroupHeartbeat.topic.rights[0];
  const readGroup = API_RULES.ConsumerGroupHeartbeat.group.rights[0];
  bench.authorizer = authorizerWith([grant(describeOrders), grant(readGroup)]);
  const assigned = new Set<string>();
  let memberEpoch = 0;
  for (let i = 0; i < 4; i++) {
    const request = { ...joinOfConsumer, groupId: "billing-3", memberEpoch, subscribedTopicRegex: "orders|payments" };
    const response = sendRequest(bench, Apis.ConsumerGroupHeartbeat, 1, request) as {
      readonly memberEpoch: number;
      readonly assignment: { readonly topicPartitions: readonly { readonly topicId: string }[] } | null;
    };
    memberEpoch = response.memberEpoch;
    for (const { topicId } of response.assignment?.topicPartitions ?? []) assigned.add(topicId);
  }
  assert.deepEqual([...assigned], [ordersId(bench)]);
});
