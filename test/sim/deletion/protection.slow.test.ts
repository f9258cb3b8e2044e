import assert from "node:assert/strict";
import { test } from "node:test";
import { PeerLink } from "../../../src/core/client/peer-link.ts";
import { type Api, Apis, type RequestOf, type ResponseOf } from "../../../src/core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../../src/core/protocol/errors.ts";
import type { Input } from "../../../src/core/protocol/schema.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { TIERED, tieredCluster, untilOffloaded } from "../story/tiers.ts";
import { type Changes, configChange } from "../story/topics.ts";
import { ALL_OFFSETS, filled, HOUR_MS, leadWithNode3, readOffsets, retentionCluster } from "./aged-topic.ts";

/** A topic's name, "" for all brokers, or a broker's id, with its changes. */
type Change = readonly [name: string | number, changes: Changes];

const PROTECT = { "holdfast.protected": "true" };
const LIFT = { "holdfast.protected": "false" };
const REJECTED = "POLICY_VIOLATION";
const DAY_MS = 24 * HOUR_MS;
const days = (count: number): string => String(count * DAY_MS);

function resourcesOf(resources: readonly Change[]) {
  return resources.map(([name, changes]) => configChange(changes, name));
}

/** The messages of the last response that `outcome` has seen. */
let message = "";

function outcome({ responses }: { responses: readonly { errorCode: number; errorMessage: string | null }[] }): string {
  message = responses.map(({ errorMessage }) => errorMessage ?? "").join("");
  return responses.map(({ errorCode }) => errorName(errorCode)).join();
}

/** Sends IncrementalAlterConfigs to broker 3. Returns the error names, joined by commas. */
function alter(cluster: StoryCluster, ...resources: Change[]): string {
  return outcome(cluster.request(3, Apis.IncrementalAlterConfigs, 1, { resources: resourcesOf(resources) }));
}

/** Sends the legacy AlterConfigs. */
function replace(cluster: StoryCluster, ...resources: Change[]): string {
  return outcome(cluster.request(3, Apis.AlterConfigs, 2, { resources: resourcesOf(resources) }));
}

function deleteTopic(cluster: StoryCluster): string {
  return outcome(cluster.request(3, Apis.DeleteTopics, 6, { topics: [{ name: "t" }], timeoutMs: 5000 }));
}

function deleteRecords(cluster: StoryCluster): string {
  const topics = [{ name: "t", partitions: [{ partitionIndex: 0, offset: -1 }] }];
  const response = cluster.request(cluster.partition().leader, Apis.DeleteRecords, 2, { topics, timeoutMs: 5000 });
  return errorName(response.topics[0].partitions[0].errorCode);
}

/** Sends a request to the controller listener of node 1. */
function toController<A extends Api>(
  cluster: StoryCluster,
  api: A,
  version: number,
  body: Input<A["request"]>,
): ResponseOf<A> {
  const address = { host: cluster.nodes[0].machine.address, port: 9093 };
  const link = new PeerLink(cluster.createClient().ports, { ...address, clientId: "test", requestTimeoutMs: 5000 });
  const responses: ResponseOf<A>[] = [];
  const handler = {
    onResponse: (response: ResponseOf<A>) => void responses.push(response),
    onNoResponse: assert.fail,
  };
  link.call(api, version, body as RequestOf<A>, handler, 5000);
  cluster.until(() => responses.length > 0, 6000, "the controller responds");
  return responses[0];
}

function assertKeepsAll(cluster: StoryCluster): void {
  cluster.run(5000);
  assert.deepEqual(readOffsets(cluster), ALL_OFFSETS);
}

