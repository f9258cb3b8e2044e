import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { ACLS_FOR_OTHERS, changeReaders } from "../../support/read-acls.ts";
import { range } from "../../support/state/fillers.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { consume, undoCluster, undoNewest, withTopic } from "./undo-steps.ts";

const change = (cluster: StoryCluster, ...changes: string[]): Promise<void> =>
  cluster.admin((admin) => changeReaders(admin, ...changes));

async function clusterWith(acls: string[], properties = {}): Promise<StoryCluster> {
  const cluster = withTopic(undoCluster({ ...ACLS_FOR_OTHERS, ...properties }), 5);
  await change(cluster, ...acls);
  return cluster;
}

const OPEN = { "allow.everyone.if.no.acl.found": "true" };
for (const [title, acls, properties, reader, remedy] of [
  ["a denial does not cover", ["+allow ann *", "+deny ann t"], {}, "User:ann", "+deny ann t-restored"],
  ["a prefix opens", ["+allow ann t", "+allow bob t-*"], {}, "User:bob", "-allow bob t-*"],
  ["has no ACL in an open cluster", ["+allow ann t"], OPEN, "every user", "+allow ann t-restored"],
] as const) {
  test(`removed records are not restored under a name that ${title}, until its ACLs are changed`, async () => {
    const cluster = await clusterWith([...acls], properties);
    cluster.deleteRecords(3);
    cluster.run(2000);
    await assert.rejects(undoNewest(cluster), new RegExp(`let ${reader} read t-restored, but not t\\. Nothing was`));
    assert.equal(cluster.topic("t-restored"), undefined);
    await change(cluster, remedy);
    await undoNewest(cluster);
    assert.equal(consume(cluster, "t-restored").length, 3);
  });
}

test("a user who got the right after records were removed cannot read them through a restore", async () => {
  const cluster = await clusterWith(["+allow ann t*"]);
  cluster.deleteRecords(3);
  await change(cluster, "+allow bob t*");
  await assert.rejects(undoNewest(cluster), /User:bob read t-restored, but did not let them read t when/);
  await undoNewest(cluster, { allowNewReaders: true });
  assert.equal(consume(cluster, "t-restored").length, 3);
});

test("a denial that was deleted with its topic still counts after a restart of all nodes", async () => {
  const cluster = await clusterWith(["+allow * *", "+deny ann t"]);
  cluster.deleteTopic();
  await change(cluster, "-deny ann t");
  for (const id of cluster.ids) cluster.kill(id);
  for (const id of cluster.ids) cluster.start(id);
  cluster.untilReady(30_000);
  await assert.rejects(undoNewest(cluster), /User:ann read t, but did not/);
  await change(cluster, "+deny ann t");
  await undoNewest(cluster);
  assert.equal(consume(cluster).length, 5);
});

test("a recreated topic with other readers is not replaced", async () => {
  const cluster = await clusterWith(["+allow ann t"]);
  cluster.deleteTopic();
  cluster.createTopic("t", [1, 2, 3]);
  await change(cluster, "-allow ann t", "+allow bob t");
  const { id } = cluster.topic() ?? assert.fail();
  await assert.rejects(undoNewest(cluster, { replace: true }), /User:bob read t, but did not/);
  assert.equal(cluster.topic()?.id, id);
  await change(cluster, "-allow bob t", "+allow ann t");
  await undoNewest(cluster, { replace: true });
  assert.equal(consume(cluster).length, 5);
});

for (const [title, requests, entries] of [
  ["many requests", 257, 1],
  ["one large request", 1, 400],
] as const) {
  test(`after ${title} for ACLs, only a topic without readers is restored`, async () => {
    const cluster = await clusterWith(["+allow ann t"]);
    cluster.deleteTopic();
    const resource = { resourceType: 2, resourceName: "other", resourcePatternType: 3 };
    for (const request of range(requests)) {
      const principals = range(entries).map((entry) => `User:${request}-${entry}`);
      const creations = principals.map((principal) => ({
        ...resource,
        principal,
        host: "*",
        operation: 3,
        permissionType: 3,
      }));
      assert.equal(cluster.request(1, Apis.CreateAcls, 3, { creations }).results[0].errorCode, 0);
    }
    cluster.run(500);
    await assert.rejects(undoNewest(cluster), /let User:ann read t, but have changed too much/);
    await undoNewest(cluster, { name: "closed" });
    assert.equal(consume(cluster, "closed").length, 5);
  });
}
