import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import kafkajs from "kafkajs";
import type { ClientRuntime } from "../../src/admin/client/client-runtime.ts";
import { securedRuntime } from "../../src/admin/client/client-security.ts";
import { createTopic, describeTopics } from "../../src/admin/topics/topics.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { until } from "../support/cluster.ts";
import { PASSWORD, TeamCluster } from "../support/team-cluster.ts";

let cluster: TeamCluster;
before(async () => {
  cluster = await TeamCluster.start();
  await cluster.run("topic create bills --partitions 1", "topic create salaries", "produce bills tea");
});
after(() => cluster.nodes.end());

function memberOf(groups: string): ClientRuntime {
  const claims = `unsecuredLoginStringClaim_sub="ann" unsecuredLoginListClaim_groups=",${groups}"`;
  const line = `org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required ${claims};`;
  const settings = { "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER", "sasl.jaas.config": line };
  return securedRuntime(new Map(Object.entries(settings)), "test");
}

test("a group's ACLs allow and deny, on the broker and on the controller", async () => {
  assert.equal((await cluster.attempt("acl create --principal Group:billing --operation all --topic *")).stderr, "");
  await cluster.run("acl create --principal Group:interns --operation all --topic sal --prefixed --deny");
  const topicsOf = async (groups: string): Promise<string> =>
    (await cluster.as(memberOf(groups), (admin) => describeTopics(admin, null)))
      .flatMap((each) => (each.isInternal ? [] : each.name))
      .join();
  assert.deepEqual(
    [await topicsOf("billing"), await topicsOf("billing,interns"), await topicsOf("other")],
    ["bills,salaries", "bills", ""],
  );
  const create = (groups: string): Promise<unknown> =>
    cluster.as(memberOf(groups), (admin) =>
      createTopic(admin, { name: "sales", partitions: 1, replicationFactor: 1 }, {}, false),
    );
  await assert.rejects(create("billing,interns"), { code: "TOPIC_AUTHORIZATION_FAILED" });
  await create("billing");
  await until("a login names its groups", 30_000, async () =>
    cluster.audited("login").some(({ groups }) => groups === "billing,interns"),
  );
  const token = await memberOf(`billing${`,${"x".repeat(36)}`.repeat(999)}`).currentToken?.();
  const response = await fetch(`${cluster.registryUrl}/subjects`, { headers: { Authorization: `Bearer ${token}` } });
  assert.equal(response.status, 200);
});

test("a group's member gets no delegation token, which would escape the group's denials", async () => {
  const { errorCode } = await cluster.as(memberOf("interns"), async (admin) =>
    (await admin.any()).call(Apis.CreateDelegationToken, {}),
  );
  assert.equal(errorName(errorCode), "DELEGATION_TOKEN_REQUEST_NOT_ALLOWED");
});

test("removing access that the broker's file grants names the config", async () => {
  await cluster.run("user create filed --force");
  const { code, stderr } = await cluster.attempt("user delete filed");
  assert.equal(code, 1);
  assert.match(stderr, /still log in with PLAIN. Remove user_filed from listener.name.clients.plain.sasl.jaas.config/);
  assert.match((await cluster.attempt("user list")).stdout, /filed/, "a refusal changes nothing");
  await cluster.run("user delete filed --force");
  assert.doesNotMatch((await cluster.attempt("user list")).stdout, /filed/);
});

test("a change of ACLs that would miss its goal is refused without --force", async () => {
  const denial = "--principal User:admin --operation read --topic secret --deny";
  for (const [line, problem] of [
    [`acl create ${denial}`, /edit super.users/],
    ["acl create --principal user:carl --operation read --topic bills", /exactly User/],
    ["acl create --principal User:carl --consumer --topic bills --group shop.*", /\* is no wildcard/],
    ["user create bob\t", /whitespace/],
    ["user delete admin", /lock itself out/],
    ["acl delete --principal User:admin", /edit super.users/],
    ["acl delete --principal User:misspelt", /No ACL matches/],
  ] as const) {
    const { code, stderr } = await cluster.attempt(line);
    assert.equal(code, 1, line);
    assert.match(stderr, problem);
    assert.match(stderr, /Add --force/);
  }
  assert.equal((await cluster.attempt(`acl list ${denial}`)).stdout, "");
  await cluster.run(`acl create ${denial} --force`, `acl delete ${denial}`, "acl delete --principal User:no --force");
});

