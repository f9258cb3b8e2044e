import assert from "node:assert/strict";
import { test } from "node:test";
import { Holdfast } from "../../src/index.ts";
import { listTopics } from "./combinations/steps/logins.ts";

test("`login` has a created user's password, also after a restore has taken back a change", async () => {
  await using cluster = await Holdfast.start({ brokers: 1, secure: true });
  await cluster.createUser("visitor", "first");
  const snapshot = await cluster.snapshot();
  await cluster.createUser("visitor", "second");
  assert.deepEqual(await listTopics(cluster, { user: "visitor" }), []);
  await cluster.restore(snapshot);
  assert.deepEqual(await listTopics(cluster, { user: "visitor" }), []);
});
