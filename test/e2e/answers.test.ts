import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { BrokerLink, type ResponseOf } from "../../src/admin/client/broker-link.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { METADATA_TOPIC_ID } from "../../src/core/base/uuid.ts";
import { type Api, Apis } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import type { Input } from "../../src/core/protocol/schema.ts";
import { engine, makeTopic, startCluster, until } from "../support/cluster.ts";

// Tests the requests that clients send before they produce or consume, on real brokers of either
// engine. Metadata is tested in every version.

let cluster: LocalCluster;
let link: BrokerLink;
let topicId = "";

before(async () => {
  cluster = await startCluster();
  await makeTopic(cluster, "known:3:3");
  link = await BrokerLink.open({ host: "127.0.0.1", port: cluster.broker(1).plan.port });
  topicId = (await request(Apis.Metadata, 12, { topics: [{ name: "known" }] })).topics[0].topicId;
});
after(async () => {
  link?.close();
  await cluster?.stopNow();
});

function request<A extends Api>(api: A, version: number, body: Input<A["request"]>): Promise<ResponseOf<A>> {
  return link.call(api, body, 30_000, version);
}

test("ApiVersions lists features with a minimum level of 0 only in version 4 and later", async () => {
  const software = { clientSoftwareName: "tester", clientSoftwareVersion: "1.0" };
  const three = await request(Apis.ApiVersions, 3, software);
  assert.deepEqual(
    three.supportedFeatures.map(({ name }) => name),
    ["metadata.version"],
  );
  const four = await request(Apis.ApiVersions, 4, software);
  assert.ok(four.supportedFeatures.some(({ name, minVersion }) => name === "kraft.version" && minVersion === 0));
  const level = four.finalizedFeatures.find(({ name }) => name === "metadata.version");
  assert.equal(level?.maxVersionLevel, 30);
  assert.ok(four.finalizedFeaturesEpoch > 0);
  const produce = four.apiKeys.find(({ apiKey }) => apiKey === Apis.Produce.key);
  assert.equal(produce?.minVersion, 0, "otherwise librdkafka disables compression");
});

test("an invalid client software name is rejected with INVALID_REQUEST", async () => {
  const { errorCode } = await request(Apis.ApiVersions, 3, { clientSoftwareName: "-", clientSoftwareVersion: "1" });
  assert.equal(errorName(errorCode), "INVALID_REQUEST");
});

for (let version = 0; version <= Apis.Metadata.maxVersion; version++) {
  test(`Metadata version ${version} returns the brokers, the topic and its leaders`, async () => {
    const { brokers, topics } = await request(Apis.Metadata, version, { topics: [{ name: "known" }] });
    assert.deepEqual(
      brokers.map(({ nodeId, port }) => `${nodeId}:${port}`).sort(),
      [1, 2, 3].map((id) => `${id}:${cluster.broker(id).plan.port}`),
    );
    assert.equal(topics.length, 1);
    assert.deepEqual([topics[0].errorCode, topics[0].name, topics[0].partitions.length], [0, "known", 3]);
    for (const { errorCode, leaderId, replicaNodes, isrNodes } of topics[0].partitions) {
      assert.equal(errorCode, 0);
      assert.ok(replicaNodes.includes(leaderId));
      assert.deepEqual([...isrNodes].sort(), [1, 2, 3]);
    }
  });
}

test("Metadata looks up topics by id and rejects unknown ids and invalid names", async () => {
  const unknown = "AAAAAAAAAAAAAAAAAAAAZg";
  const { topics } = await request(Apis.Metadata, 12, {
    topics: [
      { topicId, name: null },
      { topicId: unknown, name: null },
    ],
  });
  const errors = new Map(topics.map((topic) => [topic.topicId, errorName(topic.errorCode)]));
  assert.deepEqual([errors.get(topicId), errors.get(unknown)], ["NONE", "UNKNOWN_TOPIC_ID"]);
  const named = await request(Apis.Metadata, 12, { topics: [{ name: "not good" }], allowAutoTopicCreation: false });
  assert.equal(errorName(named.topics[0].errorCode), "INVALID_TOPIC_EXCEPTION");
  const old = await request(Apis.Metadata, 10, { topics: [{ topicId, name: null }] });
  assert.equal(errorName(old.topics[0].errorCode), "INVALID_REQUEST");
});

test("Metadata creates an unknown topic only if the client allows it", async () => {
  const metadata = async (name: string, allowAutoTopicCreation: boolean): Promise<string> => {
    const { topics } = await request(Apis.Metadata, 12, { topics: [{ name }], allowAutoTopicCreation });
    return errorName(topics[0].errorCode);
  };
  assert.equal(await metadata("unwanted", false), "UNKNOWN_TOPIC_OR_PARTITION");
  // Apache Kafka responds before the topic is created.
  assert.equal(await metadata("wanted", true), engine === "kafka" ? "UNKNOWN_TOPIC_OR_PARTITION" : "NONE");
  await until("the topic exists", 60_000, async () => (await metadata("wanted", false)) === "NONE");
  assert.equal(await metadata("unwanted", false), "UNKNOWN_TOPIC_OR_PARTITION");
});

test("DescribeTopicPartitions paginates partitions with a cursor", async () => {
  const first = await request(Apis.DescribeTopicPartitions, 0, {
    topics: [{ name: "known" }],
    responsePartitionLimit: 2,
  });
  assert.deepEqual(first.nextCursor, { topicName: "known", partitionIndex: 2 });
  const rest = await request(Apis.DescribeTopicPartitions, 0, {
    topics: [{ name: "known" }],
    cursor: first.nextCursor,
  });
  assert.deepEqual([rest.topics[0].partitions.length, rest.nextCursor], [1, null]);
});

