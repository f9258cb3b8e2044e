import assert from "node:assert/strict";
import { test } from "node:test";
import type { MetadataImage } from "../../../src/core/metadata/image.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { BrokerLinks } from "../../../src/core/transactions/broker-links.ts";
import { StoryCluster } from "../story/cluster.ts";
import { produceRequest } from "../story/records.ts";

test("a broker of another cluster writes nothing here, although it has the same ids and this address", () => {
  const cluster = new StoryCluster().open();
  const { topicData, ...fields } = produceRequest("x");
  const request = { ...fields, topicData: [{ ...topicData[0], topicId: cluster.topic()?.id ?? "" }] };
  const produce = (source: StoryCluster): string => {
    const options = { clientId: "2", listener: "PLAINTEXT", requestTimeoutMs: 1000 };
    const links = new BrokerLinks(cluster.createClient().ports, options);
    const image = source.node(2).image as MetadataImage;
    let outcome = "";
    links.call(1, image, Apis.Produce, request, {
      onResponse: () => (outcome = "response"),
      onNoResponse: (why) => (outcome = why),
    });
    cluster.run(500);
    return `${outcome}, end ${cluster.node(1).logs?.log("t", 0)?.appendEndOffset}`;
  };
  assert.equal(produce(new StoryCluster({ seed: 2 }).open()), "disconnected, end 0");
  assert.equal(produce(cluster), "response, end 1");
});

test("followers do not fetch from another process at their leader's address, and name that leader", () => {
  const properties = { "broker.session.timeout.ms": "600000", "replica.lag.time.max.ms": "600000" };
  const cluster = new StoryCluster({ nodes: 4, controllers: 1, properties }).open([2, 3]);
  const { host, port } = cluster.createClient().brokers.get(4) as { host: string; port: number };
  for (const id of [3, 2]) cluster.shutdown(id);
  cluster.start(2, { "advertised.listeners": `PLAINTEXT://${host}:${port}` });
  cluster.run(3000);
  cluster.start(3);
  cluster.run(20_000);
  const findings = cluster.node(3).health?.findings() ?? [];
  assert.equal(findings.find(({ cause }) => cause === "leader-unreachable")?.node, 2);
});