test("a protected topic rejects deletions, also after a restart, until the protection is lifted", () => {
  const cluster = filled(retentionCluster(), PROTECT, HOUR_MS);
  for (const id of cluster.ids) cluster.kill(id);
  cluster.disconnect();
  cluster.startAll();
  leadWithNode3(cluster);
  const topicId = cluster.node(3).image?.topics.byName.get("t")?.id;
  assert.equal(deleteTopic(cluster), REJECTED);
  assert.match(message, /^Topic t is protected from deletion\. .*holdfast\.protected=false/);
  const byId = cluster.request(3, Apis.DeleteTopics, 6, { topics: [{ name: null, topicId }], timeoutMs: 5000 });
  assert.equal(outcome(byId), REJECTED);
  const old = cluster.request(3, Apis.DeleteTopics, 1, { topicNames: ["t"], timeoutMs: 5000 });
  assert.equal(old.responses[0].errorCode, ErrorCode.POLICY_VIOLATION);
  assert.equal(deleteRecords(cluster), REJECTED);
  assertKeepsAll(cluster);
  assert.equal(alter(cluster, ["t", LIFT]), "NONE");
  assert.equal(deleteRecords(cluster), "NONE");
  assert.equal(deleteTopic(cluster), "NONE");
});

test("a protected topic rejects each config that keeps less, and accepts those that keep more", () => {
  const own = { ...PROTECT, "retention.ms": days(30) };
  const cluster = filled(retentionCluster(), own, 10 * DAY_MS);
  const shorter: Changes[] = [
    { "retention.ms": "604800" },
    { "retention.ms": null },
    { "retention.bytes": "1" },
    { "cleanup.policy": "compact" },
    { "cleanup.policy": "compact,delete" },
    { ...LIFT, "retention.ms": "1" },
    { "holdfast.protected": null },
  ];
  for (const changes of shorter) assert.equal(alter(cluster, ["t", changes]), REJECTED, JSON.stringify(changes));
  alter(cluster, ["t", shorter[0]]);
  assert.match(message, /would keep less with retention\.ms from 2592000000 to 604800\. First lift/);
  const append = { name: "cleanup.policy", value: "compact", configOperation: 2 };
  const resources = [{ resourceType: 2, resourceName: "t", configs: [append] }];
  for (const validateOnly of [true, false])
    assert.equal(outcome(cluster.request(3, Apis.IncrementalAlterConfigs, 1, { resources, validateOnly })), REJECTED);

  assert.equal(replace(cluster, ["t", { "retention.ms": days(30) }]), REJECTED, "it would lift the protection");
  assert.equal(replace(cluster, ["t", PROTECT]), REJECTED, "it would reset the retention");
  assert.equal(replace(cluster, ["t", LIFT]), REJECTED);
  assert.equal(replace(cluster, ["t", { ...own, "segment.ms": "1000" }]), "NONE");

  assert.equal(alter(cluster, ["t", { "retention.ms": "-1" }]), "NONE");
  assert.equal(alter(cluster, ["t", { "retention.ms": days(999) }]), REJECTED);
  assert.equal(alter(cluster, ["t", { "cleanup.policy": "" }]), "NONE");
  assert.equal(alter(cluster, ["t", { "retention.ms": "1" }]), "NONE", "it has no effect without a policy");
  assert.equal(alter(cluster, ["t", { "cleanup.policy": "delete" }]), REJECTED);
  assertKeepsAll(cluster);
});

test("a protected compacted topic keeps its lags, and gets no limit of age", () => {
  const cluster = filled(
    retentionCluster(),
    { ...PROTECT, "cleanup.policy": "compact", "min.compaction.lag.ms": days(1) },
    0,
  );
  const shorter: Changes[] = [
    { "min.compaction.lag.ms": null },
    { "delete.retention.ms": "0" },
    { "cleanup.policy": null },
  ];
  for (const changes of shorter) assert.equal(alter(cluster, ["t", changes]), REJECTED, JSON.stringify(changes));
  assert.equal(alter(cluster, ["", { "log.cleaner.delete.retention.ms": "0" }]), REJECTED);
  assertKeepsAll(cluster);
});

