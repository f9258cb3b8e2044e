import assert from "node:assert/strict";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { formatProperties } from "../../src/core/config/properties.ts";
import * as jest from "../../src/embedded/jest.ts";
import * as vitest from "../../src/embedded/vitest.ts";
import { type ClusterOptions, Holdfast, HoldfastError } from "../../src/index.ts";
import { kafkaJsWith, loginTests, topicsOf } from "../support/embedded-logins.ts";

loginTests("in-process");

test("the error for an invalid `secure` option describes the mistake without revealing a password", async () => {
  const users = { shop: "canary" };
  const withAcl = (changes: object) => ({ users, acls: [{ user: "shop", operation: "read", topic: "a", ...changes }] });
  const invalid: readonly [unknown, RegExp][] = [
    [[{ users }], /`secure` has the type array, but must be true, false, "oauth" or \{ users, acls, oauth \}/],
    [{ user: users }, /has the field `user`, but each field must be one of users, acls/],
    [{ users: [users] }, /`secure.users` has the type array, but must be an object with passwords/],
    [{ users: new Map([["shop", "canary"]]) }, /`secure.users` has the type Map/],
    [{ users: { shop: { password: "canary" } } }, /for shop, has the type object, but must be a password/],
    [{ users: { shop: "" } }, /for shop, is "", but must be a password/],
    [{ users: { "a b": "canary" } }, /is "a b", but must be letters/],
    [{ users: { admin: "canary" } }, /must not contain "admin"/],
    [{ users: { broker: "canary" } }, /must not contain "broker"/],
    [{ acls: {} }, /`secure.acls` is \{\}, but must be an array/],
    [{ acls: ["a"] }, /`secure.acls\[0\]` is "a", but must be an object/],
    [withAcl({ user: "shap" }), /user is "shap", but must be "\*" or a name in `secure.users` \(shop\)/],
    [withAcl({ user: "admin" }), /ACLs do not apply to "admin"/],
    [withAcl({ operation: "any" }), /operation is "any", but must be one of all, read, write/],
    [withAcl({ group: "g" }), /exactly one of topic, group, transactionalId, cluster/],
    [withAcl({ topic: undefined }), /exactly one of/],
    [withAcl({ topic: "" }), /topic is "", but must be a name/],
    [withAcl({ topic: undefined, cluster: "yes" }), /cluster is "yes", but must be true/],
    [withAcl({ deny: 1 }), /deny is 1, but must be true or false/],
    [withAcl({ host: "a" }), /has the field `host`/],
  ];
  for (const [secure, message] of invalid) {
    await assert.rejects(Holdfast.start({ secure } as ClusterOptions), (error: unknown) => {
      assert.ok(error instanceof HoldfastError, String(error));
      assert.equal(error.code, "INVALID_OPTION");
      assert.match(error.message, message);
      assert.doesNotMatch(error.message, /canary/);
      return true;
    });
  }
});

test("logins and ACLs require a secured cluster", async () => {
  const cluster = await Holdfast.start({ brokers: 1 });
  try {
    const error = { code: "UNSUPPORTED", message: /requires a secured cluster/ };
    await assert.rejects(cluster.login(), error);
    await assert.rejects(cluster.createAcl({ user: "*", operation: "read", topic: "a" }), error);
  } finally {
    await cluster.stop();
  }
});

test("rights on a prefix are enough for a namespace, and waits elsewhere name the missing right", async (context) => {
  const acls = [{ topic: "team" }, { transactionalId: "team" }].map((resource) => {
    return { user: "shop", operation: "all" as const, prefixed: true, ...resource };
  });
  await using cluster = await Holdfast.start({ brokers: 1, secure: { users: { shop: "secret" }, acls } });
  const folder = mkdtempSync(join(tmpdir(), "holdfast-login-"));
  context.after(() => rmSync(folder, { recursive: true }));
  const commandConfig = join(folder, "client.properties");
  writeFileSync(commandConfig, formatProperties((await cluster.login({ user: "shop" })).java));
  await using connected = await Holdfast.connect({ bootstrapServers: cluster.bootstrapServers, commandConfig });
  const team = await connected.namespace("team");
  await team.createTopic("orders");
  assert.deepEqual(await team.produce("orders", ["a"], { transaction: "commit" }), [{ partition: 0, offset: 0 }]);
  await assert.rejects(connected.waitFor("leader", { topic: "other" }, 0), /Describe on topic other/);
  await assert.rejects(connected.waitFor("group", { group: "other" }, 0), /Describe on group other/);
});

test("with a secured global setup, namespaces and test files receive the login settings", async () => {
  const stop = await vitest.globalSetup({ secure: true, brokers: 1 })();
  const commandConfig = process.env.HOLDFAST_COMMAND_CONFIG as string;
  try {
    const { kafkajs } = vitest.sharedClientSettings();
    const kafka = kafkaJsWith({ brokerList: vitest.sharedBootstrapServers().split(","), kafkajs });
    await vitest.namespace()({}, async (namespace) => {
      const topic = await namespace.createTopic("orders");
      assert.deepEqual(await topicsOf(kafka), [topic]);
    });

    delete process.env.HOLDFAST_COMMAND_CONFIG;
    assert.throws(jest.sharedClientSettings, /HOLDFAST_COMMAND_CONFIG is not set/);
    const hooks: (() => Promise<void>)[] = [];
    const add = (hook: () => Promise<void>): void => void hooks.push(hook);
    const namespace = jest.useNamespace({ prefix: "own", commandConfig }, { beforeAll: add, afterAll: add });
    await hooks[0]();
    assert.match(await namespace().createTopic("orders"), /^own-\w+-orders$/);
    await hooks[1]();

    const missing = vitest.namespace({ commandConfig: `${commandConfig}.missing` })({}, async () => undefined);
    await assert.rejects(missing, { code: "INVALID_OPTION", message: /client\.properties\.missing cannot be read/ });
  } finally {
    await stop();
  }
  assert.equal(existsSync(commandConfig), false);
});

test("a global setup without `secure` hides another cluster's login settings until teardown", async () => {
  process.env.HOLDFAST_COMMAND_CONFIG = "elsewhere.properties";
  const stop = await vitest.globalSetup({ brokers: 1 })();
  try {
    await vitest.namespace("plain")({}, async ({ prefix }) => assert.match(prefix, /^plain-/));
  } finally {
    await stop();
  }
  assert.equal(process.env.HOLDFAST_COMMAND_CONFIG, "elsewhere.properties");
  delete process.env.HOLDFAST_COMMAND_CONFIG;
});
