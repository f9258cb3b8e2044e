import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { onCluster, onGroup, onTopic, rightText } from "../../src/admin/access/rights.ts";
import { commitOffsets } from "../../src/admin/groups/groups.ts";
import { startMoves } from "../../src/admin/reassignments/execution.ts";
import { removeThrottles, throttledTopics } from "../../src/admin/reassignments/throttles.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { fetchReassignments } from "../../src/admin/topics/reassignments.ts";
import { createTopic } from "../../src/admin/topics/topics.ts";
import { CommandTarget, targetProperties } from "../support/command-target.ts";
import { commandTests } from "../support/command-tests.ts";
import { documentedRights } from "../support/documented-rights.ts";
import { freePorts, NodeGroup } from "../support/node-group.ts";
import { routeTests } from "../support/route-tests.ts";

let group: NodeGroup;
let target: CommandTarget;

before(async () => {
  const { brokers, controllers } = await freePorts(2);
  const common = {
    ...targetProperties("org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
    "controller.quorum.voters": `1@127.0.0.1:${controllers[0]}`,
    "controller.listener.names": "CONTROLLER",
  };
  const [first, second] = brokers.map((port) => `CLIENTS://127.0.0.1:${port}`);
  const roles = [
    { "process.roles": "broker,controller", listeners: `${first},CONTROLLER://127.0.0.1:${controllers[0]}` },
    { "process.roles": "broker", listeners: second },
  ];
  group = await NodeGroup.make(
    roles.map((own, at) => ({ id: at + 1, port: brokers[at], properties: { ...common, ...own } })),
  );
  await Promise.all([group.format(1), group.format(2)]);
  await group.start();
  const { bootstrapServers, directory } = group;
  target = await CommandTarget.connect({ bootstrapServers, directory, hasAuthorizer: true });
});
after(async () => {
  target?.close();
  await group?.end();
});

const traits = { release: "4.3", brokers: 2, hasAuthorizer: true };
commandTests(() => target, traits);
routeTests(() => target, traits);

test("`status` says what a user without rights cannot see, and reports a healthy cluster", async () => {
  await target.grantOnly([]);
  const { text } = await target.run("status");
  assert.match(text, /^All 2 brokers are up; no topic is visible to this user\.\n.*lacks Describe on the cluster\./);
  const { healthy, hasController, controller, missingRights } = JSON.parse((await target.run("status --json")).stdout);
  assert.deepEqual(
    [healthy, hasController, controller, missingRights],
    [true, true, null, ["Describe on the cluster"]],
  );
  assert.equal((await target.run("status --check")).code, 1, "a check that sees nothing must not pass");
  assert.equal((await target.run("status --check --ignore missing-rights")).code, 0);
});

test("`produce` names the missing right for a new topic, and for one topic if it may write to another", async () => {
  await createTopic(target.admin, { name: "salaries", partitions: 1, replicationFactor: 1 }, {}, false);
  await target.grantOnly([onTopic("write", "new"), onTopic("describe", "salaries")]);
  assert.match((await target.run("produce new a")).text, /does not exist .* lacks Create on topic new/);
  for (const acks of ["all", "0"])
    assert.match((await target.run(`produce salaries a --acks ${acks}`)).text, /lacks Write on topic salaries/);
});

test("the command that an error suggests grants the missing right", async () => {
  await target.grantOnly([onCluster("alter")]);
  const { text } = await target.run("config describe topic/salaries");
  const [, grant] = /`holdfast (acl create .*)`/.exec(text) ?? [];
  assert.equal((await target.run(grant.replace("NAME", "tester"))).code, 0);
  assert.equal((await target.run("config describe topic/salaries")).code, 0);
});

test("`config alter` needs --force for a listener that the broker does not have", async () => {
  await target.grantOnly([onCluster("alter-configs"), onCluster("describe-configs")]);
  const alter = (listener: string, flags = "") =>
    target.run(`config alter broker/1 listener.name.${listener}.ssl.keystore.password=sesame${flags}`);
  assert.match((await alter("client")).stderr, /has no effect.*\nNothing was changed\. Add --force/);
  assert.doesNotMatch((await target.run("config describe broker/1")).stdout, /listener\.name\.client\./);
  const { stdout, stderr } = await alter("client", " --force");
  assert.match(stdout, /password = \[hidden\]/);
  assert.match(stderr, /listener\.name\.client\.ssl\.keystore\.password has no effect.* clients, controller\./);
  assert.equal((await alter("clients")).stderr, "");
});

test("`status --wait` neither denies nor names the topics that the user may not describe", async () => {
  for (const name of ["shown", "hidden"])
    await createTopic(target.admin, { name, partitions: 1, replicationFactor: 1 }, {}, false);
  await target.grantOnly([onCluster("describe")]);
  assert.match((await target.run("status")).stdout, /^All 2 brokers are up; no topic is visible to this user\./);
  const wait = "status --wait --wait-timeout 0";
  assert.match((await target.run(wait)).text, /replication factor is too low.*: \d+ partitions\./);
  await target.grantOnly([onCluster("describe"), onTopic("describe", "shown")]);
  assert.match((await target.run("status")).stdout, /the only partition visible to this user has its full ISR/);
  assert.match((await target.run(wait)).text, /replication factor is too low.*: shown-0 and \d+ more\./);
});

test("a user who may not remove a throttle can cancel its move, and learns that the throttle stays", async () => {
  const { admin } = target;
  const topic = "throttled";
  await createTopic(admin, { name: topic, partitions: null, replicationFactor: null }, {}, false, [[1]]);
  const sender = new RecordSender(admin, topic, await admin.runtime.recordPorts(), 0);
  await sender.open();
  await sender.send([{ key: null, value: Buffer.from("tea") }]);
  await startMoves(admin, [{ topic, partition: 0, before: [1], after: [2] }], 0);
  await target.grantOnly([onCluster("alter"), onTopic("describe", topic), onTopic("describe-configs", topic)]);
  const preview = await target.run(`topic reassign ${topic} --cancel --dry-run --json`);
  assert.deepEqual(JSON.parse(preview.stdout), { topic, dryRun: true, cancelled: 1 });
  const { code, stdout, stderr } = await target.run(`topic reassign ${topic} --cancel --json`);
  assert.equal(code, 1, stderr);
  assert.deepEqual(JSON.parse(stdout), { topic, dryRun: false, cancelled: 1 });
  assert.match(stderr, /The throttle stays.*lacks AlterConfigs on topic throttled/);
  assert.deepEqual(await fetchReassignments(admin, topic), []);
  assert.deepEqual([...(await throttledTopics(admin, null)).keys()], [topic]);
  await removeThrottles(admin, null);
});

test("`topic protect`, `undo copies`, `retention` and `prune` need exactly their documented rights", async () => {
  await createTopic(target.admin, { name: "orders", partitions: 1, replicationFactor: 1 }, {}, false);
  await commitOffsets(target.admin, "billing", [{ topic: "orders", partition: 0, before: null, after: 0 }]);
  for (const [command, ...rest] of [
    ["topic protect", "orders"],
    ["topic unprotect", "orders"],
    ["undo copies"],
    ["retention show"],
    ["retention hold"],
    ["retention release", "--yes"],
    ["transaction prune", "--idle 0s"],
    ["group prune", "--prefix billing --idle 0s"],
  ]) {
    const line = [command, ...rest].join(" ");
    const { required, optional } = documentedRights(command);
    for (const missing of required) {
      await target.grantOnly([...required, ...optional].filter((right) => right !== missing));
      const { code, text } = await target.run(line);
      assert.match(text, /this user (lacks|may not describe)/, `${line} without ${rightText(missing)}`);
      assert.equal(code, 1, text);
    }
    await target.grantOnly(required);
    const { code, text } = await target.run(line);
    assert.equal(code, 0, text);
  }
});

test("`retention show` and `group export` name the right that hides topics, and an export refuses to lack them", async () => {
  const topics = ["seen", "unseen"];
  for (const name of topics) await createTopic(target.admin, { name, partitions: 1, replicationFactor: 1 }, {}, false);
  await commitOffsets(
    target.admin,
    "both",
    topics.map((topic) => ({ topic, partition: 0, before: null, after: 0 })),
  );
  const rights = [onGroup("describe", "both"), onTopic("describe", "seen"), onTopic("describe-configs", "seen")];
  await target.grantOnly([...rights, onCluster("describe"), onCluster("describe-configs")]);
  assert.match((await target.run("retention show")).text, /incomplete.*topics on which this user lacks Describe/s);
  const refused = await target.run("group export both");
  assert.match(refused.stderr, /Group both also has offsets in topics on which this user lacks Describe.*--force/s);
  assert.deepEqual([refused.code, refused.stdout], [1, ""]);
  for (const option of ["--force", "--topic seen"])
    assert.equal((await target.run(`group export both ${option}`)).stdout, "seen,0,0\n");
  await target.grantOnly([...rights, onTopic("describe", "unseen")]);
  assert.equal((await target.run("group export both")).stdout, "seen,0,0\nunseen,0,0\n");
});
