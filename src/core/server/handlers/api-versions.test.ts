import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../protocol/apis.ts";
import { errorName } from "../../protocol/errors.ts";
import { authorizerWith } from "../../security/authorizer.test.support.ts";
import { FrontBench } from "../front/front.test.support.ts";

const SOFTWARE = { clientSoftwareName: "apache-kafka-java", clientSoftwareVersion: "4.3.1" };

test("a broker advertises its APIs in key order and omits controller APIs", () => {
  const { apiKeys } = new FrontBench().connect().call(Apis.ApiVersions, 4, SOFTWARE);
  const range = (key: number) => {
    const api = apiKeys.find(({ apiKey }) => apiKey === key);
    return api === undefined ? null : [api.minVersion, api.maxVersion];
  };
  assert.deepEqual(range(3), [0, 13]);
  assert.deepEqual(range(18), [0, 5]);
  assert.deepEqual(range(19), [2, 7]);
  assert.deepEqual([range(52), range(58), range(62), range(63)], [null, null, null, null]);
  assert.deepEqual(
    apiKeys.map(({ apiKey }) => apiKey),
    apiKeys.map(({ apiKey }) => apiKey).sort((a, b) => a - b),
  );
});

test("a client that means another cluster or broker is told to bootstrap again", () => {
  const bench = new FrontBench();
  const { clusterId } = bench.connect().call(Apis.DescribeCluster, 0, {});
  const error = (meant: { clusterId?: string; nodeId?: number }, kind?: "controller") =>
    errorName(bench.connect(kind).call(Apis.ApiVersions, 5, { ...SOFTWARE, ...meant }).errorCode);
  assert.deepEqual([error({}), error({ clusterId, nodeId: 1 })], ["NONE", "NONE"]);
  assert.equal(error({ clusterId, nodeId: 2 }), "REBOOTSTRAP_REQUIRED");
  assert.equal(error({ clusterId: "other", nodeId: 1 }), "REBOOTSTRAP_REQUIRED");
  assert.deepEqual([error({ clusterId }), error({ nodeId: 1 })], ["INVALID_REQUEST", "INVALID_REQUEST"]);
  assert.equal(error({ clusterId, nodeId: 2 }, "controller"), "NONE");
});

test("a controller advertises its own APIs", () => {
  const { apiKeys } = new FrontBench().connect("controller").call(Apis.ApiVersions, 4, SOFTWARE);
  const keys = new Set(apiKeys.map(({ apiKey }) => apiKey));
  for (const key of [1, 18, 19, 52, 53, 54, 55, 56, 58, 59, 60, 62, 63, 67, 70, 73, 82])
    assert.ok(keys.has(key), `${key}`);
  for (const key of [0, 3, 10, 22]) assert.ok(!keys.has(key), `${key}`);
});

test("features with a minimum level of 0 are listed only from version 4 on, and finalized features have an epoch", () => {
  const bench = new FrontBench();
  const client = bench.connect();
  const names = (version: number) =>
    client.call(Apis.ApiVersions, version, SOFTWARE).supportedFeatures.map(({ name }) => name);
  assert.deepEqual(names(3), ["metadata.version"]);
  assert.ok(names(4).includes("kraft.version"));
  const response = client.call(Apis.ApiVersions, 3, SOFTWARE);
  assert.equal(response.finalizedFeaturesEpoch, bench.cluster.image.offset);
  const metadataVersion = response.finalizedFeatures.find(({ name }) => name === "metadata.version");
  assert.deepEqual([metadataVersion?.minVersionLevel, metadataVersion?.maxVersionLevel], [30, 30]);
});

test("a broker advertises holdfast.steps.down to other nodes", () => {
  const software = { clientSoftwareName: "holdfast", clientSoftwareVersion: "0" };
  const { supportedFeatures } = new FrontBench().connect().call(Apis.ApiVersions, 3, software);
  const own = supportedFeatures.map(({ name }) => name).filter((name) => name.startsWith("holdfast."));
  assert.deepEqual(own, ["holdfast.steps.down"]);
});

for (const [name, version] of [
  ["", "1"],
  ["-a", "1"],
  ["a", "1-"],
  ["a b", "1"],
] as const) {
  test(`an invalid client name or version ("${name}" "${version}") is rejected, but the connection stays open`, () => {
    const client = new FrontBench().connect();
    const software = { clientSoftwareName: name, clientSoftwareVersion: version };
    const response = client.call(Apis.ApiVersions, 3, software);
    assert.deepEqual([response.errorCode, response.apiKeys.length], [42, 0]);
    assert.equal(client.call(Apis.ApiVersions, 0, {}).errorCode, 0);
  });
}

test("only a client with a node's rights exchanges reports of links", () => {
  const bench = new FrontBench();
  const report = () => bench.connect().call(Apis.ApiVersions, 3, { ...SOFTWARE, linkReport: { nodeId: 2 } }).linkReport;
  assert.equal(report()?.nodeId, 1);
  bench.authorizer = authorizerWith([]);
  assert.equal(report(), null);
});
