import assert from "node:assert/strict";
import { test } from "node:test";
import { testUuid } from "../../metadata/controller.test.support.ts";
import type { TopicImage } from "../../metadata/image.ts";
import { Apis, type ResponseOf } from "../../protocol/apis.ts";
import type { ReplicaManager } from "../../replication/replica-manager.ts";
import { FrontBench, type TestClient } from "../front/front.test.support.ts";
import { NO_OPERATIONS } from "./authorized-operations.ts";
import { EncodedTopics } from "./encoded-topics.ts";
import { TopicView } from "./topic-view.ts";

type Topics = ResponseOf<typeof Apis.Metadata>["topics"];

function byName(topics: Topics): Topics {
  return topics.toSorted((a, b) => ((a.name as string) < (b.name as string) ? -1 : 1));
}

/** Requests each topic separately, because small requests do not use the cache. */
function oneByOne(client: TestClient, version: number, names: readonly string[]): Topics {
  const rest = version >= 4 ? { allowAutoTopicCreation: false } : {};
  return names.flatMap((name) => client.call(Apis.Metadata, version, { topics: [{ name }], ...rest }).topics);
}

test("requesting all topics gives the same result as requesting each topic, in every version and after changes", () => {
  const bench = new FrontBench();
  const { cluster } = bench;
  for (const id of [1, 2, 3]) cluster.join(id);
  for (const name of ["a", "b", "c"]) cluster.createTopicWithReplicas(name, [1, 2, 3], [2, 3, 1]);
  const client = bench.connect();
  const check = (...names: string[]) => {
    for (let version = 1; version <= Apis.Metadata.maxVersion; version++) {
      const all = client.call(Apis.Metadata, version, { topics: null }).topics;
      assert.deepEqual(byName(all), oneByOne(client, version, names), `version ${version}`);
    }
  };
  check("a", "b", "c");
  cluster.createTopicWithReplicas("d", [3, 1]);
  check("a", "b", "c", "d");
  cluster.alterPartition("b", 0, [1, 2]);
  check("a", "b", "c", "d");
  cluster.controller.fenceDead([1]);
  cluster.commit();
  check("a", "b", "c", "d");
});

test("requesting many topics by name gives the same results as separate requests, with missing topics last", () => {
  const bench = new FrontBench();
  for (const id of [1, 2, 3]) bench.cluster.join(id);
  const partitions = Array.from({ length: 600 }, () => [1, 2, 3]);
  bench.cluster.createTopicWithReplicas("large", ...partitions);
  bench.cluster.createTopicWithReplicas("larger", ...partitions, [2, 3, 1]);
  const client = bench.connect();
  const names = ["larger", "missing", "large"];
  const request = { topics: names.map((name) => ({ name })), allowAutoTopicCreation: false };
  const { topics } = client.call(Apis.Metadata, 12, request);
  assert.deepEqual(topics, oneByOne(client, 12, ["larger", "large", "missing"]));
  const ids = [testUuid("missing", 1), topics[1].topicId, topics[0].topicId];
  const described = client.call(Apis.Metadata, 12, { topics: ids.map((topicId) => ({ topicId, name: null })) }).topics;
  assert.deepEqual(
    described.map(({ errorCode, topicId, partitions: { length } }) => [errorCode, topicId, length]),
    [
      [0, ids[1], 600],
      [0, ids[2], 601],
      [100, ids[0], 0],
    ],
  );
});

/** Records which topics are described. */
class CountingView extends TopicView {
  described: string[] = [];

  override describeTopic(topic: TopicImage, otherLeaders: readonly number[] | null = null) {
    this.described.push(topic.name);
    return super.describeTopic(topic, otherLeaders);
  }
}

function countingCluster() {
  const bench = new FrontBench();
  for (const id of [1, 2, 3]) bench.cluster.join(id);
  for (const name of ["a", "b", "c"]) bench.cluster.createTopicWithReplicas(name, [1, 2, 3], [2, 3, 1]);
  const { cluster } = bench;
  const view = (version = 12, replicas: unknown = { mayReportOtherLeaders: false }) =>
    new CountingView(cluster.image, replicas as ReplicaManager, version, "PLAINTEXT", NO_OPERATIONS);
  return { cluster, view };
}

test("clients with the same version, listener and rights share a topic's encoding until the topic changes", () => {
  const { cluster, view } = countingCluster();
  const topics = new EncodedTopics();
  const first = topics.encodeAll(view());
  const again = view();
  assert.equal(topics.encodeAll(again), first);
  assert.deepEqual(again.described, []);
  cluster.createTopicWithReplicas("d", [1]);
  cluster.alterPartition("b", 0, [1, 2]);
  const later = view();
  assert.notEqual(topics.encodeAll(later), first);
  assert.deepEqual(later.described.sort(), ["b", "d"]);
});

test("a replica that serves in place of a dead leader is reported as the leader until a new one is elected", () => {
  const { cluster, view } = countingCluster();
  const topics = new EncodedTopics();
  const normal = topics.encodeAll(view());
  const b = cluster.topic("b").id;
  const substitutes = {
    mayReportOtherLeaders: true,
    effectiveLeader: (id: string, { leader }: { leader: number }) => (id === b ? 3 : leader),
  };
  const during = view(12, substitutes);
  const other = topics.encodeAll(during);
  assert.deepEqual(during.described, ["b"]);
  assert.notDeepEqual(other.bytes, normal.bytes);
  assert.deepEqual(topics.encodeAll(view(12, substitutes)).bytes, other.bytes);
  assert.deepEqual(topics.encodeAll(view()).bytes, normal.bytes);
});

test("the cache of encoded topics is bounded and evicts the least recently used list", () => {
  const { view } = countingCluster();
  const size = new EncodedTopics().encodeAll(view()).bytes.length;
  const topics = new EncodedTopics(Math.floor(size * 2.5));
  const described = (version: number): number => {
    const requested = view(version);
    topics.encodeAll(requested);
    assert.ok(topics.cachedBytes <= size * 2.5);
    return requested.described.length;
  };
  assert.deepEqual([12, 11, 12, 10, 12, 11].map(described), [3, 3, 0, 3, 0, 3]);
  const tiny = new EncodedTopics(size - 1);
  assert.equal(tiny.encodeAll(view()).count, 3);
  assert.equal(tiny.cachedBytes, 0);
});
