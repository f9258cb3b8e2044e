import assert from "node:assert/strict";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, type TestContext, test } from "node:test";
import { newUuid } from "../../src/cluster/engines/meta-properties.ts";
import { STANDARD_AUTHORIZER } from "../../src/core/config/unsupported.ts";
import { Holdfast } from "../../src/index.ts";
import { untilServing } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { freePorts, NodeGroup } from "../support/node-group.ts";

// One node with an ACL is backed up continuously, and restored on sites of other shapes.

const AUTHORIZER = { "authorizer.class.name": STANDARD_AUTHORIZER, "super.users": "User:ANONYMOUS" };
const cli = await CommandLine.open();
after(() => cli.close());
const place = join(cli.scratch, "place");

async function newSite(count: number, more: Record<string, string>, context?: TestContext): Promise<NodeGroup> {
  const { brokers, controllers } = await freePorts(count);
  const propertiesOf = (at: number): Record<string, string> => ({
    "process.roles": "broker,controller",
    listeners: `PLAINTEXT://127.0.0.1:${brokers[at]},CONTROLLER://127.0.0.1:${controllers[at]}`,
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.bootstrap.servers": controllers.map((port) => `127.0.0.1:${port}`).join(),
    ...more,
  });
  const group = await NodeGroup.make(brokers.map((port, at) => ({ id: at + 1, port, properties: propertiesOf(at) })));
  context?.after(() => group.end());
  return group;
}

const on = (group: NodeGroup, line: string): Promise<string> =>
  cli.out(...line.split(" "), "--bootstrap-server", group.bootstrapServers);
const configOf = (group: NodeGroup, id = 1): string[] => ["--config", group.node(id).plan.configFile];

const source = await newSite(1, AUTHORIZER);
try {
  await source.format(1, "--standalone");
  await source.start();
  await untilServing(source, 60_000);
  for (const topic of ["salaries", "other"]) await on(source, `topic create ${topic} --replication-factor 1`);
  await on(source, "produce salaries secret");
  await on(source, "acl create --principal User:payroll --operation read --topic salaries");
  const run = cli.start(["backup", "run", place, "--bootstrap-server", source.bootstrapServers]);
  await run.lines(1);
  run.child.kill();
  await run.ended;
} finally {
  await source.end();
}

test("the printed options give further controllers the same cluster, which they can start alone", async (context) => {
  const site = await newSite(3, AUTHORIZER, context);
  const addresses = /servers=(.*)/
    .exec(readFileSync(configOf(site)[1], "utf8"))?.[1]
    .replaceAll("\\", "")
    .split(",");
  const voters = addresses?.map((address, at) => `${at + 1}@${address}:${newUuid()}`).join() ?? "";
  const restore = (id: number, options: string[]): Promise<string> =>
    cli.out("backup", "restore", place, ...configOf(site, id), ...options);
  const first = await restore(1, ["--topic", "salaries", "--initial-controllers", voters]);
  const [, clusterId, options] = /id is (\S+)\. Restore its other nodes with (.*), and start/.exec(first) ?? [];
  for (const id of [2, 3]) assert.ok((await restore(id, options.split(" "))).includes(`id is ${clusterId}.`));
  await Promise.all([2, 3].map((id) => site.node(id).start()));
  await Promise.all([2, 3].map((id) => site.untilLogged(id, /is ready/)));
  await site.node(1).start();
  await site.untilLogged(1, /is ready/);
  await untilServing(site, 60_000);
  assert.equal((await on(site, "consume salaries --from-beginning")).trim(), "secret");
});

test("a restored node refuses a weaker config than it was restored with, until it has been ready", async (context) => {
  const site = await newSite(1, AUTHORIZER, context);
  const { stdout, stderr } = await cli.run(["backup", "restore", place, ...configOf(site), "--standalone"]);
  assert.match(stdout, /other nodes with --at \S+ --no-initial-controllers, /);
  assert.doesNotMatch(stderr, /less protection/);
  const path = configOf(site)[1];
  const strong = readFileSync(path);
  appendFileSync(path, "authorizer.class.name=\n");
  const refused = await cli.start(["serve", ...configOf(site)]).ended;
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /1 ACL, but this node has no authorizer.*holdfast.allow.weaker.access/);
  writeFileSync(path, strong);
  await site.start();
  await site.untilLogged(1, /is ready/);
  await site.node(1).kill();
  appendFileSync(path, "authorizer.class.name=\n");
  await site.start();
  await untilServing(site, 60_000);
});

test("a restore with less protection writes nothing, unless that is allowed", async (context) => {
  const site = await newSite(1, {}, context);
  const restore = ["backup", "restore", place, ...configOf(site), "--standalone", "--json"];
  const open = [
    "--set",
    `authorizer.class.name=${STANDARD_AUTHORIZER}`,
    "--set",
    "allow.everyone.if.no.acl.found=true",
  ];
  assert.match(
    (await cli.run([...restore, ...open])).stderr,
    /allow.everyone.* admitted only super.users.*Nothing was written/,
  );
  const refused = await cli.run(restore);
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /would have less protection .* 1 ACL.*Nothing was written.*allow.weaker.access=true/s);
  const { stdout } = await cli.run([...restore, "--set", "holdfast.allow.weaker.access=true"]);
  assert.match(JSON.parse(stdout).protectionLosses.join(), /no authorizer/);
  await site.start();
  await site.untilLogged(1, /no authorizer.*is ready/s);
});

test("a restored directory starts secured, as a process or within a program", async () => {
  for (const mode of ["processes", "in-process"] as const) {
    const dataDir = join(cli.scratch, `for ${mode}`);
    assert.match(await cli.out("backup", "restore", place, "--data-dir", dataDir), /--data-dir '.*for .*' --secure`/);
    await using cluster = await Holdfast.start({ dataDir, mode });
    assert.equal((await cluster.records("salaries"))[0].text(), "secret");
    const anonymous = await cli.run([
      "consume",
      "salaries",
      "--from-beginning",
      "--bootstrap-server",
      cluster.bootstrapServers,
    ]);
    assert.deepEqual([anonymous.stdout, anonymous.code === 0], ["", false]);
  }
});

test("a standby's output and metrics have the brokers that it leaves to others, and its lack of protection", async (context) => {
  const site = await newSite(2, {}, context);
  const address = `127.0.0.1:${(await freePorts(1)).http[0]}`;
  const follow = cli.start(["backup", "follow", place, ...configOf(site, 2), "--http", address, "--json"]);
  context.after(() => follow.child.kill("SIGKILL"));
  const { brokers, protectionLosses } = JSON.parse((await follow.lines(1))[0]);
  assert.deepEqual([brokers, protectionLosses.length], [[1], 1]);
  const metrics = await (await fetch(`http://${address}/metrics`)).text();
  assert.match(metrics, /^holdfast_standby_follows_broker\{broker="1"\} 0$/m);
  assert.match(metrics, /^holdfast_standby_protection_losses 1$/m);
  follow.child.kill();
  assert.match((await follow.ended).stderr, /needs broker 1, .*no authorizer/s);
});
