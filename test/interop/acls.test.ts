import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import kafkajs from "kafkajs";
import { setPassword } from "../../src/admin/access/users.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import {
  type ClusterSecurity,
  clientPropertiesPath,
  clientSettings,
} from "../../src/cluster/security/cluster-security.ts";
import { makeTopic, startCluster, until, withAdmin } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { KafkaTools } from "../support/java.ts";

// Tests that users of a secured cluster can do only what the ACLs allow. The ACLs are managed with
// Apache Kafka's tool and with `holdfast acl`.

const USER = "alice";
const PASSWORD = "alice-secret";
let cluster: LocalCluster;
let security: ClusterSecurity;
let tools: KafkaTools;
let cli: CommandLine;
let alice: kafkajs.Kafka;

before(async () => {
  [cluster, tools, cli] = await Promise.all([startCluster({ secure: true }), KafkaTools.start(), CommandLine.open()]);
  security = cluster.plan.security as ClusterSecurity;
  await withAdmin(cluster, async (admin) => setPassword(await admin.any(), USER, PASSWORD, "SCRAM-SHA-512"));
  alice = new kafkajs.Kafka({
    brokers: cluster.bootstrapServers.split(","),
    logLevel: kafkajs.logLevel.NOTHING,
    ssl: { ca: [...clientSettings(security).kafkajs.ssl.ca] },
    sasl: { username: USER, password: PASSWORD, mechanism: "scram-sha-512" },
    retry: { retries: 0 },
  });
});
after(async () => {
  tools.stop();
  await Promise.all([cluster.stop(), cli.close()]);
});

/** Tries to produce a record. Returns "sent", "denied", or another error. */
async function sendTo(topic: string): Promise<string> {
  const producer = alice.producer({ allowAutoTopicCreation: false });
  try {
    await producer.connect();
    await producer.send({ topic, messages: [{ value: "x" }] });
    return "sent";
  } catch (error) {
    const { type = "", message } = error as { type?: string; message: string };
    return /AUTHORIZATION_FAILED|Not authorized/.test(`${type} ${message}`) ? "denied" : message;
  } finally {
    await producer.disconnect();
  }
}

/** Waits until `check` passes, because each broker applies an ACL change shortly after the controller confirms it. */
function untilApplied(check: () => Promise<void>): Promise<void> {
  return until("the ACL change is applied", 30_000, () => check().then(() => true));
}

function untilOutcome(topic: string, outcome: string): Promise<void> {
  return untilApplied(async () => assert.equal(await sendTo(topic), outcome));
}

test("AclCommand: a user can produce to a topic only while an ACL allows it", async () => {
  const topic = await makeTopic(cluster, "orders:1:3");
  const acls = (...args: string[]): Promise<string> =>
    tools.run("org.apache.kafka.tools.AclCommand", [
      ...["--bootstrap-server", cluster.bootstrapServers, "--command-config", clientPropertiesPath(security)],
      ...args,
    ]);
  const rule = ["--allow-principal", `User:${USER}`, "--producer", "--topic", topic];
  await untilOutcome(topic, "denied");
  await acls("--add", ...rule);
  await untilOutcome(topic, "sent");
  await untilApplied(async () =>
    assert.match(await acls("--list", "--topic", topic), /principal=User:alice, host=\*, operation=WRITE/),
  );
  await acls("--remove", "--force", ...rule);
  await untilOutcome(topic, "denied");
});

test("`holdfast acl` creates, lists and deletes ACLs, and the changes take effect", async () => {
  const topic = await makeTopic(cluster, "payments-2026:1:3");
  const acl = (...args: string[]): Promise<string> =>
    cli.out(
      "acl",
      ...args,
      "--bootstrap-server",
      cluster.bootstrapServers,
      "--command-config",
      clientPropertiesPath(security),
    );
  const entry = ["--topic", "payments-", "--prefixed", "--principal", `User:${USER}`, "--operation", "write"];
  await acl("create", ...entry);
  await untilOutcome(topic, "sent");
  const expected = {
    resourceType: "topic",
    resourceName: "payments-",
    patternType: "prefixed",
    principal: `User:${USER}`,
    host: "*",
    operation: "write",
    permission: "allow",
  };
  await untilApplied(async () =>
    assert.deepEqual(JSON.parse(await acl("list", "--topic", "payments-", "--prefixed", "--json")), [expected]),
  );
  await acl("create", ...entry, "--deny");
  await untilOutcome(topic, "denied");
  assert.equal(JSON.parse(await acl("delete", "--principal", `User:${USER}`, "--json")).length, 2);
  await untilApplied(async () => assert.deepEqual(JSON.parse(await acl("list", "--json")), []));
});

test("`holdfast acl create --producer --consumer` creates the same entries as AclCommand", async () => {
  const connection = [
    "--bootstrap-server",
    cluster.bootstrapServers,
    "--command-config",
    clientPropertiesPath(security),
  ];
  const presets = [
    "--producer",
    "--consumer",
    "--topic",
    "mails",
    "--group",
    "senders",
    "--transactional-id",
    "mailer",
  ];
  const entriesOf = async (principal: string): Promise<string[]> =>
    (JSON.parse(await cli.out("acl", "list", "--principal", principal, "--json", ...connection)) as object[])
      .map((each) => JSON.stringify({ ...each, principal: null }))
      .sort();
  const incomplete = await cli.run(["acl", "create", "--consumer", "--topic", "mails", ...connection]);
  assert.match(incomplete.stderr, /--consumer needs --principal, --group and --topic/);
  await tools.run("org.apache.kafka.tools.AclCommand", [
    ...connection,
    "--add",
    "--allow-principal",
    "User:theirs",
    ...presets,
  ]);
  await cli.out("acl", "create", "--principal", "User:ours", ...presets, ...connection);
  await untilApplied(async () => {
    const ours = await entriesOf("User:ours");
    assert.equal(ours.length, 7);
    assert.deepEqual(ours, await entriesOf("User:theirs"));
  });
});
