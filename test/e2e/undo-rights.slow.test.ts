import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { onCluster, onGroup, onTopic } from "../../src/admin/access/rights.ts";
import { commitOffsets } from "../../src/admin/groups/groups.ts";
import { createTopic, deleteTopicAndWait } from "../../src/admin/topics/topics.ts";
import { until } from "../support/cluster.ts";
import { CommandTarget, targetProperties } from "../support/command-target.ts";
import { freePorts, NodeGroup } from "../support/node-group.ts";

test("an undo needs exactly its documented rights, and is audited", async (context) => {
  const { brokers, controllers } = await freePorts(1);
  const properties = {
    ...targetProperties("org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
    "process.roles": "broker,controller",
    "controller.quorum.voters": `1@127.0.0.1:${controllers[0]}`,
    "controller.listener.names": "CONTROLLER",
    listeners: `CLIENTS://127.0.0.1:${brokers[0]},CONTROLLER://127.0.0.1:${controllers[0]}`,
    "holdfast.audit.log": "$DIR/audit.log",
  };
  const group = await NodeGroup.make([{ id: 1, port: brokers[0], properties }]);
  context.after(() => group.end());
  await group.format(1);
  await group.start();
  const { bootstrapServers, directory } = group;
  const target = await CommandTarget.connect({ bootstrapServers, directory, hasAuthorizer: true });
  context.after(() => target.close());
  const { admin } = target;
  const create = (name: string, configs = {}) =>
    createTopic(admin, { name, partitions: 1, replicationFactor: 1 }, configs, false);
  await create("orders");
  await create("taken", { "holdfast.protected": "true" });
  for (const name of ["billing", "secret"])
    await commitOffsets(admin, name, [{ topic: "orders", partition: 0, before: null, after: 0 }]);
  await deleteTopicAndWait(admin, "orders");
  const run = async (line: string, ...rights: Parameters<typeof target.grantOnly>[0]): Promise<string> => {
    await target.grantOnly(rights);
    return (await target.run(line)).text;
  };
  const [describe, read] = [onTopic("describe", "orders"), onTopic("read", "orders")];

  assert.match(await run("undo"), /^Nothing can be undone/);
  assert.match(await run("undo", describe), /orders +topic deleted +User:/);
  assert.match(
    await run("undo restore orders --as copy", describe, onTopic("create", "copy")),
    /Read on the topic orders/,
  );
  assert.match(
    await run("undo restore orders --as copy", read, onTopic("create", "copy")),
    /Delete on the topic orders/,
  );
  const source = [read, onTopic("delete", "orders")];
  assert.match(await run("undo restore orders --as copy", ...source), /Create on the topic copy/);
  assert.match(
    await run("undo restore orders --as copy", ...source, onTopic("create", "copy"), onGroup("describe", "billing")),
    /^Restored copy.*positions of 1 group: billing$/ms,
  );
  const opened = [...source, onTopic("create", "open"), onTopic("read", "open")];
  assert.match(await run("undo restore orders --as open", ...opened), /the ACLs let a user read open, but did not/);
  const anyway = "undo restore orders --as open --allow-new-readers";
  assert.match(await run(anyway, ...opened), /needs the right Alter on the cluster/);
  assert.match(await run(anyway, ...opened, onCluster("alter")), /^Restored open/);
  const replace = "undo restore orders --as taken --replace";
  assert.match(await run(replace, ...source, onTopic("create", "taken")), /Delete on the topic taken/);
  assert.match(await run(replace, ...source, onTopic("create", "taken"), onTopic("delete", "taken")), /protected/);
  assert.match(await run("undo purge orders --yes", read), /Delete on the topic orders/);
  assert.match(await run("undo purge orders --yes", onTopic("delete", "orders")), /Purged/);
  const audited =
    /"resource":"copy","detail":"restore \w+-deleted of orders","result":"NONE".*"resource":"orders","detail":"purge kept data","result":"NONE"/s;
  await until("both changes are audited", 30_000, async () =>
    audited.test(await readFile(join(directory, "audit.log"), "utf8")),
  );
});