test("the registry's own listener serves nothing else, and the other listener keeps its routes", async () => {
  const headers = { Authorization: `Basic ${btoa(`admin:${PASSWORD}`)}` };
  const statusOf = async (url: string, init = {}): Promise<number> => (await fetch(url, init)).status;
  for (const path of ["metrics", "events", "clock", "healthz", "readyz", "caught-up", "safe-to-stop", "faults"]) {
    const url = `${cluster.registryUrl}/${path}`;
    assert.deepEqual([await statusOf(url), await statusOf(url, { headers })], [401, 404], path);
  }
  for (const base of [cluster.registryUrl, `http://127.0.0.1:${cluster.httpPort}`])
    assert.equal(await statusOf(`${base}/subjects`, { headers }), 200);
});

test("the audit log has an administrator's changes of groups and logs, but not the work of applications", async () => {
  const known = cluster.audited("change").length;
  const sasl = { mechanism: "plain", username: "admin", password: PASSWORD } as const;
  const kafka = new kafkajs.Kafka({
    brokers: [cluster.nodes.bootstrapServers],
    sasl,
    logLevel: 0,
    connectionTimeout: 30_000,
  });
  const producer = kafka.producer({ transactionalId: "till" });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: "bills", messages: [{ value: "jam" }] });
  await transaction.abort();
  await producer.disconnect();
  await cluster.run(
    "consume bills --group g --from-beginning --max-messages 1",
    "group reset g --all-topics --to-earliest",
  );
  await cluster.as(cluster.runtime, async (admin) => {
    const link = await admin.any();
    const partitions = [{ partitionIndex: 0 }];
    const topics = [{ name: "bills", partitions }];
    for (let count = 0; count < 50; count++) await link.call(Apis.OffsetCommit, { groupId: "busy", topics }, 30_000, 9);
    await link.call(Apis.LeaveGroup, { groupId: "g", members: [{ memberId: "m" }] });
    await link.call(Apis.OffsetDelete, { groupId: "g", topics });
    await link.call(Apis.AlterShareGroupOffsets, { groupId: "g", topics: [{ topicName: "bills", partitions }] });
    await link.call(Apis.DeleteShareGroupOffsets, { groupId: "g", topics: [{ topicName: "bills" }] });
    await link.call(Apis.WriteTxnMarkers, {
      markers: [{ producerId: 77, topics: [{ name: "bills", partitionIndexes: [0] }] }],
    });
    await link.call(Apis.ElectLeaders, { electionType: 1, topicPartitions: [{ topic: "bills", partitions: [0] }] });
    await link.call(Apis.AlterReplicaLogDirs, {
      dirs: [{ path: "/none", topics: [{ name: "bills", partitions: [0] }] }],
    });
    await link.call(Apis.UpdateFeatures, { featureUpdates: [{ feature: "none", maxVersionLevel: 1 }] });
    await link.call(Apis.UnregisterBroker, { brokerId: 9 });
    await link.call(Apis.RemoveRaftVoter, { voterId: 9 });
    const configs = [{ name: "root", value: "INFO" }];
    await link.call(Apis.IncrementalAlterConfigs, { resources: [{ resourceType: 8, resourceName: "1", configs }] });
    await link.call(Apis.DeleteGroups, { groupsNames: ["g"] });
  });
  await until("the deletion is in the audit log", 30_000, async () =>
    cluster.audited("change").some(({ api }) => api === "DeleteGroups"),
  );
  const changes = cluster
    .audited("change")
    .slice(known)
    .filter(({ api }) => !/CreateTopics|Scram/.test(api));
  const others = changes.filter(({ resource }) => resource !== "busy");
  assert.ok(changes.length - others.length <= 20);
  assert.deepEqual([...new Set(changes.map(({ principal }) => principal))], ["User:admin"]);
  assert.deepEqual(
    others.map(({ type, resource, detail }) => `${type} ${resource}: ${detail}`),
    [
      "group g: set offsets of bills: 0@0",
      "group g: remove member m",
      "group g: delete the offset of bills-0",
      "group g: set offsets",
      "group g: delete offsets",
      "partition bills-0: abort the transaction of producer 77",
      "partition bills-0: unclean election",
      "partition bills-0: move to another log directory",
      "feature none: set to 1",
      "broker 9: unregister",
      "controller 9: remove voter",
      "brokerLogger config 1: alter root",
      "group g: delete",
    ],
  );
});
