import assert from "node:assert/strict";
import { PeerLink } from "../../../src/core/client/peer-link.ts";
import { AclOperation, AclPattern, AclPermission, AclResource, CLUSTER_NAME } from "../../../src/core/metadata/acls.ts";
import { type Api, Apis, type ListenerKind } from "../../../src/core/protocol/apis.ts";
import { StoryCluster } from "../story/cluster.ts";
import { coordinatorOf } from "../story/transactions.ts";
import { buildRequest, type Known, TOPIC, type Variation } from "./requests.ts";

const PORTS = { broker: 9092, controller: 9093 };
/** Longer than the timeouts in a plausible request. */
const TIMEOUT_MS = 6000;
const PROPERTIES = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "allow.everyone.if.no.acl.found": "true",
  "group.initial.rebalance.delay.ms": "0",
  "offsets.topic.num.partitions": "1",
  "offsets.topic.replication.factor": "1",
  "share.coordinator.state.topic.num.partitions": "1",
  "share.coordinator.state.topic.replication.factor": "1",
  "share.coordinator.state.topic.min.isr": "1",
  "transaction.state.log.num.partitions": "1",
  "transaction.state.log.replication.factor": "1",
  "transaction.state.log.min.isr": "1",
};

/** A node with an authorizer, a topic and a transactional producer. Its client may do everything, or nothing. */
export class Target {
  private readonly cluster = new StoryCluster({ nodes: 1, properties: PROPERTIES });
  private readonly client = this.cluster.createClient();
  private readonly known: Known;

  constructor(isAllowed: boolean) {
    const { cluster } = this;
    const { topicId } = cluster.boot().createTopic(TOPIC, [1]);
    for (const keyType of [0, 1]) coordinatorOf(cluster, TOPIC, keyType);
    const init = { transactionalId: TOPIC, transactionTimeoutMs: 60_000 };
    const begin = () => cluster.request(1, Apis.InitProducerId, 5, init);
    cluster.until(() => begin().errorCode === 0, 5000, "the coordinator is loaded");
    const { producerId, producerEpoch } = begin();
    const { clusterId } = cluster.request(1, Apis.DescribeCluster, 0, {});
    const brokerEpoch = cluster.node(1).image?.cluster.brokers.get(1)?.epoch;
    this.known = { topicId, producerId, producerEpoch, clusterId, brokerEpoch };
    if (!isAllowed) this.allowOnlyTheNode();
  }

  private allowOnlyTheNode(): void {
    const { topic, group, cluster, transactionalId } = AclResource;
    const creations = [topic, group, cluster, transactionalId].map((resourceType) => ({
      resourceType,
      resourceName: resourceType === cluster ? CLUSTER_NAME : "*",
      resourcePatternType: AclPattern.literal,
      principal: "User:*",
      host: this.client.brokers.get(1)?.host,
      operation: AclOperation.all,
      permissionType: AclPermission.allow,
    }));
    this.cluster.request(1, Apis.CreateAcls, 3, { creations });
  }

  /** Returns a function that sends the request on a new connection, and waits for its outcome. */
  prepare(listener: ListenerKind, api: Api, version: number, variation: Variation): () => void {
    const body = buildRequest(api.request.fields, version, this.known, variation);
    const { ports, brokers } = this.client;
    const address = { host: brokers.get(1)?.host as string, port: PORTS[listener] };
    return () => {
      const link = new PeerLink(ports, { ...address, clientId: "test", requestTimeoutMs: TIMEOUT_MS });
      let isDone = false;
      const onDone = (): void => {
        isDone = true;
      };
      link.call(api, version, body, { onResponse: onDone, onNoResponse: onDone }, TIMEOUT_MS);
      for (let ms = 2; !isDone; ms *= 2) this.cluster.run(ms);
      link.close();
      this.cluster.run(5);
    };
  }

  /** Throws if the node has stopped, or a handler has thrown. */
  assertHealthy(): void {
    assert.equal(this.cluster.stopReason(1), null);
    const failure = this.cluster
      .transcript(2000)
      .split("\n")
      .find((line) => line.includes("bug in Holdfast"));
    assert.equal(failure?.slice(0, 700), undefined);
  }
}