test("a default cannot be lowered while a protected topic inherits it", () => {
  const cluster = filled(retentionCluster(), PROTECT, HOUR_MS);
  const lower = { "log.retention.ms": "1000" };
  for (const changes of [lower, { "log.retention.bytes": "1" }, { "log.cleanup.policy": "compact" }] as Changes[])
    for (const name of ["", 3]) assert.equal(alter(cluster, [name, changes]), REJECTED, JSON.stringify(changes));
  assert.match(message, /^Topic t is protected.* First give the topic its own cleanup\.policy/);
  assert.equal(alter(cluster, ["t", LIFT], ["", lower]), `NONE,${REJECTED}`);
  assert.equal(alter(cluster, ["t", PROTECT], ["", lower]), `NONE,${REJECTED}`);

  assert.equal(alter(cluster, ["", { "log.retention.ms": days(30) }]), "NONE");
  cluster.run(3000);
  assert.equal(alter(cluster, ["", { "log.retention.ms": null }]), REJECTED);
  assert.equal(replace(cluster, ["", { "min.insync.replicas": "2" }]), REJECTED);

  // Each of the two changes would be harmless without the other.
  const [set, unset] = [{ "retention.ms": days(30) }, { "retention.ms": null }];
  assert.equal(alter(cluster, ["t", set]), "NONE");
  assert.equal(alter(cluster, ["t", unset], ["", lower]), `NONE,${REJECTED}`);
  assert.equal(alter(cluster, ["t", set]), "NONE");
  assert.equal(alter(cluster, ["", lower], ["t", unset]), `NONE,${REJECTED}`);
  assertKeepsAll(cluster);
});

test("a separate controller goes by the brokers' files, and checks the requests that are sent to it", () => {
  const cluster = retentionCluster({}, { nodes: 4, controllers: 1 });
  for (const id of cluster.brokerIds) cluster.shutdown(id);
  for (const id of cluster.brokerIds) cluster.start(id, { "log.retention.hours": String(365 * 24) });
  cluster.untilReady(20_000);
  filled(cluster, PROTECT, 100 * DAY_MS, [3, 2, 4]);
  const month = { "retention.ms": days(30) };
  assert.equal(alter(cluster, ["t", month]), REJECTED, "the controller's own file has seven days");
  for (const resource of [
    ["t", month],
    [2, { "log.retention.ms": days(30) }],
  ] as Change[]) {
    const resources = resourcesOf([resource]);
    assert.equal(outcome(toController(cluster, Apis.IncrementalAlterConfigs, 1, { resources })), REJECTED);
    assert.equal(outcome(toController(cluster, Apis.AlterConfigs, 2, { resources })), REJECTED);
  }
  const deletion = { topics: [{ name: "t" }], timeoutMs: 5000 };
  assert.equal(outcome(toController(cluster, Apis.DeleteTopics, 6, deletion)), REJECTED);

  for (const id of cluster.brokerIds) cluster.pause(id);
  cluster.kill(1);
  cluster.start(1);
  cluster.run(1000);
  const unheard = toController(cluster, Apis.IncrementalAlterConfigs, 1, { resources: resourcesOf([["t", month]]) });
  assert.equal(outcome(unheard), "BROKER_NOT_AVAILABLE");
  for (const id of cluster.brokerIds) cluster.resume(id);
  cluster.run(15_000);
  assertKeepsAll(cluster);
});

test("a protected topic stays tiered, but may keep less on its brokers' disks", () => {
  const cluster = tieredCluster();
  cluster.createTopic("t", [1], { ...TIERED, ...PROTECT, "local.retention.bytes": "-2" });
  cluster.fill(25);
  cluster.setConfigs({ "local.retention.bytes": "1", "remote.log.delete.on.disable": "true" });
  untilOffloaded(cluster, 20);
  assert.match(
    cluster.trySetConfigs({ "remote.storage.enable": "false" }) ?? "",
    /remote\.storage\.enable from true to false/,
  );
  cluster.run(2000);
  cluster.assertReadable(0);
});