test("DescribeCluster returns the brokers but rejects a request for the controllers", async () => {
  const { clusterId, brokers, errorCode } = await request(Apis.DescribeCluster, 2, {});
  assert.equal(errorCode, 0);
  assert.ok(clusterId.length > 0);
  assert.deepEqual(brokers.map(({ brokerId }) => brokerId).sort(), [1, 2, 3]);
  const mismatched = await request(Apis.DescribeCluster, 1, { endpointType: 2 });
  assert.equal(errorName(mismatched.errorCode), "MISMATCHED_ENDPOINT_TYPE");
});

test("brokers do not serve the metadata log, which contains credentials", async () => {
  const partitions = [{ partition: 0, fetchOffset: 0, lastFetchedEpoch: 0, partitionMaxBytes: 10_000 }];
  for (const replicaId of [-1, 1]) {
    const errorOf = async (version: number, topic: object): Promise<string> => {
      const replica = version < 15 ? { replicaId } : { replicaState: { replicaId } };
      const topics = [{ ...topic, partitions }];
      const { responses } = await request(Apis.Fetch, version, { ...replica, maxWaitMs: 0, maxBytes: 10_000, topics });
      return errorName(responses[0].partitions[0].errorCode);
    };
    assert.equal(await errorOf(12, { topic: "__cluster_metadata" }), "UNKNOWN_TOPIC_OR_PARTITION");
    assert.equal(await errorOf(17, { topicId: METADATA_TOPIC_ID }), "UNKNOWN_TOPIC_ID");
  }
});

test("every broker returns the same coordinator for a group", async () => {
  const coordinatorAccordingTo = async (id: number): Promise<number> => {
    const other = await BrokerLink.open({ host: "127.0.0.1", port: cluster.broker(id).plan.port });
    try {
      const { coordinators } = await other.call(Apis.FindCoordinator, { coordinatorKeys: ["a group"] });
      if (coordinators[0].errorCode !== 0) throw new Error(errorName(coordinators[0].errorCode));
      return coordinators[0].nodeId;
    } finally {
      other.close();
    }
  };
  let named: number[] = [];
  await until("all brokers name the same coordinator", 30_000, async () => {
    named = [await coordinatorAccordingTo(1), await coordinatorAccordingTo(2), await coordinatorAccordingTo(3)];
    return new Set(named).size === 1;
  });
  assert.ok([1, 2, 3].includes(named[0]));
});

test("producer ids are unique across brokers", async () => {
  const ids = new Set<number>();
  for (const id of [1, 2, 3]) {
    const other = await BrokerLink.open({ host: "127.0.0.1", port: cluster.broker(id).plan.port });
    for (let i = 0; i < 3; i++) {
      await until("a producer id is assigned", 60_000, async () => {
        const { errorCode, producerId } = await other.call(Apis.InitProducerId, {
          transactionalId: null,
          transactionTimeoutMs: 1000,
        });
        if (errorCode === 0) ids.add(producerId);
        return errorCode === 0;
      });
    }
    other.close();
  }
  assert.equal(ids.size, 9);
});

test("config changes are validated, and DescribeConfigs reports their source", async () => {
  const alter = async (resourceType: number, resourceName: string, name: string, value: string): Promise<string> => {
    const configs = [{ name, value, configOperation: 0 }];
    const { responses } = await request(Apis.IncrementalAlterConfigs, 1, {
      resources: [{ resourceType, resourceName, configs }],
    });
    return errorName(responses[0].errorCode);
  };
  assert.equal(await alter(2, "known", "retention.ms", "777000"), "NONE");
  assert.equal(await alter(2, "known", "retention.ms", "a week"), "INVALID_CONFIG");
  assert.equal(await alter(2, "nobody-made-this", "retention.ms", "1"), "UNKNOWN_TOPIC_OR_PARTITION");
  assert.equal(await alter(4, "2", "log.retention.ms", "1000"), "INVALID_REQUEST", "config of another broker");
  assert.equal(await alter(99, "x", "y", "z"), "INVALID_REQUEST");
  await until("the config is described", 60_000, async () => {
    const { results } = await request(Apis.DescribeConfigs, 4, {
      resources: [{ resourceType: 2, resourceName: "known", configurationKeys: ["retention.ms"] }],
      includeSynonyms: true,
    });
    const [config] = results[0].configs;
    return config.value === "777000" && config.configSource === 1;
  });
});

test("ACL and SASL requests fail if the broker has neither an authorizer nor SASL", async () => {
  const acls = await request(Apis.DescribeAcls, 3, {
    resourceTypeFilter: 1,
    resourceNameFilter: null,
    principalFilter: null,
    hostFilter: null,
    operation: 1,
    permissionType: 1,
  });
  assert.equal(errorName(acls.errorCode), "SECURITY_DISABLED");
  assert.equal(
    errorName((await request(Apis.SaslHandshake, 1, { mechanism: "PLAIN" })).errorCode),
    "ILLEGAL_SASL_STATE",
  );
});

test("pipelined requests on a connection receive their responses in order", async () => {
  const order: number[] = [];
  const responses = [0, 1, 2, 3, 4, 5].map((i) =>
    (i % 2 === 0
      ? request(Apis.Metadata, 12, { topics: null })
      : request(Apis.DescribeConfigs, 4, {
          resources: [{ resourceType: 4, resourceName: "1", configurationKeys: null }],
        })
    ).then(() => order.push(i)),
  );
  await Promise.all(responses);
  assert.deepEqual(order, [0, 1, 2, 3, 4, 5]);
});
